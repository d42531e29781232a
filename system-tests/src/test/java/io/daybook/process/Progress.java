package io.daybook.process;

import java.time.Duration;
import java.util.Arrays;

/** Tracks when each of several clients or partitions last completed an operation. Thread-safe. */
final class Progress {
    private final long[] lastStartNanos;
    private final long[] lastEndNanos;
    private long longestPauseNanos;

    Progress(int lanes) {
        lastStartNanos = new long[lanes];
        lastEndNanos = new long[lanes];
        Arrays.fill(lastStartNanos, System.nanoTime());
        Arrays.fill(lastEndNanos, System.nanoTime());
    }

    /** Records the success of an operation that started at {@code startNanos}. */
    synchronized void completed(int lane, long startNanos) {
        long now = System.nanoTime();
        longestPauseNanos = Math.max(longestPauseNanos, now - lastEndNanos[lane]);
        lastStartNanos[lane] = startNanos;
        lastEndNanos[lane] = now;
    }

    /** Returns whether every lane has completed an operation that started after {@code nanos}. */
    synchronized boolean resumedSince(long nanos) {
        return Arrays.stream(lastStartNanos).allMatch(start -> start - nanos > 0);
    }

    /** Returns the longest time between two successes of one lane since the previous call. */
    synchronized Duration takeLongestPause() {
        Duration longest = Duration.ofNanos(longestPauseNanos);
        longestPauseNanos = 0;
        return longest;
    }
}
