package io.daybook.proxy.owned;

import io.daybook.base.exec.Loop;
import java.util.ArrayDeque;

/**
 * Limits a rate in bytes per second, and allows a burst of two seconds at that rate. Requests above the rate are
 * delayed, and keep their order. A request that would have to wait for more than one second is rejected.
 *
 * <p>Thread safety: confined to the loop.
 */
final class RateLimit {
    private static final double NANOS_PER_SECOND = 1e9;
    private static final long BURST_NANOS = 2_000_000_000;
    private static final long WAIT_NANOS_MAX = 1_000_000_000;
    // The fixed cost of a request, which is charged in addition to its content.
    private static final int REQUEST_BYTES = 256;

    private final long bytesPerSecond;
    private final Loop loop;
    private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();
    // The time at which all admitted bytes would have been sent at the configured rate.
    private long busyUntilNanos;

    /**
     * Creates a limiter.
     *
     * @param bytesPerSecond the rate, or 0 for no limit
     */
    RateLimit(long bytesPerSecond, Loop loop) {
        this.bytesPerSecond = bytesPerSecond;
        this.loop = loop;
        this.busyUntilNanos = loop.clock().nanos();
    }

    /** Runs {@code step} now or after a delay. Returns false, and does nothing, if the delay would be too long. */
    boolean admit(long bytes, Runnable step) {
        if (bytesPerSecond == 0) {
            step.run();
            return true;
        }
        long now = loop.clock().nanos();
        long wait = Math.max(busyUntilNanos, now) - now - BURST_NANOS;
        if (wait > WAIT_NANOS_MAX) {
            return false;
        }
        busyUntilNanos = Math.max(busyUntilNanos, now) + cost(bytes);
        if (wait <= 0 && waiting.isEmpty()) {
            step.run();
        } else {
            waiting.add(step);
            loop.schedule(Math.max(0, wait), () -> waiting.remove().run());
        }
        return true;
    }

    /** Refunds the bytes of an admitted request that another limiter has rejected. */
    void refund(long bytes) {
        if (bytesPerSecond > 0) {
            busyUntilNanos -= cost(bytes);
        }
    }

    private long cost(long bytes) {
        return (long) ((bytes + REQUEST_BYTES) * NANOS_PER_SECOND / bytesPerSecond);
    }

    /** Returns whether this limiter is in the same state as a new one, so that it can be discarded. */
    boolean isIdle() {
        return waiting.isEmpty() && busyUntilNanos <= loop.clock().nanos();
    }
}
