package io.daybook.benchmarks.compare;

import io.daybook.benchmarks.child.Children;
import io.daybook.benchmarks.compare.ComparisonSeries.SystemRun;
import io.daybook.benchmarks.load.LoadPlan;
import io.daybook.benchmarks.load.LocalCluster;
import io.daybook.benchmarks.load.VerificationException;
import io.daybook.benchmarks.peer.PeerResult;
import io.daybook.benchmarks.peer.PeerTask;
import io.daybook.benchmarks.peer.TopicPart;
import io.daybook.benchmarks.peer.TopicTask;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Runs Kafka's Java client against Kafka and against the Kafka port of one proxy, each time on a new cluster. For
 * reference, it also runs the producer's loads with Daybook's client through the gRPC port.
 */
public final class TopicComparison {
    private final ComparisonCase workload;
    private final LoadPlan plan;
    private final StockRelease release;
    private final ComparisonSetup setup;
    private final ComparisonWorkspace workspace;

    public TopicComparison(
            ComparisonCase workload, StockRelease release, ComparisonSetup setup, ComparisonWorkspace workspace) {
        this.plan = workload.plan();
        this.workload = workload;
        this.release = release;
        this.setup = setup;
        this.workspace = workspace;
    }

    /** Runs all systems in turns, and returns the results. */
    public TopicReport run(List<Peer> peers, int reps) throws IOException {
        return run(peers, TopicPart.defaults(), new ComparisonSeries(reps, null, null));
    }

    /** Runs some of the loads in the rounds of {@code series}, and returns the results. */
    public TopicReport run(List<Peer> peers, List<TopicPart> parts, ComparisonSeries series) throws IOException {
        Map<String, SystemRun> systems = new LinkedHashMap<>();
        systems.put(
                ComparisonSeries.DAYBOOK,
                rep -> onDaybook((cluster, proxy, directory) ->
                        runLoads(task(1, parts, proxy.kafka(), cluster.pidsWithProxies(), directory), directory)));
        peers.forEach(peer -> systems.put(peer.toString(), rep -> onKafka(peer, parts)));
        List<TopicFigure.Load> grpcLoads = Stream.of(TopicFigure.Load.values())
                .filter(load -> parts.contains(load.part()))
                .toList();
        if (!grpcLoads.isEmpty()) {
            systems.put(
                    TopicReport.GRPC,
                    rep -> onDaybook(
                            (cluster, proxy, directory) -> runGrpcLoads(grpcLoads, cluster, proxy, directory)));
        }
        systems.replaceAll((name, system) -> rep -> {
            System.err.printf("run %d on %s …%n", rep, name);
            return system.run(rep);
        });

        TopicReport report = new TopicReport();
        series.run(systems, round -> {
            Map<TopicFigure, Double> ours = figures(Objects.requireNonNull(round.get(ComparisonSeries.DAYBOOK)));
            round.forEach((system, run) -> {
                warnIfCold(system, run);
                if (!system.equals(ComparisonSeries.DAYBOOK)) {
                    report.add(system, ours, figures(run));
                }
            });
        });
        return report;
    }

    private static void warnIfCold(String system, Map<String, Object> run) {
        for (TopicFigure figure : TopicFigure.values()) {
            if (run.get(figure + ".compilerShare") instanceof Number share) {
                Comparison.warnIfCold("'%s' on %s".formatted(figure.label(), system), share.doubleValue());
            }
        }
    }

    private static Map<TopicFigure, Double> figures(Map<String, Object> run) {
        Map<TopicFigure, Double> figures = new EnumMap<>(TopicFigure.class);
        for (TopicFigure figure : TopicFigure.values()) {
            if (run.get(figure.name()) instanceof Number value) {
                figures.put(figure, value.doubleValue());
            }
        }
        return figures;
    }

    private interface DaybookClient {
        Map<String, Object> run(LocalCluster cluster, LocalCluster.ProxyAddresses proxy, Path directory)
                throws IOException;
    }

