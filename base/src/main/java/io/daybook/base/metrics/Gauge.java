package io.daybook.base.metrics;

import java.util.concurrent.atomic.AtomicLong;

/**
 * A metric that can go up and down, such as the bytes in a queue. One loop updates it. Any thread may read it, and may
 * see a slightly stale value.
 */
public final class Gauge {
    // There is a single writer, so plain reads and opaque writes suffice.
    private final AtomicLong value = new AtomicLong();

    Gauge() {}

    /** Sets the value. */
    public void set(long level) {
        value.setOpaque(level);
    }

    /** Changes the value by {@code difference}. */
    public void add(long difference) {
        value.setOpaque(value.getPlain() + difference);
    }

    /** Returns the current value. */
    public long value() {
        return value.getOpaque();
    }
}
