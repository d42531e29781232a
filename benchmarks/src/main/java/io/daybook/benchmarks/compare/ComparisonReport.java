package io.daybook.benchmarks.compare;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The result of {@code bench compare}, which it prints as tables or as one line of JSON.
 *
 * @param diskMBs the measured bandwidth of the data directory
 * @param command the command line that repeats the comparison
 */
public record ComparisonReport(
        ComparisonCase workload,
        int reps,
        Map<String, String> environment,
        long diskMBs,
        String command,
        List<Pairs> peers) {

    /**
     * The runs of one peer, each paired with the run of Daybook in the same round.
     *
     * @param release the peer's release, or null for the floor
     */
    public record Pairs(Peer peer, @Nullable StockRelease release, Comparison comparison) {
        /** Returns the rows of the text result. */
        public List<FigureRow> rows() {
            return comparison.rows().stream().map(ComparisonReport::text).toList();
        }

        public @Nullable String version() {
            return release == null ? null : release.version();
        }

        <R> Map<String, R> ratios(Function<Comparison.Row, R> format) {
            Map<String, R> ratios = new LinkedHashMap<>();
            comparison.rows().forEach(row -> ratios.put(row.figure().key(), format.apply(row)));
            return ratios;
        }
    }

    /** The JSON result. {@code stock} and {@code ratios} describe the first BookKeeper among the peers, if any. */
    public record Summary(
            @JsonProperty("case") String caseName,
            String replication,
            int reps,
            @Nullable String stock,
            Map<String, String> environment,
            @Nullable Map<String, Ratio> ratios,
            long diskMBs,
            String command,
            List<PeerSummary> peers) {}

    public record Ratio(
            double daybook,
            double bookkeeper,
            @Nullable Double ratio,
            @Nullable Double ratioMin,
            @Nullable Double ratioMax) {}

    public record PeerSummary(String name, @Nullable String version, Map<String, PeerRatio> ratios) {}

    public record PeerRatio(
            double daybook,
            double peer,
            @Nullable Double ratio,
            @Nullable Double ratioMin,
            @Nullable Double ratioMax) {}

    /** A row of the text result. {@code from} and {@code to} are the lowest and highest ratio. */
    public record FigureRow(
            String figure,
            String unit,
            String daybook,
            String peer,
            String ratio,
            String from,
            String to,
            String better) {}

    public String heading() {
        String runs = reps == 1 ? "one run each" : "medians of " + reps + " runs each";
        return "%s, replication %s, %s%s"
                .formatted(
                        workload.name(), workload.replication(), runs, workload.steady() ? " in a steady state" : "");
    }

    public Summary summary() {
        List<PeerSummary> summaries = new ArrayList<>();
        Pairs bookKeeper = null;
        for (Pairs pairs : peers) {
            summaries.add(new PeerSummary(
                    pairs.peer().toString(),
                    pairs.version(),
                    pairs.ratios(row ->
                            new PeerRatio(row.ours(), row.theirs(), row.ratio(), row.minRatio(), row.maxRatio()))));
            if (bookKeeper == null && pairs.peer().product() == StockRelease.Product.BOOKKEEPER) {
                bookKeeper = pairs;
            }
        }
        return new Summary(
                workload.name(),
                workload.replication().toString(),
                reps,
                bookKeeper == null ? null : bookKeeper.version(),
                environment,
                bookKeeper == null
                        ? null
                        : bookKeeper.ratios(row ->
                                new Ratio(row.ours(), row.theirs(), row.ratio(), row.minRatio(), row.maxRatio())),
                diskMBs,
                command,
                summaries);
    }

    private static FigureRow text(Comparison.Row row) {
        return new FigureRow(
                row.figure().label(),
                row.figure().unit(),
                number(row.ours()),
                number(row.theirs()),
                ratio(row.ratio()),
                ratio(row.minRatio()),
                ratio(row.maxRatio()),
                row.ratio() == null ? "" : row.figure().higherIsBetter() ? "more" : "less");
    }

    private static String number(double value) {
        return String.format(Locale.ROOT, value >= 100 ? "%,.0f" : "%.2f", value);
    }

    private static String ratio(@Nullable Double value) {
        return value == null ? "" : String.format(Locale.ROOT, "%.2f", value);
    }
}
