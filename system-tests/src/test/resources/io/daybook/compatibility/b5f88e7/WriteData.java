import io.daybook.base.config.DataSize;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.bookie.storage.StorageConfig;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.Cluster;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.access.AccessStore;
import io.daybook.namespace.access.Permission;
import io.daybook.namespace.access.StreamRules;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.namespace.client.Namespaces;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.Codec;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.Retention;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.TxidMode;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/** Writes the contents of data.zip into the directory given as its argument. It runs on the jars of b5f88e7. */
public final class WriteData {
    private static final StreamConfig DEFAULTS = StreamConfig.DEFAULT
            .withReplication(new Replication(1, 1, 1))
            .withCodec(Codec.NONE)
            .withSegmentAgeMax(Duration.ofDays(3650));

    public static void main(String[] args) {
        EmbeddedBookies.Options options = EmbeddedBookies.Options.of(1).in(Path.of(args[0]));

        // A graceful shutdown flushes these entries to entry logs.
        try (EmbeddedBookies cluster = EmbeddedBookies.start(options.tuned(WriteData::small));
                Namespace namespace = connect(cluster)) {
            namespace.setDefaults(DEFAULTS).join();
            paged(namespace);
            orders(namespace);
            sealed(namespace);
            namespace.create("deleted").join();
            append(namespace, "deleted", "gone");
            namespace.delete("deleted").join();
            access(cluster);
        }

        // A crash leaves these entries in the journal only, in a segment that is still open.
        try (EmbeddedBookies cluster = EmbeddedBookies.start(options.tuned(WriteData::small))) {
            try (Namespace namespace = connect(cluster)) {
                StreamWriter writer = namespace.openWriter("orders").join();
                for (int sequence = 0; sequence < 5; sequence++) {
                    produce(writer, "shop", 0, sequence, "journaled-" + sequence);
                }
                writer.abort();
            }
            cluster.crash(0);
        }
    }

    /** Twelve segments of five records, most of them listed in pages, truncated within the second segment. */
    private static void paged(Namespace namespace) {
        namespace.create("paged").join();
        StreamWriter writer = namespace.openWriter("paged").join();
        for (int offset = 0; offset < 60; offset++) {
            if (offset > 0 && offset % 5 == 0) {
                writer.roll().join();
            }
            writer.append(LogRecord.of("paged-" + offset)).join();
        }
        writer.close().join();
        namespace.truncate("paged", StartPosition.offset(7)).join();
    }

    /** A producer in its second epoch, a fence, a retention policy and two cursors. */
    private static void orders(Namespace namespace) {
        Retention retention = Retention.of(DataSize.gibibytes(1)).withUnread(DataSize.gibibytes(2));
        namespace.create("orders", DEFAULTS.withRetention(retention)).join();
        StreamWriter writer = namespace.openWriter("orders").join();
        for (int sequence = 0; sequence < 5; sequence++) {
            produce(writer, "till", 1, sequence, "flushed-" + sequence);
        }
        writer.fence(7).join();
        writer.close().join();
        commit(namespace, "billing", CursorOptions.DEFAULT, 3);
        commit(namespace, "audit", CursorOptions.DEFAULT.withKept(false), 1);
    }

    /** A renamed and sealed stream with one compressed record that has a key, a header and a transaction id. */
    private static void sealed(Namespace namespace) {
        StreamConfig config = DEFAULTS.withCodec(Codec.LZ4).withTxidMode(TxidMode.APPLICATION).withInitialOffset(1000);
        namespace.create("draft", config).join();
        StreamWriter writer = namespace.openWriter("draft").join();
        writer.append(LogRecord.of("compressible ".repeat(1000))
                        .withKey("key".getBytes(StandardCharsets.UTF_8))
                        .withHeader(RecordHeader.of("type", "text"))
                        .withTxid(42))
                .join();
        writer.seal().join();
        namespace.rename("draft", "archive/sealed").join();
    }

    private static void access(EmbeddedBookies bookies) {
        try (Cluster cluster = Cluster.open(bookies.uri(), ClientConfig.DEFAULT).join()) {
            AccessStore access =
                    new AccessStore(cluster.store(), NamespaceLayout.of("/daybook", "default"), cluster.loops().of(0));
            access.allow(new StreamRules.Rule("alice", "orders", Set.of(Permission.APPEND, Permission.READ))).join();
            access.allow(new StreamRules.Rule("*", "archive", Set.of(Permission.READ))).join();
            access.revoke(new StreamRules.Revoked("token-1", "", 1_000)).join();
            access.revoke(new StreamRules.Revoked("", "bob", 2_000)).join();
            access.proxyKey("the proxy key of a test fixture.".getBytes(StandardCharsets.UTF_8)).join();
        }
    }

    private static void produce(StreamWriter writer, String producer, int epoch, long sequence, String text) {
        ProducerSequence number = new ProducerSequence(ProducerSequence.idOf(producer), epoch, sequence);
        writer.append(List.of(LogRecord.of(text)), AppendOptions.DEFAULT.withProducer(number)).join();
    }

    private static void append(Namespace namespace, String stream, String text) {
        StreamWriter writer = namespace.openWriter(stream).join();
        writer.append(LogRecord.of(text)).join();
        writer.close().join();
    }

    private static void commit(Namespace namespace, String name, CursorOptions options, long offset) {
        StreamCursor cursor = namespace.openCursor("orders", name, options).join();
        cursor.commit(offset).join();
        cursor.release().join();
    }

    private static Namespace connect(EmbeddedBookies cluster) {
        NamespaceConfig config = NamespaceConfig.DEFAULT.withAddress("fixture").withRecordSegmentsMax(4);
        return Namespaces.connect(cluster.uri().toString(), config).join();
    }

    /** Small journal files, and no periodic flush. */
    private static BookieConfig small(BookieConfig c) {
        StorageConfig s = c.storage();
        StorageConfig storage = new StorageConfig(
                s.directories(), s.writeCache(), s.readCache(), s.readAhead(), s.indexCache(), s.fileSizeMax(),
                Duration.ofHours(1));
        return new BookieConfig(
                c.bind(), c.advertised(), new BookieId("first"), c.frameSizeMax(), c.firstTouchCheck(), c.readOnly(),
                c.lossAccepted(), c.loops(), c.memory(), c.metadata(), c.sessionTimeout(),
                c.journal().withFileSizeMax(DataSize.mebibytes(1)), storage, c.labels());
    }
}
