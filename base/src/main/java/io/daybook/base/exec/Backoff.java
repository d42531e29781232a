package io.daybook.base.exec;

import io.daybook.base.error.Check;
import io.daybook.base.time.Deadline;
import java.time.Duration;

/** Decides how long {@link Retry} waits before the next attempt. */
@FunctionalInterface
public interface Backoff {

    /**
     * Returns the delay before the next attempt, which must not be negative.
     *
     * @param failures how many attempts have failed, at least 1
     * @param lastFailure the unwrapped failure of the last attempt
     */
    Duration delay(int failures, Throwable lastFailure);

    /**
     * Returns a backoff that always waits for {@code delay}.
     *
     * @throws IllegalArgumentException if {@code delay} is not positive
     */
    static Backoff fixed(Duration delay) {
        Check.positive("delay", delay);
        return (failures, lastFailure) -> delay;
    }

    /**
     * Returns a backoff that waits for {@code initial} after the first failure, and doubles the delay after each
     * further one, up to {@code max}.
     *
     * @throws IllegalArgumentException if {@code initial} is not positive or is longer than {@code max}
     */
    static Backoff exponential(Duration initial, Duration max) {
        long initialNanos = Deadline.nanos(Check.positive("initial delay", initial));
        long maxNanos = Deadline.nanos(Check.positive("maximum delay", max));
        Check.argument(initial.compareTo(max) <= 0, "initial delay %s must not exceed maximum delay %s", initial, max);
        return (failures, lastFailure) -> {
            Check.argument(failures >= 1, "failures must be at least 1, but is %d", failures);
            int doublings = failures - 1;
            boolean overflows = doublings >= Long.numberOfLeadingZeros(initialNanos);
            return Duration.ofNanos(overflows ? maxNanos : Math.min(initialNanos << doublings, maxNanos));
        };
    }
}
