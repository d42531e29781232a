package io.daybook.backup.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.backup.reconcile.ChainPlan.Evidence;
import io.daybook.backup.reconcile.FoundSegment.End;
import io.daybook.backup.reconcile.FoundSegment.Marker;
import io.daybook.ledger.LedgerId;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.metadata.OwnerMutations;
import io.daybook.stream.metadata.RestoreMutations;
import io.daybook.stream.metadata.SegmentEnding;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataFormat;
import io.daybook.stream.metadata.UpkeepMutations;
import io.daybook.stream.record.TailState;
import io.daybook.stream.record.proto.ReplacementLabel;
import io.daybook.stream.record.proto.ReplacementUse;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Unless a test says otherwise, the stream has epoch 1, and lists ledger 10 as its open segment 1, from offset 0. */
class ChainPlanTest {
    private static final OwnerMutations OWNER = new OwnerMutations(new StreamOwner("i", "a", 0), 1, 0, 0);
    private static final Evidence ALL_BOOKIES = new Evidence(true, false, 0);
    private static final Evidence DISKS_LOST = new Evidence(true, true, 0);

    private StreamMetadata stream = OWNER.openSegment(1, new LedgerId(10), 0, 0)
            .apply(OWNER.claim().apply(StreamMetadata.created(new StreamId(1), "s", StreamConfig.DEFAULT, 0)));

    @Test
    void linksContiguousSegmentsAcrossEpochsAndSkippedNumbers() {
        ChainPlan plan = plan(written(13, 5, 3, 9, 12), written(10, 1, 1, 0, 4, 5), written(11, 2, 2, 5, 9));

        assertThat(links(plan)).containsExactly("10:0-5", "11:5-9", "13:9-12");
        assertThat(plan.losses()).isEmpty();
        assertThat(plan.kept()).isEmpty();
    }

    @Test
    void dropsUnacknowledgedEntriesThatTheNextSegmentHasReplaced() {
        assertThat(links(plan(written(10, 1, 1, 0, 4, 5, 6), written(11, 2, 3, 5, 9))))
                .containsExactly("10:0-5", "11:5-9");
    }

    @Test
    void dropsASealThatALaterSegmentDisproves() {
        ChainPlan plan = plan(
                segment(10, 1, 1, 0, List.of(end(1, 5, Marker.NONE), end(2, 5, Marker.SEAL))), written(11, 2, 3, 5, 9));

        assertThat(plan.links().get(0).end()).isEqualTo(end(1, 5, Marker.NONE));
        assertThat(plan.seals()).isFalse();
    }

    @Test
    void takesAGapAfterAFencedLedgerForATruncation() {
        ChainPlan plan = plan(written(10, 1, 1, 0, 5), written(12, 3, 2, 8, 9), written(13, 4, 2, 9, 11));

        assertThat(links(plan)).containsExactly("12:8-9", "13:9-11");
        assertThat(plan.head()).isEqualTo(8);
        assertThat(plan.losses()).isEmpty();
        assertThat(plan.unused()).containsOnlyKeys(new LedgerId(10));
    }

    @Test
    void keepsBothSidesOfAGapThatNoTruncationExplains() {
        FoundSegment released = segment(10, 1, 1, 0, List.of(end(1, 5, Marker.RELEASE)));

        for (ChainPlan plan : List.of(
                plan(released, written(12, 3, 2, 8, 9)),
                plan(DISKS_LOST, written(10, 1, 1, 0, 5), written(12, 3, 2, 8, 9)))) {
            assertThat(links(plan)).containsExactly("10:0-5", "lost:5-8", "12:8-9");
            assertThat(plan.head()).isZero();
            assertThat(plan.losses()).first().asString().contains("offsets 5 to 7");
        }
    }

    @Test
    void neverDropsAcknowledgedEntriesForAnOverlappingSegmentAndUsesNoneOfItsOffsets() {
        ChainPlan plan = plan(written(10, 1, 1, 0, 5, 6), written(11, 2, 3, 4, 9));

        assertThat(links(plan)).containsExactly("10:0-6", "lost:6-9");
        assertThat(plan.losses()).singleElement().asString().contains("conflicts");
    }

