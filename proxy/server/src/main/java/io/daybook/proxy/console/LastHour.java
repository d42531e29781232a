package io.daybook.proxy.console;

import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The samples of the last hour. Their age is measured with the monotonic clock, so a step of the wall clock cannot make
 * the history grow. Not thread-safe.
 */
final class LastHour<T> {
    private static final long WINDOW_NANOS = TimeUnit.HOURS.toNanos(1);

    private record Timed<T>(long nanos, T sample) {}

    // The initial capacity is small, because a proxy has one history for each stream.
    private final ArrayDeque<Timed<T>> samples = new ArrayDeque<>(2);

    /** Adds the newest sample, and drops the samples that are more than an hour older. */
    void add(long nanos, T sample) {
        samples.add(new Timed<>(nanos, sample));
        while (nanos - samples.getFirst().nanos() > WINDOW_NANOS) {
            samples.remove();
        }
    }

    /** Returns the samples, oldest first. */
    List<T> samples() {
        return samples.stream().map(Timed::sample).toList();
    }
}
