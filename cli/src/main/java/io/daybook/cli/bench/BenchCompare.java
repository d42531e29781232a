package io.daybook.cli.bench;

import io.daybook.base.config.DataSize;
import io.daybook.base.config.Durations;
import io.daybook.base.time.SystemClock;
import io.daybook.benchmarks.compare.Comparison;
import io.daybook.benchmarks.compare.ComparisonAborted;
import io.daybook.benchmarks.compare.ComparisonCase;
import io.daybook.benchmarks.compare.ComparisonReport;
import io.daybook.benchmarks.compare.ComparisonReport.Pairs;
import io.daybook.benchmarks.compare.ComparisonRunner;
import io.daybook.benchmarks.compare.ComparisonSeries;
import io.daybook.benchmarks.compare.ComparisonSeries.SystemRun;
import io.daybook.benchmarks.compare.ComparisonSetup;
import io.daybook.benchmarks.compare.ComparisonWorkspace;
import io.daybook.benchmarks.compare.DataDisk;
import io.daybook.benchmarks.compare.Peer;
import io.daybook.benchmarks.compare.StockRelease;
import io.daybook.benchmarks.compare.StockRelease.Product;
import io.daybook.benchmarks.compare.TopicComparison;
import io.daybook.benchmarks.compare.TopicReport;
import io.daybook.benchmarks.load.CatchUpLoad;
import io.daybook.benchmarks.load.Environment;
import io.daybook.benchmarks.load.LoadPlan;
import io.daybook.benchmarks.load.PageCache;
import io.daybook.benchmarks.load.VerificationException;
import io.daybook.benchmarks.peer.TopicPart;
import io.daybook.cli.config.ClientOptions;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.output.JsonOutput;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.ProgramInfo;
import io.daybook.cli.support.ShutdownSignal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;

/** {@code daybook bench compare}: runs the same workload alternately on temporary clusters of Daybook and its peers. */
@Command(
        name = "compare",
        description = {
            "Compares appends on Daybook with BookKeeper, DistributedLog, Kafka or the floor, a minimal replicated append. It runs the same workload alternately on a temporary cluster of each system, and prints the ratios.",
            "With --only catch-up or catch-up-cold, it compares a reader of a backlog instead, with a warm page cache or from the disk.",
            "With only Kafka as the peer and no --target, Kafka's Java client runs a fixed set of loads on both systems: producing, consuming and committing.",
            "All servers and clients are separate processes with the same memory limits. The releases of the peers are downloaded on first use."
        },
        footer = {
            "",
            "Examples: daybook bench compare --with bookkeeper-tuned,floor --steady --resume ledger.jsonl",
            "          daybook bench compare --target stream --with kafka,kafka-fsync",
            "          daybook bench compare --with kafka",
            "          daybook bench compare --only catch-up --target stream --with floor,floor-relay",
            "          daybook bench compare --rate half"
        })
final class BenchCompare implements Callable<Integer> {
    private static final int DEFAULT_WINDOW = 1000;
    // Twice the read cache of one stock bookie. Three can hold more, which the result's disk reads would show.
    private static final DataSize DEFAULT_VOLUME = DataSize.gibibytes(1);

    @Mixin
    private final OutputOptions output = new OutputOptions();

    @Mixin
    private final LoadOptions load = new LoadOptions();

    @Mixin
    private final ClientOptions client = new ClientOptions();

    @Mixin
    private final DurationOptions times = new DurationOptions();

    @Mixin
    private final PeerOptions peerOptions = new PeerOptions();

    @Mixin
    private final VerifyOption verify = new VerifyOption();

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli injects this field
    private CommandSpec spec;

    @Option(
            names = "--target",
            paramLabel = "TARGET",
            defaultValue = "ledger",
            description = "'ledger' appends entries to ledgers, 'stream' appends records to streams (default: ledger)")
    private BenchLoad.Target target = BenchLoad.Target.LEDGER;

    @ArgGroup
    private Pace pace = new Pace();

    @Option(
            names = {"--ledgers", "--streams"},
            paramLabel = "N",
            defaultValue = "1",
            description = "number of ledgers or streams (default: ${DEFAULT-VALUE})")
    private int ledgers = 1;

