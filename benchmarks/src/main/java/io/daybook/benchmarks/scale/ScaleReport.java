package io.daybook.benchmarks.scale;

import io.daybook.benchmarks.load.Figures;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/** The results of a scale benchmark: measurements against their targets, and costs for sizing. Not thread-safe. */
public final class ScaleReport {
    /**
     * One measurement.
     *
     * @param measured the value, or null if the part failed
     * @param detail the figures from which the value is derived, or the reason of the failure
     */
    public record Row(
            String part, String measure, @Nullable Number measured, String target, boolean met, String detail) {}

    /**
     * The resources that one more stream, follower or segment takes.
     *
     * @param count how many were added
     * @param proxyHeapBytes the heap of both proxies after a full garbage collection, or null if it is unknown
     */
    public record Cost(
            String per,
            long count,
            @Nullable Long proxyHeapBytes,
            double zooKeeperNodes,
            double zooKeeperWatches,
            String detail) {}

    private final List<Row> rows = new ArrayList<>();
    private final List<Cost> costs = new ArrayList<>();

    /** Returns the measurements in the order of {@link ScalePart}. */
    public List<Row> rows() {
        return rows.stream()
                .sorted(Comparator.comparing(row -> ScalePart.valueOf(row.part().toUpperCase(Locale.ROOT))))
                .toList();
    }

    public List<Cost> costs() {
        return List.copyOf(costs);
    }

    /** Returns the names of the parts that could not be measured. */
    public List<String> failedParts() {
        return rows().stream()
                .filter(row -> row.measured() == null)
                .map(Row::part)
                .toList();
    }

    void addCount(ScalePart part, String measure, long measured, long target, String detail) {
        add(new Row(part.toString(), measure, measured, "at least " + target, measured >= target, detail));
    }

    /** Adds a measurement with an upper limit, which is compared with the value before it is rounded. */
    void addLimited(ScalePart part, String measure, double measured, double limit, String detail) {
        String target =
                "at most " + BigDecimal.valueOf(limit).stripTrailingZeros().toPlainString();
        add(new Row(part.toString(), measure, Figures.round(measured, 3), target, measured <= limit, detail));
    }

    void addFailure(ScalePart part, String reason) {
        add(new Row(part.toString(), "failed", null, "", false, reason));
    }

    private void add(Row row) {
        rows.add(row);
        // A run takes long, and one that is interrupted has no report.
        System.err.printf(
                "%s: %s: %s (%s)%n",
                row.part(), row.measure(), Objects.toString(row.measured(), "no result"), row.detail());
    }

    /** Adds the cost of one of {@code count} things that were added between two footprints, if there are any. */
    void addCost(String per, long count, ClusterFootprint before, ClusterFootprint after) {
        if (count <= 0) {
            return;
        }
        Long heapBefore = before.proxyHeapBytes();
        Long heapAfter = after.proxyHeapBytes();
        Long heap = null;
        String detail = "the proxies own %d streams".formatted(after.ownedStreams());
        if (heapBefore != null && heapAfter != null) {
            heap = (heapAfter - heapBefore) / count;
            detail += " and use %d MB of heap".formatted(heapAfter / 1_000_000);
        }
        costs.add(new Cost(
                per,
                count,
                heap,
                Figures.round((after.nodes() - before.nodes()) / (double) count, 2),
                Figures.round((after.watches() - before.watches()) / (double) count, 2),
                detail));
    }

    /** Returns the ratio of two histograms at a percentile. */
    static double ratio(Histogram dividend, Histogram divisor, double percentile) {
        if (dividend.getTotalCount() == 0 || divisor.getTotalCount() == 0) {
            throw new IllegalStateException("no request completed during the measurement; use a longer --duration");
        }
        return (double) dividend.getValueAtPercentile(percentile) / divisor.getValueAtPercentile(percentile);
    }

    /** Returns a percentile in milliseconds with the number of samples, as text. */
    static String describe(Histogram latencies, double percentile) {
        return "%s ms (%d samples)"
                .formatted(
                        Figures.round(latencies.getValueAtPercentile(percentile) / 1e6, 2), latencies.getTotalCount());
    }

    /** Returns the largest count as a percentage of the sum. */
    static double largestShare(List<Long> counts) {
        long sum = counts.stream().mapToLong(Long::longValue).sum();
        if (sum == 0) {
            throw new IllegalStateException("no proxy owns a stream");
        }
        return 100.0 * Collections.max(counts) / sum;
    }
}
