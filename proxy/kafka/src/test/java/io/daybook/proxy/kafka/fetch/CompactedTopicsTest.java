package io.daybook.proxy.kafka.fetch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.namespace.Daybook;
import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.proxy.kafka.group.GroupClients;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.StreamConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads compacted topics with the stock Java client. */
@Tag("kafka")
final class CompactedTopicsTest {
    private static final int RECORDS = 3_000;

    private final KafkaProxies proxies = KafkaProxies.shared();
    private final Admin admin = proxies.admin();
    private final Daybook daybook = GroupClients.connect(proxies);
    private final String topic = KafkaProxies.uniqueName();
    private final TopicPartition partition = new TopicPartition(topic, 0);

    private record Seen(long offset, long time, String type, String key, String value) {}

    @AfterEach
    void closeClients() {
        admin.close();
        daybook.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"CreateTime", "LogAppendTime"})
    void fetchesAndFindsTheSurvivorsFromAnyOffset(String type) throws Exception {
        admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1)
                        .configs(Map.of("message.timestamp.type", type, "segment.bytes", "65536"))))
                .all()
                .get();
        try (var producer = proxies.producer(Map.of("batch.size", 2_000))) {
            for (int i = 0; i < RECORDS; i++) {
                // The largest timestamp is in the long hole in the middle.
                long time = i == 1_500 ? 1_000_000 : i * 7L % 2_500;
                String key = i % 50 == 7 && i / 1_000 != 1 ? "k" + i : "frequent";
                producer.send(new ProducerRecord<>(
                        topic, 0, time, key, i == 57 ? null : UUID.randomUUID().toString()));
            }
        }
        List<Seen> survivors = read(0, 1 << 20).stream()
                .filter(each -> !each.key().equals("frequent") || each.offset() == RECORDS - 1)
                .toList();
        assertThat(survivors).hasSize(41);

        daybook.configure(topic, stream -> stream.withCompaction(CompactionPolicy.ON));
        daybook.namespace().open(topic).join().requestCompaction().join();
        GroupClients.eventually()
                .untilAsserted(() -> assertThat(read(0, 1 << 20)).isEqualTo(survivors));

        for (long from : List.of(0L, 57L, 1_200L, RECORDS - 2L)) {
            assertThat(read(from, 200))
                    .isEqualTo(survivors.stream()
                            .filter(each -> each.offset() >= from)
                            .toList());
        }
        assertThat(offset(OffsetSpec.earliest())).isZero();
        assertThat(offset(OffsetSpec.latest())).isEqualTo(RECORDS);
        long largest = survivors.stream().mapToLong(Seen::time).max().orElseThrow();
        assertThat(offset(OffsetSpec.maxTimestamp())).isEqualTo(firstFrom(survivors, largest));
        for (Seen each : survivors) {
            assertThat(offset(OffsetSpec.forTimestamp(each.time() + 1)))
                    .isEqualTo(firstFrom(survivors, each.time() + 1));
        }
    }

    @Test
    void refusesARecordWithoutAKeyIfANativeClientHasTurnedCompactionOn() {
        daybook.create(topic, StreamConfig.DEFAULT.withCompaction(CompactionPolicy.ON));
        try (var producer = proxies.producer(Map.of())) {
            assertThatThrownBy(producer.send(new ProducerRecord<>(topic, "value"))::get)
                    .hasCauseInstanceOf(InvalidRecordException.class);
        }
    }

    private static long firstFrom(List<Seen> records, long time) {
        return records.stream()
                .filter(each -> each.time() >= time)
                .mapToLong(Seen::offset)
                .findFirst()
                .orElse(-1);
    }

    private long offset(OffsetSpec query) throws Exception {
        return admin.listOffsets(Map.of(partition, query))
                .partitionResult(partition)
                .get()
                .offset();
    }

    private List<Seen> read(long from, int fetchBytes) {
        List<Seen> seen = new ArrayList<>();
        try (var consumer = proxies.consumer(Map.of(
                "max.partition.fetch.bytes", fetchBytes, "fetch.max.wait.ms", 10, "auto.offset.reset", "none"))) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, from);
            GroupClients.eventually().until(() -> {
                consumer.poll(Duration.ofMillis(100))
                        .forEach(each -> seen.add(new Seen(
                                each.offset(),
                                each.timestamp(),
                                each.timestampType().name,
                                each.key(),
                                String.valueOf(each.value()))));
                return consumer.position(partition) == RECORDS;
            });
        }
        return seen;
    }
}
