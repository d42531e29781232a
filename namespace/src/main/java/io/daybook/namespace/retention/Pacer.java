package io.daybook.namespace.retention;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Limits the load that a scan puts on the metadata store, by pausing after each batch of steps. Confined to
 * one loop.
 */
final class Pacer {
    private static final int BATCH_SIZE = 16;
    private static final Duration BATCH_DELAY = Duration.ofMillis(20);

    /** About 20 steps per second. */
    private static final Duration SLOW_BATCH_DELAY = Duration.ofMillis(800);

    /** A slow scan starts at full speed, so that a small namespace is not affected. */
    private static final int SLOW_BURST = 256;

    private final Loop loop;
    private final boolean slow;
    private long steps;
    private @Nullable Promise<Void> pause;

    Pacer(Loop loop) {
        this(loop, false);
    }

    /** @param slow whether the scan is only a safety net, and may take hours */
    Pacer(Loop loop, boolean slow) {
        this.slow = slow;
        this.loop = loop;
    }

    /** Counts a finished step. Completes when the next one may start. */
    Promise<Void> afterStep() {
        steps++;
        if (steps % BATCH_SIZE == 0) {
            pause = Async.delay(loop, slow && steps > SLOW_BURST ? SLOW_BATCH_DELAY : BATCH_DELAY);
        }
        return pause == null || pause.isDone() ? loop.completed(null) : pause.copy();
    }
}
