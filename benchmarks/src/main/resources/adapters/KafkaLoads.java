import io.daybook.benchmarks.compare.TopicFigure;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.ByteBufferDeserializer;

/**
 * Measures each {@link TopicFigure} with Kafka's Java client, against Kafka or against a proxy's Kafka port. It runs all
 * loads once to warm up, and once more to measure.
 *
 * <p>The arguments are the result file, the bootstrap servers, the number of brokers, the replication factor, the
 * minimum of in-sync replicas, the records in flight, the warm-up and the duration of each load in milliseconds, and the
 * producer's settings as KEY=VALUE.
 */
public final class KafkaLoads {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int COMMITS_IN_FLIGHT = 64;
    private static final int PRODUCER_BATCH_BYTES = 1 << 20;

    private final Map<String, Object> connection;
    private final Admin admin;
    private final short replicas;
    private final String inSyncMin;
    private final int window;
    private final Map<String, Object> producerSettings = new HashMap<>();
    private final Map<String, Double> figures = new TreeMap<>();
    // Records are cut from random bytes, so that no system gains from compression.
    private final byte[] randomBytes = new byte[16 << 20];
    private int topics;
    private long loadNanos;

    private KafkaLoads(String[] args) {
        connection = Map.of("bootstrap.servers", args[1]);
        admin = Admin.create(connection);
        replicas = Short.parseShort(args[3]);
        inSyncMin = args[4];
        window = Integer.parseInt(args[5]);
        for (String setting : List.of(args).subList(8, args.length)) {
            String[] parts = setting.split("=", 2);
            producerSettings.put(parts[0], parts[1]);
        }
        producerSettings.putAll(connection);
        new Random(1).nextBytes(randomBytes);
    }

    public static void main(String[] args) {
        int status = 0;
        try {
            KafkaLoads loads = new KafkaLoads(args);
            loads.awaitBrokers(Integer.parseInt(args[2]));
            loads.runAll(Long.parseLong(args[6]));
            loads.runAll(Long.parseLong(args[7]));
            List<String> lines = new ArrayList<>();
            loads.figures.forEach((key, value) -> lines.add(key + "=" + value));
            Files.write(Path.of(args[0]), lines);
        } catch (Throwable failure) {
            failure.printStackTrace();
            System.err.println(failure.toString().replace('\n', ' '));
            status = 1;
        }
        // Kafka's clients have non-daemon threads.
        Runtime.getRuntime().halt(status);
    }

    /** Waits for the brokers, which accept connections before they have registered with the controller. */
    private void awaitBrokers(int count) throws Exception {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (admin.describeCluster().nodes().get().size() < count) {
            if (System.nanoTime() - deadline > 0) {
                throw new IOException("not all brokers registered within %d s".formatted(TIMEOUT.toSeconds()));
            }
            TimeUnit.MILLISECONDS.sleep(100);
        }
    }

    private void runAll(long millis) throws Exception {
        loadNanos = TimeUnit.MILLISECONDS.toNanos(millis);
        TopicPartition largest = null;
        for (TopicFigure.Load load : TopicFigure.Load.values()) {
            List<TopicPartition> partitions = createTopic(load.partitions());
            produce(load, partitions);
            if (load == TopicFigure.Load.LARGE_RECORDS) {
                largest = partitions.get(0);
            }
        }
        catchUp(largest);
        TopicPartition single = createTopic(1).get(0);
        produceOneAtATime(single);
        produceAndPoll(createTopic(1).get(0));
        commit(single);
    }

    private List<TopicPartition> createTopic(int count) throws Exception {
        String name = "bench-" + topics++;
        NewTopic topic = new NewTopic(name, count, replicas).configs(Map.of("min.insync.replicas", inSyncMin));
        admin.createTopics(List.of(topic)).all().get();
        List<TopicPartition> partitions = IntStream.range(0, count)
                .mapToObj(index -> new TopicPartition(name, index))
                .toList();
        try (KafkaConsumer<ByteBuffer, ByteBuffer> consumer = consumer(Map.of())) {
            // This call returns when every partition has a leader that serves requests.
            consumer.endOffsets(partitions, TIMEOUT);
        }
        return partitions;
    }

