import io.daybook.base.config.DataSize;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.LedgerClients;
import io.daybook.namespace.Daybook;
import io.daybook.proxy.server.KafkaPortConfig;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.stream.Codec;
import io.daybook.stream.StreamConfig;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes the contents of data.zip into the directory given as its argument. It runs on the jars of 007ed675. */
public final class WriteData {
    private static final Replication ONE_COPY = new Replication(1, 1, 1);
    private static final int BULK_ENTRIES = 400;

    public static void main(String[] args) throws Exception {
        Path directory = Path.of(args[0]);
        EmbeddedBookies.Options options = EmbeddedBookies.Options.of(1).in(directory).tuned(WriteData::small);

        // A graceful shutdown flushes these entries to entry logs. The backup knows their ledgers.
        try (EmbeddedBookies cluster = EmbeddedBookies.start(options)) {
            writeBulkLedger(cluster);
            try (Daybook daybook = Daybook.connect(cluster.uri().toString())) {
                daybook.setDefaults(StreamConfig.DEFAULT.withReplication(ONE_COPY).withCodec(Codec.NONE));
            }
            try (ProxyProcess proxy = startProxy(cluster);
                    Admin admin = Admin.create(settings(proxy))) {
                NewTopic weekly = new NewTopic("weekly", 1, (short) 1).configs(Map.of("retention.ms", "604800000"));
                admin.createTopics(List.of(new NewTopic("orders", 2, (short) 1), weekly)).all().get();
                produce(proxy, "orders", 0, "flushed-");
                produce(proxy, "weekly", 0, "flushed-");
                commit(proxy, "billing", "classic", 3);
                commit(proxy, "audit", "consumer", 1);
                backUp(cluster, directory.resolve("metadata.backup"));
            }
        }

        // A crash leaves these entries in the journal only. A restore must find their ledgers on the bookie.
        try (EmbeddedBookies cluster = EmbeddedBookies.start(options)) {
            try (ProxyProcess proxy = startProxy(cluster)) {
                produce(proxy, "orders", 5, "journaled-");
                commit(proxy, "billing", "classic", 7);
            }
            cluster.crash(0);
            cluster.expireSessions();
        }
    }

    /** Writes ledger 0 as bulk load. If the machine is too busy for that, the test rejects the fixture. */
    private static void writeBulkLedger(EmbeddedBookies cluster) {
        try (LedgerClient client = LedgerClients.connect(cluster.uri().toString()).join()) {
            LedgerWriter writer = client.create(LedgerOptions.DEFAULT.withReplication(ONE_COPY)).join();
            IntStream.range(0, BULK_ENTRIES)
                    .mapToObj(i -> writer.append(("bulk-" + i + " ".repeat(16_000)).getBytes(StandardCharsets.UTF_8)))
                    .toList()
                    .forEach(CompletableFuture::join);
            writer.close().join();
        }
    }

    /** Sends five records to each partition, with a new idempotent producer. */
    private static void produce(ProxyProcess proxy, String topic, int first, String prefix) throws Exception {
        try (var producer = new KafkaProducer<>(settings(proxy), new StringSerializer(), new StringSerializer())) {
            for (int partition = 0; partition < producer.partitionsFor(topic).size(); partition++) {
                for (int n = first; n < first + 5; n++) {
                    var record = new ProducerRecord<>(topic, partition, 1000L * (n + 1), "key-" + partition, prefix + n);
                    record.headers().add("flag", null);
                    producer.send(record).get();
                }
            }
        }
    }

    /** Joins a group, commits {@code offset} for partition 0 and the next offset for partition 1, and leaves. */
    private static void commit(ProxyProcess proxy, String group, String protocol, long offset) {
        Map<String, Object> settings = settings(proxy);
        settings.putAll(Map.of("group.id", group, "group.protocol", protocol, "enable.auto.commit", false));
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of("orders"));
            while (consumer.assignment().size() < 2) {
                consumer.poll(Duration.ofMillis(100));
            }
            consumer.commitSync(Map.of(
                    new TopicPartition("orders", 0), new OffsetAndMetadata(offset, "note"),
                    new TopicPartition("orders", 1), new OffsetAndMetadata(offset + 1)));
        }
    }

    private static void backUp(EmbeddedBookies cluster, Path file) throws Exception {
        ProcessBuilder command = new ProcessBuilder(
                "java", "-cp", System.getProperty("java.class.path"), "io.daybook.cli.Main",
                "cluster", "backup", file.toString(), "--metadata", cluster.uri().toString());
        if (command.inheritIO().start().waitFor() != 0) {
            throw new IllegalStateException("the backup failed");
        }
    }

    private static ProxyProcess startProxy(EmbeddedBookies cluster) {
        ProxyConfig config = ProxyConfig.builder().kafka(KafkaPortConfig.at(0)).build();
        return ProxyProcess.start(ProxyProcess.Config.of(cluster.uri(), config));
    }

    private static Map<String, Object> settings(ProxyProcess proxy) {
        return new HashMap<>(Map.of("bootstrap.servers", proxy.kafkaAddress().orElseThrow().toString()));
    }

    /** Small journal files, and no periodic flush. */
    private static BookieConfig small(BookieConfig config) {
        return config.toBuilder()
                .id(new BookieId("first"))
                .journal(config.journal().withFileSizeMax(DataSize.mebibytes(1)))
                .storage(config.storage().toBuilder()
                        .writeCache(DataSize.mebibytes(4))
                        .flushInterval(Duration.ofHours(1))
                        .build())
                .build();
    }
}