    @Test
    void reportsCompetingEpochs() {
        assertThat(plan(written(10, 1, 1, 0, 5), written(11, 2, 2, 5, 9), written(12, 2, 3, 6, 7))
                        .losses())
                .anyMatch(loss -> loss.contains("several ledgers"));
        assertThat(plan(written(10, 1, 1, 0, 5), written(11, 2, 4, 5, 9), written(12, 3, 3, 9, 10))
                        .losses())
                .anyMatch(loss -> loss.contains("epoch 3"));
    }

    @Test
    void leavesOutLedgersOfEarlierEpochsWithoutALoss() {
        ChainPlan plan = plan(written(10, 1, 1, 0, 5), written(9, 2, 0, 5, 7));

        assertThat(links(plan)).containsExactly("10:0-5");
        assertThat(plan.losses()).isEmpty();
        assertThat(plan.kept()).containsOnlyKeys(new LedgerId(9));
    }

    @Test
    void keepsALedgerWithAHoleAndReportsTheLoss() {
        FoundSegment intact = written(10, 1, 1, 0, 5);
        FoundSegment damaged = new FoundSegment(
                intact.ledger(),
                1,
                1,
                intact.listed(),
                intact.label(),
                0,
                intact.start(),
                intact.ends(),
                "a hole",
                false);

        ChainPlan plan = plan(damaged, written(11, 2, 2, 5, 9));

        assertThat(links(plan)).containsExactly("10:0-5", "11:5-9");
        assertThat(plan.losses()).containsExactly("a hole");
    }

    @Test
    void keepsASegmentWithoutThirdCopiesIfItsSuccessorMayBeLost() {
        FoundSegment twoCopies = new FoundSegment(
                new LedgerId(10),
                1,
                1,
                stream.segments().get(0),
                ReplacementLabel.getDefaultInstance(),
                0,
                end(0, 0, Marker.NONE),
                List.of(end(2, 5, Marker.ROLL)),
                null,
                true);

        ChainPlan plan = plan(DISKS_LOST, twoCopies, written(12, 3, 1, 8, 9));

        assertThat(links(plan)).containsExactly("10:0-5", "lost:5-8", "12:8-9");
        assertThat(plan.losses()).contains("no bookie has the offsets 5 to 7, before segment 3");
    }

    @Test
    void reportsNoLossForTheRemainsOfASegmentThatEndedEmpty() {
        FoundSegment remains = new FoundSegment(
                new LedgerId(11),
                2,
                1,
                null,
                ReplacementLabel.getDefaultInstance(),
                0,
                end(0, 5, Marker.NONE),
                List.of(end(2, 5, Marker.RELEASE)),
                "no first entry",
                true);

        ChainPlan plan = plan(written(10, 1, 1, 0, 5), remains, written(12, 3, 2, 5, 9));

        assertThat(links(plan)).containsExactly("10:0-5", "12:5-9");
        assertThat(plan.losses()).isEmpty();
    }

