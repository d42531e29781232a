package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.retention.Janitor;
import io.daybook.stream.Codec;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.Retention;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests truncation, retention and deletion. Readers see the effect immediately, and ledgers are deleted after their
 * deletion delay.
 */
class TruncationTest {
    private static final StreamConfig SMALL_SEGMENTS =
            StreamConfig.DEFAULT.withSegmentSizeMax(DataSize.kibibytes(64)).withCodec(Codec.NONE);

    private final StreamWorld world = new StreamWorld(11);
    private Namespace namespace;
    private StreamWriter writer;

    @BeforeEach
    void write() {
        // A low limit forces old segments into pages.
        world.config = world.config.withRecordSegmentsMax(4);
        namespace = world.process("a");
        world.await(namespace.create("s", SMALL_SEGMENTS));
        writer = world.await(namespace.openWriter("s"));
        // Fills about six segments.
        append(100);
    }

    private void append(int count) {
        for (int i = 0; i < count; i++) {
            world.await(writer.append(LogRecord.of(new byte[4_000])));
        }
    }

    /** Returns the names of the page nodes of the only stream. */
    private List<String> pages() {
        String streams = world.layout().streams();
        String bucket = streams + "/" + world.sim.metadata().children(streams).get(0);
        return world.sim
                .metadata()
                .children(bucket + "/" + world.sim.metadata().children(bucket).get(0));
    }

    @Test
    void deletesPagesWithTheirSegments() {
        append(200);
        int most = pages().size();
        assertThat(most).isGreaterThan(4);
        assertThat(world.readAll(namespace, "s")).hasSize(300);

        StreamInfo.Segment lost =
                world.await(namespace.describe("s")).segments().get(3);
        world.await(namespace.forceClose("s", lost.sequence()));
        assertThat(pages()).hasSize(most);
        assertThat(world.await(world.process("other").describe("s")).segments())
                .filteredOn(segment -> segment.state().equals("LOST"))
                .extracting(StreamInfo.Segment::startOffset)
                .containsExactly(lost.startOffset());

        world.await(namespace.truncate("s", StartPosition.offset(295)));
        assertThat(pages()).isEmpty();
        assertThat(world.readAll(namespace, "s")).hasSize(5);
    }

    private int ledgers() {
        return world.ledgers.ids().size();
    }

    @Test
    void hidesTruncatedRecordsAndDeletesLedgersAfterReadGrace() {
        world.janitor();
        int before = ledgers();

        StreamInfo info = world.await(namespace.truncate("s", StartPosition.offset(50)));

        assertThat(info.head()).isEqualTo(50);
        assertThat(info.segments().get(0).startOffset()).isLessThanOrEqualTo(50);
        assertThat(info.segments().get(0).endOffset()).isGreaterThan(50);
        assertThat(world.readAll(namespace, "s")).extracting(ReadRecord::offset).startsWith(50L);
        assertThatThrownBy(() -> world.await(namespace.openReader("s", StartPosition.offset(49))))
                .isInstanceOfSatisfying(
                        StreamException.OffsetTruncated.class,
                        e -> assertThat(e.actual()).isEqualTo(50));
        world.sim.runFor(Duration.ofMinutes(4));
        assertThat(ledgers()).isEqualTo(before);
        world.sim.runFor(Duration.ofMinutes(3));
        assertThat(ledgers()).isLessThan(before).isEqualTo(info.segments().size());
        append(40);
        assertThat(world.readAll(namespace, "s")).hasSize(90);
    }

    @Test
    void deletesTruncatedOpenSegmentAfterItEnds() {
        world.janitor();
        world.await(namespace.truncate("s", StartPosition.tail()));
        for (int i = 0; i < 2; i++) {
            world.await(writer.roll());
            append(1);
        }

        world.sim.runFor(Duration.ofMinutes(10));

        StreamInfo info = world.await(namespace.describe("s"));
        assertThat(info.segments().get(0).endOffset()).isGreaterThan(info.head());
        assertThat(ledgers()).isEqualTo(info.segments().size());
    }

    @Test
    void rejectsTruncationBeyondTail() {
        assertThatThrownBy(() -> world.await(namespace.truncate("s", StartPosition.offset(101))))
                .isInstanceOf(StreamException.OffsetBeyondTail.class);
        assertThat(world.await(namespace.describe("s")).head()).isZero();
        assertThat(world.await(namespace.truncate("s", StartPosition.tail())).head())
                .isEqualTo(100);
        assertThat(world.await(namespace.truncate("s", StartPosition.offset(3))).head())
                .isEqualTo(100);
        world.await(writer.close());

        StreamWriter next = world.await(namespace.openWriter("s"));
        assertThat(world.await(next.append(LogRecord.of("x"))).firstOffset()).isEqualTo(100);
        assertThat(world.readAll(namespace, "s")).hasSize(1);
    }

    @Test
    void continuesAfterRemainingRecordsWithNextOwner() {
        world.await(namespace.truncate("s", StartPosition.offset(95)));
        world.sim.node("a").kill();

        Namespace other = world.process("b");
        StreamWriter next = world.await(other.openWriter("s", WriterOptions.takingOver()));

        assertThat(world.await(next.append(LogRecord.of("x"))).firstOffset()).isEqualTo(100);
        assertThat(world.readAll(other, "s")).hasSize(6);
    }

