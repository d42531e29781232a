package io.daybook.cli.bench;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.daybook.base.error.FileReason;
import io.daybook.base.exec.Threads;
import io.daybook.base.time.SystemClock;
import io.daybook.benchmarks.child.Child;
import io.daybook.benchmarks.child.Children;
import io.daybook.benchmarks.child.JavaCommand;
import io.daybook.benchmarks.compare.Comparison;
import io.daybook.benchmarks.compare.StockCluster;
import io.daybook.benchmarks.compare.StockRelease;
import io.daybook.benchmarks.compare.StockRun;
import io.daybook.benchmarks.load.LedgerLoad;
import io.daybook.benchmarks.load.LoadPlan;
import io.daybook.benchmarks.load.LocalCluster;
import io.daybook.benchmarks.load.Servers;
import io.daybook.cli.config.ClientOptions;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.FileTrees;
import io.daybook.cli.support.ProgramInfo;
import io.daybook.cli.support.ShutdownSignal;
import io.daybook.ledger.Replication;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Runs a workload on Daybook or on BookKeeper for {@code bench compare}.
 *
 * <p>Each run starts its own cluster in a temporary directory. For a fair comparison, both systems use Daybook's
 * embedded ZooKeeper and the same memory limits. Other JVM options are those of each system's own launcher.
 */
final class ComparisonRunner {
    // The same limits as in BookKeeper's launcher.
    private static final List<String> SERVER_MEMORY = List.of("-Xmx1g", "-XX:MaxDirectMemorySize=2g");
    private static final List<String> CLIENT_MEMORY = List.of("-Xmx1g", "-XX:MaxDirectMemorySize=1g");
    private static final List<String> BOOKKEEPER_JVM_OPTIONS = List.of(
            "-Xms1g",
            "-XX:+UseG1GC",
            "-XX:MaxGCPauseMillis=10",
            "-XX:+ParallelRefProcEnabled",
            "-XX:+DisableExplicitGC",
            "-Dio.netty.leakDetection.level=disabled");

    private final LoadPlan plan;
    private final boolean halfRate;
    private final Replication replication;
    private final int bookies;
    private final StockRelease release;
    private final Map<String, String> stockSettings;
    private final Map<String, String> stockClientSettings;
    private final @Nullable Path parent;
    private final ClientOptions options;
    private final ShutdownSignal shutdown;

    // Stops the processes of the current run if this process is interrupted.
    private final ShutdownActions shutdownActions = new ShutdownActions();

    /**
     * Creates a runner.
     *
     * @param halfRate whether each system first runs the closed loop of {@code plan}, and is then measured at half the
     *     rate that it reached
     * @param options the settings of the Daybook client
     */
    ComparisonRunner(
            LoadPlan plan,
            boolean halfRate,
            LoadOptions load,
            ClientOptions options,
            StockRelease release,
            Map<String, String> stockSettings,
            Map<String, String> stockClientSettings,
            ShutdownSignal shutdown) {
        this.plan = plan;
        this.halfRate = halfRate;
        this.replication = load.replication();
        this.bookies = BenchCluster.bookies(replication);
        this.parent = load.data();
        this.options = options;
        this.release = release;
        this.stockSettings = Map.copyOf(stockSettings);
        this.stockClientSettings = Map.copyOf(stockClientSettings);
        this.shutdown = shutdown;
        Threads.onExit(shutdownActions::run);
    }

    /** Runs the workload once on Daybook, and returns the measurements by name. */
    Map<String, Object> runDaybook(int rep) throws IOException {
        return runInDirectory("daybook", rep, directory -> {
            try (LocalCluster cluster = new LocalCluster(directory, ProgramInfo.MAIN_CLASS, bookies, SERVER_MEMORY);
                    Children clients = new Children()) {
                shutdownActions.add(cluster::cancelStart);
                shutdownActions.add(clients::close);
                cluster.start(Connection::init);
                return measure(load -> runDaybookClient(load, cluster, clients, directory));
            }
        });
    }

    /** Runs the workload once on BookKeeper, and returns the measurements under the same names as for Daybook. */
    Map<String, Object> runBookKeeper(int rep) throws IOException {
        return runInDirectory("bookkeeper " + release.version(), rep, directory -> {
            try (LocalCluster metadata = new LocalCluster(directory, ProgramInfo.MAIN_CLASS, 0);
                    StockCluster cluster = new StockCluster(
                            release,
                            directory,
                            concat(tempDirectoryOption(directory), SERVER_MEMORY, BOOKKEEPER_JVM_OPTIONS));
                    StockRun run =
                            new StockRun(release, directory, concat(tempDirectoryOption(directory), CLIENT_MEMORY))) {
                shutdownActions.add(metadata::cancelStart);
                shutdownActions.add(cluster::close);
                shutdownActions.add(run::close);
                metadata.start(Connection::init);
                cluster.start(metadata.uri(), bookies, stockSettings);
                return measure(load ->
                        run.run(cluster, metadata.uri(), load, replication, stockClientSettings, SystemClock.INSTANCE));
            }
        });
    }

