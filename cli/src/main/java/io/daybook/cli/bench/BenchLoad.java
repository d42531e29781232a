package io.daybook.cli.bench;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Futures;
import io.daybook.base.time.SystemClock;
import io.daybook.benchmarks.load.BenchReport;
import io.daybook.benchmarks.load.Environment;
import io.daybook.benchmarks.load.LedgerLoad;
import io.daybook.benchmarks.load.LoadPlan;
import io.daybook.benchmarks.load.LoadResult;
import io.daybook.benchmarks.load.LoadRun;
import io.daybook.benchmarks.load.LoadTarget;
import io.daybook.benchmarks.load.RemovalException;
import io.daybook.benchmarks.load.StreamLoad;
import io.daybook.benchmarks.load.VerificationException;
import io.daybook.benchmarks.load.Workload;
import io.daybook.cli.config.ClientOptions;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.MetadataOption;
import io.daybook.cli.connection.ProxyAddressConverter;
import io.daybook.cli.output.JsonOutput;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.ShutdownSignal;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.client.ProxyClientConfig;
import io.daybook.proxy.client.ProxyNamespace;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Base class of the benchmark commands. It holds their common options, selects or starts a cluster, runs the workload,
 * prints the report, and deletes the data that was written.
 */
abstract class BenchLoad implements Callable<Integer> {
    private static final int DEFAULT_WINDOW = 1000;
    // More bytes in flight than this would only wait in the stream writers' queues.
    private static final long STREAM_BYTES_IN_FLIGHT_MAX = 512 << 20;
    private static final long SEED = 1;

    /** What the benchmark appends to. */
    enum Target {
        LEDGER,
        STREAM;

        /** Returns the name on the command line and in reports. */
        String noun() {
            return this == LEDGER ? "ledger" : "stream";
        }

        /** Returns how many appends of {@code bytes} a client keeps in flight on {@code logs} logs in total. */
        long windowMax(ClientConfig client, long logs, long bytes) {
            long limit =
                    this == LEDGER ? LedgerLoad.inFlightMax(client, logs, bytes) : STREAM_BYTES_IN_FLIGHT_MAX / bytes;
            return Math.max(1, Math.min(limit, 1_000_000));
        }
    }

    @Mixin
    private final MetadataOption metadata = new MetadataOption();

    @Mixin
    private final ClientOptions client = new ClientOptions();

    @Mixin
    private final OutputOptions output = new OutputOptions();

    @Mixin
    private final LoadOptions load = new LoadOptions();

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli injects this field
    private CommandSpec spec;

    @Option(
            names = "--target",
            paramLabel = "TARGET",
            defaultValue = "ledger",
            description = "'ledger' appends entries to ledgers, 'stream' appends records to streams (default: ledger)")
    private Target target = Target.LEDGER;

    @Option(names = "--local", description = "start a temporary cluster even if another cluster is available")
    private boolean local;

    @Option(
            names = {"--ledgers", "--streams"},
            paramLabel = "N",
            description = "number of ledgers or streams (default: 1, or 100 for 'bench recovery')")
    private @Nullable Integer logs;

    @Option(
            names = "--numbered",
            description = "make stream appends idempotent by giving them producer sequence numbers")
    private boolean numbered;

    @Option(
            names = "--proxy",
            paramLabel = "HOST:PORT",
            converter = ProxyAddressConverter.class,
            description =
                    "repeat the benchmark through this proxy of the cluster, for comparison; requires --target stream")
    private @Nullable String proxy;

    @Option(names = "--proxy-only", description = "with --proxy, omit the run that does not use the proxy")
    private boolean proxyOnly;

    @Option(
            names = "--html",
            paramLabel = "FILE",
            description = "also write the result to this file as a self-contained HTML page")
    private @Nullable Path html;

    @Option(
            names = "--server-pids",
            paramLabel = "PID,…",
            split = ",",
            description =
                    "ids of the local server processes of the --metadata cluster, to measure their resource usage")
    private List<Long> serverPids = List.of();

    @Option(names = "--keep", description = "do not delete the benchmark's data from the cluster")
    private boolean keep;

    abstract LoadPlan plan();

    abstract Workload workload();

    int defaultLogCount() {
        return 1;
    }

    int logs() {
        return logs == null ? defaultLogCount() : logs;
    }

