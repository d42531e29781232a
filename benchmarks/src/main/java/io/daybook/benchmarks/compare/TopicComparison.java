package io.daybook.benchmarks.compare;

import io.daybook.benchmarks.child.Children;
import io.daybook.benchmarks.load.LoadPlan;
import io.daybook.benchmarks.load.LocalCluster;
import io.daybook.ledger.Replication;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;

/**
 * Runs Kafka's Java client against Kafka and against the Kafka port of one proxy, each time on a new cluster. For
 * reference, it also runs the producer's loads with Daybook's client through the gRPC port.
 */
public final class TopicComparison {
    private final LoadPlan plan;
    private final Replication replication;
    private final StockRelease release;
    private final ComparisonSetup setup;
    private final ComparisonWorkspace workspace;

    public TopicComparison(
            ComparisonCase workload, StockRelease release, ComparisonSetup setup, ComparisonWorkspace workspace) {
        this.plan = workload.plan();
        this.replication = workload.replication();
        this.release = release;
        this.setup = setup;
        this.workspace = workspace;
    }

    /** Runs all systems in turns, and returns the results. */
    public TopicReport run(List<Peer> peers, int reps) throws IOException {
        TopicReport report = new TopicReport();
        for (int rep = 1; rep <= reps; rep++) {
            System.err.printf("run %d of %d on daybook …%n", rep, reps);
            Map<TopicFigure, Double> ours =
                    onDaybook((cluster, proxy, directory) -> runLoads(proxy.kafka(), 1, directory));
            for (Peer peer : peers) {
                System.err.printf("run %d of %d on %s …%n", rep, reps, peer);
                report.add(peer.toString(), ours, onKafka(peer));
            }
            System.err.printf("run %d of %d on daybook through gRPC …%n", rep, reps);
            report.add(TopicReport.GRPC, ours, onDaybook(this::runGrpcLoads));
        }
        return report;
    }

    private interface DaybookClient {
        Map<TopicFigure, Double> run(LocalCluster cluster, LocalCluster.ProxyAddresses proxy, Path directory)
                throws IOException;
    }

    private Map<TopicFigure, Double> onDaybook(DaybookClient client) throws IOException {
        return workspace.run(directory -> {
            try (LocalCluster cluster =
                    new LocalCluster(directory, setup.mainClass(), setup.servers(), PeerJvmOptions.SERVER_MEMORY)) {
                workspace.onAbort(cluster::close);
                cluster.start(setup.initializer());
                return client.run(cluster, cluster.startProxy(setup.daybookArguments()), directory);
            }
        });
    }

    private Map<TopicFigure, Double> onKafka(Peer peer) throws IOException {
        return workspace.run(directory -> {
            try (KafkaCluster cluster = new KafkaCluster(release, directory)) {
                workspace.onAbort(cluster::close);
                int brokers = setup.servers();
                String address = cluster.start(brokers, peer.serverSettings(setup.serverSettings()));
                return runLoads(address, brokers, directory);
            }
        });
    }

    private Map<TopicFigure, Double> runLoads(String address, int brokers, Path directory) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(address));
        LongStream.of(
                        brokers,
                        replication.writeQuorum(),
                        replication.ackQuorum(),
                        plan.window(),
                        plan.warmup().toMillis(),
                        plan.duration().toMillis())
                .forEach(number -> arguments.add(Long.toString(number)));
        Map<String, String> settings = Peer.KAFKA.clientSettings(plan, Map.of());
        // The client chooses the batch size for each number of partitions.
        settings.remove("batch.size");
        settings.putAll(setup.clientSettings());
        settings.forEach((key, value) -> arguments.add(key + "=" + value));
        try (Children clients = new Children()) {
            workspace.onAbort(clients::kill);
            Map<TopicFigure, Double> figures = new EnumMap<>(TopicFigure.class);
            for (String line : PeerRun.of(release, "KafkaLoads", directory).runProgram(arguments, clients)) {
                String[] parts = line.split("=", 2);
                figures.put(TopicFigure.valueOf(parts[0]), Double.valueOf(parts[1]));
            }
            return figures;
        }
    }

    private Map<TopicFigure, Double> runGrpcLoads(
            LocalCluster cluster, LocalCluster.ProxyAddresses proxy, Path directory) throws IOException {
        Map<TopicFigure, Double> figures = new EnumMap<>(TopicFigure.class);
        for (TopicFigure.Load load : TopicFigure.Load.values()) {
            List<String> arguments = new ArrayList<>(List.of("bench", "write", "-o", "json", "--keep"));
            arguments.addAll(List.of("--metadata", cluster.uri(), "--target", "stream", "--proxy", proxy.grpc()));
            arguments.addAll(
                    List.of("--size", load.recordBytes() + "B", "--streams", Integer.toString(load.partitions())));
            arguments.addAll(List.of("--window", Integer.toString(plan.window()), "--verify-last", "1MiB"));
            arguments.addAll(List.of("--warmup", plan.warmup().toMillis() + "ms"));
            arguments.addAll(List.of("--duration", plan.duration().toMillis() + "ms"));
            try (Children clients = new Children()) {
                workspace.onAbort(clients::kill);
                // The first result is that of the direct client, and the second that of the proxy.
                List<String> results = ComparisonRunner.runBench(setup, arguments, clients, directory);
                long rate = ComparisonRunner.count(
                        ComparisonRunner.figures(results.get(results.size() - 1)), "entriesPerS");
                figures.put(load.rate(), (double) rate);
            }
        }
        return figures;
    }
}
