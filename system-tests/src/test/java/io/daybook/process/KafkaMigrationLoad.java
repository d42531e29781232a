package io.daybook.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;

/** Applications that move between clusters, and what they have sent and received. Each has its own thread. */
final class KafkaMigrationLoad implements AutoCloseable {
    static final List<TopicPartition> PARTITIONS = List.of(
            new TopicPartition("orders", 0),
            new TopicPartition("orders", 1),
            new TopicPartition("customers", 0),
            new TopicPartition("customers", 1));

    private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

    /** Everything that a copy must preserve. Each record has a different timestamp. */
    record Content(TopicPartition partition, long timestamp, String key, List<Header> headers, int valueHash) {
        static Content of(ConsumerRecord<String, String> record) {
            return new Content(
                    new TopicPartition(record.topic(), record.partition()),
                    record.timestamp(),
                    record.key(),
                    List.of(record.headers().toArray()),
                    Objects.hashCode(record.value()));
        }
    }

    /** The records that every group must receive, in the order of sending. */
    final List<Content> sent = new CopyOnWriteArrayList<>();

    private final AtomicLong timestamps = new AtomicLong(1_700_000_000_000L);
    private final Map<String, Set<Content>> received = new HashMap<>();
    private final List<Application> applications = new ArrayList<>();

    static KafkaProducer<String, String> producer(String cluster, Map<String, Object> settings) {
        Map<String, Object> all = new HashMap<>(settings);
        all.put("bootstrap.servers", cluster);
        return new KafkaProducer<>(all, new StringSerializer(), new StringSerializer());
    }

    private static KafkaConsumer<String, String> consumer(String cluster, Map<String, Object> settings) {
        Map<String, Object> all = new HashMap<>(settings);
        all.put("bootstrap.servers", cluster);
        all.put("isolation.level", "read_committed");
        return new KafkaConsumer<>(all, new StringDeserializer(), new StringDeserializer());
    }

    /** Returns the committed records of a cluster, with any duplicates. */
    static List<Content> readAll(String cluster) {
        try (var consumer = consumer(cluster, Map.of("auto.offset.reset", "earliest"))) {
            consumer.assign(PARTITIONS);
            Map<TopicPartition, Long> ends = consumer.endOffsets(PARTITIONS);
            List<Content> records = new ArrayList<>();
            while (PARTITIONS.stream().anyMatch(partition -> consumer.position(partition) < ends.get(partition))) {
                consumer.poll(POLL_TIMEOUT).forEach(record -> records.add(Content.of(record)));
            }
            return records;
        }
    }

    void send(KafkaProducer<String, String> producer, TopicPartition partition, @Nullable String value) {
        long timestamp = timestamps.incrementAndGet();
        String key = "key-" + timestamp % 7;
        var record = new ProducerRecord<>(partition.topic(), partition.partition(), timestamp, key, value);
        record.headers().add("trace", Long.toString(timestamp).getBytes(UTF_8)).add("trace", null);
        sent.add(new Content(partition, timestamp, key, List.of(record.headers().toArray()), Objects.hashCode(value)));
        // A failure shows as a missing record.
        var unused = producer.send(record);
    }

    Application produce(String cluster, List<TopicPartition> partitions) {
        var producer = producer(cluster, Map.of());
        return start(() -> partitions.forEach(partition -> send(producer, partition, "live")), producer::close);
    }

    /** Starts a consumer with the default reset policy, which skips to the end if the group has no valid offset. */
    Application consume(String cluster, String group, String protocol) {
        var consumer = consumer(cluster, Map.of("group.id", group, "group.protocol", protocol));
        consumer.subscribe(List.of("orders", "customers"));
        Set<Content> records = received(group);
        return start(
                () -> consumer.poll(POLL_TIMEOUT).forEach(record -> records.add(Content.of(record))), consumer::close);
    }

    Set<Content> received(String group) {
        return received.computeIfAbsent(group, absent -> ConcurrentHashMap.newKeySet());
    }

    private Application start(Runnable step, Runnable close) {
        ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
        var application =
                new Application(thread, thread.scheduleWithFixedDelay(step, 0, 100, TimeUnit.MILLISECONDS), close);
        applications.add(application);
        return application;
    }

    /** Stops all applications. New ones can start afterwards. */
    void stopAll() throws Exception {
        for (Application application : applications) {
            application.stop();
        }
    }

    @Override
    public void close() throws Exception {
        try {
            stopAll();
        } finally {
            applications.forEach(application -> application.thread().shutdownNow());
        }
    }

    /** A client that repeats one step. */
    record Application(ScheduledExecutorService thread, Future<?> steps, Runnable close) {
        /** Closes the client, which flushes or commits, and throws the failure of a step if there was one. */
        void stop() throws Exception {
            if (thread.isShutdown()) {
                return;
            }
            boolean failed = !steps.cancel(false);
            thread.submit(close).get();
            thread.shutdown();
            if (failed) {
                steps.get();
            }
        }
    }
}