    /**
     * Builds the plan from the options.
     *
     * @throws IllegalArgumentException if the options exceed the limits of the client
     */
    LoadPlan plan(@Nullable Integer window, @Nullable Double rate, long volume, Duration warmup, Duration duration) {
        DataSize size = load.size();
        if (size.bytes() > 4 << 20) {
            throw new IllegalArgumentException(
                    "a size of %s exceeds 4MiB, the maximum size of an append".formatted(size));
        }
        if (rate != null && !(rate > 0)) {
            throw new IllegalArgumentException("a rate of %s appends nothing; use a rate above 0".formatted(rate));
        }
        long windowMax = target.windowMax(settings().client(), Math.max(1, logs()), Math.max(1, size.bytes()));
        if (window != null && window > windowMax) {
            throw new IllegalArgumentException(
                    "a window of %,d appends of %s is more than the client keeps in flight for %d %ss; use at most %,d, or raise --ledgers"
                            .formatted(window, size, logs(), target.noun(), windowMax));
        }
        long chosen = window != null
                ? window
                : rate != null ? windowMax : Math.min(windowMax, Math.max(DEFAULT_WINDOW, logs()));
        return new LoadPlan(
                (int) size.bytes(), (int) chosen, rate == null ? 0 : rate, logs(), volume, warmup, duration);
    }

