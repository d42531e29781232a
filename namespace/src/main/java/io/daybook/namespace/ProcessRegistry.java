package io.daybook.namespace;

import io.daybook.base.Internal;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The registrations of the processes of a namespace, through which proxies tell each other how to route clients. A
 * registration ends with the metadata session of its process.
 *
 * <p>Thread safety: thread-safe. Futures fail with {@code Unavailable} if the metadata store does not respond.
 *
 * @hidden
 */
@Internal
public interface ProcessRegistry {

    /**
     * The registration of a process.
     *
     * @param address identifies the process; the address of a proxy is its URL
     * @param kafkaAddress the {@code host:port} for Kafka clients, or the empty string
     * @param draining whether the process declines new streams
     * @param createdMillis when the process registered, on the clock of the metadata store
     * @hidden
     */
    record Registration(String address, String kafkaAddress, boolean draining, long createdMillis) {}

    /**
     * A subscription to the registrations.
     *
     * @hidden
     */
    interface Subscription extends AutoCloseable {
        @Override
        void close();
    }

    /** Returns a string that all processes of this namespace share, and that differs for any other namespace. */
    String namespaceId();

    /** Reads all registrations. The result is at least as recent as the last change that this process has published. */
    CompletableFuture<List<Registration>> registrations();

    /**
     * Reports registrations soon after this call, and again whenever they have changed. Nothing is reported while the
     * metadata store is unavailable.
     *
     * @param addresses selects the processes to report
     * @param listener runs on the main loop, and must not block
     */
    Subscription subscribe(Predicate<String> addresses, Consumer<List<Registration>> listener);

    /**
     * Adds the address for Kafka clients to the registration of this process.
     *
     * @param kafkaAddress the advertised {@code host:port}
     */
    CompletableFuture<Void> publishKafkaAddress(String kafkaAddress);

    /**
     * Records in the registration of this process whether it is draining. The write is retried in the background until
     * it succeeds.
     *
     * @param draining whether this process declines new streams
     */
    void publishDraining(boolean draining);
}
