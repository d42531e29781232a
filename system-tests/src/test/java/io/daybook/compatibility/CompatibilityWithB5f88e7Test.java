package io.daybook.compatibility;

import static io.daybook.compatibility.Fixture.read;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Loop;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.Cluster;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.access.AccessStore;
import io.daybook.namespace.access.Permission;
import io.daybook.namespace.access.StreamRules;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.Codec;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.Retention;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs a program compiled against b5f88e7, and opens a data directory written by it. The fixtures and their sources are
 * in the resource directory {@code b5f88e7}; see docs/internals/changing-the-api.md.
 */
@Timeout(120)
final class CompatibilityWithB5f88e7Test {
    private static final NamespaceLayout LAYOUT = NamespaceLayout.of("/daybook", "default");

    @TempDir
    Path directory;

    @Test
    void runsProgramCompiledAgainstOldApi() throws Exception {
        Fixture.runProgram("b5f88e7");
    }

    @Test
    void readsOldDataAndAcceptsNewWrites() throws Exception {
        Fixture fixture = Fixture.unpack("b5f88e7", directory);
        assertThat(fixture.contents("bookie-0/data/entries"))
                .contains("flushed-4")
                .doesNotContain("journaled-");
        assertThat(fixture.contents("bookie-0/journal")).contains("journaled-4");

        try (EmbeddedBookies bookies = fixture.start();
                Cluster cluster =
                        Cluster.open(bookies.uri(), ClientConfig.DEFAULT).join();
                LedgerClient ledgers = cluster.openLedgers().join();
                Namespace namespace = fixture.openAsWritten(cluster, ledgers)) {
            assertThat(namespace.list("").join()).containsExactly("archive/sealed", "orders", "paged");
            checkDefaults(namespace);
            checkPagesAndTruncation(namespace, cluster);
            checkOldFormatIsKept(namespace, cluster);
            checkProducersAndFence(namespace);
            checkCursors(namespace);
            checkSealedStream(namespace);
            checkAccessRules(cluster);
            checkCompaction(namespace, cluster);
        }
    }

    /** No old record is removed: those of "paged" have no key, and "archive/sealed" has only one. */
    private static void checkCompaction(Namespace namespace, Cluster cluster) {
        StreamWriter writer = namespace.openWriter("paged").join();
        LogRecord keyed = LogRecord.of("new").withKey(new byte[1]);
        long replaced = writer.append(List.of(keyed, keyed), AppendOptions.DEFAULT)
                .join()
                .firstOffset();
        writer.close().join();

        Fixture.checkCompaction(cluster.uri(), "paged", offset -> offset != replaced);
        Fixture.checkCompaction(cluster.uri(), "archive/sealed", offset -> true);
    }

    private static void checkDefaults(Namespace namespace) {
        StreamConfig defaults = namespace.defaults().join();

        assertThat(defaults.replication()).isEqualTo(new Replication(1, 1, 1));
        assertThat(defaults.codec()).isEqualTo(Codec.NONE);
        assertThat(defaults.segmentAgeMax()).isEqualTo(Duration.ofDays(3650));
        assertThat(namespace.describe("orders").join().config())
                .isEqualTo(defaults.withRetention(
                        Retention.of(DataSize.gibibytes(1)).withUnread(DataSize.gibibytes(2))));
    }

    private static void checkPagesAndTruncation(Namespace namespace, Cluster cluster) {
        StreamInfo info = namespace.describe("paged").join();
        assertThat(cluster.store()
                        .children(LAYOUT.stream(info.id()), cluster.loops().of(0))
                        .join())
                .as("pages")
                .hasSizeGreaterThan(1);
        assertThat(info.head()).isEqualTo(7);
        assertThat(info.tail()).isEqualTo(60);
        assertThat(info.segments())
                .extracting(StreamInfo.Segment::startOffset)
                .containsExactly(5L, 10L, 15L, 20L, 25L, 30L, 35L, 40L, 45L, 50L, 55L);
        assertThatThrownBy(() ->
                        namespace.openReader("paged", StartPosition.offset(6)).join())
                .hasCauseInstanceOf(StreamException.OffsetTruncated.class);

        StreamWriter writer = namespace.openWriter("paged").join();
        assertThat(writer.append(LogRecord.of("paged-60")).join().firstOffset()).isEqualTo(60);
        writer.close().join();
        assertThat(read(namespace, "paged", StartPosition.head(), 54))
                .extracting(ReadRecord::text)
                .isEqualTo(texts("paged-", 7, 61));

        assertThat(namespace.truncate("paged", StartPosition.offset(33)).join().head())
                .isEqualTo(33);
        assertThat(read(namespace, "paged", StartPosition.head(), 28))
                .extracting(ReadRecord::text)
                .isEqualTo(texts("paged-", 33, 61));
    }

