package io.daybook.benchmarks.scale;

import io.daybook.base.config.Durations;
import java.time.Duration;
import java.util.Set;

/**
 * The parts and sizes of a scale benchmark. The constructor throws {@link IllegalArgumentException} for a value that is
 * out of range.
 *
 * @param clients the number of connected clients, of which half append and half follow
 * @param segments the number of appends that each fill a segment, from which the cost per segment is derived
 * @param warmup the time before each timed measurement
 * @param duration the length of each timed measurement
 * @param settle the time between the rolling restart and the measurement of the balance
 */
public record ScalePlan(
        Set<ScalePart> parts,
        int streams,
        int clients,
        int partitions,
        int segments,
        Duration warmup,
        Duration duration,
        Duration settle) {
    /** The number of streams with which the latency of the full number is compared. */
    static final int BASELINE_STREAMS = 100;

    private static final int COUNT_MAX = 10_000_000;
    private static final Duration TIME_MAX = Duration.ofDays(1);

    public ScalePlan {
        parts = Set.copyOf(parts);
        if (parts.isEmpty()) {
            throw new IllegalArgumentException("select at least one part");
        }
        checkCount("streams", streams, BASELINE_STREAMS);
        checkCount("clients", clients, 2);
        checkCount("partitions", partitions, 1);
        checkCount("segments", segments, 1);
        if (clients % 2 != 0) {
            throw new IllegalArgumentException(
                    "the number of clients must be even, because half of them follow, but is " + clients);
        }
        checkTime("warm-up", warmup, Duration.ZERO);
        checkTime("duration", duration, Duration.ofSeconds(1));
        checkTime("time to settle", settle, Duration.ZERO);
    }

    private static void checkCount(String name, int count, int min) {
        if (count < min || count > COUNT_MAX) {
            throw new IllegalArgumentException(
                    "the number of %s must be between %d and %d, but is %d".formatted(name, min, COUNT_MAX, count));
        }
    }

    private static void checkTime(String name, Duration time, Duration min) {
        if (time.compareTo(min) < 0 || time.compareTo(TIME_MAX) > 0) {
            throw new IllegalArgumentException("the %s must be between %s and %s, but is %s"
                    .formatted(name, Durations.format(min), Durations.format(TIME_MAX), Durations.format(time)));
        }
    }
}
