package io.daybook.proxy.kafka.group;

import static io.daybook.proxy.kafka.KafkaProxies.uniqueName;
import static io.daybook.proxy.kafka.group.GroupClients.awaitAssignment;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.zookeeper.SilentRelay;
import io.daybook.namespace.SharedCluster;
import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeGroupsRequest;
import org.apache.kafka.common.requests.FindCoordinatorRequest;
import org.apache.kafka.common.requests.HeartbeatRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.OffsetFetchRequest;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("kafka")
final class CoordinatorFailoverTest {
    private final String group = uniqueName();

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void keepsMembersAndOffsetsWhenTheCoordinatorStops(String protocol) throws Exception {
        try (KafkaProxies proxies = new KafkaProxies()) {
            List<ProxyProcess> both = List.of(proxies.start(KafkaProxies.CONFIG), proxies.start(KafkaProxies.CONFIG));
            try (GroupClients clients = new GroupClients(proxies);
                    var consumer = clients.consumer(group, protocol)) {
                TopicPartition partition = clients.newTopic();
                consumer.subscribe(List.of(partition.topic()));
                awaitAssignment(consumer);
                consumer.commitSync(Map.of(partition, new OffsetAndMetadata(1)));
                ConsumerGroupDescription before = clients.describe(group);
                int generation = consumer.groupMetadata().generationId();

                proxies.stop(both.stream()
                        .filter(proxy -> proxy.kafkaAddress().orElseThrow().port()
                                == before.coordinator().port())
                        .findAny()
                        .orElseThrow());

                assertThat(clients.offsets(group)).isEqualTo(Map.of(partition, 1L));
                consumer.commitSync(Map.of(partition, new OffsetAndMetadata(2)));
                assertThat(clients.offsets(group)).isEqualTo(Map.of(partition, 2L));
                ConsumerGroupDescription after = clients.describe(group);
                assertThat(after.coordinator().port())
                        .isNotEqualTo(before.coordinator().port());
                assertThat(after.members()).isEqualTo(before.members());
                assertThat(consumer.groupMetadata().generationId()).isEqualTo(generation);
            }
        }
    }

    @Test
    void endsOffsetsWithATopicThatWasDeletedWhileNoCoordinatorRan() throws Exception {
        try (KafkaProxies proxies = new KafkaProxies()) {
            ProxyProcess first = proxies.start(KafkaProxies.CONFIG);
            TopicPartition kept;
            TopicPartition replaced;
            try (GroupClients clients = new GroupClients(proxies)) {
                kept = clients.newTopic();
                replaced = clients.newTopic();
                TopicPartition deleted = clients.newTopic();
                for (TopicPartition partition : List.of(kept, replaced, deleted)) {
                    clients.commit(group, partition, 5);
                }
                proxies.stop(first);
                clients.daybook.delete(deleted.topic());
                clients.daybook.delete(replaced.topic());
                clients.daybook.create(replaced.topic());
            }

            proxies.start(KafkaProxies.CONFIG);
            try (GroupClients clients = new GroupClients(proxies);
                    var consumer = clients.consumer(group, "classic")) {
                assertThat(clients.offsets(group)).isEqualTo(Map.of(kept, 5L));
                assertThat(consumer.committed(Set.of(replaced)).get(replaced)).isNull();
            }
        }
    }

