package io.daybook.benchmarks.load;

import java.util.Map;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * The result of a benchmark run.
 *
 * @param figures the measured values by key, in report order
 * @param curves latency histograms in nanoseconds by label, for percentile charts
 * @param verified the number of records that were read back and verified
 * @param problem a description of the first verification error, or null if there was none
 */
public record LoadResult(
        Map<String, Object> figures,
        Map<String, Histogram> curves,
        long verified,
        @Nullable String problem) {}
