package io.daybook.proxy.console;

import io.daybook.stream.AcceptedLosses;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Derives the append rate of a stream from observations of its tail offset, so that it covers every writer of the
 * stream. Not thread-safe.
 */
final class AppendRate {
    private final long windowNanosMin;

    private boolean hasBaseline;
    private long baselineNanos;
    private long baselineTail;
    private @Nullable Double perSecond;

    /** @param windowMin the shortest time over which a rate is computed; observations within that time are skipped */
    AppendRate(Duration windowMin) {
        this.windowNanosMin = windowMin.toNanos();
    }

    void observe(long nanos, long tail) {
        observe(nanos, tail, AcceptedLosses.NONE);
    }

    /** @param losses the ranges over which the tail has moved without appends */
    void observe(long nanos, long tail, AcceptedLosses losses) {
        if (hasBaseline) {
            long elapsedNanos = nanos - baselineNanos;
            if (elapsedNanos < windowNanosMin) {
                return;
            }
            // The tail moves backwards if older metadata is restored.
            double exact = losses.recordsBetween(baselineTail, tail) * 1e9 / elapsedNanos;
            perSecond = Math.round(exact * 1000) / 1000.0;
        }
        hasBaseline = true;
        baselineNanos = nanos;
        baselineTail = tail;
    }

    /** Returns the records per second of the last complete window, or null if there has been none. */
    @Nullable
    Double perSecond() {
        return perSecond;
    }
}