    @Test
    void givesOnlyRetriableErrorsAfterAnUnnoticedTakeover() throws Exception {
        try (SilentRelay relay = SilentRelay.to(SharedCluster.uri().servers().get(0));
                KafkaProxies proxies = new KafkaProxies();
                GroupConnection former = new GroupConnection(startBehind(relay, proxies));
                GroupClients clients = new GroupClients(proxies)) {
            TopicPartition partition = clients.newTopic();
            clients.commit(group, partition, 1);
            var heartbeat = new HeartbeatRequest.Builder(
                    new HeartbeatRequestData().setGroupId(group).setMemberId("new"));
            assertThat(former.send(heartbeat, 4).errorCounts()).containsOnlyKeys(Errors.UNKNOWN_MEMBER_ID);

            relay.dropResponses(true);
            clients.daybook
                    .namespace()
                    .systemStreams()
                    .list()
                    .get()
                    .get(0)
                    .openWriter(WriterOptions.takingOver())
                    .get();

            GroupClients.eventually()
                    .until(() -> former.send(heartbeat, 4).errorCounts().containsKey(Errors.NOT_COORDINATOR));
            var fetch = OffsetFetchRequest.Builder.forTopicNames(
                    new OffsetFetchRequestData()
                            .setGroups(List.of(new OffsetFetchRequestData.OffsetFetchRequestGroup()
                                    .setGroupId(group)
                                    .setTopics(List.of(new OffsetFetchRequestData.OffsetFetchRequestTopics()
                                            .setName(partition.topic())
                                            .setPartitionIndexes(List.of(0)))))),
                    false);
            for (int version = 1; version <= 9; version++) {
                assertThat(former.send(fetch, version).errorCounts()).containsKey(Errors.NOT_COORDINATOR);
            }
            var describe = new DescribeGroupsRequest.Builder(new DescribeGroupsRequestData().setGroups(List.of(group)));
            assertThat(former.send(describe, 5).errorCounts()).containsOnlyKeys(Errors.NOT_COORDINATOR);
            relay.dropResponses(false);
            relay.disconnect();
        }
    }

    @Test
    void producesConsumesAndCommitsThroughAnyProxyWithoutZooKeeper() throws Exception {
        try (SilentRelay relay = SilentRelay.to(SharedCluster.uri().servers().get(0));
                KafkaProxies proxies = new KafkaProxies()) {
            List<ProxyProcess> all =
                    Stream.generate(() -> startBehind(relay, proxies)).limit(3).toList();
            try (GroupClients clients = new GroupClients(proxies);
                    var producer = proxies.producer(Map.of("metadata.max.age.ms", 200));
                    var consumer = clients.consumer(group, "classic")) {
                String topic = clients.newTopic().topic();
                consumer.subscribe(List.of(topic));
                ThrowingRunnable roundTrip = () -> {
                    producer.send(new ProducerRecord<>(topic, "x")).get();
                    assertThat(GroupClients.read(consumer, 1)).containsExactly("x");
                    consumer.commitSync();
                    assertThat(clients.admin.listGroups().all().get())
                            .map(each -> each.groupId())
                            .containsExactly(group);
                    for (ProxyProcess proxy : all) {
                        try (GroupConnection connection = new GroupConnection(proxy)) {
                            var find =
                                    new FindCoordinatorRequest.Builder(new FindCoordinatorRequestData().setKey(group));
                            assertThat(connection.send(find, 3).errorCounts()).containsOnlyKeys(Errors.NONE);
                            assertThat(connection
                                            .send(new MetadataRequest.Builder(List.of(topic), false), 12)
                                            .errorCounts())
                                    .containsOnlyKeys(Errors.NONE);
                        }
                    }
                };
                repeat(roundTrip, Duration.ofSeconds(1));
                int generation = consumer.groupMetadata().generationId();

                relay.dropResponses(true);
                repeat(roundTrip, ClientConfig.DEFAULT.sessionTimeout().multipliedBy(2));
                relay.dropResponses(false);
                relay.disconnect();
                repeat(roundTrip, Duration.ofSeconds(5));

                assertThat(consumer.groupMetadata().generationId()).isEqualTo(generation);
            }
        }
    }

    /** Repeats an action for some time, and fails with its first failure. */
    private static void repeat(ThrowingRunnable action, Duration time) {
        GroupClients.eventually()
                .pollInterval(Duration.ofMillis(200))
                .during(time)
                .until(() -> {
                    assertThatCode(action::run).doesNotThrowAnyException();
                    return true;
                });
    }

    private static ProxyProcess startBehind(SilentRelay relay, KafkaProxies proxies) {
        MetadataUri uri = SharedCluster.uri();
        return proxies.start(KafkaProxies.CONFIG, new MetadataUri(List.of(relay.address()), uri.tree(), uri.root()));
    }
}
