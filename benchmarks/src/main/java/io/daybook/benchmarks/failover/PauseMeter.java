package io.daybook.benchmarks.failover;

import io.daybook.base.time.Clock;

/** Measures the longest time between two completions of an operation. Thread-safe. */
final class PauseMeter {
    private final Clock clock;
    private long lastNanos;
    private long longestNanos;

    PauseMeter(Clock clock) {
        this.clock = clock;
        this.lastNanos = clock.nanos();
    }

    synchronized void onCompletion() {
        longestNanos = longestNanos();
        lastNanos = clock.nanos();
    }

    /** Forgets the pauses that have ended. */
    synchronized void reset() {
        longestNanos = 0;
    }

    /** Returns the longest pause, including the current one. */
    synchronized long longestNanos() {
        return Math.max(longestNanos, clock.nanos() - lastNanos);
    }
}
