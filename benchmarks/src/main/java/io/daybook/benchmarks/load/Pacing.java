package io.daybook.benchmarks.load;

import java.util.concurrent.TimeUnit;

/**
 * The schedule of an {@link OpenLoop}: appends at a fixed interval, optionally in bursts that are separated by pauses.
 *
 * @param nanosPerAppend the interval between appends within a burst
 * @param burst the number of appends in a burst, or {@link Long#MAX_VALUE} for no pauses
 * @param pauseNanos the additional delay between bursts
 */
record Pacing(double nanosPerAppend, long burst, long pauseNanos) {
    private static final double BURST_SECONDS = 0.02;
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** Returns a schedule of {@code rate} appends per second without pauses. */
    static Pacing steady(double rate) {
        return new Pacing(1e9 / rate, Long.MAX_VALUE, 0);
    }

    /**
     * Returns a schedule that alternates bursts of about 20 ms at {@code rate} with pauses of 50 ms. In each burst, all
     * logs get the same number of appends, and at least one.
     */
    static Pacing pausing(double rate, int logs) {
        long rounds = Math.max(1, Math.round(rate * BURST_SECONDS / logs));
        return new Pacing(1e9 / rate, rounds * logs, PAUSE_NANOS);
    }

    /** Returns the time at which append {@code n} is due, relative to append 0. */
    long dueNanos(long n) {
        return (long) (n * nanosPerAppend) + n / burst * pauseNanos;
    }

    /**
     * Returns whether append {@code n} is the last one that its log receives before a pause. Appends go round robin to
     * {@code logs} logs.
     */
    boolean beforePause(long n, int logs) {
        return burst < Long.MAX_VALUE && n % burst >= burst - logs;
    }
}