    @Test
    void repeatsATruncationOnlyIfNoRecordCanBeLost() {
        FoundSegment[] found = {written(10, 1, 1, 0), written(15, 6, 2, 50, 60)};

        assertThat(links(plan(found))).containsExactly("15:50-60");
        assertThat(plan(DISKS_LOST, found).losses()).first().asString().contains("offsets 0 to 49");
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1})
    void usesATrimOnlyIfItsSourceIsGone(long version) {
        stream = OWNER.replaceSegment(
                        new SegmentEnding(1, 0, 5, 1, 1, 0, 0, 0, false), 2, new LedgerId(11), TailState.initial(5), 0)
                .apply(stream);
        FoundSegment trim = replacement(20, version, ReplacementUse.USE_TRIM, 1, 1, 3, 5);
        SegmentInfo source = stream.segments().get(0);

        assertThat(links(plan(FoundSegment.ofEnded(source, true, null, false), trim, written(11, 2, 1, 5, 9))))
                .containsExactly("10:0-5", "11:5-9");
        ChainPlan plan = plan(FoundSegment.ofEnded(source, false, null, false), trim, written(11, 2, 1, 5, 9));
        assertThat(links(plan)).containsExactly("20:3-5", "11:5-9");
        assertThat(plan.head()).isEqualTo(3);
    }

    @Test
    void prefersTheTrimOfAMergeToALingeringOriginal() {
        ChainPlan plan = plan(
                written(10, 1, 1, 0),
                written(12, 3, 1, 8, 9),
                segment(
                        21,
                        3,
                        1,
                        2,
                        List.of(end(1, 9, Marker.SNAPSHOT)),
                        label(2, ReplacementUse.USE_TRIM, 1, 9).toBuilder()
                                .setSourceVersion(1)
                                .build()));

        assertThat(links(plan)).containsExactly("21:2-9");
    }

    @Test
    void choosesReplacementsByDescendingVersion() {
        ChainPlan plan = plan(
                written(10, 1, 1, 0, 5),
                written(11, 2, 1, 5, 7),
                replacement(20, 1, ReplacementUse.USE_MERGE, 1, 2, 0, 7),
                replacement(21, 2, ReplacementUse.USE_MERGE, 2, 4, 5, 12));

        assertThat(links(plan)).containsExactly("10:0-5", "21:5-12");
        assertThat(plan.unused()).containsOnlyKeys(new LedgerId(11), new LedgerId(20));
    }

    @Test
    void reportsThatLostDisksMayHaveHadTheNewestRecords() {
        assertThat(plan(DISKS_LOST, written(10, 1, 1, 0, 5)).losses())
                .singleElement()
                .asString()
                .contains("from offset 5 on");
        assertThat(plan(DISKS_LOST, segment(10, 1, 1, 0, List.of(end(1, 5, Marker.SEAL))))
                        .losses())
                .isEmpty();
    }

    @Test
    void usesNoOffsetAgainThatACursorHasPassed() {
        assertThat(links(plan(new Evidence(true, true, 8), written(10, 1, 1, 0, 5))))
                .containsExactly("10:0-5", "lost:5-8");
    }

    @Test
    void keepsTheRecordsBeforeAForceClose() {
        long next = UpkeepMutations.LOST_OFFSETS;

        ChainPlan plan = plan(written(10, 1, 1, 0, 5), written(11, 2, 2, next, next + 1));

        assertThat(plan.head()).isZero();
        assertThat(links(plan)).hasSize(2);
    }

    @Test
    void keepsTheLedgerOfASegmentThatAnEarlierRestoreTookForLost() {
        stream = UpkeepMutations.forceClose(1, 0).apply(stream);
        FoundSegment lost = FoundSegment.ofEnded(stream.segments().get(0), false, null, false);

        ChainPlan plan = ChainPlan.of(stream, List.of(lost, written(20, 1, 1, 0, 5)), ALL_BOOKIES);

        assertThat(plan.kept()).containsOnlyKeys(new LedgerId(20));
    }

    @Test
    void ignoresAnUnfinishedReplacement() {
        FoundSegment unfinished =
                segment(20, 2, 1, 0, List.of(end(1, 5, Marker.NONE)), label(1, ReplacementUse.USE_MERGE, 1, 7));

        assertThat(links(plan(written(10, 1, 1, 0, 5), written(11, 2, 1, 5, 7), unfinished)))
                .containsExactly("10:0-5", "11:5-7");
    }

    @Test
    void neverSilentlyJoinsOldValuesWithASegmentThatMayLackTheirTombstones() {
        ReplacementUse compact = ReplacementUse.USE_COMPACT;
        FoundSegment fenced = written(10, 1, 1, 0, 5);
        FoundSegment released = segment(10, 1, 1, 0, List.of(end(1, 5, Marker.RELEASE)));
        FoundSegment clean = replacement(20, 1, compact, 1, 1, 0, 5);
        FoundSegment damaged = new FoundSegment(
                clean.ledger(), 1, 1, null, clean.label(), 0, clean.start(), clean.ends(), "a hole", false);
        FoundSegment later = segment(
                23,
                2,
                1,
                5,
                List.of(end(1, 9, Marker.SNAPSHOT)),
                label(4, compact, 2, 9).toBuilder()
                        .setHorizon(9)
                        .setCleanVersion(1)
                        .build());

        for (ChainPlan plan :
                List.of(plan(fenced, damaged, later), plan(released, later), plan(DISKS_LOST, fenced, later))) {
            assertThat(links(plan)).containsExactly("10:0-5", "23:5-9");
            assertThat(plan.losses()).first().asString().contains("segment 1", "deleted keys");
        }
        assertThat(links(plan(fenced, later)))
                .as("a truncation has deleted the compacted form")
                .containsExactly("23:5-9");
        assertThat(plan(written(10, 1, 1, 0, 5, 7), later).head())
                .as("unacknowledged entries truncate nothing")
                .isEqualTo(5);
        assertThat(links(plan(fenced, clean, later))).containsExactly("20:0-5", "23:5-9");
        assertThat(plan(fenced, clean, later).losses()).isEmpty();
        assertThat(plan(fenced, damaged, replacement(21, 2, compact, 2, 2, 5, 9))
                        .losses())
                .as("all tombstones remain")
                .isEmpty();
    }

    private ChainPlan plan(FoundSegment... found) {
        return plan(ALL_BOOKIES, found);
    }

    private ChainPlan plan(Evidence evidence, FoundSegment... found) {
        return ChainPlan.of(
                StreamMetadataFormat.decode(RestoreMutations.hold(StreamMetadataFormat.encode(stream))),
                List.of(found),
                evidence);
    }

    private FoundSegment written(long ledger, long seq, long epoch, long start, long... endOffsets) {
        return segment(
                ledger,
                seq,
                epoch,
                start,
                IntStream.range(0, endOffsets.length)
                        .mapToObj(i -> end(i + 1, endOffsets[i], Marker.NONE))
                        .toList());
    }

    /** Version 0 stands for a trim by an earlier release. */
    private FoundSegment replacement(
            long ledger, long version, ReplacementUse use, long firstSeq, long seq, long start, long end) {
        return segment(
                ledger,
                seq,
                1,
                start,
                List.of(end(1, end, Marker.SNAPSHOT)),
                version == 0 ? ReplacementLabel.getDefaultInstance() : label(version, use, firstSeq, end));
    }

    private static ReplacementLabel label(long version, ReplacementUse use, long firstSeq, long end) {
        return ReplacementLabel.newBuilder()
                .setVersion(version)
                .setUse(use)
                .setFirstSeq(firstSeq)
                .setFirstEpoch(1)
                .setEndOffset(end)
                .build();
    }

    private FoundSegment segment(long ledger, long seq, long epoch, long start, List<End> ends) {
        return segment(ledger, seq, epoch, start, ends, ReplacementLabel.getDefaultInstance());
    }

    private FoundSegment segment(
            long ledger, long seq, long epoch, long start, List<End> ends, ReplacementLabel label) {
        SegmentInfo listed = stream.segments().stream()
                .filter(each -> each.ledger().value() == ledger)
                .findFirst()
                .orElse(null);
        return new FoundSegment(
                new LedgerId(ledger), seq, epoch, listed, label, 0, end(0, start, Marker.NONE), ends, null, false);
    }

    private static End end(long entry, long offset, Marker marker) {
        return new End(entry, 0, TailState.initial(offset), marker);
    }

    private static List<String> links(ChainPlan plan) {
        return plan.links().stream()
                .map(link -> "%s:%d-%d"
                        .formatted(
                                link.segment() == null ? "lost" : link.segment().ledger(),
                                link.startOffset(),
                                link.endOffset()))
                .toList();
    }
}
