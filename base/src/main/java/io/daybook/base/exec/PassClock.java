package io.daybook.base.exec;

/**
 * Caches a loop's clock for the duration of one pass (one iteration over the ready events), to avoid reading it for
 * every event. Must be used only on that loop.
 */
public final class PassClock {
    private final Loop loop;
    private final Runnable invalidate = this::invalidate;
    private long nanos;
    private boolean cached;

    public PassClock(Loop loop) {
        this.loop = loop;
    }

    /** Returns the time of the first call in the current pass. */
    public long nanos() {
        if (!cached) {
            nanos = loop.clock().nanos();
            cached = true;
            loop.afterPass(invalidate);
        }
        return nanos;
    }

    private void invalidate() {
        cached = false;
    }
}
