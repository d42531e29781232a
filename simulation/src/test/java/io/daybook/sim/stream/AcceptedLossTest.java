package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.ledger.LedgerId;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.namespace.summary.ConsumerGroups;
import io.daybook.namespace.summary.StreamSummary;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.Gap;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.Retention;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.metadata.Lineage;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.UpkeepMutations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the readers, writers and janitors of a stream in which an operator has accepted a loss. */
final class AcceptedLossTest extends ArchiveFixture {
    private static final long LOST = UpkeepMutations.LOST_OFFSETS;

    private void changeSegments(Consumer<List<SegmentInfo>> change) {
        StreamNodes nodes = new StreamNodes(operator.metaStore(), world.layout());
        var found = world.await(nodes.readLinearizable(stream.id(), loop));
        StreamMetadata old = found.value();
        List<SegmentInfo> segments = new ArrayList<>(old.segments());
        change.accept(segments);
        tail = segments.getLast().endOffset();
        StreamMetadata next = new StreamMetadata(
                old.id(),
                old.name(),
                old.createdMillis(),
                old.config(),
                old.state(),
                old.epoch(),
                old.owner(),
                old.nextSeq() + 1,
                segments,
                old.head(),
                old.tail(),
                old.garbage(),
                old.sealedOffset(),
                old.stored());
        world.await(nodes.replace(next, found.version(), loop));
    }

    /** Adds a lost segment that has neither a ledger nor a copy, as a restore from the archive does. */
    private void addLostSegment() {
        StreamMetadata old = metadata();
        long now = loop.clock().millis();
        SegmentInfo lost = new SegmentInfo(
                old.nextSeq(),
                new LedgerId(1L << 40),
                old.epoch(),
                SegmentInfo.State.LOST,
                tail,
                tail + LOST,
                SegmentInfo.UNKNOWN,
                0,
                old.tail().timestamp(),
                old.tail().timestamp(),
                old.tail().txid(),
                now,
                now,
                true,
                now,
                0,
                old.tail().maxEventTime(),
                Lineage.ORIGINAL,
                null,
                true);
        changeSegments(segments -> segments.add(lost));
    }

    private void addAcceptedLoss() {
        addLostSegment();
        world.await(stream.acceptLosses());
    }

    private Records next(StreamReader reader) {
        return world.await(reader.next(100, 1 << 20, ROUND));
    }

    private List<Long> offsets(StartPosition start) {
        return offsets(world.await(stream.openReader(start, HOLES)));
    }

    @Test
    void onlyReadersOfHolesPassALossAndOnlyAfterItIsAccepted() {
        create(CONFIG);
        segments(1);
        addLostSegment();
        segments(1);
        StreamReader reader = world.await(stream.openReader(StartPosition.offset(3), HOLES));
        assertThatThrownBy(() -> next(reader))
                .isInstanceOf(StreamException.DataLost.class)
                .hasMessageContaining("force-close s --accept-loss");
        assertThat(info().recordCount()).isEqualTo(LOST + 6);

        StreamInfo accepted = world.await(namespace.acceptLosses("s"));
        run(1);

        assertThat(accepted.segments())
                .extracting(StreamInfo.Segment::state)
                .containsExactly("CLOSED", "LOSS_ACCEPTED", "CLOSED");
        assertThat(accepted.recordCount()).isEqualTo(6);
        assertThat(next(reader).gaps()).containsExactly(new Gap(3, LOST + 3, Gap.Reason.LOST));
        assertThat(world.await(StreamSummary.cached(
                                world.process("exporter").cache(), "s", ConsumerGroups.EMPTY, loop.clock()))
                        .info()
                        .recordCount())
                .isEqualTo(6);
        assertThat(offsets(reader(HOLES))).hasSize(6);
        assertThat(offsets(reader(ReaderOptions.skipping(Gap.Reason.LOST)))).hasSize(6);
        assertThatThrownBy(() -> offsets(reader(ReaderOptions.DEFAULT)))
                .isInstanceOf(StreamException.DataLost.class)
                .hasMessageContainingAll("Gap.Reason.REMOVED", "gRPC", "skip=removed");
    }

    @Test
    void aTableCanBeLoadedAfterTheCopyOfASegmentIsLost() {
        create(CONFIG.withCompaction(CompactionPolicy.ON.withLagMin(Duration.ofDays(1))));
        segments(3);
        run(2);
        store.remove(key(1, "0"));
        assertThatThrownBy(() -> offsets(reader(HOLES))).hasMessageContaining("--segment 2 --accept-loss");
        assertThatThrownBy(() -> world.await(stream.acceptLoss(1))).hasMessageContaining("intact copy");

        world.await(stream.acceptLoss(2));

        assertThat(offsets(reader(HOLES))).containsExactly(0L, 1L, 2L, 6L, 7L, 8L);
    }

