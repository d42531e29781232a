package io.daybook.proxy.server;

import io.daybook.base.seam.HostPort;
import io.daybook.proxy.access.Authenticator;
import io.daybook.proxy.memory.ProxyMemory;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.service.KafkaAdministration;
import io.daybook.proxy.service.StreamService;
import io.daybook.proxy.transport.SharedConnectionLimit;
import io.daybook.proxy.wire.ProxyTls;
import org.jspecify.annotations.Nullable;

/**
 * A proxy's port for Kafka clients. The artifact {@code daybook-proxy-kafka} implements it, so that a proxy without
 * this port neither needs nor loads Kafka's classes.
 */
public interface KafkaPort extends AutoCloseable {

    /** Returns the address that the port advertises to clients. */
    HostPort address();

    /** Returns the address that the external listener advertises, or null if there is none. */
    default @Nullable HostPort externalAddress() {
        return null;
    }

    /** Starts serving requests. */
    void serve(StreamService service, ProxyComponents components);

    /** Returns the operations on topics and groups for the admin port. Must be called after {@link #serve}. */
    KafkaAdministration administration();

    /** Called once before a stopping proxy hands its streams over. The port may then refuse new connections. */
    default void beforeHandOver() {}

    /** Sends the responses that are ready within a short time, and closes the port and its connections. */
    @Override
    void close();

    /**
     * The components that the port shares with the proxy's other client port. The proxy closes them.
     *
     * @param tls the proxy's certificates, or null for plaintext
     */
    record Shared(
            Authenticator authenticator,
            ProxyMemory memory,
            @Nullable ProxyTls tls,
            SharedConnectionLimit connections) {}

    /** The service that {@link java.util.ServiceLoader} finds. */
    interface Provider {
        /**
         * Binds the port.
         *
         * @throws TransportException if it is in use
         */
        KafkaPort listen(ProxyConfig config, Shared shared);
    }
}
