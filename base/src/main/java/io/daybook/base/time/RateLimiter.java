package io.daybook.base.time;

import io.daybook.base.Internal;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A token bucket that starts full and refills at a constant rate. It never blocks: a caller either skips its work if
 * {@link #tryAcquire} fails, or calls {@link #charge} and waits for {@link #delay}. Thread-safe.
 *
 * @hidden
 */
@Internal
public final class RateLimiter {
    private final Clock clock;
    private final long intervalNanos;
    private final long burstNanos;

    /** The time at which the bucket held, or will hold, zero permits. It is in the future while in debt. */
    private final AtomicLong emptyNanos;

    /** @param burst the number of permits that the bucket holds */
    public RateLimiter(int permitsPerSecond, int burst, Clock clock) {
        this.clock = clock;
        this.intervalNanos = 1_000_000_000L / permitsPerSecond;
        this.burstNanos = burst * intervalNanos;
        this.emptyNanos = new AtomicLong(clock.nanos() - burstNanos);
    }

    /** Takes a permit if the bucket has one. */
    public boolean tryAcquire() {
        while (true) {
            long now = clock.nanos();
            long before = emptyNanos.get();
            long after = afterTaking(1, before, now);
            if (after - now > 0) {
                return false;
            }
            if (emptyNanos.compareAndSet(before, after)) {
                return true;
            }
        }
    }

    /** Takes permits unconditionally, which puts the bucket in debt if it has too few. */
    public void charge(long permits) {
        long now = clock.nanos();
        emptyNanos.updateAndGet(before -> afterTaking(permits, before, now));
    }

    /** Returns the time until the debt from {@link #charge} is paid off, or zero if there is none. */
    public Duration delay() {
        return Duration.ofNanos(Math.max(0, emptyNanos.get() - clock.nanos()));
    }

    private long afterTaking(long permits, long empty, long now) {
        return now + Math.max(empty - now, -burstNanos) + permits * intervalNanos;
    }
}
