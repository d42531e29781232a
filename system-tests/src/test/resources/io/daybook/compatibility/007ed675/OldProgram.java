import io.daybook.base.config.DataSize;
import io.daybook.base.tls.TlsConfig;
import io.daybook.bookie.gc.GcConfig;
import io.daybook.bookie.journal.JournalConfig;
import io.daybook.bookie.repair.RepairConfig;
import io.daybook.bookie.server.AdminConfig;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.bookie.server.SecurityConfig;
import io.daybook.bookie.storage.StorageConfig;
import io.daybook.ledger.BlockingLedgerWriter;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.LedgerClients;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.placement.PlacementConfig;
import io.daybook.namespace.ConsumerOptions;
import io.daybook.namespace.CursorReader;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.proxy.client.ProxyClientConfig;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.reader.ReaderConfig;
import io.daybook.stream.writer.WriterConfig;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The source of program.jar, which is compiled against the jars of 007ed675 and uses the API added since b5f88e7. Its
 * arguments are the metadata URI of a cluster with three bookies and the URI of a proxy of that cluster. It throws an
 * error if any behaviour differs.
 */
public final class OldProgram {
    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final DataSize MIB = DataSize.mebibytes(1);

    public static void main(String[] args) {
        builders(MetadataUri.parse(args[0]));
        ledgers(args[0]);
        for (int i = 0; i < 2; i++) {
            String name = "007ed675-" + i;
            try (Daybook daybook = Daybook.connect(args[i]);
                    Namespace namespace = Daybook.connectAsync(args[i], Map.of()).join()) {
                write(daybook, name);
                consume(daybook, namespace, name);
                administer(daybook, name);
            }
        }
    }

    private static void ledgers(String uri) {
        try (LedgerClient client = LedgerClients.connect(uri).join()) {
            LedgerWriter writer = client.create(LedgerOptions.ORDERED.withStopOnRefusal(true)).join();
            expect(0L, writer.append(new byte[] {0}).join());
            expect(1L, writer.append(ByteBuffer.wrap(new byte[] {1})).join());
            try (BlockingLedgerWriter blocking = writer.blocking()) {
                expect(2L, blocking.append(new byte[] {2}));
                expect(writer.ledger(), blocking.ledger());
            }
            try (LedgerReader reader = client.openAndRecover(writer.ledger(), OpenOptions.DEFAULT).join()) {
                expect((byte) 2, reader.readBytes(0, 2).join().get(2)[0]);
                expect((byte) 1, reader.pollBytes(1, 1, MINUTE).join().get(0)[0]);
            }
        }
    }

    /** Event times, headers without a value, and the methods of the blocking writer. */
    private static void write(Daybook daybook, String name) {
        StreamConfig config = StreamConfig.builder().eventTimes(true).codec(Codec.LZ4).build();
        expect(true, daybook.createIfMissing(name, config));
        expect(false, daybook.createIfMissing(name, config));
        try (LogWriter writer = daybook.openWriter(name, WriterOptions.ORDERED)) {
            RecordHeader flag = RecordHeader.withoutValue(new byte[] {'f'});
            for (int n = 0; n < 4; n++) {
                writer.appendAsync(LogRecord.of("r" + n).withEventTime(1000L * n).withHeader(flag));
            }
            writer.flush();
            expect(4L, writer.barrier());
            expect(4L, writer.committedTail());
            expect(daybook.describe(name).id(), writer.stream());
        }
        ProducerSequence next = ProducerSequence.ofRecords(7, 0, 0).next(3);
        expect(new ProducerSequence(7, 0, 3, true), next);
    }

    private static void consume(Daybook daybook, Namespace namespace, String name) {
        ConsumerOptions options = ConsumerOptions.DEFAULT.withAutoCommit(false).withStart(StartPosition.eventTime(1500));
        try (LogReader reader = daybook.openReader(name, "billing", options)) {
            ReadRecord record = reader.next();
            expect("r2", record.text());
            expect(2000L, record.eventTimeOrTimestamp());
            expect(false, record.content().headers().get(0).hasValue());
            reader.commitAsync().join();
        }
        CursorReader reader = namespace.openReader(name, "billing", options).join();
        expect("r3", reader.next().join().records().get(0).text());
        reader.commit().join();
        reader.release().join();
        expect(4L, daybook.cursors(name).get(0).offset());
    }

    private static void administer(Daybook daybook, String name) {
        LogStream stream = daybook.open(name);
        expect(true, stream.deleteCursor("billing").join());
        expect(List.of(), stream.cursors().join());
        expect(2L, stream.truncate(StartPosition.offset(2)).join().head());
        stream.configure(config -> config.toBuilder().codec(Codec.NONE).build()).join();
        expect(Codec.NONE, daybook.describe(name).config().codec());
        stream.rename(name + "-old").join();
        expect(true, daybook.namespace().seal(name + "-old").join().sealed());
        daybook.open(name + "-old").delete().join();
        expect(List.of(), daybook.list(name));
    }

    private static void builders(MetadataUri uri) {
        Path directory = Path.of("unused");
        BookieConfig bookie = BookieConfig.builder(directory, uri)
                .journal(JournalConfig.builder(directory.resolve("journal")).direct(false).build())
                .storage(StorageConfig.builder(List.of(directory.resolve("data")), DataSize.mebibytes(64)).build())
                .gc(GcConfig.builder().every(MINUTE).build())
                .repair(RepairConfig.builder().lostAfter(MINUTE).build())
                .admin(AdminConfig.builder().on(false).build())
                .security(SecurityConfig.builder().unsafePlaintext(true).build())
                .build();
        expect(bookie, bookie.toBuilder().build());
        expect(MINUTE, bookie.gc().every());

        ClientConfig client = ClientConfig.builder()
                .loops(1)
                .sessionTimeout(MINUTE)
                .placement(PlacementConfig.builder().build())
                .build();
        expect(MINUTE, client.toBuilder().build().sessionTimeout());

        NamespaceConfig namespace = NamespaceConfig.builder()
                .reader(ReaderConfig.builder().readAheadSize(MIB).build())
                .writer(WriterConfig.builder().readGrace(MINUTE).build())
                .build();
        expect(MIB, namespace.toBuilder().build().reader().readAheadSize());

        TlsConfig tls = TlsConfig.builder().authorities(directory.resolve("ca.pem")).build();
        expect(MINUTE, ProxyClientConfig.builder().tls(tls).retryTimeout(MINUTE).build().retryTimeout());
    }

    private static void expect(Object expected, Object actual) {
        if (!expected.equals(actual)) {
            throw new AssertionError("expected " + expected + " but got " + actual);
        }
    }
}
