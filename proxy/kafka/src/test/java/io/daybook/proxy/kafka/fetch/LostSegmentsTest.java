package io.daybook.proxy.kafka.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogWriter;
import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.proxy.kafka.group.GroupClients;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Uses a topic with accepted losses through the stock Java client. */
@Tag("kafka")
@Timeout(300)
final class LostSegmentsTest {
    private final KafkaProxies proxies = KafkaProxies.shared();
    private final Admin admin = proxies.admin();
    private final Daybook daybook = GroupClients.connect(proxies);
    private final String topic = KafkaProxies.uniqueName();
    private final TopicPartition partition = new TopicPartition(topic, 0);
    private final KafkaProducer<String, String> producer = proxies.producer(Map.of("enable.idempotence", true));
    private final KafkaConsumer<String, String> consumer =
            proxies.consumer(Map.of("fetch.max.wait.ms", 10, "auto.offset.reset", "none"));

    @BeforeEach
    void createWithOneClosedSegment() {
        daybook.create(topic, StreamConfig.DEFAULT.withEventTimes(true));
        try (LogWriter writer = daybook.openWriter(topic)) {
            writer.append(LogRecord.of("a").withEventTime(100));
        }
        consumer.assign(List.of(partition));
        consumer.seek(partition, 0);
    }

    @AfterEach
    void closeClients() {
        consumer.close();
        producer.close();
        admin.close();
        daybook.close();
    }

    private long send(String value, long time) throws Exception {
        return producer.send(new ProducerRecord<>(topic, 0, time, "key", value))
                .get()
                .offset();
    }

    /** Returns the offset at which the partition continues. */
    private long loseOpenSegment() {
        long open = daybook.describe(topic).segments().stream()
                .filter(segment -> segment.state().equals("OPEN"))
                .findFirst()
                .orElseThrow()
                .sequence();
        return daybook.acceptLoss(topic, open).tail();
    }

    private List<String> readTo(long end) {
        List<String> values = new ArrayList<>();
        GroupClients.eventually().until(() -> {
            consumer.poll(Duration.ofMillis(100)).forEach(each -> values.add(each.value()));
            return consumer.position(partition) == end;
        });
        return values;
    }

    private long offset(OffsetSpec query) throws Exception {
        return admin.listOffsets(Map.of(partition, query))
                .partitionResult(partition)
                .get()
                .offset();
    }

    @Test
    void aConsumerReachesTheEndOfALossWithoutANewRecord() throws Exception {
        send("lost", 50);
        assertThat(readTo(2)).containsExactly("a", "lost");

        long end = loseOpenSegment();

        assertThat(end).isGreaterThan(1L << 32);
        assertThat(readTo(end)).isEmpty();
        consumer.seek(partition, 0);
        assertThat(readTo(end)).containsExactly("a");
        consumer.seek(partition, end - 1);
        assertThat(readTo(end)).isEmpty();
        assertThat(offset(OffsetSpec.latest())).isEqualTo(end);
        assertThat(offset(OffsetSpec.maxTimestamp())).isZero();
        assertThat(offset(OffsetSpec.forTimestamp(101))).isEqualTo(-1);
    }

    @Test
    void producersConsumersAndSearchesContinueAfterALoss() throws Exception {
        send("lost", 200);
        long end = loseOpenSegment();

        assertThat(send("b", 300)).isEqualTo(end);

        assertThat(readTo(end + 1)).containsExactly("a", "b");
        assertThat(offset(OffsetSpec.forTimestamp(100))).isZero();
        assertThat(offset(OffsetSpec.forTimestamp(150))).isEqualTo(end);
        assertThat(offset(OffsetSpec.maxTimestamp())).isEqualTo(end);
    }

    @Test
    void aSearchByTimePassesALostSegmentThatHadTheMatch() throws Exception {
        try (LogWriter writer = daybook.openWriter(topic)) {
            writer.append(LogRecord.of("lost").withEventTime(500));
        }
        daybook.acceptLoss(topic, 2);
        send("b", 300);

        assertThat(offset(OffsetSpec.forTimestamp(150))).isEqualTo(2);
        assertThat(offset(OffsetSpec.maxTimestamp())).isEqualTo(2);
    }
}
