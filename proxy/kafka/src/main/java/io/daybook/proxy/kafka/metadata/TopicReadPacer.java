package io.daybook.proxy.kafka.metadata;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.RateLimiter;
import java.time.Duration;

/**
 * Limits the rate of background reads of topic metadata. The reads also pause while the metadata store is disconnected,
 * and shortly afterwards, when the eviction of failed proxies and the recovery of their streams need the store.
 *
 * <p>Thread safety: confined to the main loop.
 */
final class TopicReadPacer {
    /** How many topics one background task reads concurrently. */
    static final int PARALLELISM = 4;

    private static final int PARTITIONS_PER_SECOND = 500;

    /** Outlasts the eviction of a proxy that failed with ZooKeeper's leader: by default, 3 s after reconnecting. */
    private static final Duration RECONNECTION_DELAY = Duration.ofSeconds(5);

    private final Loop loop;
    private final RateLimiter partitionReads;
    private Promise<Void> resumed;
    private long connectionChanges;

    TopicReadPacer(Loop loop) {
        this.loop = loop;
        this.resumed = loop.completed(null);
        this.partitionReads = new RateLimiter(PARTITIONS_PER_SECOND, PARTITIONS_PER_SECOND, loop.clock());
    }

    void onConnectionChanged(boolean connected) {
        long change = ++connectionChanges;
        if (connected) {
            loop.schedule(RECONNECTION_DELAY.toNanos(), () -> {
                if (change == connectionChanges) {
                    resumed.complete(null);
                }
            });
        } else if (!isPaused()) {
            resumed = loop.promise();
        }
    }

    boolean isPaused() {
        return !resumed.isDone();
    }

    /** Completes when reads are not paused. */
    Promise<Void> resumed() {
        return resumed.copy();
    }

    /** Completes when the next read may start. */
    Promise<Void> awaitPermit() {
        Duration delay = partitionReads.delay();
        return delay.isZero() ? resumed() : Async.delay(loop, delay).thenCompose(waited -> resumed());
    }

    /** Counts the partitions of a finished read. */
    void onRead(int partitions) {
        partitionReads.charge(partitions);
    }
}
