package io.daybook.base.metrics;

import java.util.concurrent.atomic.AtomicLong;

/** A metric that only increases. One loop updates it. Any thread may read it, and may see a slightly stale value. */
public final class Counter {
    // There is a single writer, so plain reads and opaque writes suffice.
    private final AtomicLong value = new AtomicLong();

    Counter() {}

    /** Adds 1. */
    public void increment() {
        value.setOpaque(value.getPlain() + 1);
    }

    /** Adds {@code n}, which must not be negative. */
    public void add(long n) {
        value.setOpaque(value.getPlain() + n);
    }

    /** Returns the current total. */
    public long value() {
        return value.getOpaque();
    }
}