    @Test
    void aSegmentThatIsLongerThanItsLedgerCanBeAbandoned() {
        create(CONFIG);
        segments(1);
        run(1);
        changeSegments(segments -> segments.set(0, segments.getFirst().endingAt(LOST)));
        assertThatThrownBy(() -> offsets(reader(HOLES))).hasMessageContaining("--segment 1 --accept-loss");

        world.await(stream.acceptLoss(1));
        segments(1);

        assertThat(offsets(reader(HOLES))).isEqualTo(offsetsFrom(LOST));
    }

    @Test
    void anAcceptanceDoesNotCoverALongerLoss() {
        create(CONFIG);
        addAcceptedLoss();
        SegmentInfo accepted = metadata().segments().getFirst();

        assertThat(accepted.endingAt(LOST).lossAccepted()).isTrue();
        assertThat(accepted.endingAt(LOST + 1).lossAccepted()).isFalse();
    }

    @Test
    void searchesAndCountsAcrossLosses() {
        create(CONFIG);
        segments(1);
        addAcceptedLoss();
        segments(1);
        addAcceptedLoss();
        run(2);

        assertThat(offsets(StartPosition.last(1))).containsExactly(LOST + 5);
        assertThat(offsets(StartPosition.last(4))).containsExactly(2L, LOST + 3, LOST + 4, LOST + 5);
        assertThat(offsets(StartPosition.last(100))).hasSize(6);
        assertThat(offsets(StartPosition.eventTime(21))).hasSize(3);
        assertThat(offsets(StartPosition.txid(10 * (LOST + 5)))).containsExactly(LOST + 5);
    }

    @Test
    void aCursorAtTheStartOfALossHasNoLagAndCommitsBeyondIt() {
        create(CONFIG);
        segments(1);
        addAcceptedLoss();
        StreamCursor cursor =
                world.await(stream.openCursor("c", CursorOptions.DEFAULT.withStart(StartPosition.offset(3))));
        assertThat(world.await(StreamSummary.of(stream, loop.clock())).lagMax()).isZero();
        run(1);
        long appendedMillis = loop.clock().millis();
        segments(1);

        StreamSummary summary = world.await(StreamSummary.of(stream, loop.clock()));
        assertThat(summary.lagMax()).isEqualTo(3);
        assertThat(world.await(StreamSummary.oldestUnreadMillis(
                                stream, summary.cursors().getFirst()))
                        .orElseThrow())
                .isGreaterThan(appendedMillis - ROUND.toMillis() / 2);
        assertThat(offsets(StartPosition.cursor("c"))).isEqualTo(offsetsFrom(LOST + 3));
        world.await(cursor.commit(tail));
        assertThat(world.await(StreamSummary.of(stream, loop.clock())).lagMax()).isZero();
    }

    @Test
    void compactionContinuesAcrossALossAndEndsBeforeOne() {
        create(CONFIG.withCompaction(CompactionPolicy.ON));
        segment(4, 1);
        addAcceptedLoss();
        segments(2);
        addAcceptedLoss();

        world.await(stream.requestCompaction());
        run(10);

        assertThat(info().compaction().requested()).isFalse();
        assertThat(info().compaction().failure()).isNull();
        assertThat(offsets(reader(HOLES))).containsExactly(3L, LOST + 7, LOST + 8, LOST + 9);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void aTruncatedLossIsFreedAndTheStreamContinues(int segmentsBefore) {
        create(CONFIG);
        segments(segmentsBefore);
        addAcceptedLoss();
        run(2);

        assertThat(world.await(stream.truncate(StartPosition.offset(tail - 5))).recordCount())
                .isZero();
        assertThat(offsets(reader(HOLES))).isEmpty();
        world.await(stream.truncate(StartPosition.tail()));
        run(10);

        assertThat(info().segments()).noneMatch(StreamInfo.Segment::lossAccepted);
        segments(1);
        assertThat(offsets(reader(ReaderOptions.DEFAULT))).isEqualTo(offsetsFrom(tail - 3));
    }

    @Test
    void retentionRemovesALoss() {
        create(CONFIG.withRetention(Retention.of(ROUND.multipliedBy(20))));
        addAcceptedLoss();
        run(15);
        segments(1);
        assertThat(offsets(reader(HOLES))).isEqualTo(offsetsFrom(LOST));
        run(10);

        assertThat(info().head()).isEqualTo(LOST);
        assertThat(info().segments()).hasSize(1);
    }

    @Test
    void aReaderAtTheTailPassesTheLossOfTheOpenSegment() {
        create(CONFIG);
        StreamWriter writer = world.await(namespace.openWriter("s"));
        append(writer, 0, 1);
        StreamReader reader = reader(HOLES);
        assertThat(next(reader).size()).isOne();

        tail = world.await(stream.acceptLoss(1)).tail();

        assertThat(next(reader).gaps()).containsExactly(new Gap(1, LOST, Gap.Reason.LOST));
        segments(1);
        assertThat(offsets(reader)).isEqualTo(offsetsFrom(LOST));
    }
}
