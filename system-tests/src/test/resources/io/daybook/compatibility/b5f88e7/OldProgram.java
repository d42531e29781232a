import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.HostPort;
import io.daybook.base.tls.TlsConfig;
import io.daybook.base.tls.TlsSettings;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.bookie.gc.GcConfig;
import io.daybook.bookie.journal.JournalConfig;
import io.daybook.bookie.repair.RepairConfig;
import io.daybook.bookie.server.AdminConfig;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.bookie.server.SecurityConfig;
import io.daybook.bookie.storage.StorageConfig;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.Cluster;
import io.daybook.ledger.metadata.Labels;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.placement.PlacementConfig;
import io.daybook.ledger.placement.SpreadPlacement;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.namespace.client.Namespaces;
import io.daybook.proxy.ProxyClient;
import io.daybook.proxy.client.ProxyClientConfig;
import io.daybook.proxy.owned.Limits;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.Codec;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Retention;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.TxidMode;
import io.daybook.stream.reader.ReaderConfig;
import io.daybook.stream.writer.WriterConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.UnaryOperator;

/**
 * The source of program.jar, which is compiled against the jars of b5f88e7. Its arguments are the metadata URI of a
 * cluster with three bookies and the URI of a proxy of that cluster. It throws an error if any behaviour differs.
 */
public final class OldProgram {
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final DataSize MIB = DataSize.mebibytes(1);

    public static void main(String[] args) {
        MetadataUri uri = MetadataUri.parse(args[0]);
        serverConfigurations(uri);

        try (Cluster cluster = Cluster.open(uri, clientConfig()).join();
                LedgerClient ledgers = cluster.openLedgers().join();
                Namespace namespace = Namespaces.open(namespaceConfig(), cluster, ledgers).join()) {
            promises(cluster.loops().of(0));
            streams(namespace, "direct");
            pages(namespace);
        }
        try (Namespace namespace = ProxyClient.connect(args[1], new ProxyClientConfig(null, null)).join()) {
            streams(namespace, "proxied");
        }
        try (Daybook daybook = Daybook.connect(args[1])) {
            blocking(daybook);
        }
    }

    /** Producers, fences, cursors and truncation. */
    private static void streams(Namespace namespace, String name) {
        namespace.create(name, streamConfig()).join();
        StreamWriter writer = namespace.openWriter(name).join();
        long producer = ProducerSequence.idOf("till");
        for (int sequence = 0; sequence < 6; sequence++) {
            AppendOptions options = new AppendOptions(-1, true, -1, new ProducerSequence(producer, 0, sequence));
            List<LogRecord> records = List.of(LogRecord.of("r" + sequence));
            expect((long) sequence, writer.append(records, options).join().firstOffset());
            expect(true, writer.append(records, options).join().duplicate());
        }
        expect(5L, writer.lastSequence(producer).join());
        writer.fence(7).join();
        List<LogRecord> refused = List.of(LogRecord.of("refused"));
        fails(StreamException.FenceRejected.class, writer.append(refused, AppendOptions.DEFAULT.withFence(6)));
        fails(StreamException.ConditionFailed.class, writer.append(refused, new AppendOptions(0, false)));
        writer.close().join();

        StreamCursor cursor = namespace.openCursor(name, "billing", new CursorOptions(MINUTE, false, true)).join();
        CompletableFuture<Void> committed = cursor.commit(4);
        cursor.release().join();
        committed.join();
        expect(4L, namespace.cursors(name).join().get(0).offset());
        expect(List.of("r4", "r5"), read(namespace.openReader(name, StartPosition.cursor("billing")).join(), 2));

        expect(3L, namespace.truncate(name, StartPosition.offset(3)).join().head());
        fails(StreamException.OffsetTruncated.class, namespace.openReader(name, StartPosition.offset(0)));
        ReaderOptions skipping = new ReaderOptions(Set.of(Gap.Reason.TRUNCATED));
        expect(
                List.of("r3", "r4", "r5"),
                read(namespace.openReader(name, StartPosition.offset(0), skipping).join(), 3));

        Retention retention = new Retention(Duration.ofDays(1), MIB, true, MIB);
        expect(retention, namespace.configure(name, c -> c.withRetention(retention)).join().config().retention());
        expect(true, namespace.deleteCursor(name, "billing").join());
    }

