package io.daybook.proxy.kafka.group;

import static io.daybook.proxy.kafka.KafkaProxies.uniqueName;
import static io.daybook.proxy.kafka.group.GroupClients.awaitAssignment;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.proxy.server.ProxyProcess;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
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
}
