package io.daybook.base.exec;

/** A loop's clock, read once per pass over its events and not once per event. Belongs to the loop. */
public final class PassClock {
    private final Loop loop;
    private final Runnable passed = this::passed;
    private long nanos;
    private boolean known;

    public PassClock(Loop loop) {
        this.loop = loop;
    }

    /** The time of the first call in this pass. */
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