    /** After appends and a truncation by this release, the earlier release must still be able to open the stream. */
    private static void checkOldFormatIsKept(Namespace namespace, Cluster cluster) {
        StreamWriter writer = namespace.openWriter("paged").join();
        assertThatThrownBy(() ->
                        writer.append(LogRecord.of("timed").withEventTime(1)).join())
                .hasCauseInstanceOf(StreamException.Invalid.class);
        writer.close().join();
        assertThat(read(namespace, "paged", StartPosition.eventTime(1), 1)
                        .get(0)
                        .offset())
                .isEqualTo(33);

        assertThat(Fixture.metadataFormat(cluster, writer.stream())).isEqualTo(2);
        assertThat(Fixture.batchHeader(namespace, "paged", 60).eventTimes()).isFalse();
    }

    /** One producer wrote to a closed segment, the other to the segment that was open when the bookie crashed. */
    private static void checkProducersAndFence(Namespace namespace) {
        StreamWriter writer = namespace.openWriter("orders").join();

        assertThat(writer.lastSequence(ProducerSequence.idOf("till")).join()).isEqualTo(4);
        assertThat(writer.lastSequence(ProducerSequence.idOf("shop")).join()).isEqualTo(4);
        assertThat(produce(writer, "till", 1, 4).duplicate()).isTrue();
        assertThat(produce(writer, "shop", 0, 4).duplicate()).isTrue();
        assertThatThrownBy(() -> produce(writer, "till", 0, 5))
                .hasCauseInstanceOf(StreamException.ProducerFenced.class);
        assertThatThrownBy(() -> writer.fence(6).join()).hasCauseInstanceOf(StreamException.FenceRejected.class);
        assertThat(produce(writer, "till", 1, 5).firstOffset()).isEqualTo(10);
        writer.close().join();

        assertThat(read(namespace, "orders", StartPosition.head(), 11))
                .extracting(ReadRecord::text)
                .isEqualTo(Stream.of(texts("flushed-", 0, 5), texts("journaled-", 0, 5), List.of("new"))
                        .flatMap(List::stream)
                        .toList());
    }

    private static void checkCursors(Namespace namespace) {
        assertThat(namespace.cursors("orders").join())
                .extracting(CursorInfo::name, CursorInfo::offset, CursorInfo::kept)
                .containsExactly(tuple("audit", 1L, false), tuple("billing", 3L, true));
        assertThat(read(namespace, "orders", StartPosition.cursor("billing"), 1)
                        .get(0)
                        .text())
                .isEqualTo("flushed-3");

        StreamCursor cursor =
                namespace.openCursor("orders", "billing", CursorOptions.DEFAULT).join();
        assertThat(cursor.offset()).isEqualTo(3);
        cursor.commit(8).join();
        cursor.release().join();
        assertThat(read(namespace, "orders", StartPosition.cursor("billing"), 1)
                        .get(0)
                        .text())
                .isEqualTo("journaled-3");
    }

    private static void checkSealedStream(Namespace namespace) {
        ReadRecord record =
                read(namespace, "archive/sealed", StartPosition.txid(42), 1).get(0);

        assertThat(record.offset()).isEqualTo(1000);
        assertThat(record.txid()).isEqualTo(42);
        assertThat(record.text()).isEqualTo("compressible ".repeat(1000));
        assertThat(record.content().key()).asString(UTF_8).isEqualTo("key");
        assertThat(record.content().headers()).containsExactly(RecordHeader.of("type", "text"));
        assertThatThrownBy(() -> namespace.openWriter("archive/sealed").join())
                .hasCauseInstanceOf(StreamException.SealedStream.class);
    }

    private static void checkAccessRules(Cluster cluster) {
        Loop loop = cluster.loops().of(0);
        AccessStore access = new AccessStore(cluster.store(), LAYOUT, loop);
        StreamRules rules = access.read().join();

        assertThat(rules.rules())
                .containsExactlyInAnyOrder(
                        new StreamRules.Rule("alice", "orders", Set.of(Permission.APPEND, Permission.READ)),
                        new StreamRules.Rule("*", "archive", Set.of(Permission.READ)));
        assertThat(rules.revoked())
                .containsExactlyInAnyOrder(
                        new StreamRules.Revoked("token-1", "", 1_000), new StreamRules.Revoked("", "bob", 2_000));
        assertThat(access.proxyKey(new byte[32]).join()).asString(UTF_8).isEqualTo("the proxy key of a test fixture.");
    }

    private static AppendResult produce(StreamWriter writer, String producer, int epoch, long sequence) {
        ProducerSequence number = new ProducerSequence(ProducerSequence.idOf(producer), epoch, sequence);
        return writer.append(List.of(LogRecord.of("new")), AppendOptions.DEFAULT.withProducer(number))
                .join();
    }

    private static List<String> texts(String prefix, int from, int to) {
        return IntStream.range(from, to).mapToObj(n -> prefix + n).toList();
    }
}
