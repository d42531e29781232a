package io.daybook.cli.bench;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MappingIterator;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.daybook.base.error.FileReason;
import io.daybook.benchmarks.compare.Comparison.Figure;
import io.daybook.benchmarks.compare.ComparisonChart;
import io.daybook.benchmarks.compare.ComparisonChart.Bars;
import io.daybook.benchmarks.compare.ComparisonChart.Group;
import io.daybook.benchmarks.compare.Peer;
import io.daybook.benchmarks.load.CatchUpLoad;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code daybook bench chart}: draws the saved results of {@code bench compare} as one chart. */
@Command(
        name = "chart",
        description =
                "Draws the saved results of 'bench compare -o json' as one SVG chart, and lists the figures that it shows.",
        footer = {"", "Example: daybook bench chart --svg chart.svg ledger.json stream.json"})
final class BenchChart implements Callable<Integer> {
    private static final Pattern CASE_NAME =
            Pattern.compile("(\\w+)/write/(\\d{1,9})B/([wr])([\\d.]+)/l(\\d{1,9})(/half)?");

    @Mixin
    private final OutputOptions output = new OutputOptions();

    @Option(names = "--svg", paramLabel = "FILE", required = true, description = "the file to write the chart to")
    @SuppressWarnings("NullAway.Init") // picocli sets this required option
    private Path svg;

    @Parameters(
            paramLabel = "RESULT",
            arity = "1..*",
            description = "a file with the output of 'bench compare -o json'")
    private List<Path> results = List.of();

    record ChartRow(String workload, String system, long entriesPerS, double p99us, double cpuUsPerEntry) {}

    @Override
    public Integer call() {
        // This also protects the inputs, because a valid result is never SVG.
        ReportFormat.SVG.checkReplaceable(svg);
        List<Group> groups = new ArrayList<>();
        results.forEach(file -> groups.addAll(read(file)));
        try {
            Files.writeString(svg, ComparisonChart.svg(groups), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "--svg %s cannot be written (%s); choose a file in a writable directory"
                            .formatted(svg, FileReason.of(e)),
                    e);
        }
        Table<ChartRow> table = new Table<>(ChartRow.class);
        for (Group group : groups) {
            for (Bars bars : group.systems()) {
                table.add(new ChartRow(
                        group.title(),
                        bars.system(),
                        Math.round(bars.perSecond()),
                        bars.p99Micros(),
                        bars.cpuMicros()));
            }
        }
        output.print(table);
        return ExitCode.OK;
    }

    /** Returns a group for each summary in {@code file}. The other values are the runs behind the summaries. */
    private static List<Group> read(Path file) {
        List<Group> groups = new ArrayList<>();
        try (MappingIterator<JsonNode> values =
                new ObjectMapper().readerFor(JsonNode.class).readValues(Files.readAllBytes(file))) {
            for (JsonNode result : values.readAll()) {
                if (result.path("peers").has(0)) {
                    if (result.path("case").asText().contains("/" + CatchUpLoad.Cache.WARM.workload())) {
                        throw new CommandFailure(
                                ExitCode.USAGE,
                                "%s has a comparison of reads, but the chart shows only appends".formatted(file));
                    }
                    groups.add(group(result));
                }
            }
        } catch (JsonProcessingException notJson) {
            throw notAResult(file);
        } catch (IOException e) {
            throw new CommandFailure(ExitCode.USAGE, "cannot read %s (%s)".formatted(file, FileReason.of(e)), e);
        }
        if (groups.isEmpty()) {
            throw notAResult(file);
        }
        return groups;
    }

    private static CommandFailure notAResult(Path file) {
        return new CommandFailure(
                ExitCode.USAGE,
                "%s is not the result of a complete comparison; save the standard output of 'daybook bench compare -o json', with --target stream for Kafka"
                        .formatted(file));
    }

    private static Group group(JsonNode summary) {
        JsonNode peers = summary.path("peers");
        List<Bars> systems = new ArrayList<>(List.of(bars("daybook", peers.path(0), "daybook")));
        for (JsonNode peer : peers) {
            String name =
                    peer.path("name").asText() + " " + peer.path("version").asText();
            // The name alone would hide that this peer promises less than the others.
            String note = List.of(Peer.KAFKA.toString(), Peer.KAFKA_TUNED.toString())
                            .contains(peer.path("name").asText())
                    ? ", no fsync"
                    : "";
            systems.add(bars(name.strip() + note, peer, "peer"));
        }
        String title = String.format(
                Locale.ROOT,
                "%s, replication %s, disk %,d MB/s",
                describe(summary.path("case").asText()),
                summary.path("replication").asText(),
                summary.path("diskMBs").asLong());
        return new Group(title, systems);
    }

    private static Bars bars(String system, JsonNode peer, String side) {
        JsonNode ratios = peer.path("ratios");
        return new Bars(
                system,
                ratios.path(Figure.THROUGHPUT.key()).path(side).asDouble(),
                ratios.path(Figure.P99.key()).path(side).asDouble(),
                ratios.path(Figure.TOTAL_CPU.key()).path(side).asDouble());
    }

    /** Turns a name such as {@code ledger/write/1024B/w1000/l1} into words. */
    private static String describe(String caseName) {
        Matcher parts = CASE_NAME.matcher(caseName);
        if (!parts.matches()) {
            return caseName;
        }
        int logs = Integer.parseInt(parts.group(5));
        int size = Integer.parseInt(parts.group(2));
        String load = parts.group(6) != null
                ? "half of each system's maximum rate"
                : parts.group(4) + (parts.group(3).equals("w") ? " outstanding" : " per second");
        return String.format(
                Locale.ROOT,
                "%d %s%s, %s, %s",
                logs,
                parts.group(1),
                logs == 1 ? "" : "s",
                size % 1024 == 0 ? size / 1024 + " KiB" : size + " B",
                load);
    }
}
