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
    private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(2);

    private StreamWorld world = new StreamWorld(1);
    private Namespace readerNamespace = world.process("reader");

    @Test
    void leavesPreparedSegmentRemovedByWriterClose() {
        for (long seed = 1; seed <= 20; seed++) {
            // The seed decides whether the reader has reached the prepared segment before the close.
            world = new StreamWorld(seed);
            readerNamespace = world.process("reader");
            closeWriterWhileReaderWaits();
        }
    }

    private void closeWriterWhileReaderWaits() {
        world.await(readerNamespace.create(
                "s",
                StreamConfig.DEFAULT.withSegmentSizeMax(DataSize.kibibytes(64)).withCodec(Codec.NONE)));
        StreamWriter first = world.await(world.process("a").openWriter("s"));
        for (int i = 0; i < 10; i++) {
            world.await(first.append(LogRecord.of(new byte[4_000])));
        }
        world.sim.runFor(SHORT_TIMEOUT);
        StreamReader reader = world.await(readerNamespace.openReader("s", StartPosition.tail()));
        CompletableFuture<Records> next = reader.next();
        world.sim.runFor(SHORT_TIMEOUT);
        assertThat(world.await(readerNamespace.describe("s")).segments()).hasSize(2);

        world.await(first.close());
        world.sim.runFor(SHORT_TIMEOUT);
        assertThat(world.ledgers.openReaders()).isZero();
        StreamWriter second = world.await(world.process("b").openWriter("s"));
        world.await(second.append(LogRecord.of("after")));

        assertThat(awaitWithShortTimeout(next).records())
                .extracting(ReadRecord::text)
                .containsExactly("after");
        reader.close();
    }

    @Test
    void reportsImmediatelyThatTheAwaitedSegmentIsLost() {
        LogStream stream = world.await(readerNamespace.create("s", StreamConfig.DEFAULT));
        StreamWriter writer = world.await(world.process("a").openWriter("s"));
        world.await(writer.append(LogRecord.of("one")));
        StreamReader reader = world.await(readerNamespace.openReader("s", StartPosition.tail()));
        CompletableFuture<Records> next = reader.next();
        world.sim.runFor(SHORT_TIMEOUT);
        world.sim.node("a").kill();

        world.rewrite(
                stream.id(),
                metadata ->
                        withOnlySegment(metadata, withEnd(metadata.segments().get(0), State.LOST, 1L << 32, -1)));

        assertThatThrownBy(() -> awaitWithShortTimeout(next)).isInstanceOf(StreamException.DataLost.class);
        assertThatThrownBy(() -> awaitWithShortTimeout(reader.next())).isInstanceOf(StreamException.DataLost.class);
        assertThat(reader.offset()).isEqualTo(1);
    }

    @Test
    void reportsASegmentThatIsShorterThanItsMetadataSays() {
        LogStream stream = world.await(readerNamespace.create("s", StreamConfig.DEFAULT));
        StreamWriter writer = world.await(world.process("a").openWriter("s"));
        world.await(writer.append(LogRecord.of("one")));
        StreamReader reader = world.await(readerNamespace.openReader("s", StartPosition.head()));
        world.await(reader.next());
        world.sim.node("a").kill();

        world.rewrite(
                stream.id(),
                metadata ->
                        withOnlySegment(metadata, withEnd(metadata.segments().get(0), State.CLOSED, 5, 1)));

        assertThatThrownBy(() -> awaitWithShortTimeout(reader.next())).isInstanceOf(StreamException.DataLost.class);
        assertThat(reader.offset()).isEqualTo(1);
    }

    @Test
    void readsASegmentToItsRecordedEndThoughItsLedgerWasNeverClosed() {
        LogStream stream = world.await(readerNamespace.create("s", StreamConfig.DEFAULT));
        StreamWriter writer = world.await(world.process("a").openWriter("s"));
        world.await(writer.append(LogRecord.of("one")));
        world.sim.runFor(SHORT_TIMEOUT);
        StreamReader reader = world.await(readerNamespace.openReader("s", StartPosition.tail()));
        CompletableFuture<Records> next = reader.next();
        world.ledgers.holdAcks(true);
        // This append reaches the bookies, but its LAC is never announced.
        writer.append(LogRecord.of("two"));
        world.sim.runFor(SHORT_TIMEOUT);
        world.sim.node("a").kill();
        assertThat(next).isNotDone();

        world.rewrite(
                stream.id(),
                metadata ->
                        withOnlySegment(metadata, withEnd(metadata.segments().get(0), State.CLOSED, 2, 2)));

        assertThat(awaitWithShortTimeout(next).records())
                .extracting(ReadRecord::text)
                .containsExactly("two");
    }

    @Test
    void treatsRecreatedStreamAsDifferentStream() {
        world.await(readerNamespace.create("s", StreamConfig.DEFAULT));
        StreamWriter writer = world.await(world.process("a").openWriter("s"));
        world.await(writer.append(LogRecord.of("old")));
        LogStream old = world.await(readerNamespace.open("s"));
        StreamReader reader = world.await(old.openReader(StartPosition.tail()));
        CompletableFuture<Records> next = reader.next();
        world.sim.runFor(SHORT_TIMEOUT);

        world.await(readerNamespace.delete("s"));
        world.await(readerNamespace.create("s", StreamConfig.DEFAULT));
        StreamWriter anew = world.await(world.process("b").openWriter("s"));
        world.await(anew.append(LogRecord.of("new")));
        world.await(anew.append(LogRecord.of("newer")));

        assertThatThrownBy(() -> awaitWithShortTimeout(next)).isInstanceOf(StreamException.Deleted.class);
        assertThatThrownBy(() -> awaitWithShortTimeout(reader.next())).isInstanceOf(StreamException.Deleted.class);
        assertThatThrownBy(() -> awaitWithShortTimeout(old.tail())).isInstanceOf(StreamException.Deleted.class);
        assertThat(world.ledgers.openReaders()).isZero();
    }

    @Test
    void findsTailAfterRepairedLedgerWithoutEndMarker() {
        world.await(readerNamespace.create(
                "s",
                StreamConfig.DEFAULT.withSegmentSizeMax(DataSize.kibibytes(64)).withCodec(Codec.NONE)));
        StreamWriter writer = world.await(world.process("a").openWriter("s"));
        for (int i = 0; i < 10; i++) {
            world.await(writer.append(LogRecord.of(new byte[4_000])));
        }
        world.sim.runFor(SHORT_TIMEOUT);
        world.sim.metadata().outage(true);
        world.ledgers.breakHandle(1, true);
        world.await(writer.append(LogRecord.of("in the successor, which the record does not show in use")));
        world.sim.runFor(SHORT_TIMEOUT);
        world.sim.node("a").kill();
        world.sim.metadata().outage(false);

        assertThat(world.await(readerNamespace.describe("s")).tail()).isEqualTo(11);
        assertThat(world.readAll(readerNamespace, "s")).hasSize(11);
    }

    private <T> T awaitWithShortTimeout(CompletableFuture<T> stage) {
        assertThat(world.sim.runUntil(stage::isDone, SHORT_TIMEOUT))
                .as("done within %s", SHORT_TIMEOUT)
                .isTrue();
        return world.await(stage);
    }

    /** Metadata that has outlived its cluster refers to ledger ids that now belong to other streams. */
    @Test
    void protectsLedgerOfOtherStreamFromStaleMetadata() {
        LogStream old = world.await(readerNamespace.create("old", StreamConfig.DEFAULT));
        world.await(world.await(world.process("a").openWriter("old")).append(LogRecord.of("one")));
        world.sim.node("a").kill();
        world.await(readerNamespace.create("new", StreamConfig.DEFAULT));
        StreamWriter writer = world.await(world.process("b").openWriter("new"));
        world.await(writer.append(LogRecord.of("first")));
        StreamInfo.Segment theirs =
                world.await(readerNamespace.describe("new")).segments().get(0);

        world.rewrite(
                old.id(),
                metadata -> withOnlySegment(
                        metadata,
                        withLedger(
                                new LedgerId(theirs.ledger()),
                                metadata.segments().get(0))));

        assertThatThrownBy(() -> world.await(world.process("c").openWriter("old")))
                .isInstanceOf(StreamException.DataLost.class)
                .hasMessageContaining("belongs to another");
        world.await(readerNamespace.delete("old"));
        world.await(writer.append(LogRecord.of("second")));
        assertThat(world.await(readerNamespace.describe("new")).segments())
                .as("the writer was not fenced")
                .usingRecursiveFieldByFieldElementComparatorIgnoringFields("bytes")
                .containsExactly(theirs);
    }

    private static SegmentInfo withLedger(LedgerId ledger, SegmentInfo open) {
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

    private static SegmentInfo withEnd(SegmentInfo open, State state, long endOffset, long lastEntry) {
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

    private static StreamMetadata withOnlySegment(StreamMetadata metadata, SegmentInfo only) {
        return new StreamMetadata(
                metadata.id(),
                metadata.name(),
                metadata.createdMillis(),
                metadata.config(),
                metadata.state(),
                metadata.epoch() + 1,
                null,
                metadata.nextSeq(),
                List.of(only),
                metadata.head(),
                metadata.tail(),
                metadata.garbage(),
                metadata.sealedOffset(),
                metadata.stored());
    }
}
