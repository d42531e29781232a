package io.daybook.base.time;

import java.time.Duration;

/**
 * The moment on a {@link Clock}'s monotonic scale after which a caller no longer waits.
 *
 * @param nanos reading of {@link Clock#nanos()}; compare by difference only
 */
public record Deadline(long nanos) {

    private static final Duration LONGEST = Duration.ofDays(36_500);

    /** The deadline {@code wait} from now; waits over 100 years are cut to that, negative ones to none. */
    public static Deadline after(Clock clock, Duration wait) {
        return new Deadline(clock.nanos() + nanos(wait));
    }

    /** {@code wait} as nanoseconds between 0 and 100 years, whatever a caller wrote. */
    public static long nanos(Duration wait) {
        return wait.isNegative() ? 0 : (wait.compareTo(LONGEST) > 0 ? LONGEST : wait).toNanos();
    }

    /** Nanoseconds left, zero or less once the deadline has passed. */
    public long remainingNanos(Clock clock) {
        return nanos - clock.nanos();
    }

    /** True once the deadline has passed. */
    public boolean expired(Clock clock) {
        return remainingNanos(clock) <= 0;
    }
}
