package io.daybook.benchmarks.compare;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/** The results of a {@link TopicComparison}: each figure of Daybook's Kafka port, as a ratio and against its target. */
public final class TopicReport {
    /** The name of the reference that is Daybook's own client, through the same proxy. */
    static final String GRPC = "daybook-grpc";

    // Daybook's own client should be 1.2 times as fast as the Kafka port.
    private static final double GRPC_TARGET = 0.83;

    private record Pair(double ours, double theirs) {
        double ratio() {
            return ours / theirs;
        }
    }

    /**
     * The medians of all runs. {@code from} and {@code to} are the lowest and highest ratio. A figure without a target
     * has no ratios.
     */
    public record Row(
            String against,
            String figure,
            String unit,
            Number daybook,
            Number other,
            @Nullable Double ratio,
            @Nullable Double from,
            @Nullable Double to,
            @Nullable String target,
            @Nullable Boolean met) {}

    private final Map<String, Map<TopicFigure, List<Pair>>> pairs = new LinkedHashMap<>();

    /** Adds the figures of one round. */
    void add(String against, Map<TopicFigure, Double> ours, Map<TopicFigure, Double> theirs) {
        Map<TopicFigure, List<Pair>> figures = pairs.computeIfAbsent(against, name -> new EnumMap<>(TopicFigure.class));
        theirs.forEach((figure, value) -> figures.computeIfAbsent(figure, absent -> new ArrayList<>())
                .add(new Pair(Objects.requireNonNull(ours.get(figure), figure.label()), value)));
    }

    public List<Row> rows() {
        List<Row> rows = new ArrayList<>();
        pairs.forEach((against, figures) -> figures.forEach((figure, runs) -> rows.add(row(against, figure, runs))));
        return rows;
    }

    private static Row row(String against, TopicFigure figure, List<Pair> runs) {
        Number ours = measured(median(sorted(runs, Pair::ours)));
        Number theirs = measured(median(sorted(runs, Pair::theirs)));
        if (!figure.hasTarget()) {
            return new Row(against, figure.label(), figure.unit(), ours, theirs, null, null, null, null, null);
        }
        double target = against.equals(GRPC) ? GRPC_TARGET : figure.target();
        boolean atLeast = figure.higherIsBetter() && !against.equals(GRPC);
        double[] ratios = sorted(runs, Pair::ratio);
        double ratio = median(ratios);
        return new Row(
                against,
                figure.label(),
                figure.unit(),
                ours,
                theirs,
                round(ratio),
                round(ratios[0]),
                round(ratios[ratios.length - 1]),
                (atLeast ? "at least " : "at most ") + target,
                atLeast ? ratio >= target : ratio <= target);
    }

    private static double[] sorted(List<Pair> runs, ToDoubleFunction<Pair> value) {
        return runs.stream().mapToDouble(value).sorted().toArray();
    }

    private static double median(double[] sorted) {
        return (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
    }

    private static Number measured(double value) {
        if (value >= 100) {
            return Math.round(value);
        }
        return round(value);
    }

    private static double round(double value) {
        return Math.rint(value * 100) / 100;
    }
}
