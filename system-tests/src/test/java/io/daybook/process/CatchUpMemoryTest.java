package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.stream.ReadRecord;
import io.daybook.suite.NumberProperty;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Replays a backlog at full speed with Kafka, gRPC and direct readers, for {@code -Ddaybook.minutes} (default 1). Checks
 * every record, the resident size of the bookies, and that a small heap and direct memory suffice for a proxy.
 */
@Tag("benchmark")
@Timeout(value = 1, unit = TimeUnit.HOURS)
final class CatchUpMemoryTest {
    private static final Duration RUN = Duration.ofMinutes(NumberProperty.asLong("daybook.minutes", 1));
    private static final String TOPIC = "backlog";
    private static final int PARTITIONS = 16;
    private static final int RECORDS = 40_000;
    private static final int RECORD_BYTES = 1 << 10;
    private static final int READERS_PER_PROTOCOL = 8;
    private static final long BOOKIE_BYTES_MAX = 512L << 20;
    private static final String BOOKIE_OPTIONS = "-XX:MaxRAM=512m -XX:MaxDirectMemorySize=256m";
    private static final String PROXY_MEMORY = "256m";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @RegisterExtension
    private final TestResources resources = new TestResources();

    private final LongAdder verified = new LongAdder();
    private final byte[] noise = new byte[RECORD_BYTES + RECORDS];

    @Test
    void staysWithinTheMemoryOfBookiesAndProxy() throws Exception {
        String metadata = resources.own(EmbeddedBookies.start(0)).uri().toString();
        List<DaybookProcess> bookies = new ArrayList<>();
        for (String name : List.of("b1", "b2", "b3")) {
            bookies.add(
                    resources.own(DaybookProcess.launchedBookie(BOOKIE_OPTIONS, directory.resolve(name), metadata)));
            bookies.getLast().awaitReady();
        }
        DaybookProcess proxy = resources.own(DaybookProcess.start(
                directory.resolve("proxy.log"),
                Map.of(DaybookProcess.HEAP, PROXY_MEMORY, DaybookProcess.DIRECT_MEMORY, PROXY_MEMORY),
                List.of("proxy", "start", "--metadata", metadata, "--port", "0", "--set", "proxy.kafka.port=0")));
        String ready = proxy.awaitReady();
        String broker = ready.replaceAll(".*kafka=(\\S+).*", "$1");
        produce(broker);

        Daybook direct = resources.own(Daybook.connect(metadata));
        Daybook proxied = resources.own(Daybook.connect(ready.replaceAll(".*http=(\\S+).*", "daybook://$1")));
        long endNanos = System.nanoTime() + RUN.toNanos();
        ExecutorService threads = Executors.newCachedThreadPool();
        resources.own(threads::shutdownNow);
        List<Future<?>> readers = new ArrayList<>();
        for (int i = 1; i <= READERS_PER_PROTOCOL; i++) {
            String stream = TOPIC + "/" + i;
            readers.add(threads.submit(() -> repeat(endNanos, () -> consume(broker))));
            readers.add(threads.submit(() -> repeat(endNanos, () -> read(direct, stream))));
            readers.add(threads.submit(() -> repeat(endNanos, () -> read(proxied, stream))));
        }
        for (Future<?> reader : readers) {
            reader.get();
        }

        System.out.printf(
                "verified %,d records; the proxy had at most %d MiB%n", verified.sum(), proxy.residentBytesMax() >> 20);
        assertThat(proxy.process().isAlive()).isTrue();
        assertThat(proxy.errors()).doesNotContain("OutOfMemoryError", "OutOfDirectMemoryError");
        for (DaybookProcess bookie : bookies) {
            System.out.printf("a bookie had at most %d MiB%n", bookie.residentBytesMax() >> 20);
            assertThat(bookie.residentBytesMax()).isLessThan(BOOKIE_BYTES_MAX);
        }
    }

    private static void repeat(long endNanos, Runnable pass) {
        while (System.nanoTime() - endNanos < 0) {
            pass.run();
        }
    }

    private ByteBuffer value(long offset) {
        return ByteBuffer.wrap(noise, (int) offset, RECORD_BYTES);
    }

    private void verify(long expectedOffset, long offset, byte[] value) {
        if (offset != expectedOffset || !value(offset).equals(ByteBuffer.wrap(value))) {
            throw new AssertionError("the record at offset %d is missing or wrong".formatted(expectedOffset));
        }
        verified.increment();
    }

    private void produce(String broker) throws Exception {
        new Random(1).nextBytes(noise);
        Map<String, Object> settings = Map.of("bootstrap.servers", broker, "batch.size", 256 << 10);
        try (Admin admin = Admin.create(settings);
                var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            admin.createTopics(List.of(new NewTopic(TOPIC, PARTITIONS, (short) 3)))
                    .all()
                    .get();
            List<Future<?>> sent = new ArrayList<>();
            for (int offset = 0; offset < RECORDS; offset++) {
                byte[] value = new byte[RECORD_BYTES];
                value(offset).get(value);
                for (int partition = 0; partition < PARTITIONS; partition++) {
                    sent.add(producer.send(new ProducerRecord<>(TOPIC, partition, null, value)));
                }
            }
            for (Future<?> each : sent) {
                each.get();
            }
        }
    }

    private void consume(String broker) {
        Map<String, Object> settings = Map.of("bootstrap.servers", broker, "auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.assign(IntStream.range(0, PARTITIONS)
                    .mapToObj(index -> new TopicPartition(TOPIC, index))
                    .toList());
            long[] next = new long[PARTITIONS];
            for (int count = 0; count < PARTITIONS * RECORDS; ) {
                var records = consumer.poll(Duration.ofMinutes(1));
                assertThat(records).as("the records after the first %d", count).isNotEmpty();
                for (var record : records) {
                    verify(next[record.partition()]++, record.offset(), record.value());
                    count++;
                }
            }
        }
    }

    private void read(Daybook client, String stream) {
        long next = 0;
        try (LogReader reader = client.openReader(stream)) {
            for (ReadRecord record : reader.toExactTail()) {
                verify(next++, record.offset(), record.value());
            }
        }
        assertThat(next).isEqualTo(RECORDS);
    }
}
