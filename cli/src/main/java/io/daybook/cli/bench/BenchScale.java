package io.daybook.cli.bench;

import io.daybook.benchmarks.scale.ScaleBenchmark;
import io.daybook.benchmarks.scale.ScalePart;
import io.daybook.benchmarks.scale.ScalePlan;
import io.daybook.benchmarks.scale.ScaleReport;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.ProgramInfo;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code daybook bench scale}: measures a temporary cluster with many streams, clients and partitions. */
@Command(
        name = "scale",
        description = {
            "Measures a cluster with many streams, clients and Kafka partitions, and prints each result beside its target. It also prints the memory and metadata that a stream, a follower and a segment take.",
            "It always starts temporary clusters of ZooKeeper, three bookies and two proxies, each a separate process with 1 GiB of heap. A missed target does not change the exit status."
        },
        footer = {
            "",
            "Examples: daybook bench scale",
            "          daybook bench scale --only streams,idle --streams 10000"
        })
final class BenchScale implements Callable<Integer> {
    @Mixin
    private final OutputOptions output = new OutputOptions();

    @Option(
            names = "--only",
            paramLabel = "PART",
            split = ",",
            description = "the parts to run: ${COMPLETION-CANDIDATES} (default: all)")
    private @Nullable List<ScalePart> only;

    @Option(
            names = "--streams",
            paramLabel = "N",
            defaultValue = "100000",
            description =
                    "number of streams in the parts streams, latency, idle and balance; at least 100 (default: ${DEFAULT-VALUE})")
    private int streams;

    @Option(
            names = "--clients",
            paramLabel = "N",
            defaultValue = "10000",
            description =
                    "even number of connections in the part clients; half append and half follow (default: ${DEFAULT-VALUE})")
    private int clients;

    @Option(
            names = "--partitions",
            paramLabel = "N",
            defaultValue = "10000",
            description = "number of partitions in the part kafka (default: ${DEFAULT-VALUE})")
    private int partitions;

    @Option(
            names = "--segments",
            paramLabel = "N",
            defaultValue = "2000",
            description = "approximate number of segments in the part segments (default: ${DEFAULT-VALUE})")
    private int segments;

    @Option(
            names = "--warmup",
            paramLabel = "DURATION",
            defaultValue = "30s",
            description = "time before each timed measurement (default: 30s)")
    private Duration warmup = Duration.ZERO;

    @Option(
            names = "--duration",
            paramLabel = "DURATION",
            defaultValue = "60s",
            description = "length of each timed measurement; at least 1s (default: 60s)")
    private Duration duration = Duration.ZERO;

    @Option(
            names = "--settle",
            paramLabel = "DURATION",
            defaultValue = "2min",
            description = "time between the rolling restart and the measurement in the part balance (default: 2min)")
    private Duration settle = Duration.ZERO;

    @Mixin
    private final WorkspaceOption data = new WorkspaceOption();

    @Override
    public Integer call() throws IOException {
        ScalePlan plan = plan();
        data.check();
        ScaleReport report = data.run((workspace, shutdown) -> {
            try (BenchProgress progress = new BenchProgress(shutdown)) {
                return new ScaleBenchmark(plan, ProgramInfo.MAIN_CLASS, Connection::init, workspace, progress).run();
            }
        });
        if (!report.rows().isEmpty()) {
            output.print(new Table<>(ScaleReport.Row.class, report.rows()));
        }
        if (!report.costs().isEmpty()) {
            if (!output.json() && !report.rows().isEmpty()) {
                System.out.println();
            }
            output.print(new Table<>(ScaleReport.Cost.class, report.costs()));
        }
        if (!report.failedParts().isEmpty()) {
            throw new CommandFailure(
                    ExitCode.FAILED,
                    "these parts failed: %s; their rows give the reasons"
                            .formatted(String.join(", ", report.failedParts())));
        }
        return ExitCode.OK;
    }

    private ScalePlan plan() {
        Set<ScalePart> parts = only == null ? Set.of(ScalePart.values()) : Set.copyOf(only);
        try {
            return new ScalePlan(parts, streams, clients, partitions, segments, warmup, duration, settle);
        } catch (IllegalArgumentException invalid) {
            throw new CommandFailure(ExitCode.USAGE, String.valueOf(invalid.getMessage()), invalid);
        }
    }
}