    /** A benchmark run that keeps its files in the given directory. */
    private interface Run {
        Map<String, Object> run(Path directory) throws IOException;
    }

    private Map<String, Object> runInDirectory(String systemName, int rep, Run run) throws IOException {
        checkNotInterrupted();
        System.err.printf("run %d of %s …%n", rep, systemName);
        Path directory = parent == null
                ? Files.createTempDirectory("daybook-compare-")
                : Files.createTempDirectory(parent, "daybook-compare-");
        try {
            return run.run(directory);
        } catch (IOException | RuntimeException failed) {
            // A shutdown signal also stops the child processes. In that case, report the signal and not this failure.
            checkNotInterrupted();
            throw failed;
        } finally {
            shutdownActions.clear();
            try {
                FileTrees.delete(directory);
            } catch (IOException e) {
                System.err.println(
                        "daybook: cannot remove %s (%s); remove it manually".formatted(directory, FileReason.of(e)));
            }
        }
    }

    private void checkNotInterrupted() {
        if (shutdown.received() || shutdownActions.shuttingDown()) {
            String message = "interrupted; there is no result";
            // Print the message here, because the process exits as soon as the ShutdownSignal is closed.
            System.err.println("daybook: " + message);
            throw CommandFailure.quiet(ExitCode.INTERRUPTED, message);
        }
    }

    /** Runs a workload against a cluster that has been started. */
    private interface Client {
        Map<String, Object> run(LoadPlan load) throws IOException;
    }

    private Map<String, Object> measure(Client client) throws IOException {
        Map<String, Object> figures = client.run(plan);
        if (!halfRate || !(figures.get("entriesPerS") instanceof Number maxRate)) {
            return figures;
        }
        System.err.printf("  reached %,d appends per second; now measuring at half that rate …%n", maxRate.longValue());
        int outstandingMax = (int) LedgerLoad.inFlightMax(options.read().client(), plan.logs(), plan.size());
        figures = client.run(plan.atRate(Math.max(1, maxRate.longValue() / 2), outstandingMax));
        figures.put(Comparison.MAX_THROUGHPUT_KEY, maxRate);
        return figures;
    }

    private Map<String, Object> runDaybookClient(LoadPlan load, LocalCluster cluster, Children clients, Path directory)
            throws IOException {
        List<String> arguments = new ArrayList<>(
                List.of("bench", "write", "-o", "json", "--keep", "--metadata", cluster.uri(), "--server-pids"));
        arguments.add(pids(cluster));
        arguments.addAll(List.of("--size", load.size() + "B", "--ledgers", Integer.toString(load.logs())));
        arguments.addAll(
                load.rate() > 0
                        ? List.of("--rate", Double.toString(load.rate()))
                        : List.of("--window", Integer.toString(load.window())));
        arguments.addAll(List.of("--replication", replication.toString()));
        arguments.addAll(options.arguments());
        arguments.addAll(List.of("--warmup", load.warmup().toMillis() + "ms"));
        arguments.addAll(List.of("--duration", load.duration().toMillis() + "ms"));
        Child client = clients.start(
                "the client",
                JavaCommand.withCurrentClassPath(CLIENT_MEMORY, ProgramInfo.MAIN_CLASS, arguments),
                directory.resolve("client.log"));
        Map<String, Object> figures = null;
        for (String line = client.output().readLine();
                line != null;
                line = client.output().readLine()) {
            figures = figures(line);
        }
        if (figures == null || client.exitCode() != 0) {
            throw new IOException("the client exited without a result: " + client.lastLogLine());
        }
        return figures;
    }

    /** Parses a line of JSON, and returns its top-level numbers and strings. */
    static Map<String, Object> figures(String line) throws IOException {
        Map<String, Object> figures = new LinkedHashMap<>();
        try (JsonParser json = new JsonFactory().createParser(line)) {
            json.nextToken();
            while (json.nextToken() == JsonToken.FIELD_NAME) {
                String name = json.currentName();
                JsonToken value = json.nextToken();
                if (value.isNumeric()) {
                    figures.put(name, json.getNumberValue());
                } else if (value == JsonToken.VALUE_STRING) {
                    figures.put(name, json.getText());
                } else {
                    json.skipChildren();
                }
            }
        }
        return figures;
    }

    private static String pids(Servers servers) {
        return servers.pids().stream().map(String::valueOf).collect(Collectors.joining(","));
    }

    /**
     * Returns the JVM option that puts temporary files into {@code directory}. BookKeeper's processes leave their
     * unpacked native libraries behind when they are killed, and this directory is deleted after the run.
     */
    private static List<String> tempDirectoryOption(Path directory) {
        return List.of("-Djava.io.tmpdir=" + directory.toAbsolutePath());
    }

    @SafeVarargs
    private static List<String> concat(List<String>... lists) {
        return Arrays.stream(lists).flatMap(List::stream).toList();
    }
}
