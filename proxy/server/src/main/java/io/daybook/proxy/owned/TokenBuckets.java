package io.daybook.proxy.owned;

import io.daybook.base.time.Clock;
import java.util.TreeMap;

/**
 * Measures the rate of requests in bytes per second, separately for each key. Each key may exceed the rate in a burst
 * of two seconds. A request that would have to wait for more than one second is rejected, unless its caller can be
 * slowed down afterwards; see {@link #charge}.
 *
 * <p>Such callers can overdraw a bucket by minutes. The other requests then still get half of the rate, and what they use
 * is added to the debt.
 *
 * <p>Thread safety: guarded by this, because a limit applies to all loops of a proxy together.
 */
final class TokenBuckets {
    /** The result of {@link #reserve} for a rejected request. */
    static final long REJECTED = -1;

    private static final double NANOS_PER_SECOND = 1e9;
    private static final long BURST_NANOS = 2_000_000_000;
    private static final long WAIT_NANOS_MAX = 1_000_000_000;
    // Clients that reconnect instead of pausing must not make the others pause for longer than this.
    private static final long DEBT_NANOS_MAX = 300_000_000_000L;
    // The fixed cost of a request, which is charged in addition to its content.
    private static final int REQUEST_BYTES = 256;

    private final long bytesPerSecond;
    private final Clock clock;
    private final TreeMap<String, Bucket> buckets = new TreeMap<>();

    private static final class Bucket {
        // When all admitted bytes would have been sent at the configured rate.
        private long busyUntilNanos;
        // When the bytes from reserve() would have been sent at half of that rate, but at most busyUntilNanos.
        private long reservedUntilNanos;

        Bucket(long nowNanos) {
            this.busyUntilNanos = nowNanos;
            this.reservedUntilNanos = nowNanos;
        }
    }

    /**
     * Creates empty buckets.
     *
     * @param bytesPerSecond the rate of each key, or 0 for no limit
     */
    TokenBuckets(long bytesPerSecond, Clock clock) {
        this.bytesPerSecond = bytesPerSecond;
        this.clock = clock;
    }

    boolean isUnlimited() {
        return bytesPerSecond == 0;
    }

    /** Charges a request, and returns the nanoseconds that it must wait. A {@link #REJECTED} one is not charged. */
    synchronized long reserve(String key, long bytes) {
        long now = clock.nanos();
        Bucket bucket = buckets.computeIfAbsent(key, absent -> new Bucket(now));
        long start = Math.max(bucket.reservedUntilNanos, now);
        long wait = Math.max(0, start - now - BURST_NANOS);
        if (wait > WAIT_NANOS_MAX) {
            return REJECTED;
        }
        bucket.busyUntilNanos = Math.max(bucket.busyUntilNanos, now) + cost(bytes);
        bucket.reservedUntilNanos = Math.min(start + 2 * cost(bytes), bucket.busyUntilNanos);
        return wait;
    }

    /** Charges a request that does not wait, and returns the nanoseconds for which its client must then pause. */
    long charge(String key, long bytes) {
        if (isUnlimited()) {
            return 0;
        }
        synchronized (this) {
            long now = clock.nanos();
            Bucket bucket = buckets.computeIfAbsent(key, absent -> new Bucket(now));
            long before = Math.max(bucket.busyUntilNanos, now) - now;
            long debt = Math.max(before, Math.min(before, DEBT_NANOS_MAX) + cost(bytes));
            bucket.busyUntilNanos = now + debt;
            return Math.max(0, debt - BURST_NANOS);
        }
    }

    /** Refunds the bytes of an admitted request that another limit has rejected. */
    synchronized void refund(String key, long bytes) {
        Bucket bucket = buckets.get(key);
        if (bucket != null) {
            boolean atHalfRate = bucket.reservedUntilNanos < bucket.busyUntilNanos;
            bucket.reservedUntilNanos -= atHalfRate ? 2 * cost(bytes) : cost(bytes);
            bucket.busyUntilNanos -= cost(bytes);
        }
    }

    private long cost(long bytes) {
        return (long) ((bytes + REQUEST_BYTES) * NANOS_PER_SECOND / bytesPerSecond);
    }

    /** Forgets the keys that are in the same state as new ones, and returns the number of remaining keys. */
    synchronized int removeIdle() {
        long now = clock.nanos();
        buckets.values().removeIf(bucket -> bucket.busyUntilNanos <= now);
        return buckets.size();
    }
}
