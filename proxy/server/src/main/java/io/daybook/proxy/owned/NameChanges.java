package io.daybook.proxy.owned;

import io.daybook.base.exec.Loop;
import io.daybook.namespace.Namespace;

/** Has somebody look at the names of streams as soon as some have changed, and less and less often while many do. Belongs to the loop, except {@link #close}. */
final class NameChanges implements AutoCloseable {
    private static final long PAUSE_NANOS_MIN = 10_000_000;
    private static final long PAUSE_NANOS_MAX = 1_000_000_000;

    private final Loop loop;
    private final Runnable look;
    private final AutoCloseable watch;
    private long lookedNanos;
    private long pauseNanos = PAUSE_NANOS_MIN; // from one look to the next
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
        loop.schedule(Math.max(0, pauseNanos - since), this::look);
    }

    private void look() {
        waiting = false;
        lookedNanos = loop.clock().nanos();
        look.run();
    }

    @Override
    public void close() {
        try {
            watch.close();
        } catch (Exception impossible) { // it only stops listening
            throw new IllegalStateException(impossible);
        }
    }
}
