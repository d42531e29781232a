package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.ledger.LedgerId;
import io.daybook.namespace.Namespace;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.SegmentInfo.State;
import io.daybook.stream.metadata.StreamMetadata;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * Tests that a waiting reader follows the stream's current metadata, regardless of the segment it was reading and the
 * state of that segment's ledger.
 */
class ReaderFollowsMetadataTest {
    // Much shorter than the timeout of any poll or periodic check.
    private static final Duration SOON = Duration.ofSeconds(2);

    private StreamWorld world = new StreamWorld(1);
    private Namespace reading = world.process("reader");

    @Test
    void leavesAPreparedSegmentThatACloseHasRemoved() {
        for (long seed = 1; seed <= 20; seed++) {
            // The seed decides whether the reader has reached the prepared segment before the close.
            world = new StreamWorld(seed);
            reading = world.process("reader");
            closeBesideAReader();
        }
    }

    private void closeBesideAReader() {
        world.await(reading.create(
                "s",
                StreamConfig.DEFAULT.withSegmentSizeMax(DataSize.kibibytes(64)).withCodec(Codec.NONE)));
        StreamWriter first = world.await(world.process("a").openWriter("s"));
        for (int i = 0; i < 10; i++) {
            world.await(first.append(LogRecord.of(new byte[4_000])));
        }
        world.world.runFor(SOON);
        StreamReader reader = world.await(reading.openReader("s", StartPosition.tail()));
        CompletableFuture<Records> next = reader.next();
        world.world.runFor(SOON);
        assertThat(world.await(reading.describe("s")).segments()).hasSize(2);

        world.await(first.close());
        world.world.runFor(SOON);
        assertThat(world.ledgers.openReaders()).isZero();
        StreamWriter second = world.await(world.process("b").openWriter("s"));
        world.await(second.append(LogRecord.of("after")));

        assertThat(soon(next).records()).extracting(ReadRecord::text).containsExactly("after");
        reader.close();
    }

    @Test
    void reportsImmediatelyThatTheAwaitedSegmentIsLost() {
        LogStream stream = world.await(reading.create("s", StreamConfig.DEFAULT));
        StreamWriter writer = world.await(world.process("a").openWriter("s"));
        world.await(writer.append(LogRecord.of("one")));
        StreamReader reader = world.await(reading.openReader("s", StartPosition.tail()));
        CompletableFuture<Records> next = reader.next();
        world.world.runFor(SOON);
        world.world.node("a").kill();

        world.rewrite(
                stream.id(), record -> changed(record, ended(record.segments().get(0), State.LOST, 1L << 32, -1)));

        assertThatThrownBy(() -> soon(next)).isInstanceOf(StreamException.DataLost.class);
        assertThatThrownBy(() -> soon(reader.next())).isInstanceOf(StreamException.DataLost.class);
        assertThat(reader.offset()).isEqualTo(1);
    }

    @Test
    void reportsASegmentThatIsShorterThanItsMetadataSays() {
        LogStream stream = world.await(reading.create("s", StreamConfig.DEFAULT));
        StreamWriter writer = world.await(world.process("a").openWriter("s"));
        world.await(writer.append(LogRecord.of("one")));
        StreamReader reader = world.await(reading.openReader("s", StartPosition.head()));
        world.await(reader.next());
        world.world.node("a").kill();

        world.rewrite(
                stream.id(), record -> changed(record, ended(record.segments().get(0), State.CLOSED, 5, 1)));

        assertThatThrownBy(() -> soon(reader.next())).isInstanceOf(StreamException.DataLost.class);
        assertThat(reader.offset()).isEqualTo(1);
    }

    @Test
    void readsASegmentToItsRecordedEndThoughItsLedgerWasNeverClosed() {
        LogStream stream = world.await(reading.create("s", StreamConfig.DEFAULT));
        StreamWriter writer = world.await(world.process("a").openWriter("s"));
        world.await(writer.append(LogRecord.of("one")));
        world.world.runFor(SOON);
        StreamReader reader = world.await(reading.openReader("s", StartPosition.tail()));
        CompletableFuture<Records> next = reader.next();
        world.ledgers.holdAcks(true);
        // This append reaches the bookies, but its LAC is never announced.
        writer.append(LogRecord.of("two"));
        world.world.runFor(SOON);
        world.world.node("a").kill();
        assertThat(next).isNotDone();

        world.rewrite(
                stream.id(), record -> changed(record, ended(record.segments().get(0), State.CLOSED, 2, 2)));

        assertThat(soon(next).records()).extracting(ReadRecord::text).containsExactly("two");
    }

