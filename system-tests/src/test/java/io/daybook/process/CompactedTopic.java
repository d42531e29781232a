package io.daybook.process;

import io.daybook.namespace.Daybook;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.Awaitility;

/** A topic with a fixed history, in which compaction leaves a tombstone, short holes and a long hole. */
record CompactedTopic(String broker, String name) {
    static final int RECORDS = 3_000;

    private static final long FIRST_TIME = 1_600_000_000_000L;

    /** Creates a topic that is named after its timestamp type. */
    static CompactedTopic write(String broker, String timestampType) throws Exception {
        Map<String, String> configs = Map.of(
                "cleanup.policy", "compact", "min.cleanable.dirty.ratio", "0", "message.timestamp.type", timestampType);
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", broker))) {
            admin.createTopics(List.of(new NewTopic(timestampType, 1, (short) 1).configs(configs)))
                    .all()
                    .get();
        }
        Map<String, Object> settings = Map.of(
                "bootstrap.servers",
                broker,
                "batch.size",
                1_000,
                "compression.type",
                "gzip",
                "max.in.flight.requests.per.connection",
                1);
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < RECORDS - 1; i++) {
                producer.send(new ProducerRecord<>(timestampType, 0, FIRST_TIME + i, key(i), i == 57 ? null : "v" + i));
            }
            producer.flush();
            // This time makes Kafka close its segment.
            long later = FIRST_TIME + Duration.ofDays(30).toMillis();
            producer.send(new ProducerRecord<>(timestampType, 0, later, "last", "last"))
                    .get();
        }
        return new CompactedTopic(broker, timestampType);
    }

    private static String key(int offset) {
        return offset % 50 == 7 && offset / 1_000 != 1 ? "k" + offset : "frequent";
    }

    void requestCompaction(String metadata) {
        try (Daybook daybook = Daybook.connect(metadata)) {
            daybook.open(name).requestCompaction().join();
        }
    }

    void awaitCompaction() {
        long survivors = 1
                + IntStream.range(0, RECORDS - 1)
                        .mapToObj(CompactedTopic::key)
                        .distinct()
                        .count();
        Awaitility.await(this + " is compacted")
                .pollInterval(Duration.ofSeconds(1))
                .atMost(Duration.ofMinutes(3))
                .until(() -> read(0).size() == survivors);
    }

    /** Reads to the end, and returns the offset, timestamp, key and value of each record. */
    List<String> read(long from) {
        TopicPartition partition = new TopicPartition(name, 0);
        Map<String, Object> settings = Map.of("bootstrap.servers", broker, "fetch.max.wait.ms", 10);
        List<String> lines = new ArrayList<>();
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, from);
            while (consumer.position(partition) < RECORDS) {
                consumer.poll(Duration.ofSeconds(1))
                        .forEach(each -> lines.add("%d %d %s %s"
                                .formatted(
                                        each.offset(),
                                        each.timestamp(),
                                        each.key(),
                                        Objects.toString(each.value(), "NULL"))));
            }
        }
        return lines;
    }

    /** Returns the results of ListOffsets for the special timestamps, and for times all over the history. */
    List<String> listOffsets() throws Exception {
        TopicPartition partition = new TopicPartition(name, 0);
        List<OffsetSpec> queries =
                new ArrayList<>(List.of(OffsetSpec.earliest(), OffsetSpec.latest(), OffsetSpec.maxTimestamp()));
        for (int i = 0; i <= RECORDS; i += 125) {
            queries.add(OffsetSpec.forTimestamp(FIRST_TIME + i));
        }
        List<String> results = new ArrayList<>();
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", broker))) {
            for (OffsetSpec query : queries) {
                var found = admin.listOffsets(Map.of(partition, query))
                        .partitionResult(partition)
                        .get();
                results.add(found.offset() + " " + found.timestamp());
            }
        }
        return results;
    }
}
