package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.namespace.Daybook;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamReader;
import io.daybook.stream.record.RecordCursor;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Turns on {@code kafka-batches} for a topic of commit 007ed675, and reads it with the native clients of both releases. */
@Tag("interop")
final class KafkaBatchesProcessTest {
    private static final String TOPIC = "orders";

    private final List<String> values = new ArrayList<>();

    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void nativeClientsReadEveryCodecAndAnEarlierDirectClientRefuses(@TempDir Path directory) throws Exception {
        Path earlier = EarlierRelease.jars("007ed675");
        Path log = directory.resolve("command.log");
        try (var bookies = EmbeddedBookies.start(3);
                var proxy = new KafkaProxyProcess(
                        directory.resolve("proxy.log"), bookies.uri().toString())) {
            proxy.process().close();
            proxy.restartAs(earlier);
            try (Admin admin = Admin.create(Map.of("bootstrap.servers", proxy.kafkaAddress()))) {
                admin.createTopics(List.of(new NewTopic(TOPIC, 1, (short) 1)))
                        .all()
                        .get();
                produce(proxy, "lz4");
                proxy.process().close();
                proxy.restart();
                proxy.enableKafkaBatches();
                var change =
                        new AlterConfigOp(new ConfigEntry("compression.type", "producer"), AlterConfigOp.OpType.SET);
                admin.incrementalAlterConfigs(
                                Map.of(new ConfigResource(ConfigResource.Type.TOPIC, TOPIC), List.of(change)))
                        .all()
                        .get();
            }
            List.of("gzip", "snappy", "zstd", "none", "lz4").forEach(codec -> produce(proxy, codec));
            // The next owner recovers a segment that ends with a Kafka body.
            proxy.process().kill();
            proxy.restart();
            produce(proxy, "lz4");

            assertStoresKafkaBody(bookies);
            List<String> direct =
                    List.of("stream", "read", TOPIC, "--metadata", bookies.uri().toString());
            List<String> proxied = List.of("stream", "read", TOPIC, "--proxy", proxy.httpAddress());
            assertReadsAll(DaybookProcess.start(log, proxied));
            assertReadsAll(DaybookProcess.start(log, direct));
            assertReadsAll(DaybookProcess.startRelease(earlier, log, proxied));
            try (DaybookProcess refused = DaybookProcess.startRelease(earlier, log, direct)) {
                assertThat(refused.output().lines()).isEmpty();
                assertThat(refused.exitCode()).isNotZero();
                assertThat(refused.errors()).contains("format 4");
            }
        }
    }

    private void produce(KafkaProxyProcess proxy, String codec) {
        Map<String, Object> settings = Map.of("bootstrap.servers", proxy.kafkaAddress(), "compression.type", codec);
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            List<Future<?>> sent = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                String value = (codec + values.size()).repeat(1_000);
                values.add(value);
                sent.add(producer.send(new ProducerRecord<>(TOPIC, value)));
            }
            assertThat(sent).allSatisfy(Future::get);
        }
    }

    private void assertStoresKafkaBody(EmbeddedBookies bookies) {
        try (Daybook daybook = Daybook.connect(bookies.uri().toString());
                StreamReader reader = daybook.open(TOPIC)
                        .openReader(StartPosition.offset(100), ReaderOptions.DEFAULT.withStored(true))
                        .join()) {
            StoredBatch gzip =
                    reader.next(1, 1, Duration.ofMinutes(1)).join().batches().get(0);
            assertThat(RecordCursor.of(gzip).header().hasKafkaBody()).isTrue();
        }
    }

    private void assertReadsAll(DaybookProcess reader) throws Exception {
        try (reader) {
            List<String> read = reader.output().lines().toList();
            assertThat(reader.exitCode()).as(reader.errors()).isZero();
            assertThat(read).isEqualTo(values);
        }
    }
}