    @Mixin
    private final SeriesOptions rounds = new SeriesOptions();

    @Option(
            names = "--only",
            paramLabel = "LOAD,…",
            split = ",",
            description =
                    "with Kafka's client, run only these loads: ${COMPLETION-CANDIDATES} (default: all but the cold ones); with other peers, run catch-up or catch-up-cold instead of appends")
    private List<TopicPart> only = List.of();

    @Option(
            names = "--volume",
            paramLabel = "SIZE",
            description = "size of the backlog for catching up, except with Kafka's client (default: 1GiB)")
    private @Nullable DataSize volume;

    /** The append rate, which applies to all systems. */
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
        ParseResult given = spec.commandLine().getParseResult();
        try {
            return peerOptions.selectsOnlyKafka() && !given.hasMatchedOption("--target")
                    ? compareTopics(given)
                    : compareLogs(given);
        } catch (ComparisonAborted aborted) {
            throw failure(aborted);
        } catch (VerificationException mismatch) {
            throw new CommandFailure(ExitCode.PROBLEMS, "the verification failed: " + mismatch.getMessage(), mismatch);
        }
    }

    /** Returns the failure with which a command reports an aborted run. */
    static CommandFailure failure(ComparisonAborted aborted) {
        String message = String.valueOf(aborted.getMessage());
        return switch (aborted.reason()) {
            case TOO_LITTLE_SPACE -> new CommandFailure(ExitCode.USAGE, message, aborted);
            case DISK_FULL -> new CommandFailure(ExitCode.FAILED, message, aborted);
            case INTERRUPTED -> CommandFailure.quiet(ExitCode.INTERRUPTED, message);
        };
    }

    /** Returns the state of the page cache if the options select catching up, or null if they select appends. */
    private CatchUpLoad.@Nullable Cache catchUp(ParseResult given) {
        if (only.isEmpty()) {
            reject(given, List.of("--volume"), "appends; omit it, or add --only catch-up");
            return null;
        }
        if (!only.equals(List.of(TopicPart.CATCH_UP)) && !only.equals(List.of(TopicPart.CATCH_UP_COLD))) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "with these peers, --only takes either catch-up or catch-up-cold; for the loads of Kafka's client, use only kafka or kafka-fsync as peers, and omit --target");
        }
        reject(
                given,
                List.of("--streams", "--rate", "--verify-last"),
                "catching up, in which one reader verifies all of one log at full speed; omit it");
        return only.get(0).isCold() ? CatchUpLoad.Cache.COLD : CatchUpLoad.Cache.WARM;
    }

    private static void reject(ParseResult given, List<String> options, String loadAndAdvice) {
        for (String option : options) {
            if (given.hasMatchedOption(option)) {
                throw new CommandFailure(ExitCode.USAGE, "%s does not apply to %s".formatted(option, loadAndAdvice));
            }
        }
    }

    /** Fails the command if a cold load is selected, but files cannot be evicted from the page cache. */
    private void checkEviction() {
        try {
            if (only.stream().anyMatch(TopicPart::isCold)) {
                new PageCache(dataDirectory()).check();
            }
        } catch (IOException unavailable) {
            throw new CommandFailure(ExitCode.USAGE, String.valueOf(unavailable.getMessage()), unavailable);
        }
    }

    private int compareLogs(ParseResult given) throws IOException {
        ComparisonCase workload = workload(catchUp(given));
        List<Peer> peers = peerOptions.peers(workload);
        load.checkData();
        checkEviction();
        Map<Product, StockRelease> releases = peerOptions.releases(peers);
        List<Pairs> results = new ArrayList<>();
        peers.forEach(peer -> results.add(new Pairs(peer, releases.get(peer.product()), new Comparison())));
        Path data = dataDirectory();
        double bandwidth;
        try (ShutdownSignal shutdown = new ShutdownSignal()) {
            ComparisonWorkspace workspace = new ComparisonWorkspace(data, shutdown::received);
            ComparisonRunner runner = new ComparisonRunner(workload, setup(workload), workspace);
            workspace.requireSpace(DataDisk.RESERVE_BYTES);
            ComparisonSeries series = rounds.open(workspace, describe(workload, peers, releases.values()));
            bandwidth = workspace.run(directory -> DataDisk.measureBandwidth(directory, SystemClock.INSTANCE));
            workspace.requireSpace(spaceNeeded(workload, bandwidth));

            Map<String, SystemRun> systems = new LinkedHashMap<>();
            for (Peer peer : peers) {
                systems.putIfAbsent(
                        counterpart(peer),
                        rep -> peer == Peer.FLOOR_RELAY ? runner.runDaybookThroughProxy() : runner.runDaybook());
            }
            results.forEach(pairs ->
                    systems.put(pairs.peer().toString(), rep -> runner.runPeer(pairs.peer(), pairs.release())));
            systems.replaceAll((name, system) -> rep -> run(workload, name, rep, system));
            series.run(systems, round -> addRound(round, results));
        }
        Map<String, String> environment = Environment.of(data);
        environment.putAll(BenchProvenance.program());
        String command = BenchProvenance.commandLine(
                spec.root().commandLine().getParseResult().originalArgs());
        print(new ComparisonReport(
                workload, rounds.reps(), environment, Math.round(bandwidth / 1e6), command, results));
        return ExitCode.OK;
    }

    private void addRound(Map<String, Map<String, Object>> round, List<Pairs> results) {
        round.forEach((system, figures) -> Comparison.warnIfCold(system, Comparison.compilerShare(figures)));
        if (only.contains(TopicPart.CATCH_UP_COLD)) {
            round.forEach(Comparison::warnIfCached);
        }
        if (output.json()) {
            round.values().forEach(JsonOutput::print);
        }
        for (Pairs pairs : results) {
            pairs.comparison()
                    .add(
                            Objects.requireNonNull(round.get(counterpart(pairs.peer()))),
                            Objects.requireNonNull(round.get(pairs.peer().toString())));
        }
    }

    /** Returns the name of the run of Daybook that {@code peer} is compared with. */
    private static String counterpart(Peer peer) {
        return peer == Peer.FLOOR_RELAY ? ComparisonSeries.DAYBOOK_PROXY : ComparisonSeries.DAYBOOK;
    }

    private long spaceNeeded(ComparisonCase workload, double bandwidth) {
        int replicas = workload.replication().writeQuorum();
        if (workload.catchUp() != null) {
            return DataDisk.backlogSpaceNeeded(workload.plan().volume(), replicas);
        }
        return workload.steady()
                ? DataDisk.steadySpaceNeeded(ledgers, replicas)
                : DataDisk.spaceNeeded(workload.plan(), replicas, bandwidth, workload.halfRate());
    }

    /** Returns what saved rounds must have in common with this comparison. Settings are hashed, because they can be secret. */
    private String describe(ComparisonCase workload, List<?> selection, Collection<StockRelease> releases) {
        Map<String, String> machine = Environment.of(dataDirectory());
        return List.of(
                        BenchProvenance.program(),
                        machine.get("cores") + " cores of " + machine.get("processor"),
                        Runtime.version(),
                        workload,
                        selection,
                        releases.stream().map(StockRelease::version).toList(),
                        dataDirectory().toAbsolutePath(),
                        Objects.hash(client.arguments(), peerOptions.serverSettings(), peerOptions.clientSettings()))
                .toString();
    }

    private int compareTopics(ParseResult given) throws IOException {
        reject(
                given,
                List.of("--size", "--streams", "--rate", "--replication", "--verify-last"),
                "the fixed loads of Kafka's client; omit it, or add --target stream");
        reject(given, List.of("--volume"), "the fixed loads of Kafka's client; omit it");
        target = BenchLoad.Target.STREAM;
        ComparisonCase workload = workload(null);
        List<Peer> peers = peerOptions.peers(workload);
        load.checkData();
        checkEviction();
        StockRelease release =
                Objects.requireNonNull(peerOptions.releases(peers).get(Product.KAFKA));
        try (ShutdownSignal shutdown = new ShutdownSignal()) {
            ComparisonWorkspace workspace = new ComparisonWorkspace(dataDirectory(), shutdown::received);
            workspace.requireSpace(DataDisk.RESERVE_BYTES);
            List<TopicPart> parts = only.isEmpty() ? TopicPart.defaults() : List.copyOf(EnumSet.copyOf(only));
            ComparisonSeries series =
                    rounds.open(workspace, describe(workload, List.of(peers, parts), List.of(release)));
            TopicReport report =
                    new TopicComparison(workload, release, setup(workload), workspace).run(peers, parts, series);
            output.print(new Table<>(TopicReport.Row.class, report.rows()));
        }
        return ExitCode.OK;
    }

    private void print(ComparisonReport report) {
        if (output.json()) {
            JsonOutput.print(report.summary());
            return;
        }
        System.out.println(report.heading());
        Map<String, String> environment = report.environment();
        System.out.printf(
                Locale.ROOT,
                "%s cores of %s, memory %s; disk %s, %,d MB/s%n",
                environment.get("cores"),
                environment.get("processor"),
                environment.get("memory"),
                environment.get("disk"),
                report.diskMBs());
        for (Pairs pairs : report.peers()) {
            System.out.printf(
                    "%npeer: %s%s%s%n",
                    pairs.peer(),
                    pairs.version() == null ? "" : " " + pairs.version(),
                    pairs.peer() == Peer.FLOOR_RELAY ? ", against Daybook through a proxy" : "");
            output.print(new Table<>(ComparisonReport.FigureRow.class, pairs.rows()));
        }
    }

    private ComparisonSetup setup(ComparisonCase workload) {
        return new ComparisonSetup(
                ProgramInfo.MAIN_CLASS,
                ExitCode.PROBLEMS,
                Connection::init,
                BenchCluster.bookies(workload.replication()),
                client.arguments(),
                peerOptions.serverSettings(),
                peerOptions.clientSettings());
    }

    private Path dataDirectory() {
        return Objects.requireNonNullElse(load.data(), Path.of(System.getProperty("java.io.tmpdir")));
    }

    private Map<String, Object> run(ComparisonCase workload, String system, int rep, SystemRun run) throws IOException {
        System.err.printf(
                "run %d of %d on %s: starting a cluster, then %s of warm-up and %s of measurement%s …%n",
                rep,
                rounds.reps(),
                system,
                (workload.steady() ? "at least " : "")
                        + Durations.format(workload.plan().warmup()),
                Durations.format(workload.plan().duration()),
                workload.halfRate() ? " at each of two rates" : "");
        try {
            return run.run(rep);
        } catch (VerificationException mismatch) {
            throw new CommandFailure(
                    ExitCode.PROBLEMS,
                    "the verification of %s failed: %s".formatted(system, mismatch.getMessage()),
                    mismatch);
        }
    }

    private ComparisonCase workload(CatchUpLoad.@Nullable Cache catchUp) {
        rounds.check();
        DataSize size = load.size();
        if (size.bytes() > 1 << 20) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "--size %s exceeds 1MiB, the largest size that the clients of all systems accept".formatted(size));
        }
        double rate = isHalfRate() ? 0 : rate();
        long windowMax = target.windowMax(
                client.readWithoutVariable().client(), Math.max(1, ledgers), Math.max(1, size.bytes()));
        long window = pace.window != null
                ? pace.window
                : rate > 0 ? windowMax : Math.min(windowMax, Math.max(ledgers, DEFAULT_WINDOW));
        if (window > windowMax) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "--window %,d is more appends of %s than the Daybook client keeps in flight for %d %ss; use at most %,d"
                            .formatted(window, size, ledgers, target.noun(), windowMax));
        }
        try {
            long backlogBytes = catchUp == null
                    ? Long.MAX_VALUE
                    : Objects.requireNonNullElse(volume, DEFAULT_VOLUME).bytes();
            LoadPlan plan = new LoadPlan(
                    (int) size.bytes(), (int) window, rate, ledgers, backlogBytes, times.warmup(), times.duration());
            return new ComparisonCase(
                    target.noun(),
                    plan,
                    load.replication(),
                    isHalfRate(),
                    (int) windowMax,
                    verify.bytes(),
                    rounds.steady(),
                    catchUp);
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
}
