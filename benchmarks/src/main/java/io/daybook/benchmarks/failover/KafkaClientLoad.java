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

    private final ClassLoader adapters;
    private final String bootstrap;

    KafkaClientLoad(ClassLoader adapters, String bootstrap) throws IOException {
        this.adapters = adapters;
        this.bootstrap = bootstrap;
        // "Aa" and "BB" have the same hash code, so one server coordinates both groups.
        add("classic", "classic", "bench-Aa", FailoverCluster.PROXIES, true);
        add("consumer", "consumer", "bench-BB", FailoverCluster.PROXIES, true);
    }

    /** Creates a topic without a consumer, led entirely by the broker at {@code port}, and starts its producer. */
    void addManyPartitions(int count, int port, LoadSession session) throws IOException {
        TopicClient client = add("many", "classic", "bench-many", count, false);
        client.createLedBy(port);
        client.restoreLeaders(session);
        client.start(session);
    }

    private TopicClient add(String name, String protocol, String group, int count, boolean consumed)
            throws IOException {
        String topic = CLIENT_PREFIX + name;
        List<CheckedLog> partitions = IntStream.range(0, count)
                .mapToObj(i -> new CheckedLog(i == 0 ? topic : topic + "/" + i, consumed, SystemClock.INSTANCE))
                .toList();
        logs.put(topic, partitions);
        try {
            TopicClient client = adapters.loadClass(ADAPTER)
                    .asSubclass(TopicClient.class)
                    .getConstructor(String.class, String.class, String.class, List.class)
                    .newInstance(bootstrap, protocol, group, partitions);
            clients.add(client);
            return client;
        } catch (ReflectiveOperationException e) {
            throw new IOException("cannot load Kafka's client: " + e, e);
        }
    }

    /** Returns the partitions of each topic. A partition is named after the Daybook stream that would store it. */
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
