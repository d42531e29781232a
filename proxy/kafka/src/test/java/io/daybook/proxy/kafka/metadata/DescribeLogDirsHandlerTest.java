package io.daybook.proxy.kafka.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.daybook.proxy.kafka.KafkaProxies;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionReplica;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("kafka")
final class DescribeLogDirsHandlerTest {
    @Test
    void reportsEachPartitionOnceWithItsStoredSize() throws Exception {
        byte[] noise = new byte[75_000];
        new Random(1).nextBytes(noise);
        try (KafkaProxies proxies = new KafkaProxies()) {
            proxies.start(KafkaProxies.CONFIG);
            proxies.start(KafkaProxies.CONFIG);
            try (Admin admin = proxies.admin();
                    var producer = proxies.producer(Map.of())) {
                admin.createTopics(List.of(new NewTopic("sized", 4, (short) 2)))
                        .all()
                        .get();
                await().untilAsserted(() -> assertThat(sizes(admin)).containsExactly(0L, 0L, 0L, 0L));

                producer.send(new ProducerRecord<>(
                                "sized", 3, null, Base64.getEncoder().encodeToString(noise)))
                        .get();

                await().untilAsserted(() -> assertThat(sizes(admin).get(3)).isBetween(75_000L, 110_000L));
                var replica = new TopicPartitionReplica(
                        "sized",
                        3,
                        producer.partitionsFor("sized").stream()
                                .filter(partition -> partition.partition() == 3)
                                .findAny()
                                .orElseThrow()
                                .leader()
                                .id());
                assertThat(admin.describeReplicaLogDirs(List.of(replica))
                                .all()
                                .get()
                                .values())
                        .map(info -> info.getCurrentReplicaLogDir())
                        .containsExactly(MetadataApis.LOG_DIRECTORY);
            }
        }
    }

    /** Returns the sizes that all brokers report, in the order of the partitions. */
    private static List<Long> sizes(Admin admin) throws Exception {
        List<Integer> brokers =
                admin.describeCluster().nodes().get().stream().map(Node::id).toList();
        return admin.describeLogDirs(brokers).allDescriptions().get().values().stream()
                .flatMap(directories -> directories.values().stream())
                .flatMap(directory -> directory.replicaInfos().entrySet().stream())
                .sorted(Comparator.comparingInt(replica -> replica.getKey().partition()))
                .map(replica -> replica.getValue().size())
                .toList();
    }
}
