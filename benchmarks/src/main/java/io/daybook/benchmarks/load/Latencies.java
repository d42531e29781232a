package io.daybook.benchmarks.load;

import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/**
 * Creates and reports latency histograms. They hold nanoseconds with three significant digits, up to two minutes, and
 * are reported in microseconds.
 */
public final class Latencies {
    private static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(120);
    private static final int DIGITS = 3;

    private Latencies() {}

    /** Returns an empty histogram. */
    public static Histogram histogram() {
        return new Histogram(MAX_NANOS, DIGITS);
    }

    /** Clamps {@code nanos} to the range of the histograms. */
    public static long clamp(long nanos) {
        return Math.max(0, Math.min(MAX_NANOS, nanos));
    }

    /** Merges {@code parts} into a new histogram. */
    static Histogram sum(Iterable<Histogram> parts) {
        Histogram all = histogram();
        parts.forEach(all::add);
        return all;
    }

    /** Adds P50us, P95us, P99us, P999us, MaxUs and MeanUs to {@code row}, with {@code prefix} before each key. */
    static void put(Map<String, Object> row, String prefix, Histogram latencies) {
        row.put(prefix + "P50us", micros(latencies.getValueAtPercentile(50)));
        row.put(prefix + "P95us", micros(latencies.getValueAtPercentile(95)));
        row.put(prefix + "P99us", micros(latencies.getValueAtPercentile(99)));
        row.put(prefix + "P999us", micros(latencies.getValueAtPercentile(99.9)));
        row.put(prefix + "MaxUs", micros(latencies.getMaxValue()));
        row.put(prefix + "MeanUs", micros(latencies.getMean()));
    }

    private static double micros(double nanos) {
        return Figures.round(nanos / 1e3, 1);
    }
}
