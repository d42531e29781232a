package io.daybook.admin;

import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.ResponseTimeoutException;
import com.linecorp.armeria.client.UnprocessedRequestException;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.util.TlsEngineType;
import io.daybook.base.exec.Futures;
import io.daybook.base.seam.HostPort;
import io.daybook.base.tls.TlsConfig;
import io.daybook.base.tls.TlsContexts;
import io.daybook.base.tls.TlsSettings;
import io.netty.channel.ConnectTimeoutException;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads the public pages of other servers' admin ports, such as a bookie's status.
 *
 * <p>A registration does not say whether the port uses HTTPS, and a cluster can have both kinds. A client with TLS
 * settings therefore tries HTTPS first and then HTTP, and remembers which one worked. It sends no credentials, and the
 * responses must not be trusted with decisions about data.
 *
 * <p>Thread safety: all methods may be called from any thread.
 */
public final class AdminClient implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final int RESPONSE_BYTES_MAX = 1 << 20;

    private final @Nullable TlsContexts tls;
    private final ClientFactory connections;
    private final Set<HostPort> plaintextPorts = ConcurrentHashMap.newKeySet();

    private AdminClient(@Nullable TlsContexts tls) {
        this.tls = tls;
        // Armeria's default factory closes when the JVM starts to shut down, while a server may still be draining.
        this.connections = tls == null
                ? ClientFactory.builder().build()
                : ClientFactory.builder()
                        .tlsEngineType(TlsEngineType.JDK)
                        .tlsCustomizer(context -> context.trustManager(tls.trust()))
                        .build();
        // The first client of a JVM also creates one on the default factory, which fails during a shutdown.
        WebClient unused = WebClient.of();
    }

    /**
     * Creates a client.
     *
     * @param settings the TLS settings for connections to bookies, whose authorities verify admin ports; if TLS is off,
     *     the client uses only HTTP
     * @throws io.daybook.base.tls.TlsException if the file with the authorities cannot be used
     */
    public static AdminClient open(TlsSettings settings) {
        if (!settings.on()) {
            return new AdminClient(null);
        }
        TlsConfig authoritiesOnly =
                settings.files().toBuilder().certificate(null).key(null).build();
        return new AdminClient(TlsContexts.open(authoritiesOnly, "admin-client"));
    }

    /**
     * Sends a GET request.
     *
     * @param address the admin port
     * @param path the path, such as {@code /api/v2/bookie}
     * @return the response body. The future completes on an I/O thread, and fails after a few seconds without a
     *     response, or if the status is not 200.
     */
    public CompletableFuture<byte[]> get(HostPort address, String path) {
        return send(address, path)
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(readable(Futures.cause(failure))))
                .thenCompose(response -> response.status().equals(HttpStatus.OK)
                        ? CompletableFuture.completedFuture(response.content().array())
                        : CompletableFuture.failedFuture(
                                new IOException("the server responded with " + response.status())));
    }

    /** Replaces the messages that consist of class names and system calls, because operators read them. */
    private static Throwable readable(Throwable failure) {
        Throwable cause = failure instanceof UnprocessedRequestException
                ? Objects.requireNonNullElse(failure.getCause(), failure)
                : failure;
        if (cause instanceof ResponseTimeoutException || cause instanceof ConnectTimeoutException) {
            return new IOException("no response", cause);
        }
        return cause instanceof ConnectException ? new IOException("connection refused", cause) : cause;
    }

    private CompletableFuture<AggregatedHttpResponse> send(HostPort address, String path) {
        if (tls == null || plaintextPorts.contains(address)) {
            return sendPlaintext(address, path);
        }
        return request("https://" + address, path)
                .exceptionallyCompose(httpsFailure -> sendPlaintext(address, path)
                        .exceptionallyCompose(
                                httpFailure -> CompletableFuture.failedFuture(Futures.cause(httpsFailure))));
    }

    private CompletableFuture<AggregatedHttpResponse> sendPlaintext(HostPort address, String path) {
        return request("http://" + address, path).whenComplete((response, failure) -> {
            if (failure == null) {
                plaintextPorts.add(address);
            } else {
                plaintextPorts.remove(address);
            }
        });
    }

    private CompletableFuture<AggregatedHttpResponse> request(String origin, String path) {
        return WebClient.builder(origin)
                .factory(connections)
                .responseTimeout(TIMEOUT)
                .maxResponseLength(RESPONSE_BYTES_MAX)
                .build()
                .get(path)
                .aggregate();
    }

    /** Starts to close the connections, and returns without waiting. */
    @Override
    public void close() {
        CompletableFuture<?> closed = connections.closeAsync();
        if (tls != null) {
            closed.thenRun(tls::close);
        }
    }
}
