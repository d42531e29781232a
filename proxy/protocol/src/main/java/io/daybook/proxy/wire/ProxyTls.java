package io.daybook.proxy.wire;

import com.linecorp.armeria.client.ClientFactoryBuilder;
import com.linecorp.armeria.client.ClientTlsConfig;
import com.linecorp.armeria.common.TlsKeyPair;
import com.linecorp.armeria.common.TlsProvider;
import com.linecorp.armeria.common.util.TlsEngineType;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServerTlsConfig;
import io.daybook.base.Internal;
import io.daybook.base.tls.CredentialsCache;
import io.daybook.base.tls.OldVersionLog;
import io.daybook.base.tls.PeerName;
import io.daybook.base.tls.TlsConfig;
import io.daybook.base.tls.TlsContexts;
import io.daybook.base.tls.TlsCredentials;
import io.daybook.namespace.access.Identity;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Configures TLS on the servers and clients of a proxy. If the certificate files are replaced, new connections use the new
 * files, and existing connections are not affected. The Java client does not use this class. Thread-safe.
 *
 * @hidden
 */
@Internal
public final class ProxyTls implements AutoCloseable {
    /** The setting with which a proxy accepts TLS 1.2. */
    public static final String OLD_VERSIONS_SETTING = "proxy.tls.old-versions";

    private static final Logger LOG = LoggerFactory.getLogger(ProxyTls.class);
    private static final String[] TLS_1_3_ONLY = {"TLSv1.3"};
    private static final String[] TLS_1_2_AND_1_3 = {"TLSv1.3", "TLSv1.2"};

    private final TlsContexts contexts;
    private final String[] versions;

    // Creating a pair signs and verifies a message, and Armeria asks for it at every handshake and outgoing request.
    private final CredentialsCache<TlsKeyPair> keyPairs =
            new CredentialsCache<>(current -> TlsKeyPair.of(Objects.requireNonNull(current.key()), current.chain()));

    private ProxyTls(TlsContexts contexts, boolean oldVersions) {
        this.contexts = contexts;
        this.versions = oldVersions ? TLS_1_2_AND_1_3 : TLS_1_3_ONLY;
    }

    /**
     * Loads the certificate files and watches them for changes. If a file is unusable, throws a TlsException that names
     * it.
     */
    public static ProxyTls open(TlsConfig files) {
        return new ProxyTls(TlsContexts.open(files, "proxy"), files.oldVersions());
    }

    /** Enables TLS on {@code server}. {@code clients} says whether clients must present a certificate. */
    public void protect(ServerBuilder server, ClientAuth clients) {
        if (clients == ClientAuth.REQUIRE && contexts.credentials().isServerOnly()) {
            LOG.warn(
                    "the {} lacks the extended key usage clientAuth, so this proxy cannot forward requests to other proxies; issue a certificate with that usage, or set proxy.tls.clients to optional",
                    contexts.credentials());
        }
        OldVersionLog refusals = new OldVersionLog(OLD_VERSIONS_SETTING);
        server.childChannelPipelineCustomizer(pipeline -> pipeline.addLast(refusals))
                .tlsProvider(
                        new CurrentKeys(false),
                        ServerTlsConfig.builder()
                                .tlsEngineType(TlsEngineType.JDK)
                                .clientAuth(clients)
                                .tlsCustomizer(this::customize)
                                .build());
    }

    /** Returns the handler for an accepted connection. {@code clients} says whether it must present a certificate. */
    public SslHandler newServerHandler(ByteBufAllocator allocator, ClientAuth clients) {
        SslHandler handler = contexts.server().newHandler(allocator, contexts.executor());
        if (clients == ClientAuth.REQUIRE) {
            handler.engine().setNeedClientAuth(true);
        } else if (clients == ClientAuth.OPTIONAL) {
            handler.engine().setWantClientAuth(true);
        }
        return handler;
    }

    /** Makes the handshake of {@code handler} fail if the client presents a certificate without an identity. */
    public void requireIdentity(SslHandler handler) {
        contexts.requireIdentity(handler.engine());
    }

    /** Returns whether the certificate lacks the extended key usage clientAuth, so that a peer would reject it. */
    public boolean isServerOnly() {
        return contexts.credentials().isServerOnly();
    }

    /** Enables TLS on outgoing connections. */
    public ClientFactoryBuilder protect(ClientFactoryBuilder connections) {
        return connections
                .tlsEngineType(TlsEngineType.JDK)
                .tlsProvider(
                        new CurrentKeys(true),
                        ClientTlsConfig.builder().tlsCustomizer(this::customize).build());
    }

    /** Provides the key and the authorities that are loaded when a connection is opened. */
    private final class CurrentKeys implements TlsProvider {
        private final boolean outgoing;

        CurrentKeys(boolean outgoing) {
            this.outgoing = outgoing;
        }

        @Override
        public @Nullable TlsKeyPair keyPair(String host) {
            TlsCredentials current = contexts.credentials();
            // The peer would reject a server-only certificate. Without one, a proxy authenticates with its token.
            boolean usable = !outgoing || !current.isServerOnly();
            return current.key() != null && usable ? keyPairs.get(current) : null;
        }

        @Override
        public List<X509Certificate> trustedCertificates(String host) {
            return contexts.credentials().authorities();
        }
    }

    private void customize(SslContextBuilder context) {
        context.protocols(versions).trustManager(contexts.trust());
    }

    /** Returns the identity in the peer's certificate, or null if there is none. */
    public static @Nullable Identity certified(@Nullable SSLSession session) {
        X509Certificate certificate = peerCertificate(session);
        if (certificate == null) {
            return null;
        }
        String name = PeerName.principal(certificate);
        return name == null
                ? null
                : Identity.ofCertificate(
                        name,
                        certificate.getSubjectX500Principal().getName(),
                        certificate.getNotBefore().getTime());
    }

    /** Returns why the peer's certificate has no identity, or null if it has one or the peer presented none. */
    public static @Nullable String identityProblem(@Nullable SSLSession session) {
        X509Certificate certificate = peerCertificate(session);
        return certificate == null ? null : PeerName.principalProblem(certificate);
    }

    private static @Nullable X509Certificate peerCertificate(@Nullable SSLSession session) {
        try {
            return session != null && session.getPeerCertificates()[0] instanceof X509Certificate certificate
                    ? certificate
                    : null;
        } catch (SSLPeerUnverifiedException noCertificate) {
            return null;
        }
    }

    @Override
    public void close() {
        contexts.close();
    }
}
