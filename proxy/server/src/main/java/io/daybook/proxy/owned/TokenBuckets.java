package io.daybook.proxy.owned;

import io.daybook.base.time.Clock;
import java.util.TreeMap;

/**
 * Measures the rate of requests in bytes per second, separately for each key. Each key may exceed the rate in a burst
 * of two seconds. A request that would have to wait for more than one second is rejected, unless its caller can be
 * slowed down afterwards; see {@link #charge}.
 *
 * <p>Thread safety: guarded by this, because a limit applies to all loops of a proxy together.
 */
final class TokenBuckets {
    /** The result of {@link #reserve} for a rejected request. */
    static final long REJECTED = -1;

    private static final double NANOS_PER_SECOND = 1e9;
    private static final long BURST_NANOS = 2_000_000_000;
    private static final long WAIT_NANOS_MAX = 1_000_000_000;
    // Clients that reconnect instead of pausing must not lock the others out for longer than this.
    private static final long DEBT_NANOS_MAX = 300_000_000_000L;
    // The fixed cost of a request, which is charged in addition to its content.
    private static final int REQUEST_BYTES = 256;

    private final long bytesPerSecond;
    private final Clock clock;
    // For each key, the time at which all admitted bytes would have been sent at the configured rate.
    private final TreeMap<String, Long> busyUntilNanos = new TreeMap<>();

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
        long start = Math.max(busyUntilNanos.getOrDefault(key, now), now);
        long wait = Math.max(0, start - now - BURST_NANOS);
        if (wait > WAIT_NANOS_MAX) {
            return REJECTED;
        }
        busyUntilNanos.put(key, start + cost(bytes));
        return wait;
    }

    /** Charges a request that does not wait, and returns the nanoseconds for which its client must then pause. */
    long charge(String key, long bytes) {
        if (isUnlimited()) {
            return 0;
        }
        synchronized (this) {
            long now = clock.nanos();
            long before = Math.max(0, busyUntilNanos.getOrDefault(key, now) - now);
            long debt = Math.max(before, Math.min(before, DEBT_NANOS_MAX) + cost(bytes));
            busyUntilNanos.put(key, now + debt);
            return Math.max(0, debt - BURST_NANOS);
        }
    }

    /** Refunds the bytes of an admitted request that another limit has rejected. */
    synchronized void refund(String key, long bytes) {
        busyUntilNanos.computeIfPresent(key, (same, until) -> until - cost(bytes));
    }

    private long cost(long bytes) {
        return (long) ((bytes + REQUEST_BYTES) * NANOS_PER_SECOND / bytesPerSecond);
    }

    /** Forgets the keys that are in the same state as new ones, and returns the number of remaining keys. */
    synchronized int removeIdle() {
        long now = clock.nanos();
        busyUntilNanos.values().removeIf(until -> until <= now);
        return busyUntilNanos.size();
    }
}
