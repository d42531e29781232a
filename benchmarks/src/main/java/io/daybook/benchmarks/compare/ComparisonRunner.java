package io.daybook.benchmarks.compare;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.daybook.benchmarks.child.Child;
import io.daybook.benchmarks.child.Children;
import io.daybook.benchmarks.child.JavaCommand;
import io.daybook.benchmarks.load.CatchUpLoad;
import io.daybook.benchmarks.load.LoadPlan;
import io.daybook.benchmarks.load.LocalCluster;
import io.daybook.benchmarks.load.ProcessStats;
import io.daybook.benchmarks.load.Servers;
import io.daybook.benchmarks.load.VerificationException;
import io.daybook.benchmarks.peer.PeerTask;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Runs the workload of {@code bench compare} once on Daybook or on a peer.
 *
 * <p>Each run starts a new cluster and a new client process, so all systems warm up alike. Daybook, BookKeeper and
 * DistributedLog use Daybook's embedded ZooKeeper.
 */
public final class ComparisonRunner {
    private final ComparisonCase workload;
    private final ComparisonSetup setup;
    private final ComparisonWorkspace workspace;

    public ComparisonRunner(ComparisonCase workload, ComparisonSetup setup, ComparisonWorkspace workspace) {
        this.workload = workload;
        this.setup = setup;
        this.workspace = workspace;
    }

    /** Runs the workload on Daybook, and returns the figures by key. */
    public Map<String, Object> runDaybook() throws IOException {
        return runDaybook(false);
    }

    /** Runs a workload of streams on Daybook through the gRPC port of one proxy, and returns the figures by key. */
    public Map<String, Object> runDaybookThroughProxy() throws IOException {
        Map<String, Object> figures = runDaybook(true);
        figures.put("peer", ComparisonSeries.DAYBOOK_PROXY);
        return figures;
    }

    private Map<String, Object> runDaybook(boolean proxied) throws IOException {
        return workspace.run(directory -> {
            try (LocalCluster cluster =
                    new LocalCluster(directory, setup.mainClass(), setup.servers(), PeerJvmOptions.SERVER_MEMORY)) {
                workspace.onAbort(cluster::cancelStart);
                cluster.configureBookies(workload.steady() ? ComparisonCase.FREQUENT_GC : List.of());
                cluster.start(setup.initializer());
                String proxy =
                        proxied ? cluster.startProxy(setup.daybookArguments()).grpc() : null;
                return measure(
                        cluster,
                        cluster::stopBookies,
                        (plan, clients) -> runDaybookClient(plan, cluster, proxy, clients, directory));
            }
        });
    }

    /**
     * Runs the workload on a peer, and returns the figures under the same keys as for Daybook.
     *
     * @param release the peer's release, or null for the floor
     */
    public Map<String, Object> runPeer(Peer peer, @Nullable StockRelease release) throws IOException {
        Map<String, Object> figures = workspace.run(directory -> {
            if (release == null) {
                return runFloor(peer, directory);
            }
            return release.product() == StockRelease.Product.KAFKA
                    ? runOnBrokers(peer, release, directory)
                    : runOnBookies(peer, release, directory);
        });
        figures.put("peer", release == null ? peer.toString() : peer + "-" + release.version());
        return figures;
    }

    private Map<String, Object> runFloor(Peer peer, Path directory) throws IOException {
        try (FloorCluster cluster = new FloorCluster()) {
            workspace.onAbort(cluster::close);
            if (workload.catchUp() != null) {
                String port = cluster.startForReads(directory, peer == Peer.FLOOR_RELAY);
                return measurePeer(peer, PeerRun.ofReadFloor(directory), cluster, port, directory);
            }
            String address = cluster.start(directory, workload.replication().writeQuorum());
            return measurePeer(peer, PeerRun.ofFloor(directory), cluster, address, directory);
        }
    }

    private Map<String, Object> runOnBrokers(Peer peer, StockRelease release, Path directory) throws IOException {
        PeerRun client = PeerRun.of(release, directory);
        try (KafkaCluster cluster = new KafkaCluster(release, directory)) {
            workspace.onAbort(cluster::close);
            String address = cluster.start(setup.servers(), workload.serverSettings(peer, setup.serverSettings()));
            return measurePeer(peer, client, cluster, address, directory);
        }
    }

    private Map<String, Object> runOnBookies(Peer peer, StockRelease release, Path directory) throws IOException {
        PeerRun client = PeerRun.of(release, directory);
        try (LocalCluster metadata = new LocalCluster(directory, setup.mainClass(), 0);
                StockCluster cluster = new StockCluster(release, directory, PeerJvmOptions.bookie(directory))) {
            workspace.onAbort(metadata::cancelStart);
            workspace.onAbort(cluster::close);
            metadata.start(setup.initializer());
            cluster.start(metadata.uri(), setup.servers(), workload.serverSettings(peer, setup.serverSettings()));
            return measurePeer(peer, client, cluster, metadata.uri(), directory);
        }
    }

    private Map<String, Object> measurePeer(Peer peer, PeerRun client, Servers cluster, String address, Path directory)
            throws IOException {
        CatchUpLoad.Cache cache = workload.catchUp();
        return measure(
                cluster,
                cluster::close,
                (plan, clients) -> client.run(
                        new PeerTask(
                                address,
                                cluster.pids(),
                                workload.logNoun(),
                                plan,
                                workload.replication(),
                                // The floor of appends cannot read.
                                peer == Peer.FLOOR ? 0 : workload.verifiedBytes(),
                                peer.clientSettings(plan, setup.clientSettings()),
                                workload.steady(),
                                cache == null ? null : new PeerTask.Backlog(cache, directory)),
                        clients));
    }

