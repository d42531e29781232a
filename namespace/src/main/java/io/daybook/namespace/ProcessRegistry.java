package io.daybook.namespace;

import io.daybook.base.Internal;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The registrations of the processes of a namespace, through which proxies tell each other how to route clients. A
 * registration ends with the metadata session of its process, or with its eviction by another proxy.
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
     * @param instanceId identifies the process, and changes with each start
     * @param evictable whether the process responds to challenges, and returns after an eviction
     * @param silent whether a challenge for its silence is pending
     * @param onProbation whether it has recently returned from an eviction
     * @param zone the zone in which it runs, or the empty string
     * @param kafkaExternalAddress the {@code host:port} of its external listener for Kafka clients, or the empty string
     * @hidden
     */
    record Registration(
            String address,
            String kafkaAddress,
            boolean draining,
            long createdMillis,
            String instanceId,
            boolean evictable,
            boolean silent,
            boolean onProbation,
            String zone,
            String kafkaExternalAddress) {
        /** Creates the registration of a process without an external listener. */
        public Registration(
                String address,
                String kafkaAddress,
                boolean draining,
                long createdMillis,
                String instanceId,
                boolean evictable,
                boolean silent,
                boolean onProbation,
                String zone) {
            this(address, kafkaAddress, draining, createdMillis, instanceId, evictable, silent, onProbation, zone, "");
        }

        /** Creates the registration of a process that cannot be evicted, and whose id is unknown. */
        public Registration(String address, String kafkaAddress, boolean draining, long createdMillis) {
            this(address, kafkaAddress, draining, createdMillis, "", false, false, false, "");
        }
    }

    /**
     * The result of a challenge.
     *
     * @hidden
     */
    enum Verdict {
        /** No challenge was made, because the process is not registered or not evictable, or the caller has only just reconnected. */
        SKIPPED,
        /** The process has responded. */
        ALIVE,
        /** The caller has lost its suspicion or its connection, or the registration has ended in another way. */
        ABANDONED,
        EVICTED
    }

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

    /** Returns the id of this process. */
    String instanceId();

    /**
     * Lets other proxies evict this process. From now on, it responds to their challenges, and registers again after an eviction.
     *
     * @param responseTimeout how long they must wait for a response; each recent eviction doubles it
     * @param responsive starts a check of this process, for which each response and each return waits
     * @param onReturn runs on the main loop when this process finds that it was evicted, before it registers again
     */
    void allowEviction(Duration responseTimeout, Supplier<CompletableFuture<Void>> responsive, Runnable onReturn);

    /**
     * Challenges another process through the metadata store, and deletes its registration unless it responds in time.
     *
     * @param silent false if the process no longer listens at its address, which shortens the wait
     * @param stillSuspected asked on the main loop just before the deletion
     */
    CompletableFuture<Verdict> challenge(String instanceId, boolean silent, BooleanSupplier stillSuspected);

    /** Reads all registrations. The result is at least as recent as the last change that this process has published. */
    CompletableFuture<List<Registration>> registrations();

    /**
     * Reports registrations soon after this call, and again whenever they have changed. Nothing is reported while the
     * metadata store is unavailable. When this process has a new session, the others get some seconds to register again.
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

    /** Adds the advertised {@code host:port} of the external listener for Kafka clients to the registration. */
    CompletableFuture<Void> publishKafkaExternalAddress(String kafkaAddress);

    /** Adds the zone in which this process runs to its registration. */
    CompletableFuture<Void> publishZone(String zone);

    /** Returns the zone that was passed to {@link #publishZone}, or the empty string. */
    String zone();

    /**
     * Records in the registration of this process whether it is draining. The write is retried in the background until
     * it succeeds.
     *
     * @param draining whether this process declines new streams
     */
    void publishDraining(boolean draining);
}
