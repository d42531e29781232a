package io.daybook.benchmarks.peer;

import io.daybook.benchmarks.load.SteadyWriteLoad;
import io.daybook.ledger.Replication;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One run of Kafka's client, which receives it as command-line arguments.
 *
 * @param brokers the number of brokers that the client waits for
 * @param directory the directory with the files of all servers
 * @param client the cluster, the window, the times of each load, and the producer's settings
 */
public record TopicTask(int brokers, List<TopicPart> parts, Path directory, PeerTask client) {
    private static final int SEGMENTS_PER_RETENTION = 4;

    /** Returns the arguments from which {@link #parse} restores this task. */
    public List<String> arguments() {
        String names = parts.stream().map(TopicPart::name).collect(Collectors.joining(","));
        return Stream.concat(
                        Stream.of(Integer.toString(brokers), names, directory.toString()), client.arguments().stream())
                .toList();
    }

    public static TopicTask parse(List<String> arguments) {
        return new TopicTask(
                Integer.parseInt(arguments.get(0)),
                Stream.of(arguments.get(1).split(",", -1))
                        .map(TopicPart::valueOf)
                        .toList(),
                Path.of(arguments.get(2)),
                PeerTask.parse(arguments.subList(3, arguments.size())));
    }

    /** Returns the configs of a benchmark's topic, optionally with the retention of a {@link SteadyWriteLoad}. */
    public static Map<String, String> topicConfigs(Replication replication, int partitions, boolean retention) {
        Map<String, String> configs = new TreeMap<>();
        configs.put("min.insync.replicas", Integer.toString(replication.ackQuorum()));
        if (retention) {
            long bytes = SteadyWriteLoad.retainedBytes(partitions) / partitions;
            configs.put("retention.bytes", Long.toString(bytes));
            // A segment must hold the largest batch.
            configs.put("segment.bytes", Long.toString(Math.max(2 << 20, bytes / SEGMENTS_PER_RETENTION)));
        }
        return configs;
    }
}
