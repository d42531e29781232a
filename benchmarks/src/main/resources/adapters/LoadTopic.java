import io.daybook.benchmarks.load.VerificationException;
import io.daybook.benchmarks.peer.PeerTask;
import io.daybook.benchmarks.peer.TopicRecords;
import io.daybook.benchmarks.peer.TopicTask;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.ByteBufferDeserializer;

/** A new topic, whose partitions get records in turns. Closing it deletes it. Not thread-safe. */
final class LoadTopic implements AutoCloseable {
    static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int PRODUCER_BATCH_BYTES = 1 << 20;
    private static final int VERIFIED_RECORDS = 10_000;

    private final Admin admin;
    private final PeerTask client;
    private final Map<String, Object> connection;
    final String name;
    final List<TopicPartition> partitions;
    final TopicRecords records;
    final String codec;
    long sent;

    LoadTopic(Admin admin, PeerTask client, String name, int count, TopicRecords records, String codec)
            throws Exception {
        this.admin = admin;
        this.client = client;
        this.name = name;
        this.connection = Map.of("bootstrap.servers", client.address());
        this.records = records;
        this.codec = codec;
        partitions = IntStream.range(0, count)
                .mapToObj(index -> new TopicPartition(name, index))
                .toList();
        NewTopic topic = new NewTopic(name, count, (short) client.replication().writeQuorum())
                .configs(TopicTask.topicConfigs(client.replication(), count, client.steady()));
        admin.createTopics(List.of(topic)).all().get();
        try (KafkaConsumer<ByteBuffer, ByteBuffer> consumer = consumer(Map.of())) {
            // This call returns when every partition has a leader that serves requests.
            consumer.endOffsets(partitions, TIMEOUT);
        }
    }

    KafkaProducer<byte[], byte[]> producer(int lingerMillis) {
        Map<String, Object> settings = new HashMap<>(connection);
        // Each open batch takes its full size from the producer's memory.
        settings.put("batch.size", PRODUCER_BATCH_BYTES / partitions.size());
        settings.put("linger.ms", lingerMillis);
        settings.put("compression.type", codec);
        settings.putAll(client.settings());
        return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    }

    KafkaConsumer<ByteBuffer, ByteBuffer> consumer(Map<String, Object> extra) {
        Map<String, Object> settings = new HashMap<>(connection);
        settings.putAll(extra);
        return new KafkaConsumer<>(settings, new ByteBufferDeserializer(), new ByteBufferDeserializer());
    }

    /** Returns a counter of a client's connections to all brokers. */
    static long total(Map<MetricName, ? extends Metric> metrics, String name) {
        return metrics.values().stream()
                .filter(metric -> metric.metricName().name().equals(name)
                        && !metric.metricName().tags().containsKey("node-id"))
                .mapToLong(metric -> ((Number) metric.metricValue()).longValue())
                .sum();
    }

    ProducerRecord<byte[], byte[]> nextRecord() {
        int index = (int) (sent % partitions.size());
        long offset = sent++ / partitions.size();
        return new ProducerRecord<>(name, index, records.key(index, offset), records.value(index, offset));
    }

    /** Keeps {@code window} records in flight, checks their offsets, and waits for the last of them. */
    void sendWhile(KafkaProducer<byte[], byte[]> producer, int window, LoadSample sample, BooleanSupplier condition)
            throws Exception {
        Semaphore slots = new Semaphore(window);
        AtomicReference<Exception> failed = new AtomicReference<>();
        sample.sentBytes -= total(producer.metrics(), "outgoing-byte-total");
        for (; condition.getAsBoolean() && failed.get() == null; sample.count++) {
            slots.acquire();
            long start = System.nanoTime();
            long offset = sent / partitions.size();
            producer.send(nextRecord(), (stored, failure) -> {
                if (failure != null) {
                    failed.compareAndSet(null, failure);
                } else if (stored.offset() != offset) {
                    failed.compareAndSet(null, new VerificationException("record " + offset + " got " + stored));
                }
                sample.latencies.recordValue(System.nanoTime() - start);
                slots.release();
            });
        }
        slots.acquire(window);
        sample.sentBytes += total(producer.metrics(), "outgoing-byte-total");
        if (failed.get() != null) {
            throw failed.get();
        }
    }

    void verifyLast() {
        try (TopicVerifier reader = new TopicVerifier(this, Map.of())) {
            reader.seek(Math.max(0, sent / partitions.size() - VERIFIED_RECORDS));
            reader.readUpTo(sent);
        }
    }

    @Override
    public void close() throws Exception {
        admin.deleteTopics(List.of(name)).all().get();
    }
}