    /** More segments than the namespace lists in a stream's own metadata. */
    private static void pages(Namespace namespace) {
        namespace.create("paged", streamConfig()).join();
        StreamWriter writer = namespace.openWriter("paged").join();
        List<String> written = new ArrayList<>();
        for (int n = 0; n < 10; n++) {
            written.add("p" + n);
            writer.append(LogRecord.of("p" + n)).join();
            writer.roll().join();
        }
        writer.seal().join();
        expect(true, namespace.describe("paged").join().segments().size() >= 10);
        expect(written, read(namespace.openReader("paged", StartPosition.head()).join(), 10));
    }

    private static void blocking(Daybook daybook) {
        expect(true, daybook.createIfMissing("blocking"));
        try (LogWriter writer = daybook.openWriter("blocking")) {
            expect(0L, writer.append("hello").firstOffset());
        }
        try (LogReader reader = daybook.openReader("blocking")) {
            expect("hello", reader.next().text());
        }
        expect(List.of("blocking", "direct", "paged", "proxied"), daybook.list(""));
    }

    /** Frozen types. */
    private static void promises(Loop loop) {
        Promise<Integer> promise = loop.promise();
        CompletableFuture<Integer> result = promise.thenApply(n -> n + 1).thenCompose(n -> loop.completed(n * 2));
        loop.execute(() -> promise.complete(1));
        expect(4, result.join());
        Objects.requireNonNull(WriterConfig.DEFAULT.upkeep());
    }

    // Each constructor of each configuration is called below. A shorter one must equal the longest with defaults.

    private static StreamConfig streamConfig() {
        Replication replication = new Replication(3, 3, 2);
        DataSize batch = DataSize.mebibytes(2);
        StreamConfig config = new StreamConfig(
                replication, DigestType.CRC32C, Codec.LZ4, TxidMode.TIMESTAMP, 0, MIB, MINUTE, MIB, batch,
                Retention.FOREVER, false);
        expect(config, new StreamConfig(
                replication, DigestType.CRC32C, Codec.LZ4, TxidMode.TIMESTAMP, 0, MIB, MINUTE, MIB, batch));
        expect(ReaderOptions.DEFAULT, new ReaderOptions(Set.of(), false));
        return config;
    }

    private static ClientConfig clientConfig() {
        ClientConfig.Wire wire = ClientConfig.Wire.V2;
        PlacementConfig random =
                new PlacementConfig(PlacementConfig.Policy.RANDOM, SpreadPlacement.Strictness.PREFER, 2);
        TlsSettings off = new TlsSettings(TlsSettings.OFF.mode(), new TlsConfig(null, null, null, null, false));
        ClientConfig config =
                new ClientConfig(MINUTE, MINUTE, 100, MIB, MIB, MIB, SECOND, SECOND, 8, MIB, wire, random, off);
        expect(config, new ClientConfig(MINUTE, MINUTE, 100, MIB, MIB, MIB, SECOND, SECOND, 8, MIB, wire, random));
        expect(config, new ClientConfig(MINUTE, MINUTE, 100, MIB, MIB, MIB, SECOND, SECOND, 8, MIB, wire));
        return ClientConfig.DEFAULT.withPlacement(config.placement()).withTls(config.tls());
    }

    private static NamespaceConfig namespaceConfig() {
        Duration hour = Duration.ofHours(1);
        WriterConfig writer = new WriterConfig(
                MIB, Duration.ZERO, 2, 8, MIB, MIB, MINUTE, MINUTE, hour, MINUTE, Duration.ofMinutes(10));
        expect(writer, new WriterConfig(MIB, Duration.ZERO, 2, 8, MIB, MIB, MINUTE, MINUTE, hour, MINUTE));
        ReaderConfig reader = new ReaderConfig(MIB, 100, SECOND, SECOND, MINUTE, 5);
        NamespaceConfig config = new NamespaceConfig("/daybook", "default", "old", writer, reader, MINUTE, 4, "");
        expect(config, new NamespaceConfig("/daybook", "default", "old", writer, reader, MINUTE, 4));
        expect(
                config,
                new NamespaceConfig("/daybook", "default", "old", writer, reader, MINUTE).withRecordSegmentsMax(4));
        return config;
    }

