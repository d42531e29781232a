package io.daybook.stream.writer;

import io.daybook.base.exec.Loop;
import io.daybook.base.time.Deadline;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Detects that a writer has work but stores nothing, for example while it waits for the metadata store. The timer runs
 * only while there is work, and reads no clock per batch.
 *
 * <p>Thread safety: confined to the stream's loop.
 */
final class StallTimer {
    private static final int CHECKS_PER_TIMEOUT = 4;

    private final Loop loop;
    private final long intervalNanos;
    private final BooleanSupplier hasWork;
    private final Runnable onStall;
    private Loop.@Nullable Timer timer;
    private int checksWithoutProgress;

    StallTimer(Loop loop, Duration timeout, BooleanSupplier hasWork, Runnable onStall) {
        this.loop = loop;
        this.intervalNanos = Deadline.nanos(timeout) / CHECKS_PER_TIMEOUT;
        this.hasWork = hasWork;
        this.onStall = onStall;
    }

    void onWork() {
        if (timer == null) {
            checksWithoutProgress = 0;
            timer = loop.schedule(intervalNanos, this::check);
        }
    }

    void onProgress() {
        checksWithoutProgress = 0;
    }

    void stop() {
        if (timer != null) {
            timer.cancel();
        }
    }

    private void check() {
        if (!hasWork.getAsBoolean()) {
            timer = null;
        } else if (++checksWithoutProgress > CHECKS_PER_TIMEOUT) {
            // The writer may continue. Otherwise it stops this timer.
            timer = null;
            onWork();
            onStall.run();
        } else {
            timer = loop.schedule(intervalNanos, this::check);
        }
    }
}
