package io.daybook.ledger.write;

import java.util.function.LongConsumer;

/** Schedules retries of an ensemble change that could not be made, with exponential backoff. Not thread-safe. */
final class ChangeRetries {
    private static final long INITIAL_BACKOFF_NANOS = 200_000_000;
    private static final long MAX_BACKOFF_NANOS = 10_000_000_000L;

    private final LongConsumer scheduler;
    private long nextNanos = INITIAL_BACKOFF_NANOS;
    private boolean scheduled;

    /**
     * Creates the schedule.
     *
     * @param scheduler starts a timer with the given nanoseconds, and calls {@link #onTimer} when it fires
     */
    ChangeRetries(LongConsumer scheduler) {
        this.scheduler = scheduler;
    }

    /** Schedules a retry. Returns false if one is already scheduled. */
    boolean schedule() {
        if (scheduled) {
            return false;
        }
        scheduled = true;
        scheduler.accept(nextNanos);
        nextNanos = Math.min(nextNanos * 2, MAX_BACKOFF_NANOS);
        return true;
    }

    void onTimer() {
        scheduled = false;
    }

    /** Returns to the initial backoff. */
    void reset() {
        nextNanos = INITIAL_BACKOFF_NANOS;
    }
}
