package io.daybook.benchmarks.load;

import java.util.ArrayList;
import java.util.List;

/**
 * The number of records that were acknowledged in each second of a load. It is computed from samples of the total, with
 * linear interpolation between them, so the load generators do no extra work. Not thread-safe.
 */
final class Timeline {
    private static final long SECOND_NANOS = 1_000_000_000;

    private final long startNanos;
    private final List<Long> perSecond = new ArrayList<>();

    // The previous sample. Its time is relative to the start.
    private long sampleNanos;
    private long sampleTotal;
    // The total at the end of the last complete second.
    private long reportedTotal;

    Timeline(long startNanos) {
        this.startNanos = startNanos;
    }

    /** Records that {@code total} records had been acknowledged at the clock time {@code nanos}. */
    void sample(long nanos, long total) {
        long elapsed = nanos - startNanos;
        for (long end = (perSecond.size() + 1) * SECOND_NANOS; end <= elapsed; end += SECOND_NANOS) {
            double fraction = (end - sampleNanos) / (double) (elapsed - sampleNanos);
            long totalAtEnd = sampleTotal + Math.round(fraction * (total - sampleTotal));
            perSecond.add(totalAtEnd - reportedTotal);
            reportedTotal = totalAtEnd;
        }
        sampleNanos = elapsed;
        sampleTotal = total;
    }

    /** Returns the count of each complete second, starting with the first. */
    List<Long> perSecond() {
        return List.copyOf(perSecond);
    }
}
