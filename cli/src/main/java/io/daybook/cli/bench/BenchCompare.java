package io.daybook.cli.bench;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.daybook.base.config.DataSize;
import io.daybook.benchmarks.compare.Comparison;
import io.daybook.benchmarks.compare.StockRelease;
import io.daybook.benchmarks.load.Environment;
import io.daybook.benchmarks.load.LedgerLoad;
import io.daybook.benchmarks.load.LoadPlan;
import io.daybook.cli.config.ClientOptions;
import io.daybook.cli.output.JsonOutput;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.ShutdownSignal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code daybook bench compare}: runs the same workload alternately on temporary Daybook and BookKeeper clusters. */
@Command(
        name = "compare",
        description = {
            "Compares ledger appends on Daybook and Apache BookKeeper. It runs the same workload alternately on a temporary cluster of each, and prints the ratios.",
            "All servers and clients are separate processes with the same memory limits. The BookKeeper release is downloaded on first use."
        },
        footer = {
            "",
            "Examples: daybook bench compare --size 1KiB --window 1000 --reps 3",
            "          daybook bench compare --rate half --warmup 30s"
        })
final class BenchCompare implements Callable<Integer> {
    private static final int DEFAULT_WINDOW = 1000;

    @Mixin
    private final OutputOptions output = new OutputOptions();

    @Mixin
    private final LoadOptions load = new LoadOptions();

    @Mixin
    private final ClientOptions client = new ClientOptions();

    @Mixin
    private final DurationOptions times = new DurationOptions();

    @ArgGroup
    private Pace pace = new Pace();

    @Option(
            names = "--ledgers",
            paramLabel = "N",
            defaultValue = "1",
            description = "number of ledgers (default: ${DEFAULT-VALUE})")
    private int ledgers = 1;

    @Option(
            names = "--reps",
            paramLabel = "N",
            defaultValue = "3",
            description = "number of runs on each system (default: ${DEFAULT-VALUE})")
    private int reps = 3;

    @Option(
            names = "--stock-class-path",
            paramLabel = "PATH",
            description =
                    "class path of another BookKeeper release, with its dependencies, such as '/opt/bookkeeper/lib/*'")
    private @Nullable String stockClassPath;

    @Option(
            names = "--stock-set",
            paramLabel = "KEY=VALUE",
            description = "a setting of the BookKeeper bookies, such as journalMaxGroupWaitMSec=1; may be repeated")
    private Map<String, String> stockSettings = new LinkedHashMap<>();

    @Option(
            names = "--stock-client-set",
            paramLabel = "KEY=VALUE",
            description = "a setting of the BookKeeper client, such as useV2WireProtocol=true; may be repeated")
    private Map<String, String> stockClientSettings = new LinkedHashMap<>();

    /** The append rate, which applies to both systems. */
    static final class Pace {
        @Option(
                names = "--window",
                paramLabel = "N",
                description =
                        "closed loop: total number of appends in flight (default: 1000, or the Daybook client's limit if that is lower)")
        private @Nullable Integer window;

        @Option(
                names = "--rate",
                paramLabel = "N|half",
                description =
                        "open loop: total number of appends per second; with 'half', each system first runs the closed loop, and is then measured at half the rate that it reached")
        private @Nullable String rate;
    }

    @Override
    public Integer call() throws IOException {
        LoadPlan plan = plan();
        StockRelease release = release();
        load.checkData();
        Comparison comparison = new Comparison();
        try (ShutdownSignal shutdown = new ShutdownSignal()) {
            ComparisonRunner runner = new ComparisonRunner(
                    plan, isHalfRate(), load, client, release, stockSettings, stockClientSettings, shutdown);
            for (int rep = 1; rep <= reps; rep++) {
                Map<String, Object> daybookFigures = reportRun(rep, runner.runDaybook(rep));
                Map<String, Object> bookKeeperFigures = reportRun(rep, runner.runBookKeeper(rep));
                comparison.add(daybookFigures, bookKeeperFigures);
            }
        }
        print(comparison, plan, release);
        return ExitCode.OK;
    }

