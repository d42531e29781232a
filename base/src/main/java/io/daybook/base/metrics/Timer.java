package io.daybook.base.metrics;

import java.util.concurrent.atomic.AtomicLongArray;

/**
 * A metric that records durations in nanoseconds. One loop updates it. Any thread may read it, and may see slightly
 * stale values.
 *
 * <p>Each power of two is divided into eight buckets, so an estimated quantile is at most 12.5% too high.
 */
public final class Timer {
    private static final int SUB_BITS = 3;
    private static final int SUB_BUCKETS = 1 << SUB_BITS;
    private static final int BUCKETS = (64 - SUB_BITS) * SUB_BUCKETS;
    // The sum and the maximum are stored after the buckets.
    private static final int SUM = BUCKETS;
    private static final int MAX = BUCKETS + 1;

    private final AtomicLongArray cells = new AtomicLongArray(BUCKETS + 2);

    Timer() {}

    /** Records one duration. A negative value is recorded as 0. */
    public void record(long nanos) {
        long time = Math.max(0, nanos);
        int bucket = bucket(time);
        cells.setOpaque(bucket, cells.getPlain(bucket) + 1);
        cells.setOpaque(SUM, cells.getPlain(SUM) + time);
        if (time > cells.getPlain(MAX)) {
            cells.setOpaque(MAX, time);
        }
    }

    /** Returns a snapshot of this timer. */
    public Distribution read() {
        return addTo(Distribution.EMPTY);
    }

    Distribution addTo(Distribution other) {
        long[] counts = other.counts(BUCKETS);
        long count = 0;
        for (int i = 0; i < BUCKETS; i++) {
            counts[i] += cells.getOpaque(i);
            count += counts[i];
        }
        return new Distribution(
                counts,
                count,
                other.sumNanos() + cells.getOpaque(SUM),
                Math.max(other.maxNanos(), cells.getOpaque(MAX)));
    }

    static int bucket(long nanos) {
        if (nanos < SUB_BUCKETS) {
            return (int) nanos;
        }
        int exponent = 63 - Long.numberOfLeadingZeros(nanos);
        int sub = (int) (nanos >>> (exponent - SUB_BITS)) & (SUB_BUCKETS - 1);
        return (exponent - SUB_BITS + 1) * SUB_BUCKETS + sub;
    }

    /** Returns the longest duration that falls into {@code bucket}. */
    static long upperBound(int bucket) {
        if (bucket < SUB_BUCKETS) {
            return bucket;
        }
        int exponent = bucket / SUB_BUCKETS + SUB_BITS - 1;
        long sub = bucket % SUB_BUCKETS;
        return ((SUB_BUCKETS + sub + 1) << (exponent - SUB_BITS)) - 1;
    }
}
