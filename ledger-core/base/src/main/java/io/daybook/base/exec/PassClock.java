package io.daybook.base.exec;

/**
 * Caches a loop's clock for the duration of one pass (one iteration over the ready events), to avoid reading it for
 * every event. Must be used only on that loop.
 */
public final class PassClock {
    private final Loop loop;
    private final Runnable passed = this::passed;
    private long nanos;
    private boolean known;

    public PassClock(Loop loop) {
        this.loop = loop;
    }

    /** Returns the time of the first call in the current pass. */
    public long nanos() {
        if (!known) {
            nanos = loop.clock().nanos();
            known = true;
            loop.afterPass(passed);
        }
        return nanos;
    }

    private void passed() {
        known = false;
    }
}