    private void produce(TopicFigure.Load load, List<TopicPartition> partitions) throws Exception {
        Histogram latencies = histogram();
        Semaphore slots = new Semaphore(window);
        AtomicReference<Exception> failed = new AtomicReference<>();
        try (KafkaProducer<byte[], byte[]> producer = producer(partitions.size())) {
            // The first record opens the partition, which is not part of the measurement.
            for (TopicPartition partition : partitions) {
                producer.send(record(partition, load.recordBytes(), 0)).get();
            }
            long count = 0;
            long start = System.nanoTime();
            for (long now = start; now - start < loadNanos && failed.get() == null; count++) {
                slots.acquire();
                long sent = now = System.nanoTime();
                long offset = 1 + count / partitions.size();
                TopicPartition partition = partitions.get((int) (count % partitions.size()));
                producer.send(record(partition, load.recordBytes(), offset), (stored, failure) -> {
                    if (failure != null || stored.offset() != offset) {
                        failed.compareAndSet(
                                null, new IOException("the record for offset " + offset + " got " + stored, failure));
                    }
                    latencies.recordValue(System.nanoTime() - sent);
                    slots.release();
                });
            }
            slots.acquire(window);
            if (failed.get() != null) {
                throw failed.get();
            }
            put(load.rate(), count * 1e9 / (System.nanoTime() - start));
            put(load.p99(), millis(latencies, 99));
        }
    }

    /** Reads a partition from its start to its end, repeatedly, and verifies the order of the records. */
    private void catchUp(TopicPartition partition) throws IOException {
        try (KafkaConsumer<ByteBuffer, ByteBuffer> consumer = consumer(Map.of())) {
            consumer.assign(List.of(partition));
            long end = consumer.endOffsets(List.of(partition)).get(partition);
            long bytes = 0;
            long start = System.nanoTime();
            for (long next = end; System.nanoTime() - start < loadNanos; ) {
                if (next == end) {
                    next = 0;
                    consumer.seek(partition, next);
                }
                for (ConsumerRecord<ByteBuffer, ByteBuffer> record : poll(consumer)) {
                    verify(record, next++);
                    bytes += record.serializedValueSize();
                }
            }
            put(TopicFigure.CATCH_UP, bytes * 1e3 / (System.nanoTime() - start));
        }
    }

    private void produceOneAtATime(TopicPartition partition) throws Exception {
        try (KafkaProducer<byte[], byte[]> producer = producer(1)) {
            Histogram latencies = repeat(
                    offset -> producer.send(record(partition, 100, offset)).get());
            put(TopicFigure.SINGLE_P50, millis(latencies, 50));
            put(TopicFigure.SINGLE_P99, millis(latencies, 99));
        }
    }