    private Map<String, Object> onDaybook(DaybookClient client) throws IOException {
        return workspace.run(directory -> {
            try (LocalCluster cluster =
                    new LocalCluster(directory, setup.mainClass(), setup.servers(), PeerJvmOptions.SERVER_MEMORY)) {
                workspace.onAbort(cluster::close);
                cluster.configureBookies(ComparisonCase.FREQUENT_GC);
                cluster.start(setup.initializer());
                List<String> options = new ArrayList<>(List.of("--set", "client.stream.read-grace=5s"));
                options.addAll(setup.daybookArguments());
                return client.run(cluster, cluster.startProxy(options), directory);
            }
        });
    }

    private Map<String, Object> onKafka(Peer peer, List<TopicPart> parts) throws IOException {
        return workspace.run(directory -> {
            try (KafkaCluster cluster = new KafkaCluster(release, directory)) {
                workspace.onAbort(cluster::close);
                String address = cluster.start(setup.servers(), workload.serverSettings(peer, setup.serverSettings()));
                return runLoads(task(setup.servers(), parts, address, cluster.pids(), directory), directory);
            }
        });
    }

    private TopicTask task(int brokers, List<TopicPart> parts, String address, List<Long> pids, Path directory) {
        Map<String, String> settings = Peer.KAFKA.clientSettings(plan, Map.of());
        // The client chooses these for each load.
        settings.remove("batch.size");
        settings.remove("linger.ms");
        settings.putAll(setup.clientSettings());
        return new TopicTask(
                brokers,
                parts,
                directory,
                new PeerTask(
                        address,
                        pids,
                        workload.logNoun(),
                        plan,
                        workload.replication(),
                        workload.verifiedBytes(),
                        settings,
                        workload.steady()));
    }

    private Map<String, Object> runLoads(TopicTask task, Path directory) throws IOException {
        try (Children clients = new Children()) {
            workspace.onAbort(clients::kill);
            PeerResult result = PeerResult.parse(
                    PeerRun.of(release, "KafkaLoads", List.of("LoadSample", "LoadTopic", "TopicVerifier"), directory)
                            .runProgram(task.arguments(), clients));
            if (result.problem() != null) {
                throw new VerificationException(result.problem());
            }

            return result.figures();
        }
    }

    private Map<String, Object> runGrpcLoads(
            List<TopicFigure.Load> loads, LocalCluster cluster, LocalCluster.ProxyAddresses proxy, Path directory)
            throws IOException {
        Map<String, Object> figures = new LinkedHashMap<>();
        for (TopicFigure.Load load : loads) {
            List<String> arguments = new ArrayList<>(List.of("bench", "write", "-o", "json", "--proxy-only"));
            arguments.add(workload.steady() ? "--steady" : "--keep");
            cluster.pidsWithProxies().forEach(pid -> arguments.add("--server-pids=" + pid));
            arguments.addAll(List.of("--metadata", cluster.uri(), "--target", "stream", "--proxy", proxy.grpc()));
            arguments.addAll(
                    List.of("--size", load.recordBytes() + "B", "--streams", Integer.toString(load.partitions())));
            arguments.addAll(List.of("--window", Integer.toString(plan.window()), "--verify-last", "1MiB"));
            arguments.addAll(List.of("--warmup", plan.warmup().toMillis() + "ms"));
            arguments.addAll(List.of("--duration", plan.duration().toMillis() + "ms"));
            try (Children clients = new Children()) {
                workspace.onAbort(clients::kill);
                Map<String, Object> result =
                        ComparisonRunner.figures(ComparisonRunner.runBench(setup, arguments, clients, directory)
                                .get(0));
                figures.put(load.rate() + ".compilerShare", Comparison.compilerShare(result));
                figures.put(load.rate().name(), ComparisonRunner.count(result, "entriesPerS"));
            }
        }
        return figures;
    }
}
