package io.daybook.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.bookie.embedded.EmbeddedZooKeeper;
import io.daybook.bookie.index.StoppedIndex;
import io.daybook.cli.BulkFiles;
import io.daybook.cli.CommandOutcome;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.Cluster;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.server.KafkaPortConfig;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.Retention;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamWriter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs a program compiled against 007ed675, opens a data directory written by it, and restores its backup. */
@Timeout(300)
final class CompatibilityWith007ed675Test {
    private static final String COMMIT = "007ed675";
    private static final int JOURNAL_VERSION_OFFSET = 8;
    private static final int BULK_LEDGER = 0;
    private static final int BULK_ENTRIES = 400;
    private static final TopicPartition FIRST = new TopicPartition("orders", 0);
    private static final TopicPartition SECOND = new TopicPartition("orders", 1);

    // The values in each partition. Each half has its own producer, and the second half is newer than the backup.
    private static final List<String> ORDERS = IntStream.range(0, 10)
            .mapToObj(n -> (n < 5 ? "flushed-" : "journaled-") + n)
            .toList();

    @TempDir
    Path directory;

    @Test
    void runsProgramCompiledAgainstOldApi() throws Exception {
        Fixture.runProgram(COMMIT);
    }

    @Test
    void readsOldDataAndAcceptsNewWrites() throws Exception {
        Fixture fixture = Fixture.unpack(COMMIT, directory);
        checkBookieFormats(fixture);

        try (EmbeddedBookies bookies = fixture.start()) {
            checkData(fixture, bookies.uri());
            // All old records of the partition have the same key, and the new ones have none.
            Fixture.checkCompaction(bookies.uri(), "orders/1", offset -> offset >= ORDERS.size() - 1);
        }
    }

    @Test
    void restoresOldBackup() throws Exception {
        Fixture fixture = Fixture.unpack(COMMIT, directory);
        Path metadata = directory.resolve("zookeeper");
        Files.move(metadata, directory.resolve("lost"));
        try (EmbeddedZooKeeper empty = EmbeddedZooKeeper.start(metadata, 0)) {
            restore(empty.uri(), "--load-only");
        }

        try (EmbeddedBookies bookies = fixture.start()) {
            assertThat(restore(bookies.uri(), "--output=json")).contains("\"restored\"");
            checkData(fixture, bookies.uri());
        }
    }

    private String restore(MetadataUri uri, String option) {
        String file = directory.resolve("metadata.backup").toString();
        CommandOutcome outcome =
                CommandOutcome.daybook("cluster", "restore", file, "--yes", "--metadata=" + uri, option);
        assertThat(outcome.code()).as(outcome.err()).isZero();
        return outcome.text();
    }

    private void checkBookieFormats(Fixture fixture) throws IOException {
        assertThat(fixture.contents("bookie-0/data/entries"))
                .contains("flushed-4")
                .doesNotContain("journaled-");
        assertThat(fixture.contents("bookie-0/journal")).contains("journaled-9");
        assertThat(fixture.logs("bookie-0/journal"))
                .as("a journal file of version 2 with records")
                .anySatisfy(file -> {
                    byte[] bytes = Files.readAllBytes(file);
                    assertThat(ByteBuffer.wrap(bytes).getInt(JOURNAL_VERSION_OFFSET))
                            .isEqualTo(2);
                    assertThat(new String(bytes, UTF_8).contains("journaled-9")).isTrue();
                });
        assertThat(BulkFiles.in(directory.resolve("bookie-0/data/entries")))
                .as("adopted entry logs")
                .isNotEmpty();
        try (StoppedIndex index = StoppedIndex.open(directory.resolve("bookie-0/data/index"))) {
            assertThat(index.index().ledger(BULK_LEDGER).masterKey())
                    .as("key record")
                    .startsWith(3);
        }
    }

    /** The proxy starts last, because it runs on today's date and may therefore expire producers and records. */
    private static void checkData(Fixture fixture, MetadataUri uri) throws Exception {
        try (Cluster cluster = Cluster.open(uri, ClientConfig.DEFAULT).join();
                LedgerClient ledgers = cluster.openLedgers().join();
                Namespace namespace = fixture.openAsWritten(cluster, ledgers)) {
            checkBulkLedger(ledgers);
            assertThat(namespace.list("").join()).containsExactly("orders", "orders/1", "weekly");
            checkPartition(namespace, cluster, "orders", 0);
            checkPartition(namespace, cluster, "orders/1", 1);
            checkProducers(namespace);
            assertThat(namespace.describe("weekly").join().config().retention())
                    .isEqualTo(Retention.of(Duration.ofDays(7)));
            assertThat(Fixture.read(namespace, "weekly", StartPosition.offset(0), 5))
                    .extracting(ReadRecord::text)
                    .isEqualTo(ORDERS.subList(0, 5));
        }

        ProxyConfig config = ProxyConfig.builder().kafka(KafkaPortConfig.at(0)).build();
        try (ProxyProcess proxy = ProxyProcess.start(ProxyProcess.Config.of(uri, config))) {
            Map<String, Object> settings = Map.of(
                    "bootstrap.servers",
                    proxy.kafkaAddress().orElseThrow().toString(),
                    "group.id",
                    "billing",
                    "fetch.max.wait.ms",
                    10);
            checkGroups(settings);
            checkClientsContinue(settings);
        }
    }