    @Override
    public Integer call() throws Exception {
        LoadPlan plan;
        try {
            plan = plan();
        } catch (IllegalArgumentException invalid) {
            throw new CommandFailure(ExitCode.USAGE, String.valueOf(invalid.getMessage()), invalid);
        }
        checkOptions();
        if (wantsTemporaryCluster() && metadata.onCommandLine()) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "%s starts a temporary cluster, but --metadata selects an existing one; use only one of them"
                            .formatted(local ? "--local" : "--data"));
        }
        try (ShutdownSignal shutdown = new ShutdownSignal()) {
            try {
                return call(plan, shutdown);
            } catch (IOException | RuntimeException failure) {
                if (shutdown.received()) {
                    // The signal has also stopped the servers, which caused this failure. Print the message here,
                    // because the process exits as soon as the ShutdownSignal is closed.
                    System.err.println("daybook: interrupted; there is no result");
                    throw CommandFailure.quiet(ExitCode.INTERRUPTED, String.valueOf(failure.getMessage()));
                }
                throw failure;
            }
        }
    }

    private int call(LoadPlan plan, ShutdownSignal shutdown) throws IOException {
        ClientOptions.Settings settings = settings();
        String uri = wantsTemporaryCluster() ? null : metadata.find(settings.cluster());
        if (uri == null) {
            rejectOptionsForExistingCluster();
            settings = client.readWithoutVariable();
        } else {
            client.reportVariable();
        }
        long volume = plan.volume() == Long.MAX_VALUE ? 0 : plan.volume();
        try (BenchCluster cluster = BenchCluster.open(uri, serverPids, load.data(), load.replication(), volume);
                BenchProgress progress = new BenchProgress(shutdown)) {
            if (proxy != null && !proxyOnly) {
                print(run(plan, cluster, settings.client(), progress, null));
            }
            BenchReport report = run(plan, cluster, settings.client(), progress, proxy);
            // Remove the progress bar before the result is printed.
            progress.close();
            print(report);
            List<String> exitedServers = cluster.servers().exitedServers();
            if (!exitedServers.isEmpty()) {
                System.err.printf(
                        "daybook: %s exited during the benchmark, which affects these results; the logs are deleted with the cluster%n",
                        String.join(" and ", exitedServers));
            }
            if (html != null) {
                Files.writeString(html, report.html().text(), StandardCharsets.UTF_8);
                System.err.println("wrote " + html);
            }
            String problem = report.result().problem();
            if (problem != null) {
                throw new CommandFailure(
                        ExitCode.PROBLEMS, "the data read back differs from the acknowledged appends: " + problem);
            }
            return ExitCode.OK;
        }
    }

    private void rejectOptionsForExistingCluster() {
        String option = !serverPids.isEmpty() ? "--server-pids" : keep ? "--keep" : null;
        if (option != null) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "%s applies only to an existing cluster, but a temporary one would be started; omit the option, or select a cluster with --metadata"
                            .formatted(option));
        }
    }

    private ClientOptions.Settings settings() {
        return wantsTemporaryCluster() ? client.readWithoutVariable() : client.read();
    }

    /** Returns whether the options ask for a temporary cluster. One is also started if no other cluster is found. */
    private boolean wantsTemporaryCluster() {
        return local || load.data() != null;
    }

    private void checkOptions() {
        if (proxy != null && (target == Target.LEDGER || wantsTemporaryCluster())) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "--proxy applies only to streams of an existing cluster; add --target stream, and omit --local and --data");
        }
        if (proxyOnly && proxy == null) {
            throw new CommandFailure(ExitCode.USAGE, "--proxy-only needs the address of a proxy; add --proxy");
        }
        if (numbered && target == Target.LEDGER) {
            throw new CommandFailure(ExitCode.USAGE, "--numbered applies only to streams; add --target stream");
        }
        if (html != null) {
            Path directory = html.toAbsolutePath().getParent();
            if (directory == null
                    || !Files.isDirectory(directory)
                    || !Files.isWritable(directory)
                    || Files.isDirectory(html)) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "--html %s cannot be written; choose a file in a writable directory".formatted(html));
            }
            ReportFormat.HTML.checkReplaceable(html);
        }
        load.checkData();
        for (long pid : serverPids) {
            if (ProcessHandle.of(pid).isEmpty()) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "--server-pids contains %d, which is not a process on this machine".formatted(pid));
            }
        }
    }

    /**
     * Runs the workload once.
     *
     * @param proxyAddress the proxy to write and read through, or null to connect directly
     */
    private BenchReport run(
            LoadPlan plan,
            BenchCluster cluster,
            ClientConfig config,
            BenchProgress progress,
            @Nullable String proxyAddress) {
        try (Connection connection = Connection.open(cluster.uri(), config);
                Connection other = Connection.open(cluster.uri(), config)) {
            if (target == Target.LEDGER) {
                try (LoadTarget ledgers = new LedgerLoad(connection.ledgers(), other.ledgers(), load.replication())) {
                    return run(ledgers, plan, cluster, progress);
                }
            }
            if (proxyAddress != null) {
                ProxyClientConfig proxyConfig =
                        ProxyClientConfig.builder().loops(config.loops()).build();
                try (ProxyNamespace namespace =
                                (ProxyNamespace) ProxyNamespace.connect("daybook://" + proxyAddress, proxyConfig)
                                        .join();
                        LoadTarget streams =
                                streams(connection, namespace, namespace, namespace::loop, "proxied-stream")) {
                    return run(streams, plan, cluster, progress);
                }
            }
            try (Namespace namespace = connection.namespace("/daybook", "bench");
                    Namespace otherNamespace = other.namespace("/daybook", "bench");
                    LoadTarget streams = streams(
                            connection,
                            namespace,
                            otherNamespace,
                            stream -> connection.ledgers().loops().of(stream.value()),
                            "stream")) {
                return run(streams, plan, cluster, progress);
            }
        }
    }

    private LoadTarget streams(
            Connection connection,
            Namespace namespace,
            Namespace otherNamespace,
            Function<StreamId, Executor> loops,
            String targetName) {
        LedgerClient ledgers = connection.ledgers();
        String prefix = "bench-%x-%s-"
                .formatted(
                        SystemClock.INSTANCE.millis(), ProcessHandle.current().pid());
        StreamConfig config = namespace.defaults().join().withReplication(load.replication());
        return new StreamLoad(namespace, otherNamespace, ledgers, loops, config, prefix, numbered, targetName);
    }

    private BenchReport run(LoadTarget loadTarget, LoadPlan plan, BenchCluster cluster, BenchProgress progress) {
        LoadRun run = new LoadRun(loadTarget, cluster.servers(), plan, progress, SystemClock.INSTANCE, SEED);
        try {
            LoadResult result = workload().run(run);
            Map<String, String> environment = Environment.of(cluster.directory());
            environment.put("cluster", cluster.description());
            environment.putAll(BenchProvenance.program());
            String command = BenchProvenance.command(
                    spec.root().commandLine().getParseResult().originalArgs(), cluster.isTemporary());
            return new BenchReport(
                    result,
                    plan,
                    load.replication(),
                    cluster.isTemporary(),
                    loadTarget.recordsNoun(),
                    command,
                    environment);
        } catch (VerificationException mismatch) {
            throw new CommandFailure(ExitCode.PROBLEMS, String.valueOf(mismatch.getMessage()), mismatch);
        } catch (CompletionException failed) {
            if (Futures.cause(failed) instanceof VerificationException mismatch) {
                throw new CommandFailure(ExitCode.PROBLEMS, String.valueOf(mismatch.getMessage()), mismatch);
            }
            throw failed;
        } catch (CancellationException cancelled) {
            throw new CommandFailure(ExitCode.INTERRUPTED, "interrupted; there is no result", cancelled);
        } finally {
            if (!keep && !cluster.isTemporary()) {
                deleteData(run, progress);
            }
        }
    }

    private static void deleteData(LoadRun run, BenchProgress progress) {
        try {
            run.removeAll(progress.uncancellable());
        } catch (RemovalException failure) {
            System.err.println("daybook: " + failure.getMessage());
        }
    }

    private void print(BenchReport report) {
        if (output.json()) {
            JsonOutput.print(report.figures());
        } else {
            output.print(new Table<>(BenchReport.FigureRow.class, report.rows()));
        }
    }
}
