package io.daybook.base.time;

import java.time.Duration;

/**
 * The point in monotonic time at which a caller stops waiting.
 *
 * @param nanos a value of {@link Clock#nanos()}, which must be compared only by subtraction
 */
public record Deadline(long nanos) {

    private static final Duration TIMEOUT_MAX = Duration.ofDays(36_500);

    /** Returns the deadline that is {@code timeout} from now. The timeout is clamped to between 0 and 100 years. */
    public static Deadline after(Clock clock, Duration timeout) {
        return new Deadline(clock.nanos() + nanos(timeout));
    }

    /** Converts {@code timeout} to nanoseconds, clamped to between 0 and 100 years so that it cannot overflow. */
    public static long nanos(Duration timeout) {
        return timeout.isNegative() ? 0 : (timeout.compareTo(TIMEOUT_MAX) > 0 ? TIMEOUT_MAX : timeout).toNanos();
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
