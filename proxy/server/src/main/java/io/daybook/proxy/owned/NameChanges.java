package io.daybook.proxy.owned;

import io.daybook.base.exec.Loop;
import io.daybook.namespace.Namespace;

/**
 * Runs a callback after streams have been created, deleted or renamed. The first change is reported immediately. While
 * changes keep arriving, the interval between two callbacks doubles up to one second.
 *
 * <p>Thread safety: belongs to the loop, except {@link #close}.
 */
final class NameChanges implements AutoCloseable {
    private static final long PAUSE_NANOS_MIN = 10_000_000;
    private static final long PAUSE_NANOS_MAX = 1_000_000_000;

    private final Loop loop;
    private final Runnable look;
    private final AutoCloseable watch;
    private long lookedNanos;
    // The current minimum time between two callbacks.
    private long pauseNanos = PAUSE_NANOS_MIN;
    private boolean waiting;

    NameChanges(Namespace namespace, Loop loop, Runnable look) {
        this.loop = loop;
        this.look = look;
        this.lookedNanos = loop.clock().nanos();
        this.watch = namespace.watch(() -> loop.run(this::changed));
    }

    private void changed() {
        if (waiting) {
            return;
        }
        waiting = true;
        long since = loop.clock().nanos() - lookedNanos;
        pauseNanos = since > PAUSE_NANOS_MAX ? PAUSE_NANOS_MIN : Math.min(PAUSE_NANOS_MAX, pauseNanos * 2);
        loop.schedule(Math.max(0, pauseNanos - since), this::runCallback);
    }

    private void runCallback() {
        waiting = false;
        lookedNanos = loop.clock().nanos();
        look.run();
    }

    @Override
    public void close() {
        try {
            watch.close();
        } catch (Exception impossible) {
            // Closing only removes a watch, which cannot fail.
            throw new IllegalStateException(impossible);
        }
    }
}
