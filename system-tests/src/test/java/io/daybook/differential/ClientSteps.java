package io.daybook.differential;

import io.daybook.base.exec.Awaiting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteBufferSerializer;

/** Runs Kafka's Java producer and consumer. */
final class ClientSteps {
    private final BrokerPair pair;
    private final Draws draws;
    private final TopicSteps topics;

    ClientSteps(BrokerPair pair, Draws draws, TopicSteps topics) {
        this.pair = pair;
        this.draws = draws;
        this.topics = topics;
    }

    void produce() throws Exception {
        PartitionModel partition = draws.of(topics.partitions());
        String codec = draws.codec();
        List<SimpleRecord> records = draws.records(partition, draws.between(1, 600), draws.between(0, 500), true);
        pair.change("KafkaProducer %s: %s records, %s".formatted(partition, records.size(), codec), (broker, seen) -> {
            Map<String, Object> config = Map.of("bootstrap.servers", broker.address(), "compression.type", codec);
            try (var producer = new KafkaProducer<>(config, new ByteBufferSerializer(), new ByteBufferSerializer())) {
                List<Future<RecordMetadata>> results = new ArrayList<>();
                for (SimpleRecord sent : records) {
                    results.add(producer.send(new ProducerRecord<>(
                            partition.id.topic(),
                            partition.id.partition(),
                            sent.timestamp(),
                            sent.key().duplicate(),
                            sent.value() == null ? null : sent.value().duplicate(),
                            List.of(sent.headers()))));
                }
                for (int i = 0; i < results.size(); i++) {
                    seen.put("offset of record " + i, results.get(i).get().offset());
                }
            }
        });
        partition.append(
                records,
                MemoryRecords.withRecords(Compression.of(codec).build(), records.toArray(SimpleRecord[]::new))
                        .sizeInBytes());
    }

    /** Reads a topic from the group's offsets to its end, and commits. */
    void consume(String group) throws Exception {
        String topic = topics.existingTopic();
        String protocol = draws.of(List.of("classic", "consumer"));
        int limit = draws.of(List.of(30_000, 1 << 20));
        pair.change("KafkaConsumer %s protocol=%s limit=%s".formatted(topic, protocol, limit), (broker, seen) -> {
            Map<String, Object> config = Map.of(
                    "bootstrap.servers",
                    broker.address(),
                    "group.id",
                    group,
                    "group.protocol",
                    protocol,
                    "auto.offset.reset",
                    "earliest",
                    "enable.auto.commit",
                    false,
                    "fetch.max.wait.ms",
                    50,
                    "max.partition.fetch.bytes",
                    limit);
            try (var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
                consumer.subscribe(List.of(topic));
                Map<Integer, List<Integer>> hashes = new TreeMap<>();
                Awaiting.until("the consumer reaches the end of " + topic, () -> {
                    for (var received : consumer.poll(Duration.ofMillis(50))) {
                        hashes.computeIfAbsent(received.partition(), index -> new ArrayList<>())
                                .add(Objects.hash(
                                        received.offset(),
                                        Arrays.hashCode(received.key()),
                                        Arrays.hashCode(received.value())));
                    }
                    return topics.partitionsOf(topic).stream()
                            .allMatch(partition -> consumer.assignment().contains(partition.id)
                                    && consumer.position(partition.id) == partition.end());
                });
                consumer.commitSync();
                hashes.forEach((index, all) ->
                        seen.put("partition " + index, all.size() + " records, hash " + all.hashCode()));
            }
        });
    }
}
