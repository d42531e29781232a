package io.daybook.proxy.kafka.group;

import static org.awaitility.Awaitility.await;

import io.daybook.ledger.client.ClientConfig;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogWriter;
import io.daybook.namespace.SharedCluster;
import io.daybook.namespace.client.Namespaces;
import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.stream.LogRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.core.ConditionFactory;

/** Stock clients and a native connection for the tests of groups. */
public final class GroupClients implements AutoCloseable {
    /** Settings with which a client does not wait long after a retriable error. */
    static final Map<String, Object> QUICK_RETRIES = Map.of("retry.backoff.ms", 10, "reconnect.backoff.ms", 10);

    final Admin admin;
    final Daybook daybook;
    private final KafkaProxies proxies;

    GroupClients(KafkaProxies proxies) {
        this.proxies = proxies;
        this.admin = Admin.create(proxies.settings(QUICK_RETRIES));
        this.daybook = connect(proxies);
    }

    public static Daybook connect(KafkaProxies proxies) {
        return Daybook.of(Namespaces.connect(SharedCluster.uri().toString(), proxies.namespace(), ClientConfig.DEFAULT)
                .join());
    }

    public static ConditionFactory eventually() {
        return await().pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(10))
                .atMost(Duration.ofSeconds(60));
    }

    /** Creates a topic of one partition, and returns that partition. */
    TopicPartition newTopic() {
        String name = KafkaProxies.uniqueName();
        daybook.create(name);
        return new TopicPartition(name, 0);
    }

    void append(String stream, String... values) {
        try (LogWriter writer = daybook.openWriter(stream)) {
            for (String value : values) {
                writer.append(LogRecord.of(value));
            }
        }
    }

    KafkaConsumer<String, String> consumer(String group, String protocol) {
        return proxies.consumer(consumerSettings(group, protocol));
    }

    static Map<String, Object> consumerSettings(String group, String protocol) {
        Map<String, Object> settings = new HashMap<>(QUICK_RETRIES);
        settings.put("group.id", group);
        settings.put("group.protocol", protocol);
        settings.put("enable.auto.commit", false);
        settings.put("auto.offset.reset", "earliest");
        settings.put("allow.auto.create.topics", false);
        settings.put("fetch.max.wait.ms", 20);
        if (protocol.equals("classic")) {
            settings.put("heartbeat.interval.ms", 50);
        }
        return settings;
    }

    /** Polls until the consumer has partitions, and returns them. */
    static Set<TopicPartition> awaitAssignment(KafkaConsumer<String, String> consumer) {
        eventually().until(() -> {
            consumer.poll(Duration.ofMillis(10));
            return !consumer.assignment().isEmpty();
        });
        return consumer.assignment();
    }

    /** Polls until at least {@code count} records have arrived, and returns their values. */
    public static List<String> read(KafkaConsumer<String, String> consumer, int count) {
        List<String> values = new ArrayList<>();
        eventually().until(() -> {
            consumer.poll(Duration.ofMillis(10)).forEach(record -> values.add(record.value()));
            return values.size() >= count;
        });
        return values;
    }

    void commit(String group, TopicPartition partition, long offset) throws Exception {
        admin.alterConsumerGroupOffsets(group, Map.of(partition, new OffsetAndMetadata(offset)))
                .all()
                .get();
    }

    Map<TopicPartition, Long> offsets(String group) throws Exception {
        Map<TopicPartition, Long> offsets = new HashMap<>();
        admin.listConsumerGroupOffsets(group)
                .partitionsToOffsetAndMetadata()
                .get()
                .forEach((partition, committed) -> offsets.put(partition, committed.offset()));
        return offsets;
    }

    ConsumerGroupDescription describe(String group) throws Exception {
        return admin.describeConsumerGroups(List.of(group)).all().get().get(group);
    }

    @Override
    public void close() {
        admin.close();
        daybook.close();
    }
}
