package io.daybook.ledger.write;

import java.util.function.LongConsumer;

/** Schedules retries of an ensemble change that could not be made, with exponential backoff. Not thread-safe. */
final class ChangeRetries {
    private static final long PAUSE_NANOS = 200_000_000;
    private static final long PAUSE_NANOS_MAX = 10_000_000_000L;

    private final LongConsumer pause;
    private long nextNanos = PAUSE_NANOS;
    private boolean asked;

    /**
     * Creates the schedule.
     *
     * @param scheduler starts a timer with the given nanoseconds, and calls {@link #onTimer} when it fires
     */
    ChangeRetries(LongConsumer pause) {
        this.pause = pause;
    }

    /** Schedules a retry. Returns false if one is already scheduled. */
    boolean ask() {
        if (asked) {
            return false;
        }
        asked = true;
        pause.accept(nextNanos);
        nextNanos = Math.min(nextNanos * 2, PAUSE_NANOS_MAX);
        return true;
    }

    void over() {
        asked = false;
    }

    /** Returns to the initial backoff. */
    void reset() {
        nextNanos = PAUSE_NANOS;
    }
}
