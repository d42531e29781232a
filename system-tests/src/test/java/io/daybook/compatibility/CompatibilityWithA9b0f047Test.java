package io.daybook.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.cli.CommandOutcome;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.Cluster;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.proxy.server.KafkaPortConfig;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Retention;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.metadata.proto.Feature;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs a program compiled against a9b0f047, and opens a data directory and an archive written by it. */
@Timeout(300)
final class CompatibilityWithA9b0f047Test {
    private static final String COMMIT = "a9b0f047";
    private static final Retention CENTURY = Retention.of(Duration.ofDays(36_500));
    private static final List<String> CODECS = List.of("gzip", "snappy", "lz4", "zstd");
    private static final int BATCH_RECORDS = 5;

    // The records of both tables as OFFSET:KEY=VALUE. The last one is newer than the compaction.
    private static final List<String> TABLE = List.of("2:c=3", "3:a=4", "4:b=null", "5:d=6", "6:c=7");

    // The topic has two segments, each with one batch of each codec. The key is the name of the codec.
    private static final List<String> ORDERS = IntStream.range(0, 2 * CODECS.size() * BATCH_RECORDS)
            .mapToObj(n -> "%d:%s=%s"
                    .formatted(
                            n,
                            CODECS.get(n / BATCH_RECORDS % CODECS.size()),
                            ("value-" + n % BATCH_RECORDS).repeat(100)))
            .toList();

    @TempDir
    Path directory;

    @Test
    void runsProgramCompiledAgainstOldApi() throws Exception {
        Fixture.runProgram(COMMIT);
    }

    @Test
    void readsOldArchiveWithoutItsCluster() throws Exception {
        Fixture.unpack(COMMIT, directory);
        String archive = "--archive=" + directory.resolve("archive");

        assertThat(daybook("stream", "list", archive).text()).contains("orders", "table");
        assertThat(daybook("stream", "read", "orders", archive).lines())
                .isEqualTo(ORDERS.stream()
                        .map(record -> record.replaceFirst(".*=", ""))
                        .toList());
        assertThat(daybook("stream", "read", "table", archive).lines())
                .containsSubsequence("3", "4", "6", "7")
                .doesNotContain("1", "2");
    }

    @Test
    void restoresOldArchiveIntoANewCluster() throws Exception {
        Fixture.unpack(COMMIT, directory);
        try (EmbeddedBookies bookies = EmbeddedBookies.start(3);
                Daybook client = Daybook.connect(bookies.uri().toString())) {
            daybook(
                    "archive",
                    "restore",
                    directory.resolve("archive").toString(),
                    "--yes",
                    "--metadata=" + bookies.uri());

            assertThat(read(client, "table")).containsSubsequence("2:c=3", "3:a=4", "5:d=6", "6:c=7");
            ProxyConfig config =
                    ProxyConfig.builder().kafka(KafkaPortConfig.at(0)).build();
            try (ProxyProcess proxy = ProxyProcess.start(ProxyProcess.Config.of(bookies.uri(), config))) {
                assertThat(consume(proxy)).isEqualTo(ORDERS);
            }
            try (LogWriter writer = client.openWriter("orders")) {
                assertThat(writer.append("new").firstOffset()).isEqualTo(ORDERS.size() + (1L << 40));
            }
        }
    }

    @Test
    void readsOldDataAndKeepsItsSettings() throws Exception {
        try (EmbeddedBookies bookies = Fixture.unpack(COMMIT, directory).start()) {
            MetadataUri uri = bookies.uri();
            // The metadata has the path at which the archive was written.
            daybook("archive", "init", directory.resolve("archive").toString(), "--metadata=" + uri);
            try (Daybook client = Daybook.connect(uri.toString())) {
                // A janitor may remove the expired tombstones, so this comes before the proxy.
                checkTables(client);
                checkKafkaBodies(client);

                ProxyConfig config =
                        ProxyConfig.builder().kafka(KafkaPortConfig.at(0)).build();
                try (ProxyProcess proxy = ProxyProcess.start(ProxyProcess.Config.of(uri, config))) {
                    assertThat(consume(proxy)).isEqualTo(ORDERS);
                    checkCompactionContinues(client, uri);
                }
                checkSettings(client);
            }
            checkFeatures(uri);
        }
    }

    private static CommandOutcome daybook(String... arguments) {
        CommandOutcome outcome = CommandOutcome.daybook(arguments);
        assertThat(outcome.code()).as(outcome.err()).isZero();
        return outcome;
    }

