package io.daybook.benchmarks.failover;

import io.daybook.base.time.SystemClock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** The Kafka clients of a cluster: one topic and one group for each group protocol. For use by one thread. */
final class KafkaClientLoad {
    static final String ADAPTER = "KafkaFailover";
    static final String CLIENT_PREFIX = "kafka-";

    private final Map<String, List<CheckedLog>> logs = new LinkedHashMap<>();
    private final List<TopicClient> clients = new ArrayList<>();

    KafkaClientLoad(ClassLoader adapters, String bootstrap) throws IOException {
        // The names of the groups have the same hash code, so one server coordinates both.
        add(adapters, bootstrap, "classic", "bench-Aa");
        add(adapters, bootstrap, "consumer", "bench-BB");
    }

    private void add(ClassLoader adapters, String bootstrap, String protocol, String group) throws IOException {
        String topic = CLIENT_PREFIX + protocol;
        List<CheckedLog> partitions = IntStream.range(0, FailoverCluster.PROXIES)
                .mapToObj(i -> new CheckedLog(i == 0 ? topic : topic + "/" + i, true, SystemClock.INSTANCE))
                .toList();
        logs.put(topic, partitions);
        try {
            clients.add(adapters.loadClass(ADAPTER)
                    .asSubclass(TopicClient.class)
                    .getConstructor(String.class, String.class, String.class, List.class)
                    .newInstance(bootstrap, protocol, group, partitions));
        } catch (ReflectiveOperationException e) {
            throw new IOException("cannot load Kafka's client: " + e, e);
        }
    }

    /** Returns the partitions of each topic. They have the names of their streams. */
    Map<String, List<CheckedLog>> logs() {
        return logs;
    }

    void create(LoadSession session) {
        clients.forEach(client -> client.create(session));
    }

    void start(LoadSession session) {
        clients.forEach(client -> client.start(session));
    }

    int coordinatorPort() {
        return clients.get(0).coordinatorPort();
    }

    void restoreLeaders(LoadSession session) {
        clients.forEach(client -> client.restoreLeaders(session));
    }

    void readBack(LoadSession session) {
        clients.forEach(client -> client.readBack(session));
    }
}