    private LoadPlan plan() {
        if (reps < 1 || reps > 100) {
            throw new CommandFailure(ExitCode.USAGE, "--reps %d is out of range; use 1 to 100".formatted(reps));
        }
        DataSize size = load.size();
        if (size.bytes() > 1 << 20) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "--size %s exceeds 1MiB, the largest size that both clients accept".formatted(size));
        }
        double rate = isHalfRate() ? 0 : rate();
        long windowMax = LedgerLoad.inFlightMax(client.read().client(), ledgers, Math.max(1, size.bytes()));
        long window = pace.window != null
                ? pace.window
                : rate > 0 ? windowMax : Math.min(windowMax, Math.max(ledgers, DEFAULT_WINDOW));
        if (window > windowMax) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "--window %,d is more appends of %s than the Daybook client keeps in flight for %d ledgers; use at most %,d"
                            .formatted(window, size, ledgers, windowMax));
        }
        try {
            return new LoadPlan(
                    (int) size.bytes(), (int) window, rate, ledgers, Long.MAX_VALUE, times.warmup(), times.duration());
        } catch (IllegalArgumentException invalid) {
            throw new CommandFailure(ExitCode.USAGE, String.valueOf(invalid.getMessage()), invalid);
        }
    }

    /** Returns whether each system is measured at half of its own maximum rate. */
    private boolean isHalfRate() {
        return "half".equals(pace.rate);
    }

    /** Returns the appends per second, or 0 for a closed loop. */
    private double rate() {
        if (pace.rate == null) {
            return 0;
        }
        double rate;
        try {
            rate = Double.parseDouble(pace.rate);
        } catch (NumberFormatException notANumber) {
            rate = 0;
        }
        if (!(rate > 0)) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "--rate %s is neither a positive number of appends per second nor 'half'".formatted(pace.rate));
        }
        return rate;
    }

    private StockRelease release() {
        String path = stockClassPath;
        if (path == null) {
            String home = System.getProperty("daybook.home");
            if (home == null) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "the program is not running from its source tree; specify a BookKeeper release with --stock-class-path");
            }
            path = Path.of(home, "bookie", "target", "stock-lib", "*").toString();
        }
        try {
            return StockRelease.fromClassPath(path);
        } catch (IllegalArgumentException notFound) {
            throw new CommandFailure(
                    stockClassPath == null ? ExitCode.FAILED : ExitCode.USAGE,
                    notFound.getMessage() + "; specify a BookKeeper release with --stock-class-path",
                    notFound);
        }
    }

    private Map<String, Object> reportRun(int rep, Map<String, Object> figures) {
        figures.put("rep", rep);
        if (output.json()) {
            JsonOutput.print(figures);
        }
        return figures;
    }

    /** The JSON result, with one ratio for each figure. {@code stock} is the BookKeeper version. */
    record Summary(
            @JsonProperty("case") String caseName,
            String replication,
            int reps,
            String stock,
            Map<String, String> environment,
            Map<String, Ratio> ratios) {}

    record Ratio(double daybook, double bookkeeper, double ratio, double ratioMin, double ratioMax) {}

    /** A row of the text result. {@code from} and {@code to} are the lowest and highest ratio. */
    record FigureRow(
            String figure,
            String unit,
            String daybook,
            String bookkeeper,
            String ratio,
            String from,
            String to,
            String better) {}

    private void print(Comparison comparison, LoadPlan plan, StockRelease release) {
        String name = plan.caseName("ledger", "write") + (isHalfRate() ? "/half" : "");
        if (output.json()) {
            Map<String, Ratio> ratios = new LinkedHashMap<>();
            for (Comparison.Row row : comparison.rows()) {
                ratios.put(
                        row.figure().key(),
                        new Ratio(row.ours(), row.theirs(), row.ratio(), row.minRatio(), row.maxRatio()));
            }
            JsonOutput.print(new Summary(
                    name,
                    load.replication().toString(),
                    comparison.pairs(),
                    release.version(),
                    Environment.of(load.data()),
                    ratios));
            return;
        }
        System.out.printf(
                Locale.ROOT,
                "%s, replication %s, medians of %d runs each; BookKeeper %s%n",
                name,
                load.replication(),
                comparison.pairs(),
                release.version());
        Table<FigureRow> table = new Table<>(FigureRow.class);
        for (Comparison.Row row : comparison.rows()) {
            table.add(new FigureRow(
                    row.figure().label(),
                    row.figure().unit(),
                    number(row.ours()),
                    number(row.theirs()),
                    ratio(row.ratio()),
                    ratio(row.minRatio()),
                    ratio(row.maxRatio()),
                    row.figure().higherIsBetter() ? "more" : "less"));
        }
        output.print(table);
    }

    private static String number(double value) {
        return String.format(Locale.ROOT, value >= 100 ? "%,.0f" : "%.2f", value);
    }

    private static String ratio(double value) {
        return String.format(Locale.ROOT, "%.2f", value);
    }
}
