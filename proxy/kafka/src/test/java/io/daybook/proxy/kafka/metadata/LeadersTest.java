package io.daybook.proxy.kafka.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.proxy.peer.ProxyCalls;
import io.daybook.proxy.server.ProxyProcess;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;

/** Checks with a producer that never retries that the leaders in Metadata accept appends. */
final class LeadersTest {
    private static final int PARTITIONS = 8;

    @Test
    void namesLeadersThatAcceptTheFirstAppendBeforeAndAfterADrain() throws Exception {
        try (KafkaProxies proxies = new KafkaProxies()) {
            ProxyProcess first = proxies.start(KafkaProxies.CONFIG);
            ProxyProcess second = proxies.start(KafkaProxies.CONFIG);
            try (Admin admin = proxies.admin()) {
                admin.createTopics(List.of(newTopic("owned"), newTopic("unowned")))
                        .all()
                        .get();
            }
            produceWithoutRetries(proxies, second, "owned");

            Awaiting.real(new ProxyCalls().drain(first.url(), false));

            assertThat(produceWithoutRetries(proxies, first, "unowned"))
                    .containsOnly(second.kafkaAddress().orElseThrow().port());
        }
    }

    private static NewTopic newTopic(String name) {
        return new NewTopic(name, Optional.of(PARTITIONS), Optional.empty());
    }

    /** Sends a record to each partition, and returns the ports of the leaders. */
    private static List<Integer> produceWithoutRetries(KafkaProxies proxies, ProxyProcess bootstrap, String topic)
            throws Exception {
        try (var producer = proxies.producer(Map.of(
                "bootstrap.servers",
                bootstrap.kafkaAddress().orElseThrow().toString(),
                "enable.idempotence",
                false,
                "retries",
                0))) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                producer.send(new ProducerRecord<>(topic, partition, null, "x")).get();
            }
            return producer.partitionsFor(topic).stream()
                    .map(partition -> partition.leader().port())
                    .toList();
        }
    }
}
