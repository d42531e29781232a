package io.daybook.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.daybook.benchmarks.compare.Comparison;
import io.daybook.benchmarks.compare.ComparisonCase;
import io.daybook.benchmarks.compare.ComparisonReport;
import io.daybook.benchmarks.compare.ComparisonReport.Pairs;
import io.daybook.benchmarks.compare.Peer;
import io.daybook.benchmarks.compare.StockRelease;
import io.daybook.benchmarks.load.Environment;
import io.daybook.benchmarks.load.LoadPlan;
import io.daybook.cli.CommandOutcome;
import io.daybook.cli.output.JsonOutput;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.Replication;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code bench chart}, and the JSON summary of {@code bench compare} that it reads. */
final class BenchChartTest {
    @TempDir
    private Path directory;

    private static Comparison comparison(long peerRate) {
        Comparison comparison = new Comparison();
        comparison.add(Map.of("entriesPerS", 4000, "P99us", 2500), Map.of("entriesPerS", peerRate, "P99us", 9000));
        return comparison;
    }

    private static ComparisonReport report() {
        LoadPlan plan = new LoadPlan(1024, 1000, 0, 1, 1024, Duration.ZERO, Duration.ofSeconds(1));
        StockRelease release = StockRelease.fromClassPath(StockRelease.Product.BOOKKEEPER, "bookkeeper-server-4.1.jar");
        return new ComparisonReport(
                new ComparisonCase("ledger", plan, Replication.DEFAULT, false, 1000, 1),
                1,
                Map.of(),
                400,
                "./daybook bench compare",
                List.of(
                        new Pairs(Peer.FLOOR, null, comparison(5000)),
                        new Pairs(Peer.BOOKKEEPER_TUNED, release, comparison(1000))));
    }

    private static String summary() {
        return new String(JsonOutput.toBytes(report().summary()), StandardCharsets.UTF_8);
    }

    private CommandOutcome chart(String svg, Path result) {
        return CommandOutcome.daybook(
                "bench", "chart", "--svg", directory.resolve(svg).toString(), result.toString());
    }

    @Test
    void summarizesEveryPeerAndKeepsTheFieldsForBookKeeper() {
        assertThat(summary())
                .contains("\"stock\":\"4.1\"")
                .contains("\"entriesPerS\":{\"daybook\":4000.0,\"bookkeeper\":1000.0,\"ratio\":4.0,")
                .contains("{\"name\":\"floor\",\"ratios\":{\"entriesPerS\":{\"daybook\":4000.0,\"peer\":5000.0,");
    }

    @Test
    void drawsEverySystemOfASavedComparison() throws Exception {
        Path result = Files.write(directory.resolve("result"), List.of("{\"peer\":\"daybook\"}", summary()));

        assertThat(chart("chart.svg", result).code()).isZero();

        String text = DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(directory.resolve("chart.svg").toFile())
                .getDocumentElement()
                .getTextContent();
        assertThat(text.lines())
                .contains("1 ledger, 1 KiB, 1000 outstanding, replication 3/3/2, disk 400 MB/s")
                .containsSubsequence(
                        "daybook", "4,000", "2.5", "unknown", "floor", "5,000", "bookkeeper-tuned 4.1", "1,000");
    }

    @Test
    void readsPrettyPrintedResultsAndReplacesItsOwnChart() throws Exception {
        String pretty = new ObjectMapper().readTree(summary()).toPrettyString();
        Path result = Files.write(directory.resolve("result"), List.of("{", "\"rep\": 1", "}", pretty));

        assertThat(chart("chart.svg", result).text()).contains("floor");
        assertThat(chart("chart.svg", result).code()).isZero();
    }

    @Test
    void refusesToOverwriteAFileOfAnotherFormat() throws Exception {
        Path first = Files.writeString(directory.resolve("first"), summary());
        Path second = Files.writeString(directory.resolve("second"), summary());

        chart("first", second).assertFailed(ExitCode.USAGE, "--svg", "would overwrite");
        chart("first", first).assertFailed(ExitCode.USAGE, "--svg", "would overwrite");
        CommandOutcome.daybook("bench", "write", "--data", directory.toString(), "--html", first.toString())
                .assertFailed(ExitCode.USAGE, "--html", "would overwrite");

        assertThat(first).hasContent(summary());
        ReportFormat.HTML.checkReplaceable(Files.writeString(second, "<!DOCTYPE html>\n<html lang=\"en\">"));
        ReportFormat.SVG.checkReplaceable(Files.writeString(second, "<?xml version=\"1.0\"?>\n<!-- a -->\n<svg>"));
        ReportFormat.SVG.checkReplaceable(Files.writeString(second, ""));
    }

    @Test
    void describesASingleRunAndTheMemoryInPlainWords() {
        assertThat(Environment.of(null).get("memory")).matches("\\d+\\.\\d GiB|unknown");
        assertThat(report().heading()).endsWith("replication 3/3/2, one run each");
    }

    @Test
    void rejectsFilesThatItCannotUse() throws Exception {
        Path result = directory.resolve("result");

        chart("chart.svg", result).assertFailed(ExitCode.USAGE, "cannot read", "result");
        chart("chart.svg", Files.writeString(result, "figure unit")).assertFailed(ExitCode.USAGE, "-o json");
        chart("chart.svg", Files.writeString(result, "{\"peer\":\"daybook\"}"))
                .assertFailed(ExitCode.USAGE, "complete");
        chart("chart.svg", Files.writeString(result, summary().replace("/write/", "/catch-up-cold/")))
                .assertFailed(ExitCode.USAGE, "only appends");
        chart("none/chart.svg", Files.writeString(result, summary())).assertFailed(ExitCode.USAGE, "--svg");
    }
}
