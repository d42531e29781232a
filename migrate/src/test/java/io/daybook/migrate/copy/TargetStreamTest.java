package io.daybook.migrate.copy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Awaiting;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.Cluster;
import io.daybook.migrate.source.Dlsn;
import io.daybook.migrate.source.SourceLog;
import io.daybook.migrate.source.SourceRecord;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.SharedCluster;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.namespace.client.Namespaces;
import io.daybook.namespace.retention.Janitor;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the stream's side of a copy on a real cluster. Record N has the DLSN 1:2N:0, so there are gaps between DLSNs.
 */
class TargetStreamTest {
    private static final String ORIGIN = "distributedlog://source/logs/a";

    private final NamespaceConfig namespace = SharedCluster.newNamespace().withAddress(Migration.OWNER_NAME);
    private final Namespace streams =
            Namespaces.connect(SharedCluster.uri().toString(), namespace).join();
    private final LogStream stream = streams.create(
                    "a", CopyState.newConfig(StreamConfig.DEFAULT, ORIGIN, Dlsn.INITIAL))
            .join();

    @AfterEach
    void close() {
        streams.close();
    }

    @Test
    void omitsTheRecordsThatAnotherCopierHasStored() {
        TargetStream first = new TargetStream(stream, ORIGIN);
        TargetStream second = new TargetStream(stream, ORIGIN);
        append(first, 0, 10);

        assertThat(append(second, 0, 15)).isEqualTo(5);
        assertThatThrownBy(() -> append(first, 10, 20)).hasCauseInstanceOf(StreamException.OwnershipLost.class);
        second.release();
        assertThat(stream.tail().join()).isEqualTo(15);
    }

    @Test
    void completesATruncationThatWasInterruptedAndResumesTheEmptyStream() {
        copyOf(10).advance(CopyState.HEAD, new CopyMark(10, dlsn(12)));

        new TargetStream(stream, ORIGIN).truncate(dlsn(12));

        assertThat(stream.describe().join().head()).isEqualTo(10);
        assertThat(append(new TargetStream(stream, ORIGIN), 0, 15)).isEqualTo(3);
    }

    @Test
    void translatesPositionsAtAndBetweenRecords() {
        copyOf(10_000).truncate(dlsn(5));
        StreamWriter application = stream.openWriter(WriterOptions.ORDERED).join();
        application.append(LogRecord.of("new").withTxid(10_000)).join();
        application.close().join();

        for (int offset : List.of(5, 2052, 2053, 7777, 9999)) {
            assertThat(DlsnSearch.translate(stream, dlsn(offset))).isEqualTo(offset);
            assertThat(DlsnSearch.translate(stream, dlsn(offset).next())).isEqualTo(offset + 1);
        }
        assertThatThrownBy(() -> DlsnSearch.translate(stream, dlsn(4))).hasMessageContaining("is truncated");
        assertThatThrownBy(() -> DlsnSearch.translate(stream, dlsn(10_000)))
                .hasMessageContainingAll("has not been copied", "that the log is cut over");
    }

    @Test
    void translatesPositionsAfterTheApplicationsRecordsWereCompacted() {
        copyOf(5000);
        stream.configure(config -> config.withCompaction(CompactionPolicy.ON.withDirtyRatio(0)))
                .join();
        StreamWriter application = stream.openWriter(WriterOptions.ORDERED).join();
        LogRecord update = LogRecord.of("new").withKey(new byte[1]).withTxid(5000);
        application
                .append(Collections.nCopies(10_000, update), AppendOptions.DEFAULT)
                .join();
        application.close().join();
        try (Cluster cluster =
                        Cluster.open(SharedCluster.uri(), ClientConfig.DEFAULT).join();
                LedgerClient ledgers = cluster.openLedgers().join();
                Janitor janitor =
                        Namespaces.lookAfter(namespace, cluster, ledgers).join()) {
            janitor.start();
            Awaiting.until(
                    "the stream is compacted",
                    () -> Objects.requireNonNull(stream.describe().join().compaction())
                                    .cleanOffset()
                            == 15_000);
        }

        assertThat(DlsnSearch.translate(stream, dlsn(3000))).isEqualTo(3000);
        assertThat(DlsnSearch.translate(stream, dlsn(4999).next())).isEqualTo(5000);
    }

    @Test
    void changesNothingAfterAnotherCopierHasCutOver() {
        TargetStream late = copyOf(10);
        new TargetStream(stream, ORIGIN).advance(CopyState.CUTOVER, late.end());

        new CursorCopy()
                .update(new SourceLog(List.of(), Map.of("reader", dlsn(3)), false, ""), late, true, warning -> {});

        assertThatThrownBy(() -> append(late, 10, 11)).hasMessageContaining("has cut the log over");
        assertThat(stream.cursors().join()).isEmpty();
    }

    @Test
    void rewindsACursorOnlyIfThatIsAllowed() {
        TargetStream target = copyOf(10);
        stream.moveCursor("reader", 7, false, false).join();
        SourceLog log = new SourceLog(List.of(), Map.of("reader", dlsn(3)), false, "");

        new CursorCopy().update(log, target, false, warning -> {});
        assertThat(stream.cursors().join().get(0).offset()).isEqualTo(7);
        new CursorCopy().update(log, target, true, warning -> {});
        assertThat(stream.cursors().join().get(0).offset()).isEqualTo(3);
    }

    @Test
    void failsPermanentlyOnlyIfTheStreamWasKnownToBeSealed() {
        TargetStream unaware = copyOf(10);
        copyOf(11).seal();
        unaware.truncate(dlsn(5));

        assertThatThrownBy(() -> append(unaware, 10, 11)).hasCauseInstanceOf(StreamException.SealedStream.class);
        assertThat(unaware.acknowledgedOffset()).isEqualTo(10);
        assertThatThrownBy(() -> append(new TargetStream(stream, ORIGIN), 11, 12))
                .isInstanceOf(CopyException.class);
    }

    @Test
    void refusesTheCopyOfAnotherLog() {
        assertThatThrownBy(() -> new TargetStream(stream, ORIGIN + "b")).hasMessageContainingAll(ORIGIN, "--prefix");
    }

    @Test
    void doesNotTakeAnAcceptedLossForAHole() {
        copyOf(10);
        stream.acceptLoss(1).join();

        assertThatThrownBy(() -> StoredRange.first(stream, 0, 10)).isInstanceOf(StreamException.DataLost.class);
    }

    private TargetStream copyOf(int records) {
        TargetStream target = new TargetStream(stream, ORIGIN);
        append(target, 0, records);
        target.release();
        return target;
    }

    private static int append(TargetStream target, int from, int to) {
        int appended = target.append(
                IntStream.range(from, to)
                        .mapToObj(i -> new SourceRecord(dlsn(i), i, new byte[1]))
                        .toList(),
                raised -> {});
        target.flush();
        return appended;
    }

    private static Dlsn dlsn(long number) {
        return new Dlsn(1, 2 * number, 0);
    }
}
