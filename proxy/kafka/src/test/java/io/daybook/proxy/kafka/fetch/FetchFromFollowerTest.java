package io.daybook.proxy.kafka.fetch;

import static io.daybook.proxy.kafka.fetch.WireClient.fetchOf;
import static io.daybook.proxy.kafka.fetch.WireClient.offsets;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.daybook.base.metrics.Metrics;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.metadata.Labels;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.proxy.server.KafkaNodeIds;
import io.daybook.proxy.server.ProxyProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.requests.FetchResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Consumes with {@code client.rack} from three zones that each have a bookie and a proxy (KIP-392). */
@Tag("kafka")
final class FetchFromFollowerTest {
    private static final List<String> ZONES = List.of("a", "b", "c");
    private static final String TOPIC = "orders";
    private static final int PARTITIONS = 6;

    private final Iterator<String> bookieZones = ZONES.iterator();
    private final EmbeddedBookies bookies = EmbeddedBookies.start(EmbeddedBookies.Options.of(3)
            .tuned(config -> config.toBuilder()
                    .labels(Labels.parse("zone=" + bookieZones.next()))
                    .build()));
    private final KafkaProxies proxies = new KafkaProxies(NamespaceConfig.DEFAULT);
    private final Map<String, ProxyProcess> byZone = new TreeMap<>();
    private final List<String> sent = new ArrayList<>();
    private final List<String> received = new ArrayList<>();

    @BeforeEach
    void start() throws Exception {
        for (String zone : ZONES) {
            byZone.put(
                    zone,
                    proxies.start(
                            KafkaProxies.CONFIG,
                            bookies.uri(),
                            ClientConfig.builder().zone(zone).build()));
        }
        for (ProxyProcess proxy : byZone.values()) {
            try (Admin admin = Admin.create(Map.of(
                    "bootstrap.servers", proxy.kafkaAddress().orElseThrow().toString()))) {
                await().untilAsserted(
                                () -> assertThat(admin.describeCluster().nodes().get())
                                        .extracting(Node::rack)
                                        .containsExactlyInAnyOrderElementsOf(ZONES));
            }
        }
        try (Admin admin = proxies.admin()) {
            admin.createTopics(List.of(new NewTopic(TOPIC, PARTITIONS, (short) 3)))
                    .all()
                    .get();
        }
    }

    @AfterEach
    void close() {
        try (bookies) {
            proxies.close();
        }
    }

    @Test
    void redirectsOnceAtTheLeaderAndNeverAtAnotherProxy() throws Exception {
        produce(1);
        TopicPartitionInfo partition = describe().partitions().get(0);
        assertThat(partition.replicas()).extracting(Node::rack).containsExactlyInAnyOrderElementsOf(ZONES);
        Node other = partition.replicas().get(1);
        try (WireClient leader = new WireClient(byZone.get(partition.leader().rack()));
                WireClient follower =
                        new WireClient(byZone.get(partition.replicas().get(2).rack()))) {
            assertThat(offsets(leader.fetch(fetchOf(TOPIC, 0)
                                    .setRackId(partition.leader().rack()))
                            .get(0)))
                    .containsExactly(0L);
            assertThat(offsets(leader.fetch(fetchOf(TOPIC, 0).setRackId("elsewhere"))
                            .get(0)))
                    .containsExactly(0L);
            FetchRequestData request = fetchOf(TOPIC, 0).setRackId(other.rack()).setMaxWaitMs(Integer.MAX_VALUE);

            PartitionData redirect = leader.fetch(request).get(0);

            assertThat(redirect.errorCode()).isZero();
            assertThat(redirect.preferredReadReplica()).isEqualTo(other.id());
            assertThat(FetchResponse.recordsSize(redirect)).isZero();
            // A consumer that returns without progress could not use the other proxy.
            assertThat(offsets(leader.fetch(request).get(0))).containsExactly(0L);
            assertThat(offsets(follower.fetch(request).get(0))).containsExactly(0L);
        }
    }

