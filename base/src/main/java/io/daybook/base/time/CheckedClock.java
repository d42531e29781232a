package io.daybook.base.time;

import java.time.Duration;

/**
 * A wall clock that is checked against other clocks, so that a single wrong clock does no harm. Thread-safe.
 *
 * <p>{@link #millis} is the best estimate of the time, and is meant for timestamps. To decide safely whether a period
 * has elapsed, take its start from {@link #latestMillis}, and later compare its end with {@link #earliestMillis}.
 */
public interface CheckedClock extends Clock {
    /** The maximum difference at which two clocks are considered to agree. */
    Duration TOLERANCE = Duration.ofSeconds(2);

    /** Returns a lower bound for the current time, which holds even if one clock is ahead. */
    long earliestMillis();

    /** Returns an upper bound for the current time, which holds even if one clock is behind. */
    long latestMillis();

    /**
     * Returns {@code clock} itself if it is a {@code CheckedClock}. Otherwise returns an adapter that assumes that
     * {@code clock} is correct.
     */
    static CheckedClock of(Clock clock) {
        if (clock instanceof CheckedClock checked) {
            return checked;
        }
        return new CheckedClock() {
            @Override
            public long nanos() {
                return clock.nanos();
            }

            @Override
            public long millis() {
                return clock.millis();
            }

            @Override
            public long earliestMillis() {
                return clock.millis();
            }

            @Override
            public long latestMillis() {
                return clock.millis();
            }
        };
    }
}