    private static List<String> read(Daybook client, String stream) {
        List<String> records = new ArrayList<>();
        try (LogReader reader =
                client.openReader(stream, StartPosition.head(), ReaderOptions.skipping(Gap.Reason.REMOVED))) {
            for (ReadRecord record : reader.toTail()) {
                byte[] value = record.content().value();
                records.add("%d:%s=%s"
                        .formatted(
                                record.offset(),
                                new String(record.content().key(), UTF_8),
                                value == null ? null : record.text()));
            }
        }
        return records;
    }

    private static void checkTables(Daybook client) {
        assertThat(client.describe("table").archive().localOffset())
                .as("the end of the evicted records")
                .isEqualTo(6);
        for (String table : List.of("table", "expiring-table")) {
            assertThat(client.describe(table).compaction().cleanOffset()).isEqualTo(6);
            assertThat(read(client, table)).isEqualTo(TABLE);
        }
    }

    private static void checkKafkaBodies(Daybook client) {
        assertThat(client.describe("orders").archive().localOffset())
                .as("the end of the evicted records")
                .isEqualTo(ORDERS.size() / 2);
        for (int offset = 0; offset < ORDERS.size(); offset += BATCH_RECORDS) {
            assertThat(Fixture.batchHeader(client.namespace(), "orders", offset).hasKafkaBody())
                    .as("the batch at %d has a Kafka body", offset)
                    .isTrue();
        }
        assertThat(read(client, "orders")).isEqualTo(ORDERS);
    }

    private static List<String> consume(ProxyProcess proxy) {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers",
                proxy.kafkaAddress().orElseThrow().toString(),
                "auto.offset.reset",
                "earliest",
                "fetch.max.wait.ms",
                10);
        List<String> records = new ArrayList<>();
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(new TopicPartition("orders", 0)));
            while (records.size() < ORDERS.size()) {
                consumer.poll(Duration.ofSeconds(1))
                        .forEach(record ->
                                records.add("%d:%s=%s".formatted(record.offset(), record.key(), record.value())));
            }
        }
        return records;
    }

    /** A new pass rewrites a segment that the earlier release has compacted and evicted. */
    private static void checkCompactionContinues(Daybook client, MetadataUri uri) {
        try (LogWriter writer = client.openWriter("table")) {
            Stream.of("a", "b").forEach(key -> writer.append(LogRecord.of("new").withKey(key.getBytes(UTF_8))));
        }

        daybook("stream", "compact", "table", "--metadata=" + uri);

        assertThat(read(client, "table")).containsExactly("5:d=6", "6:c=7", "7:a=new", "8:b=new");
    }

    /** A stream with both compaction and a retention keeps both, whether it has asked for the retention or inherited it. */
    private static void checkSettings(Daybook client) {
        assertThat(client.defaults().retention()).isEqualTo(CENTURY);
        assertThat(client.describe("table").config())
                .returns(CompactionPolicy.ON, StreamConfig::compaction)
                .returns(Retention.FOREVER, StreamConfig::retention)
                .returns(ArchivePolicy.ON.withKeepLocal(Duration.ZERO), StreamConfig::archive);
        for (String stream : List.of("expiring-table", "sessions")) {
            StreamConfig changed = client.configure(stream, config -> config.withProperty("owner", "billing"))
                    .config();

            assertThat(changed.compaction().enabled()).as(stream).isTrue();
            assertThat(changed.retention()).as(stream).isEqualTo(CENTURY);
        }
    }

    /** Using a namespace of the earlier release does not give it the features of a new one. */
    private static void checkFeatures(MetadataUri uri) {
        daybook("stream", "create", "new", "--namespace=plain", "--metadata=" + uri);

        try (Cluster cluster = Cluster.open(uri, ClientConfig.DEFAULT).join()) {
            assertThat(features(cluster, "plain"))
                    .containsExactly(Feature.FEATURE_MERGE, Feature.FEATURE_COMPACTION, Feature.FEATURE_ARCHIVE);
            assertThat(features(cluster, "default")).contains(Feature.FEATURE_KAFKA_BATCHES);
        }
    }

    private static List<Feature> features(Cluster cluster, String namespace) {
        NamespaceLayout layout = NamespaceLayout.of("/daybook", namespace);
        return new NamespaceFeatures(cluster.store(), layout, cluster.loops().of(0))
                .policy()
                .join()
                .getFeaturesList();
    }
}