    @Test
    void disconnectsARedirectedConsumerWhenItsReadReplicaLeaves() throws Exception {
        TopicPartitionInfo partition = describe().partitions().get(0);
        Node other = partition.replicas().get(1);
        try (WireClient leader = new WireClient(byZone.get(partition.leader().rack()))) {
            leader.identifyAs("apache-kafka-java");
            assertThat(leader.fetch(fetchOf(TOPIC, 0).setRackId(other.rack()))
                            .get(0)
                            .preferredReadReplica())
                    .isEqualTo(other.id());

            proxies.stop(byZone.get(other.rack()));

            await().until(() -> {
                try {
                    leader.listOffset(TOPIC, -1);
                    return false;
                } catch (IOException disconnected) {
                    return true;
                }
            });
        }
    }

    @Test
    void readsWithinItsZoneAndContinuesWhenThatZoneIsLost() throws Exception {
        produce(20);
        try (KafkaConsumer<String, String> consumer =
                proxies.consumer(Map.of("client.rack", "a", "auto.offset.reset", "earliest"))) {
            consumer.assign(IntStream.range(0, PARTITIONS)
                    .mapToObj(index -> new TopicPartition(TOPIC, index))
                    .toList());
            consume(consumer);
            for (int round = 0; round < 10; round++) {
                produce(1);
                consume(consumer);
            }

            ProxyProcess local = byZone.get("a");
            int localId = KafkaNodeIds.of(local.kafkaAddress().orElseThrow().toString());
            assertThat(describe().partitions())
                    .filteredOn(partition -> partition.leader().id() != localId)
                    .allSatisfy(partition -> assertThat(readReplica(consumer, partition.partition()))
                            .isEqualTo(localId));
            // Hedged reads can leave the zone on a busy machine. Without zones, two thirds of the bytes would.
            assertThat(2 * count(local, "daybook.client.read.cross.zone.bytes"))
                    .isLessThan(count(local, "daybook.client.read.bytes"));

            bookies.crash(0);
            proxies.stop(local);
            produce(20);
            consume(consumer);
        }
    }

    private TopicDescription describe() throws Exception {
        try (Admin admin = proxies.admin()) {
            return admin.describeTopics(List.of(TOPIC)).allTopicNames().get().get(TOPIC);
        }
    }

    /** Sends {@code rounds} records to each partition, one round after the other. */
    private void produce(int rounds) {
        try (KafkaProducer<String, String> producer = proxies.producer(Map.of())) {
            for (int round = 0; round < rounds; round++) {
                for (int partition = 0; partition < PARTITIONS; partition++) {
                    String value = sent.size() + "x".repeat(1000);
                    sent.add(value);
                    producer.send(new ProducerRecord<>(TOPIC, partition, null, value));
                }
                producer.flush();
            }
        }
    }

    private void consume(KafkaConsumer<String, String> consumer) {
        await().pollInSameThread().atMost(Duration.ofMinutes(1)).until(() -> {
            consumer.poll(Duration.ofMillis(100)).forEach(record -> received.add(record.value()));
            return received.size() >= sent.size();
        });
        assertThat(received).containsExactlyInAnyOrderElementsOf(sent);
    }

    private static Object readReplica(KafkaConsumer<String, String> consumer, int partition) {
        return consumer.metrics().entrySet().stream()
                .filter(metric -> metric.getKey().name().equals("preferred-read-replica")
                        && Integer.toString(partition)
                                .equals(metric.getKey().tags().get("partition")))
                .findFirst()
                .orElseThrow()
                .getValue()
                .metricValue();
    }

    private static long count(ProxyProcess proxy, String metric) {
        return proxy.metrics().read().stream()
                .filter(each -> each.name().equals(metric))
                .mapToLong(each -> ((Metrics.Reading.Count) each).value())
                .sum();
    }
}
