package io.daybook.proxy.owned;

import io.daybook.base.exec.Loop;
import io.daybook.namespace.Namespace;

/**
 * Runs a callback after streams have been created, deleted or renamed. The first change is reported immediately. While
 * changes keep arriving, the interval between two callbacks doubles up to one second.
 *
 * <p>Thread safety: confined to the loop, except {@link #close}.
 */
final class NameChanges implements AutoCloseable {
    private static final long INTERVAL_NANOS_MIN = 10_000_000;
    private static final long INTERVAL_NANOS_MAX = 1_000_000_000;

    private final Loop loop;
    private final Runnable callback;
    private final AutoCloseable watch;
    private long lastCallbackNanos;
    // The current minimum time between two callbacks.
    private long intervalNanos = INTERVAL_NANOS_MIN;
    private boolean scheduled;

    NameChanges(Namespace namespace, Loop loop, Runnable callback) {
        this.loop = loop;
        this.callback = callback;
        this.lastCallbackNanos = loop.clock().nanos();
        this.watch = namespace.watch(() -> loop.run(this::changed));
    }

    private void changed() {
        if (scheduled) {
            return;
        }
        scheduled = true;
        long elapsedNanos = loop.clock().nanos() - lastCallbackNanos;
        intervalNanos = elapsedNanos > INTERVAL_NANOS_MAX
                ? INTERVAL_NANOS_MIN
                : Math.min(INTERVAL_NANOS_MAX, intervalNanos * 2);
        loop.schedule(Math.max(0, intervalNanos - elapsedNanos), this::runCallback);
    }

    private void runCallback() {
        scheduled = false;
        lastCallbackNanos = loop.clock().nanos();
        callback.run();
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
