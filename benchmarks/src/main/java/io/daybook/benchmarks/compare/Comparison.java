package io.daybook.benchmarks.compare;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Compares pairs of benchmark runs, each with one run of Daybook ("ours") and one of a peer ("theirs"). For each
 * figure (a measured value, such as throughput) it computes the median of each system, and the median, minimum and
 * maximum of the per-pair ratios. A figure is omitted if any run lacks it.
 */
public final class Comparison {

    /** The key of the maximum throughput, which is measured in a closed loop before a run at half of that rate. */
    public static final String MAX_THROUGHPUT_KEY = "maxEntriesPerS";

    private static final double WARM_COMPILER_SHARE_MAX = 0.1;
    private static final double COLD_DISK_SHARE_MIN = 0.8;

    /** The figures to compare, in display order. */
    public enum Figure {
        MAX_THROUGHPUT(MAX_THROUGHPUT_KEY, "most, closed loop", "entries/s", true),
        THROUGHPUT("entriesPerS", "throughput", "entries/s", true),
        READ_THROUGHPUT("readMBs", "  in bytes", "MB/s", true),
        P50("P50us", "append p50", "µs", false),
        P99("P99us", "append p99", "µs", false),
        TOTAL_CPU("cpuUsPerEntry", "CPU per entry", "µs", false),
        SERVER_CPU("serverCpuUsPerEntry", "  of servers", "µs", false),
        CLIENT_CPU("clientCpuUsPerEntry", "  of client", "µs", false),
        CPU("cpuNoJitUsPerEntry", "  without JIT", "µs", false),
        MEMORY("serverRssMB", "memory of servers", "MB", false),
        CLIENT_MEMORY("clientRssMB", "memory of client", "MB", false),
        DISK("diskWriteBytesPerEntry", "disk written per entry", "B", false),
        WRITE_AMPLIFICATION("diskBytesPerByte", "disk written per byte stored", "B", false),
        /** Shows the state of the caches. It can be zero, so it has no ratio. */
        DISK_READ("diskReadPerByte", "disk read per byte consumed", "B", false);

        private final String key;
        private final String label;
        private final String unit;
        private final boolean higherIsBetter;

        Figure(String key, String label, String unit, boolean higherIsBetter) {
            this.key = key;
            this.label = label;
            this.unit = unit;
            this.higherIsBetter = higherIsBetter;
        }

        /** Returns the key of this figure in the results of a run. */
        public String key() {
            return key;
        }

        /** Returns the human-readable name. */
        public String label() {
            return label;
        }

        public String unit() {
            return unit;
        }

        public boolean higherIsBetter() {
            return higherIsBetter;
        }
    }

    /**
     * The comparison of one figure.
     *
     * @param ours the median of the Daybook runs
     * @param theirs the median of the peer's runs
     * @param ratio the median, over all pairs, of the Daybook value divided by the peer's value
     * @param minRatio the smallest ratio of any pair
     * @param maxRatio the largest ratio of any pair; all three ratios are null for a figure that has none
     */
    public record Row(
            Figure figure,
            double ours,
            double theirs,
            @Nullable Double ratio,
            @Nullable Double minRatio,
            @Nullable Double maxRatio) {}

    private final List<Map<String, Object>> ours = new ArrayList<>();
    private final List<Map<String, Object>> theirs = new ArrayList<>();

    /** Adds a pair of runs. Each map contains the figures of one run by key. */
    public void add(Map<String, Object> daybookRun, Map<String, Object> peerRun) {
        ours.add(new LinkedHashMap<>(daybookRun));
        theirs.add(new LinkedHashMap<>(peerRun));
    }

    /** Returns the share of the JIT compilers in the CPU time of a run, from 0 to 1, or 0 if it is unknown. */
    public static double compilerShare(Map<String, Object> run) {
        return run.get(Figure.TOTAL_CPU.key) instanceof Number total
                        && run.get(Figure.CPU.key) instanceof Number withoutCompilers
                        && total.doubleValue() > 0
                ? 1 - withoutCompilers.doubleValue() / total.doubleValue()
                : 0;
    }

    /** Prints a warning if the JIT compilers took a large share of the CPU time of a measurement. */
    public static void warnIfCold(String subject, double compilerShare) {
        if (compilerShare > WARM_COMPILER_SHARE_MAX) {
            System.err.printf(
                    "  %s was still warming up: JIT compilers took %d%% of its CPU time; use a longer --warmup%n",
                    subject, Math.round(compilerShare * 100));
        }
    }

    /** Prints a warning if a run that should have read from the disk was largely served from memory. */
    public static void warnIfCached(String system, Map<String, Object> run) {
        if (run.get(Figure.DISK_READ.key) instanceof Number share && share.doubleValue() < COLD_DISK_SHARE_MIN) {
            System.err.printf(
                    "  %s read only %d%% of the backlog from the disk, and the rest from its own caches; use a larger --volume%n",
                    system, Math.round(share.doubleValue() * 100));
        }
    }

    /** Returns the number of pairs added so far. */
    public int pairs() {
        return ours.size();
    }

    /** Returns one row for each figure that is present in all runs. */
    public List<Row> rows() {
        List<Row> rows = new ArrayList<>();
        for (Figure figure : Figure.values()) {
            if (!ours.isEmpty() && allHave(ours, figure) && allHave(theirs, figure)) {
                rows.add(row(figure));
            }
        }
        return rows;
    }

    private Row row(Figure figure) {
        List<Double> daybookValues = values(ours, figure);
        List<Double> peerValues = values(theirs, figure);
        if (figure == Figure.DISK_READ) {
            return new Row(figure, median(daybookValues), median(peerValues), null, null, null);
        }
        List<Double> ratios = new ArrayList<>();
        for (int i = 0; i < daybookValues.size(); i++) {
            ratios.add(daybookValues.get(i) / peerValues.get(i));
        }
        ratios.sort(null);
        return new Row(
                figure, median(daybookValues), median(peerValues), median(ratios), ratios.get(0), ratios.getLast());
    }

    private static boolean allHave(List<Map<String, Object>> runs, Figure figure) {
        return runs.stream()
                .allMatch(run -> run.get(figure.key) instanceof Number number
                        && (number.doubleValue() > 0 || figure == Figure.DISK_READ));
    }

    private static List<Double> values(List<Map<String, Object>> runs, Figure figure) {
        List<Double> values = new ArrayList<>();
        for (Map<String, Object> run : runs) {
            if (run.get(figure.key) instanceof Number number) {
                values.add(number.doubleValue());
            }
        }
        return values;
    }

    private static double median(List<Double> values) {
        List<Double> sorted = values.stream().sorted().toList();
        int middle = sorted.size() / 2;
        return sorted.size() % 2 == 1 ? sorted.get(middle) : (sorted.get(middle - 1) + sorted.get(middle)) / 2;
    }
}
