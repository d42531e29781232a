package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.bookie.embedded.EmbeddedBookies;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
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
 * Measures how many bytes stay in the zone of a Kafka consumer, in three zones with a bookie and a proxy each. The
 * consumer reads a backlog and then follows the tail, and every record is checked.
 */
@Tag("benchmark")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
final class ZoneTrafficTest {
    private static final String TOPIC = "zoned";
    private static final String ZONE = "b";
    private static final int PARTITIONS = 6;
    private static final int BACKLOG_RECORDS = 500_000;
    private static final int TAIL_BURSTS = 1_000;
    private static final int BURST_RECORDS = 100;
    // The exact share depends on timing, because slow reads leave the zone. Chance would give a third.
    private static final double LOCAL_SHARE_MIN = 0.5;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @RegisterExtension
    private final TestResources resources = new TestResources();

    private final List<AdminPort> proxies = new ArrayList<>();
    private final long[] nextOffsets = new long[PARTITIONS];
    private int sent;
    private int received;

    /** The bytes that one kind of connection has carried. */
    private record Bytes(double total, double crossing) {
        double localShareSince(Bytes before) {
            return 1 - (crossing - before.crossing) / (total - before.total);
        }
    }

    private record Traffic(Bytes fromBookies, Bytes fromProxies) {}

    @Test
    void keepsReadsInTheConsumersZone() throws Exception {
        String broker = startCluster();
        Map<String, Object> settings = Map.of("bootstrap.servers", broker);
        Admin admin = resources.own(Admin.create(settings));
        admin.createTopics(List.of(new NewTopic(TOPIC, PARTITIONS, (short) 3)))
                .all()
                .get();
        var producer =
                resources.own(new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer()));
        var consumer = resources.own(new KafkaConsumer<>(
                Map.<String, Object>of(
                        "bootstrap.servers", broker, "client.rack", ZONE, "auto.offset.reset", "earliest"),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer()));
        produce(producer, BACKLOG_RECORDS);

        Traffic start = traffic(admin, consumer);
        consumer.assign(IntStream.range(0, PARTITIONS)
                .mapToObj(index -> new TopicPartition(TOPIC, index))
                .toList());
        consumeAll(consumer);
        Traffic caughtUp = traffic(admin, consumer);
        for (int burst = 0; burst < TAIL_BURSTS; burst++) {
            produce(producer, BURST_RECORDS);
            consumeAll(consumer);
        }
        Traffic followed = traffic(admin, consumer);

        assertThat(List.of(report("backlog", start, caughtUp), report("tail", caughtUp, followed)))
                .allMatch(share -> share >= LOCAL_SHARE_MIN);
    }

    /** Starts the servers, and returns the Kafka address of a proxy. */
    private String startCluster() throws Exception {
        String metadata = resources.own(EmbeddedBookies.start(0)).uri().toString();
        List<String> zones = List.of("a", ZONE, "c");
        for (String zone : zones) {
            resources
                    .own(DaybookProcess.launchedBookie(
                            "", directory.resolve(zone), metadata, "bookie.labels=zone=" + zone))
                    .awaitReady();
        }
        String ready = "";
        for (String zone : zones) {
            List<String> arguments = new ArrayList<>(List.of("proxy", "start", "--metadata", metadata, "-o", "json"));
            arguments.addAll(List.of("--port", "0", "--set", "proxy.kafka.port=0", "--set", "client.zone=" + zone));
            DaybookProcess proxy =
                    resources.own(DaybookProcess.start(directory.resolve("proxy-" + zone + ".log"), arguments));
            ready = Objects.requireNonNull(proxy.line(), proxy.errors());
            proxies.add(new AdminPort(field(ready, "admin"), directory));
        }
        return field(ready, "kafka");
    }

    private static String field(String json, String name) {
        return json.replaceAll(".*\"" + name + "\":\"([^\"]+)\".*", "$1");
    }

    private static byte[] value(long number) {
        byte[] value = new byte[1 << 10];
        new Random(number).nextBytes(value);
        return value;
    }

    private void produce(KafkaProducer<byte[], byte[]> producer, int count) throws Exception {
        List<Future<?>> appends = new ArrayList<>();
        for (int end = sent + count; sent < end; sent++) {
            appends.add(producer.send(new ProducerRecord<>(TOPIC, sent % PARTITIONS, null, value(sent))));
        }
        for (Future<?> append : appends) {
            append.get();
        }
    }

    private void consumeAll(KafkaConsumer<byte[], byte[]> consumer) {
        while (received < sent) {
            var records = consumer.poll(Duration.ofMinutes(1));
            assertThat(records).as("the records after the first %d", received).isNotEmpty();
            for (var record : records) {
                long offset = nextOffsets[record.partition()]++;
                assertThat(record.offset()).isEqualTo(offset);
                assertThat(ByteBuffer.wrap(record.value()))
                        .isEqualTo(ByteBuffer.wrap(value(offset * PARTITIONS + record.partition())));
                received++;
            }
        }
    }

    private Traffic traffic(Admin admin, KafkaConsumer<?, ?> consumer) throws Exception {
        double read = 0;
        double crossing = 0;
        for (AdminPort proxy : proxies) {
            read += proxy.metric("daybook_client_read_bytes_total(?:\\{.*})?");
            crossing += proxy.metric("daybook_client_read_cross_zone_bytes_total(?:\\{.*})?");
        }
        double fetched = 0;
        double fetchedRemotely = 0;
        for (Node node : admin.describeCluster().nodes().get()) {
            double bytes = consumer.metrics().values().stream()
                    .filter(metric -> metric.metricName().name().equals("incoming-byte-total")
                            && ("node-" + node.id())
                                    .equals(metric.metricName().tags().get("node-id")))
                    .mapToDouble(metric -> (double) metric.metricValue())
                    .sum();
            fetched += bytes;
            fetchedRemotely += ZONE.equals(node.rack()) ? 0 : bytes;
        }
        return new Traffic(new Bytes(read, crossing), new Bytes(fetched, fetchedRemotely));
    }

    /** Prints the local shares of a phase, and returns the lower one. */
    private static double report(String phase, Traffic before, Traffic after) {
        double fromBookies = after.fromBookies().localShareSince(before.fromBookies());
        double fromProxies = after.fromProxies().localShareSince(before.fromProxies());
        System.out.printf(
                "%s: %.1f%% of the bytes from bookies and %.1f%% of those from proxies stayed in their zone%n",
                phase, 100 * fromBookies, 100 * fromProxies);
        return Math.min(fromBookies, fromProxies);
    }
}
