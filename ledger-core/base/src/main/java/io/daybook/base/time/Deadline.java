package io.daybook.base.time;

import java.time.Duration;

/**
 * The point in monotonic time at which a caller stops waiting.
 *
 * @param nanos a value of {@link Clock#nanos()}, which must be compared only by subtraction
 */
public record Deadline(long nanos) {

    private static final Duration LONGEST = Duration.ofDays(36_500);

    /** Returns the deadline that is {@code timeout} from now. The timeout is clamped to between 0 and 100 years. */
    public static Deadline after(Clock clock, Duration wait) {
        return new Deadline(clock.nanos() + nanos(wait));
    }

    /** Converts {@code timeout} to nanoseconds, clamped to between 0 and 100 years so that it cannot overflow. */
    public static long nanos(Duration wait) {
        return wait.isNegative() ? 0 : (wait.compareTo(LONGEST) > 0 ? LONGEST : wait).toNanos();
    }

    /** Returns the remaining nanoseconds, which are zero or negative once the deadline has passed. */
    public long remainingNanos(Clock clock) {
        return nanos - clock.nanos();
    }

    /** Returns whether the deadline has passed. */
    public boolean expired(Clock clock) {
        return remainingNanos(clock) <= 0;
    }
}