    private static void checkBulkLedger(LedgerClient ledgers) {
        try (LedgerReader reader = ledgers.openAndRecover(new LedgerId(BULK_LEDGER), OpenOptions.DEFAULT)
                .join()) {
            List<byte[]> entries =
                    reader.readBytes(0, reader.lastAddConfirmed()).join();
            assertThat(entries.size()).isEqualTo(BULK_ENTRIES);
            for (int i = 0; i < BULK_ENTRIES; i++) {
                assertThat(entries.get(i)).asString(UTF_8).isEqualTo("bulk-" + i + " ".repeat(16_000));
            }
        }
    }

    private static void checkPartition(Namespace namespace, Cluster cluster, String stream, int partition) {
        StreamInfo info = namespace.describe(stream).join();
        assertThat(info.topic()).isEqualTo(new StreamInfo.TopicPartition("orders", partition, partition == 0 ? 2 : 0));
        assertThat(Fixture.metadataFormat(cluster, info.id())).isEqualTo(3);
        assertThat(Fixture.batchHeader(namespace, stream, 0).eventTimes())
                .as("batch version 2")
                .isTrue();

        assertThat(Fixture.read(namespace, stream, StartPosition.head(), ORDERS.size()))
                .allSatisfy(record -> {
                    assertThat(record.content().eventTime()).isEqualTo(1000 * (record.offset() + 1));
                    assertThat(record.content().key()).asString(UTF_8).isEqualTo("key-" + partition);
                    assertThat(record.content().headers())
                            .containsExactly(RecordHeader.withoutValue("flag".getBytes(UTF_8)));
                })
                .extracting(ReadRecord::text)
                .isEqualTo(ORDERS);
        assertThat(Fixture.read(namespace, stream, StartPosition.eventTime(6500), 1)
                        .get(0)
                        .offset())
                .isEqualTo(6);
    }

    /** Retries the last record of both Kafka producers, and sends the next one. */
    private static void checkProducers(Namespace namespace) {
        StreamWriter writer = namespace.openWriter("orders/1").join();
        long tail = ORDERS.size();
        for (long last : List.of(4L, 9L)) {
            long producer = Fixture.batchHeader(namespace, "orders/1", last)
                    .frames()
                    .get(0)
                    .producerId();

            assertThat(produce(writer, producer, 4))
                    .returns(true, AppendResult::duplicate)
                    .returns(last, AppendResult::firstOffset);
            assertThat(produce(writer, producer, 5).firstOffset()).isEqualTo(tail++);
        }
        writer.close().join();
    }

    private static AppendResult produce(StreamWriter writer, long producer, long sequence) {
        AppendOptions options = AppendOptions.DEFAULT.withProducer(ProducerSequence.ofRecords(producer, 0, sequence));
        return writer.append(List.of(LogRecord.of("new")), options).join();
    }

    /**
     * A coordinator first looks for expired offsets ten minutes after it has loaded them, so this holds on any date.
     */
    private static void checkGroups(Map<String, Object> settings) throws Exception {
        try (Admin admin = Admin.create(settings)) {
            checkGroup(admin, "billing", GroupType.CLASSIC, 7);
            checkGroup(admin, "audit", GroupType.CONSUMER, 1);
        }
    }

    private static void checkGroup(Admin admin, String group, GroupType type, long offset) throws Exception {
        assertThat(admin.listConsumerGroupOffsets(group)
                        .partitionsToOffsetAndMetadata()
                        .get())
                .isEqualTo(Map.of(
                        FIRST, new OffsetAndMetadata(offset, "note"), SECOND, new OffsetAndMetadata(offset + 1)));
        assertThat(admin.describeConsumerGroups(List.of(group))
                        .all()
                        .get()
                        .get(group)
                        .type())
                .isEqualTo(type);
    }

    private static void checkClientsContinue(Map<String, Object> settings) throws Exception {
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
                var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            producer.send(new ProducerRecord<>("orders", 0, 11_000L, "key-0", "new"))
                    .get();

            consumer.assign(List.of(FIRST));
            List<ConsumerRecord<String, String>> records = new ArrayList<>();
            while (records.size() < 4) {
                consumer.poll(Duration.ofSeconds(1)).forEach(records::add);
            }
            assertThat(records)
                    .extracting(ConsumerRecord::value, ConsumerRecord::timestamp)
                    .containsExactly(
                            tuple("journaled-7", 8_000L),
                            tuple("journaled-8", 9_000L),
                            tuple("journaled-9", 10_000L),
                            tuple("new", 11_000L));
            consumer.commitSync();
            assertThat(consumer.committed(Set.of(FIRST)).get(FIRST).offset()).isEqualTo(11);
        }
    }
}