    /** Runs a workload in a new process of {@code clients}, against a cluster that has been started. */
    private interface Client {
        Map<String, Object> run(LoadPlan plan, Children clients) throws IOException;
    }

    private Map<String, Object> measure(Servers cluster, Runnable stopServers, Client client) throws IOException {
        ProcessStats atStart = ProcessStats.of(cluster.pids());
        Map<String, Object> figures;
        long acknowledged;
        try (Children clients = new Children()) {
            workspace.onAbort(clients::kill);
            figures = client.run(workload.plan(), clients);
            acknowledged = count(figures, "acknowledged");
            if (workload.halfRate()) {
                long maxRate = count(figures, "entriesPerS");
                System.err.printf("  reached %,d appends per second; now measuring at half that rate …%n", maxRate);
                figures = client.run(workload.plan().atRate(Math.max(1, maxRate / 2), workload.windowMax()), clients);
                figures.put(Comparison.MAX_THROUGHPUT_KEY, maxRate);
                acknowledged += count(figures, "acknowledged");
            }
        }
        if (atStart != null && ProcessStats.of(cluster.pids()) == null) {
            throw new IOException("a server exited during the run");
        }
        if (workload.catchUp() != null) {
            return figures;
        }
        // Linux adds the I/O counters of a child that has exited to those of its parent. The difference therefore
        // covers the servers' whole life, including the write caches that they flush when they stop.
        ProcessStats beforeStop = ProcessStats.ofCurrentProcess();
        stopServers.run();
        ProcessStats afterStop = ProcessStats.ofCurrentProcess();
        if (atStart != null && beforeStop != null && afterStop != null) {
            long written = afterStop.diskWritten() - beforeStop.diskWritten() - atStart.diskWritten();
            double stored = (double) acknowledged
                    * workload.plan().size()
                    * workload.replication().writeQuorum();
            figures.put(Comparison.Figure.WRITE_AMPLIFICATION.key(), Math.round(written / stored * 100) / 100.0);
        }
        return figures;
    }

    static long count(Map<String, Object> figures, String key) throws IOException {
        if (figures.get(key) instanceof Number number) {
            return number.longValue();
        }
        throw new IOException("the client's result has no figure " + key);
    }

    private Map<String, Object> runDaybookClient(
            LoadPlan plan, LocalCluster cluster, @Nullable String proxy, Children clients, Path directory)
            throws IOException {
        List<String> arguments = new ArrayList<>(List.of("bench", workload.catchUp() == null ? "write" : "read"));
        arguments.addAll(List.of("-o", "json", "--keep", "--metadata", cluster.uri(), "--server-pids"));
        arguments.add(cluster.pidsWithProxies().stream().map(String::valueOf).collect(Collectors.joining(",")));
        if (proxy != null) {
            arguments.addAll(List.of("--proxy", proxy, "--proxy-only"));
        }
        if (workload.catchUp() != null) {
            arguments.addAll(List.of("--volume", plan.volume() + "B"));
        }
        if (workload.catchUp() == CatchUpLoad.Cache.COLD) {
            arguments.addAll(List.of("--evict", directory.toString()));
        }
        arguments.addAll(List.of("--target", workload.logNoun()));
        arguments.addAll(List.of("--size", plan.size() + "B", "--ledgers", Integer.toString(plan.logs())));
        arguments.addAll(
                plan.rate() > 0
                        ? List.of("--rate", Double.toString(plan.rate()))
                        : List.of("--window", Integer.toString(plan.window())));
        arguments.addAll(List.of("--replication", workload.replication().toString()));
        arguments.addAll(setup.daybookArguments());
        arguments.addAll(List.of("--warmup", plan.warmup().toMillis() + "ms"));
        arguments.addAll(List.of("--duration", plan.duration().toMillis() + "ms"));
        if (workload.steady()) {
            arguments.add("--steady");
        }
        if (workload.verifiedBytes() < Long.MAX_VALUE) {
            arguments.addAll(List.of("--verify-last", workload.verifiedBytes() + "B"));
        }
        return figures(runBench(setup, arguments, clients, directory).get(0));
    }

    /** Runs a benchmark command with {@code -o json} in a new process, and returns its results. */
    static List<String> runBench(ComparisonSetup setup, List<String> arguments, Children clients, Path directory)
            throws IOException {
        Child client = clients.start(
                "the client",
                JavaCommand.withCurrentClassPath(PeerJvmOptions.CLIENT_MEMORY, setup.mainClass(), arguments),
                directory.resolve("client.log"));
        // The JVM also prints to standard output, for example when a flight recording starts.
        List<String> results =
                client.output().lines().filter(line -> line.startsWith("{")).toList();
        if (client.exitCode() == setup.mismatchExitCode()) {
            throw new VerificationException(client.lastLogLine());
        }
        if (results.isEmpty() || client.exitCode() != 0) {
            throw new IOException("the client exited without a result: " + client.lastLogLine());
        }
        return results;
    }

    /** Parses a line of JSON, and returns its top-level numbers, strings and arrays of numbers. */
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
                } else if (value == JsonToken.START_ARRAY) {
                    List<Number> numbers = new ArrayList<>();
                    while (json.nextToken() != JsonToken.END_ARRAY) {
                        numbers.add(json.getNumberValue());
                    }
                    figures.put(name, numbers);
                } else {
                    json.skipChildren();
                }
            }
        }
        return figures;
    }
}
