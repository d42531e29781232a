package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.ledger.metadata.Labels;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.apache.kafka.common.serialization.IntegerSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Kills or pauses the proxy of one zone, and crashes its bookie. Checks that a stock consumer in that zone continues
 * without loss or duplicates, and prints its pause next to that of a consumer without {@code client.rack}.
 */
@Tag("kafka")
final class KafkaZoneLossTest {
    private static final String TOPIC = "numbers";
    private static final int PARTITIONS = 24;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    @SuppressWarnings("NullAway.Init") // JUnit sets it
    private Path directory;

    private final List<Integer> sent = new ArrayList<>();

    @ParameterizedTest
    @ValueSource(strings = {"KILL", "STOP"})
    @Timeout(300)
    void continuesWhenItsOwnZoneIsLost(String signal) throws Exception {
        Iterator<String> zones = List.of("a", "b", "c").iterator();
        try (EmbeddedBookies bookies = EmbeddedBookies.start(EmbeddedBookies.Options.of(3)
                        .tuned(config -> config.toBuilder()
                                .labels(Labels.parse("zone=" + zones.next()))
                                .build()));
                KafkaProxyProcess a = proxy(bookies, "a");
                KafkaProxyProcess b = proxy(bookies, "b");
                KafkaProxyProcess c = proxy(bookies, "c");
                Admin admin = Admin.create(Map.of("bootstrap.servers", c.kafkaAddress()));
                Reader local = new Reader(b, "a");
                Reader plain = new Reader(b, "")) {
            admin.createTopics(List.of(new NewTopic(TOPIC, PARTITIONS, (short) 3)))
                    .all()
                    .get();
            // A leader keeps the consumer for a while if the proxy of its zone is slow to start.
            await().pollInSameThread().atMost(Duration.ofMinutes(2)).until(() -> {
                produce(b);
                awaitAll(local, plain);
                return local.redirected() > 0;
            });
            assertThat(plain.redirected()).isZero();

            long lostNanos = System.nanoTime();
            a.process().signal(signal);
            bookies.crash(0);
            // A new producer that found the lost proxy in its metadata would add its own timeout to the pauses.
            await().pollInSameThread().atMost(Duration.ofMinutes(1)).until(() -> {
                local.poll();
                plain.poll();
                return brokers(b) == 2;
            });
            produce(b);
            awaitAll(local, plain);

            System.out.printf(
                    "after SIG%s, the consumer with client.rack caught up in %d ms, and the one without it in %d ms%n",
                    signal,
                    Duration.ofNanos(local.receivedNanos - lostNanos).toMillis(),
                    Duration.ofNanos(plain.receivedNanos - lostNanos).toMillis());
        }
    }

    private KafkaProxyProcess proxy(EmbeddedBookies bookies, String zone) throws Exception {
        return new KafkaProxyProcess(
                directory.resolve(zone + ".log"), bookies.uri().toString(), "client.zone=" + zone);
    }

    /** Returns the number of brokers, or 0 if the client has asked the lost proxy. */
    private static int brokers(KafkaProxyProcess proxy) {
        Admin admin = Admin.create(Map.of("bootstrap.servers", proxy.kafkaAddress()));
        try {
            return admin.describeCluster(new DescribeClusterOptions().timeoutMs(300))
                    .nodes()
                    .toCompletionStage()
                    .handle((nodes, failure) -> nodes == null ? 0 : nodes.size())
                    .toCompletableFuture()
                    .join();
        } finally {
            admin.close(Duration.ZERO);
        }
    }

    private void produce(KafkaProxyProcess bootstrap) {
        try (var producer = new KafkaProducer<>(
                Map.<String, Object>of("bootstrap.servers", bootstrap.kafkaAddress()),
                new IntegerSerializer(),
                new IntegerSerializer())) {
            for (int i = 0; i < 10 * PARTITIONS; i++) {
                producer.send(new ProducerRecord<>(TOPIC, i % PARTITIONS, null, sent.size()));
                sent.add(sent.size());
            }
        }
    }

    private void awaitAll(Reader first, Reader second) {
        await().pollInSameThread()
                .pollInterval(Duration.ofMillis(1))
                .atMost(Duration.ofMinutes(2))
                .until(() -> {
                    first.poll();
                    second.poll();
                    return first.received.size() >= sent.size() && second.received.size() >= sent.size();
                });
        assertThat(first.received).containsExactlyInAnyOrderElementsOf(sent);
        assertThat(second.received).containsExactlyInAnyOrderElementsOf(sent);
    }

    /** A stock consumer of all partitions. */
    private static final class Reader implements AutoCloseable {
        private final KafkaConsumer<Integer, Integer> consumer;
        private final List<Integer> received = new ArrayList<>();
        private long receivedNanos;

        Reader(KafkaProxyProcess bootstrap, String rack) {
            consumer = new KafkaConsumer<>(
                    Map.of(
                            "bootstrap.servers",
                            bootstrap.kafkaAddress(),
                            "client.rack",
                            rack,
                            "auto.offset.reset",
                            "earliest"),
                    new IntegerDeserializer(),
                    new IntegerDeserializer());
            consumer.assign(IntStream.range(0, PARTITIONS)
                    .mapToObj(index -> new TopicPartition(TOPIC, index))
                    .toList());
        }

        void poll() {
            consumer.poll(Duration.ofMillis(10)).forEach(record -> {
                received.add(record.value());
                receivedNanos = System.nanoTime();
            });
        }

        /** Returns the number of partitions that are not fetched from their leaders. */
        long redirected() {
            return consumer.metrics().values().stream()
                    .filter(metric -> metric.metricName().name().equals("preferred-read-replica")
                            && !metric.metricValue().equals(-1))
                    .count();
        }

        @Override
        public void close() {
            consumer.close(CloseOptions.timeout(Duration.ZERO));
        }
    }
}
