package io.daybook.base.metrics;

/** An immutable histogram of durations in nanoseconds, taken as a snapshot of one or more {@link Timer}s. */
public final class Distribution {
    /** The distribution with no recorded durations. */
    public static final Distribution EMPTY = new Distribution(new long[0], 0, 0, 0);

    private final long[] counts;
    private final long count;
    private final long sumNanos;
    private final long maxNanos;

    Distribution(long[] counts, long count, long sumNanos, long maxNanos) {
        this.counts = counts;
        this.count = count;
        this.sumNanos = sumNanos;
        this.maxNanos = maxNanos;
    }

    /** Returns the number of recorded durations. */
    public long count() {
        return count;
    }

    /** Returns the sum of all recorded durations. */
    public long sumNanos() {
        return sumNanos;
    }

    /** Returns the longest recorded duration, or 0 if there is none. */
    public long maxNanos() {
        return maxNanos;
    }

    /**
     * Returns an estimate of a quantile, which is at most 12.5% too high, or 0 if the distribution is empty.
     *
     * @param q the quantile, from 0 to 1
     */
    public long quantileNanos(double q) {
        long rank = Math.max(1, (long) Math.ceil(q * count));
        long seen = 0;
        for (int i = 0; i < counts.length; i++) {
            seen += counts[i];
            if (seen >= rank) {
                return Math.min(maxNanos, Timer.upperBound(i));
            }
        }
        return 0;
    }

    /** Returns the combination of this distribution and {@code other}. */
    public Distribution plus(Distribution other) {
        long[] all = counts(Math.max(counts.length, other.counts.length));
        for (int i = 0; i < other.counts.length; i++) {
            all[i] += other.counts[i];
        }
        return new Distribution(
                all, count + other.count, sumNanos + other.sumNanos, Math.max(maxNanos, other.maxNanos));
    }

    /**
     * Returns the durations that were recorded after an earlier snapshot of the same timers. The maximum of the result
     * is an estimate that is at most 12.5% too high.
     */
    public Distribution since(Distribution earlier) {
        long[] left = counts.clone();
        int highest = -1;
        for (int i = 0; i < left.length; i++) {
            left[i] -= i < earlier.counts.length ? earlier.counts[i] : 0;
            highest = left[i] > 0 ? i : highest;
        }
        return new Distribution(
                left,
                count - earlier.count,
                sumNanos - earlier.sumNanos,
                highest < 0 ? 0 : Math.min(maxNanos, Timer.upperBound(highest)));
    }

    /** Returns a copy of the bucket counts, padded to length {@code n}. */
    long[] counts(int n) {
        long[] copy = new long[n];
        System.arraycopy(counts, 0, copy, 0, counts.length);
        return copy;
    }
}
