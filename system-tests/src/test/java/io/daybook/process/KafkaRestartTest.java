package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Kills a proxy together with its bookies, which then no longer know that the last record was acknowledged. */
@Tag("kafka")
final class KafkaRestartTest {
    private static final TopicPartition PARTITION = new TopicPartition("numbers", 0);
    private static final int RECORDS = 10;

    @Test
    @Timeout(value = 5, unit = TimeUnit.MINUTES)
    void reportsNoEndBeforeTheLastAcknowledgedRecord(@TempDir Path directory) throws Exception {
        try (DaybookProcess dev = start(directory)) {
            try (var producer = new KafkaProducer<>(settings(dev), new StringSerializer(), new StringSerializer())) {
                for (int i = 0; i < RECORDS; i++) {
                    producer.send(new ProducerRecord<>(PARTITION.topic(), "record"))
                            .get();
                }
            }
            dev.kill();
        }
        try (DaybookProcess dev = start(directory);
                var consumer = new KafkaConsumer<>(settings(dev), new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(PARTITION));
            consumer.seek(PARTITION, 0);
            int read = 0;
            // Before the first fetch, currentLag() would send ListOffsets, which recovers the stream.
            // During a slow recovery the lag is unknown, which does not claim the end.
            while (read == 0 || consumer.currentLag(PARTITION).orElse(1) > 0) {
                read += consumer.poll(Duration.ofSeconds(1)).count();
            }
            assertThat(read).isEqualTo(RECORDS);
        }
    }

    private static DaybookProcess start(Path directory) throws IOException {
        String data = directory.resolve("data").toString();
        return DaybookProcess.start(
                directory.resolve("dev.log"),
                Map.of("XDG_RUNTIME_DIR", directory.toString()),
                List.of("dev", "--data", data, "--zookeeper-port", "0", "--http-port", "0", "--kafka-port", "0"));
    }

    private static Map<String, Object> settings(DaybookProcess dev) throws IOException {
        return Map.of("bootstrap.servers", dev.awaitReady().replaceAll(".*kafka=(\\S+).*", "$1"));
    }
}
