package io.daybook.admin;

import com.linecorp.armeria.common.TlsKeyPair;
import com.linecorp.armeria.common.TlsProvider;
import com.linecorp.armeria.common.util.TlsEngineType;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServerTlsConfig;
import io.daybook.base.tls.CredentialsCache;
import io.daybook.base.tls.OldVersionLog;
import io.daybook.base.tls.TlsConfig;
import io.daybook.base.tls.TlsContexts;
import java.util.List;
import java.util.Objects;

/**
 * Provides HTTPS for an admin server. Clients need no certificate, because probes and browsers have none. New
 * connections use renewed certificate files. Thread-safe.
 */
final class AdminTls implements AutoCloseable {
    private final TlsContexts contexts;
    private final List<String> versions;

    // Creating a pair signs and verifies a message, and Armeria asks for it at every handshake.
    private final CredentialsCache<TlsKeyPair> keyPairs =
            new CredentialsCache<>(current -> TlsKeyPair.of(Objects.requireNonNull(current.key()), current.chain()));

    /** @throws io.daybook.base.tls.TlsException if the files cannot be used */
    AdminTls(TlsConfig files) {
        this.contexts = TlsContexts.open(files, "admin");
        this.versions = files.oldVersions() ? List.of("TLSv1.3", "TLSv1.2") : List.of("TLSv1.3");
    }

    void install(ServerBuilder server) {
        TlsProvider keys = host -> keyPairs.get(contexts.credentials());
        OldVersionLog refusals = new OldVersionLog("this server's tls.old-versions, such as proxy.tls.old-versions,");
        server.childChannelPipelineCustomizer(pipeline -> pipeline.addLast(refusals))
                .tlsProvider(
                        keys,
                        ServerTlsConfig.builder()
                                .tlsEngineType(TlsEngineType.JDK)
                                .tlsCustomizer(context -> context.protocols(versions))
                                .build());
    }

    @Override
    public void close() {
        contexts.close();
    }
}
