package io.daybook.proxy.kafka.metadata;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import java.time.Duration;

/**
 * Limits the rate of the topic reads for which no client waits. They also pause from a loss of the metadata store until
 * shortly after the reconnection, when challenges and recoveries need the store.
 *
 * <p>Thread safety: confined to the main loop.
 */
final class TopicReadPacer {
    /** How many topics one background task reads concurrently. */
    static final int PARALLELISM = 4;

    /** 500 partitions a second. */
    private static final long NANOS_PER_PARTITION = 2_000_000;

    private static final Duration BURST = Duration.ofSeconds(1);

    /** By default, a proxy that failed together with ZooKeeper's leader is evicted 3 s after the reconnection. */
    private static final Duration RECONNECTION_DELAY = Duration.ofSeconds(5);

    private final Loop loop;
    private Promise<Void> resumed;
    private long connectionChanges;
    private long nextTurnNanos;

    TopicReadPacer(Loop loop) {
        this.loop = loop;
        this.resumed = loop.completed(null);
        this.nextTurnNanos = loop.clock().nanos() - BURST.toNanos();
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
    Promise<Void> turn() {
        long waitNanos = nextTurnNanos - loop.clock().nanos();
        return waitNanos > 0
                ? Async.delay(loop, Duration.ofNanos(waitNanos)).thenCompose(waited -> resumed())
                : resumed();
    }

    /** Counts the partitions of a finished read. */
    void onRead(int partitions) {
        long now = loop.clock().nanos();
        nextTurnNanos = now + Math.max(nextTurnNanos - now, -BURST.toNanos()) + partitions * NANOS_PER_PARTITION;
    }
}
