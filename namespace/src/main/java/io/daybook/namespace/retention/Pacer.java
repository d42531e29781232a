package io.daybook.namespace.retention;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import java.time.Duration;

/**
 * Limits the load that a sequential scan puts on the metadata store, by pausing after each batch of steps. Confined to
 * one loop.
 */
final class Pacer {
    private static final int BATCH_SIZE = 16;
    private static final Duration BATCH_DELAY = Duration.ofMillis(20);

    private final Loop loop;
    private long steps;

    Pacer(Loop loop) {
        this.loop = loop;
    }

    /** Counts a finished step. Completes when the next one may start. */
    Promise<Void> afterStep() {
        steps++;
        return steps % BATCH_SIZE == 0 ? Async.delay(loop, BATCH_DELAY) : loop.completed(null);
    }
}