    @Test
    void aRecreatedStreamIsADifferentStream() {
        world.await(reading.create("s", StreamConfig.DEFAULT));
        StreamWriter writer = world.await(world.process("a").openWriter("s"));
        world.await(writer.append(LogRecord.of("old")));
        LogStream old = world.await(reading.open("s"));
        StreamReader reader = world.await(old.openReader(StartPosition.tail()));
        CompletableFuture<Records> next = reader.next();
        world.world.runFor(SOON);

        world.await(reading.delete("s"));
        world.await(reading.create("s", StreamConfig.DEFAULT));
        StreamWriter anew = world.await(world.process("b").openWriter("s"));
        world.await(anew.append(LogRecord.of("new")));
        world.await(anew.append(LogRecord.of("newer")));

        assertThatThrownBy(() -> soon(next)).isInstanceOf(StreamException.Deleted.class);
        assertThatThrownBy(() -> soon(reader.next())).isInstanceOf(StreamException.Deleted.class);
        assertThatThrownBy(() -> soon(old.tail())).isInstanceOf(StreamException.Deleted.class);
        assertThat(world.ledgers.openReaders()).isZero();
    }

    @Test
    void aTailCountsWhatFollowsALedgerThatWasRepairedAndHasNoEndMarker() {
        world.await(reading.create(
                "s",
                StreamConfig.DEFAULT.withSegmentSizeMax(DataSize.kibibytes(64)).withCodec(Codec.NONE)));
        StreamWriter writer = world.await(world.process("a").openWriter("s"));
        for (int i = 0; i < 10; i++) {
            world.await(writer.append(LogRecord.of(new byte[4_000])));
        }
        world.world.runFor(SOON);
        world.world.metadata().outage(true);
        world.ledgers.breakHandle(1, true);
        world.await(writer.append(LogRecord.of("in the successor, which the record does not show in use")));
        world.world.runFor(SOON);
        world.world.node("a").kill();
        world.world.metadata().outage(false);

        assertThat(world.await(reading.describe("s")).tail()).isEqualTo(11);
        assertThat(world.readAll(reading, "s")).hasSize(11);
    }

    private <T> T soon(CompletableFuture<T> stage) {
        assertThat(world.world.runUntil(stage::isDone, SOON))
                .as("done within %s", SOON)
                .isTrue();
        return world.await(stage);
    }

    /** Metadata that has outlived its cluster refers to ledger ids that now belong to other streams. */
    @Test
    void metadataThatRefersToTheLedgerOfAnotherStreamDoesNotHarmThatStream() {
        LogStream old = world.await(reading.create("old", StreamConfig.DEFAULT));
        world.await(world.await(world.process("a").openWriter("old")).append(LogRecord.of("one")));
        world.world.node("a").kill();
        world.await(reading.create("new", StreamConfig.DEFAULT));
        StreamWriter writer = world.await(world.process("b").openWriter("new"));
        world.await(writer.append(LogRecord.of("first")));
        StreamInfo.Segment theirs =
                world.await(reading.describe("new")).segments().get(0);

        world.rewrite(
                old.id(),
                record -> changed(
                        record,
                        over(new LedgerId(theirs.ledger()), record.segments().get(0))));

        assertThatThrownBy(() -> world.await(world.process("c").openWriter("old")))
                .isInstanceOf(StreamException.DataLost.class)
                .hasMessageContaining("belongs to another");
        world.await(reading.delete("old"));
        world.await(writer.append(LogRecord.of("second")));
        assertThat(world.await(reading.describe("new")).segments())
                .as("the writer was not fenced")
                .containsExactly(theirs);
    }

    private static SegmentInfo over(LedgerId ledger, SegmentInfo open) {
        return new SegmentInfo(
                open.seq(),
                ledger,
                open.epoch(),
                open.state(),
                open.startOffset(),
                open.endOffset(),
                open.lastEntry(),
                0,
                0,
                0,
                0,
                open.createdMillis(),
                open.closedMillis(),
                false);
    }

    private static SegmentInfo ended(SegmentInfo open, State state, long endOffset, long lastEntry) {
        return new SegmentInfo(
                open.seq(),
                open.ledger(),
                open.epoch(),
                state,
                open.startOffset(),
                endOffset,
                lastEntry,
                0,
                0,
                0,
                0,
                open.createdMillis(),
                open.createdMillis(),
                true);
    }

    private static StreamMetadata changed(StreamMetadata record, SegmentInfo only) {
        return new StreamMetadata(
                record.id(),
                record.name(),
                record.createdMillis(),
                record.config(),
                record.state(),
                record.epoch() + 1,
                null,
                record.nextSeq(),
                List.of(only),
                record.head(),
                record.tail(),
                record.garbage(),
                record.sealedOffset(),
                record.stored());
    }
}
