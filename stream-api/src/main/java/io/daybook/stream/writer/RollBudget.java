package io.daybook.stream.writer;

import io.daybook.base.time.Clock;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A rate limiter for the segment rolls that size or age triggers in one client. It allows 20 rolls per second, with
 * bursts of 40. Thread-safe.
 */
public final class RollBudget {
    private static final long PER_SECOND = 20;
    private static final long SPACING_NANOS = 1_000_000_000 / PER_SECOND;
    private static final long BURST_NANOS = 2_000_000_000;

    private final Clock clock;
    // The time up to which the allowance has been used. Each roll advances it by SPACING_NANOS.
    private final AtomicLong usedUntilNanos;

    public RollBudget(Clock clock) {
        this.clock = clock;
        this.usedUntilNanos = new AtomicLong(clock.nanos() - BURST_NANOS);
    }

    /** Returns true and counts a roll if the limit allows one now. */
    boolean tryAcquire() {
        while (true) {
            long now = clock.nanos();
            long usedUntil = usedUntilNanos.get();
            long from = Math.max(usedUntil - now, -BURST_NANOS) + now;
            if (from + SPACING_NANOS - now > 0) {
                return false;
            }
            if (usedUntilNanos.compareAndSet(usedUntil, from + SPACING_NANOS)) {
                return true;
            }
        }
    }
}
