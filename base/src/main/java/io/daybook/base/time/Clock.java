package io.daybook.base.time;

import io.daybook.base.Internal;

/**
 * A source of monotonic time and wall-clock time, which the simulator can replace. Thread-safe.
 *
 * @hidden
 */
@Internal
public interface Clock {

    /** Returns monotonic time in nanoseconds. Only differences between values are meaningful. */
    long nanos();

    /** Returns the wall-clock time in milliseconds since the epoch. It may jump in either direction. */
    long millis();
}
