package io.daybook.proxy.kafka.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.daybook.proxy.kafka.KafkaProxies;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ConsumerGroupsTest {
    private static final KafkaProxies PROXIES = KafkaProxies.shared();

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void assignsAndCommits(String protocol) {
        String topic = KafkaProxies.uniqueName();
        TopicPartition partition = new TopicPartition(topic, 0);
        try (var consumer =
                PROXIES.consumer(Map.of("group.id", topic, "group.protocol", protocol, "enable.auto.commit", false))) {
            consumer.partitionsFor(topic);
            consumer.commitSync(Map.of(partition, new OffsetAndMetadata(0)));
            consumer.subscribe(List.of(topic));
            await().pollInSameThread().atMost(Duration.ofSeconds(30)).until(() -> {
                consumer.poll(Duration.ofMillis(10));
                return !consumer.assignment().isEmpty();
            });
            consumer.commitSync(Map.of(partition, new OffsetAndMetadata(3)));
            assertThat(consumer.committed(Set.of(partition)).get(partition).offset())
                    .isEqualTo(3);
        }
    }
}