    @Test
    void failsOrReportsGapForReaderBehindHead() {
        StreamReader strict = world.await(namespace.openReader("s", StartPosition.head()));
        StreamReader lenient = world.await(
                namespace.openReader("s", StartPosition.head(), ReaderOptions.skipping(Gap.Reason.TRUNCATED)));
        world.await(strict.next(1, 1, Duration.ofSeconds(1)));
        world.await(lenient.next(1, 1, Duration.ofSeconds(1)));
        // Appends far more than the readers prefetch.
        append(4_000);
        world.await(namespace.truncate("s", StartPosition.offset(4_000)));

        long strictly = 1;
        StreamException.OffsetTruncated gone = null;
        while (gone == null) {
            try {
                strictly += world.await(strict.next()).size();
            } catch (StreamException.OffsetTruncated failure) {
                gone = failure;
            }
        }
        assertThat(gone.actual()).isEqualTo(4_000);
        assertThat(strictly).isLessThan(4_000);
        long expected = 1;
        long skipped = 0;
        while (expected < 4_100) {
            Records records = world.await(lenient.next());
            for (Gap gap : records.gaps()) {
                assertThat(gap.from()).isEqualTo(expected);
                assertThat(gap.to()).isEqualTo(4_000);
                skipped++;
                expected = gap.to();
            }
            for (ReadRecord record : records) {
                assertThat(record.offset()).isEqualTo(expected++);
            }
        }
        assertThat(skipped).isEqualTo(1);
    }

    @Test
    void retentionDeletesOldSegments() {
        world.janitor();
        world.await(namespace.configure("s", config -> config.withRetention(Retention.of(Duration.ofHours(1)))));
        world.sim.runFor(Duration.ofMinutes(50));
        assertThat(world.await(namespace.describe("s")).head()).isZero();
        append(1);

        world.sim.runFor(Duration.ofMinutes(20));

        StreamInfo info = world.await(namespace.describe("s"));
        assertThat(info.head()).isBetween(60L, 100L);
        assertThat(world.readAll(namespace, "s")).hasSize((int) (101 - info.head()));
        assertThat(ledgers()).isEqualTo(info.segments().size());
    }

    @Test
    void retentionBySizeKeepsUnreadRecords() {
        world.janitor();
        StreamCursor cursor = world.await(namespace.openCursor("s", "reports", CursorOptions.DEFAULT));
        world.await(cursor.commit(40));
        world.await(namespace.configure(
                "s",
                config -> config.withRetention(
                        Retention.of(DataSize.kibibytes(100)).withUnread(DataSize.bytes(0)))));
        world.sim.runFor(Duration.ofMinutes(5));
        assertThat(world.await(namespace.describe("s")).head()).isBetween(10L, 40L);

        world.await(cursor.commit(100));
        world.sim.runFor(Duration.ofMinutes(5));

        assertThat(world.await(namespace.describe("s")).head()).isGreaterThan(60);
    }

    @Test
    void purgesDeletedStreamCompletely() {
        world.janitor();
        world.await(namespace.openCursor("s", "c", CursorOptions.DEFAULT)).release();
        world.await(namespace.delete("s"));
        world.sim.runFor(Duration.ofMinutes(30));
        assertThat(ledgers()).as("one was fenced").isEqualTo(1);

        world.sim.runFor(Duration.ofMinutes(40));

        assertThat(ledgers()).isZero();
        assertThat(world.sim.metadata().children(world.layout().trashDirectory()))
                .isEmpty();
        String bucket = world.sim.metadata().children(world.layout().streams()).get(0);
        assertThat(world.sim.metadata().children(world.layout().streams() + "/" + bucket))
                .isEmpty();
    }

    @Test
    void purgesStreamDeletedShortlyAfterTakeover() {
        world.janitor();
        while (world.await(namespace.describe("s")).segments().stream()
                .noneMatch(segment -> segment.state().equals("NEXT"))) {
            append(1);
        }
        Namespace other = world.process("b");
        StreamWriter next = world.await(other.openWriter("s", WriterOptions.takingOver()));
        world.await(next.append(LogRecord.of("x")));
        world.sim.runFor(Duration.ofMinutes(30));
        world.await(other.delete("s"));

        world.sim.runFor(Duration.ofHours(2));

        assertThat(ledgers()).isZero();
        assertThat(world.sim.metadata().children(world.layout().trashDirectory()))
                .isEmpty();
    }

    @Test
    void failsOverToStandbyJanitor() {
        Janitor first = world.janitor();
        world.sim.runFor(Duration.ofMinutes(1));
        world.janitor();
        first.close();
        int before = ledgers();
        world.await(namespace.truncate("s", StartPosition.tail()));

        world.sim.runFor(Duration.ofMinutes(8));

        assertThat(ledgers()).isLessThan(before);
    }

    @Test
    void keepsOtherSegmentsIntactWhenOneIsLost() {
        world.await(namespace.create(
                "lossy",
                StreamConfig.DEFAULT.withSegmentSizeMax(DataSize.kibibytes(64)).withCodec(Codec.NONE)));
        StreamWriter writer = world.await(namespace.openWriter("lossy"));
        for (int i = 0; i < 60; i++) {
            world.await(writer.append(LogRecord.of(new byte[3_000])));
        }
        StreamInfo.Segment lost =
                world.await(namespace.describe("lossy")).segments().get(0);

        world.await(namespace.forceClose("lossy", lost.sequence()));

        assertThat(world.await(writer.append(LogRecord.of("next"))).firstOffset())
                .isEqualTo(60);
        StreamReader reader = world.await(
                namespace.openReader("lossy", StartPosition.head(), ReaderOptions.skipping(Gap.Reason.LOST)));
        long next = lost.endOffset();
        while (next < 61) {
            for (ReadRecord record : world.await(reader.next())) {
                assertThat(record.offset()).isEqualTo(next++);
            }
        }
        world.janitor();
        world.await(namespace.truncate("lossy", StartPosition.offset(lost.endOffset())));
        world.sim.runFor(Duration.ofHours(2));
        assertThat(world.ledgers.ids()).doesNotContain(lost.ledger());
    }
}