    private void produceAndPoll(TopicPartition partition) throws Exception {
        try (KafkaProducer<byte[], byte[]> producer = producer(1);
                KafkaConsumer<ByteBuffer, ByteBuffer> consumer = consumer(Map.of())) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            Histogram latencies = repeat(offset -> {
                producer.send(record(partition, 100, offset));
                verify(poll(consumer).iterator().next(), offset);
            });
            put(TopicFigure.DELIVERY_P50, millis(latencies, 50));
            put(TopicFigure.DELIVERY_P99, millis(latencies, 99));
        }
    }

    private void commit(TopicPartition partition) throws Exception {
        Map<String, Object> group = Map.of("group.id", partition.topic(), "enable.auto.commit", false);
        try (KafkaConsumer<ByteBuffer, ByteBuffer> consumer = consumer(group)) {
            Histogram latencies =
                    repeat(offset -> consumer.commitSync(Map.of(partition, new OffsetAndMetadata(offset))));
            put(TopicFigure.COMMIT_P50, millis(latencies, 50));

            CompletableFuture<Void> failed = new CompletableFuture<>();
            AtomicInteger committed = new AtomicInteger();
            long start = System.nanoTime();
            while (System.nanoTime() - start < loadNanos) {
                Map<TopicPartition, OffsetAndMetadata> offsets =
                        Map.of(partition, new OffsetAndMetadata(committed.get()));
                for (int i = 1; i < COMMITS_IN_FLIGHT; i++) {
                    consumer.commitAsync(offsets, (ignored, failure) -> {
                        if (failure == null) {
                            committed.incrementAndGet();
                        } else {
                            failed.completeExceptionally(failure);
                        }
                    });
                }
                consumer.commitSync(offsets);
                committed.incrementAndGet();
                failed.getNow(null);
            }
            put(TopicFigure.COMMIT_RATE, committed.get() * 1e9 / (System.nanoTime() - start));
        }
    }

    private interface Operation {
        void run(long number) throws Exception;
    }

    /** Returns the latencies of an operation that is repeated. The first run, which connects, is not measured. */
    private Histogram repeat(Operation operation) throws Exception {
        Histogram latencies = histogram();
        operation.run(0);
        long start = System.nanoTime();
        for (long number = 1, before = start; before - start < loadNanos; number++) {
            operation.run(number);
            long now = System.nanoTime();
            latencies.recordValue(now - before);
            before = now;
        }
        return latencies;
    }

    /** Returns a record whose value starts with the offset that it must get. */
    private ProducerRecord<byte[], byte[]> record(TopicPartition partition, int bytes, long offset) {
        int from = (int) ((offset + 1009L * partition.partition()) * bytes % (randomBytes.length - bytes));
        byte[] value = ByteBuffer.allocate(bytes)
                .putLong(offset)
                .put(randomBytes, from, bytes - Long.BYTES)
                .array();
        return new ProducerRecord<>(partition.topic(), partition.partition(), null, value);
    }

    private static void verify(ConsumerRecord<ByteBuffer, ByteBuffer> record, long expected) throws IOException {
        long number = record.value().getLong(record.value().position());
        if (record.offset() != expected || number != expected) {
            throw new IOException(
                    "expected record %d, but got record %d at offset %d".formatted(expected, number, record.offset()));
        }
    }

    private static ConsumerRecords<ByteBuffer, ByteBuffer> poll(KafkaConsumer<ByteBuffer, ByteBuffer> consumer)
            throws IOException {
        ConsumerRecords<ByteBuffer, ByteBuffer> records = consumer.poll(TIMEOUT);
        if (records.isEmpty()) {
            throw new IOException("the consumer received nothing for %d s".formatted(TIMEOUT.toSeconds()));
        }
        return records;
    }

    private KafkaProducer<byte[], byte[]> producer(int partitions) {
        Map<String, Object> settings = new HashMap<>(producerSettings);
        // Each open batch takes its full size from the producer's memory.
        settings.putIfAbsent("batch.size", PRODUCER_BATCH_BYTES / partitions);
        return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    }

    private KafkaConsumer<ByteBuffer, ByteBuffer> consumer(Map<String, Object> extra) {
        Map<String, Object> settings = new HashMap<>(connection);
        settings.putAll(extra);
        return new KafkaConsumer<>(settings, new ByteBufferDeserializer(), new ByteBufferDeserializer());
    }

    private static Histogram histogram() {
        return new Histogram(TimeUnit.MINUTES.toNanos(5), 3);
    }

    private static double millis(Histogram latencies, double percentile) {
        return latencies.getValueAtPercentile(percentile) / 1e6;
    }

    private void put(TopicFigure figure, double value) {
        figures.put(figure.name(), value);
    }
}