    private static void serverConfigurations(MetadataUri uri) {
        Path path = Path.of("unused");
        HostPort bind = new HostPort("127.0.0.1", 0);
        JournalConfig journal = new JournalConfig(path, MIB, MIB, MIB, true, List.of());
        expect(journal, new JournalConfig(path, MIB, MIB, MIB, true));
        StorageConfig storage = new StorageConfig(List.of(path), MIB, MIB, MIB, MIB, MIB, MINUTE, 128);
        expect(storage, new StorageConfig(List.of(path), MIB, MIB, MIB, MIB, MIB, MINUTE));
        expect(new RepairConfig(true, MINUTE, MIB, false), new RepairConfig(true, MINUTE, MIB));
        expect(MINUTE, new GcConfig(MINUTE, MINUTE).every());
        expect(true, new AdminConfig(true, bind, List.of()).on());
        expect(SecurityConfig.OPEN, new SecurityConfig(TlsSettings.OFF, null, null, false));

        DataSize memory = DataSize.mebibytes(64);
        BookieConfig config = new BookieConfig(
                bind, "host", null, MIB, true, false, false, 1, memory, uri, MINUTE, journal, storage, Labels.NONE,
                GcConfig.DEFAULT, RepairConfig.DEFAULT, AdminConfig.DEFAULT, SecurityConfig.OPEN);
        expect(config, new BookieConfig(
                bind, "host", null, MIB, true, false, false, 1, memory, uri, MINUTE, journal, storage, Labels.NONE,
                GcConfig.DEFAULT, RepairConfig.DEFAULT, AdminConfig.DEFAULT));
        expect(config, new BookieConfig(
                bind, "host", null, MIB, true, false, false, 1, memory, uri, MINUTE, journal, storage, Labels.NONE,
                GcConfig.DEFAULT, RepairConfig.DEFAULT));
        expect(config, new BookieConfig(
                bind, "host", null, MIB, true, false, false, 1, memory, uri, MINUTE, journal, storage, Labels.NONE,
                GcConfig.DEFAULT));
        expect(config, new BookieConfig(
                bind, "host", null, MIB, true, false, false, 1, memory, uri, MINUTE, journal, storage, Labels.NONE));

        expect(2, new EmbeddedBookies.Options(2, path, 0, 0, c -> c).bookies());
        expect(2, new EmbeddedBookies.Options(2, path, 0, 0, c -> c, k -> UnaryOperator.identity()).bookies());

        ProxyConfig defaults = ProxyConfig.DEFAULT;
        ProxyConfig proxy = new ProxyConfig(
                bind, "host", Limits.idle(MINUTE), defaults.access(), defaults.tls(), defaults.admin());
        expect(proxy, new ProxyConfig(bind, "host", Limits.idle(MINUTE)));
        expect(proxy, new ProxyConfig(bind, "host", MINUTE));
    }

    private static List<String> read(StreamReader reader, int count) {
        List<String> texts = new ArrayList<>();
        try (reader) {
            while (texts.size() < count) {
                for (ReadRecord record : reader.next().join()) {
                    texts.add(record.text());
                }
            }
        }
        return texts;
    }

    private static void fails(Class<? extends StreamException> expected, CompletableFuture<?> future) {
        try {
            future.join();
        } catch (CompletionException failed) {
            expect(expected, failed.getCause().getClass());
            return;
        }
        throw new AssertionError("expected " + expected.getSimpleName() + " but the call succeeded");
    }

    private static void expect(Object expected, Object actual) {
        if (!expected.equals(actual)) {
            throw new AssertionError("expected " + expected + " but got " + actual);
        }
    }
}
