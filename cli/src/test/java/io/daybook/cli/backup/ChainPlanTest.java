package io.daybook.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.cli.backup.FoundSegment.End;
import io.daybook.ledger.LedgerId;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.metadata.OwnerMutations;
import io.daybook.stream.metadata.StreamMetadata;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The stream in these tests has epoch 2, and lists ledger 10 as its open segment 1, which starts at offset 0. */
class ChainPlanTest {
    private static final OwnerMutations OWNER = new OwnerMutations(new StreamOwner("i", "a", 0), 2, 0, 0);
    private static final StreamMetadata STREAM = OWNER.openSegment(1, new LedgerId(10), 0, 0)
            .apply(OWNER.claim().apply(StreamMetadata.created(new StreamId(1), "s", StreamConfig.DEFAULT, 0)));

    @Test
    void linksContiguousSegmentsAcrossEpochsAndSkippedNumbers() {
        ChainPlan plan = plan(found(13, 5, 3, 9, 12), found(10, 1, 2, 0, 4, 5), found(11, 2, 2, 5, 9));

        assertThat(ends(plan)).containsExactly("10:5", "11:9", "13:12");
        assertThat(plan.loss()).isNull();
        assertThat(plan.kept()).isEmpty();
    }

    @Test
    void dropsUnacknowledgedEntriesThatTheNextSegmentHasReplaced() {
        assertThat(ends(plan(found(10, 1, 2, 0, 4, 5, 6), found(11, 2, 3, 5, 9))))
                .containsExactly("10:5", "11:9");
    }

    @Test
    void dropsASealThatALaterSegmentDisproves() {
        FoundSegment sealed = new FoundSegment(
                new LedgerId(10), 1, 2, 0, List.of(new End(1, 5, 0, false), new End(2, 5, 0, true)), null);

        assertThat(plan(sealed, found(11, 2, 3, 5, 9)).links().get(0).end()).isEqualTo(new End(1, 5, 0, false));
    }

    @Test
    void stopsAtAGapAndKeepsAllLaterSegments() {
        ChainPlan plan = plan(found(10, 1, 2, 0, 5), found(12, 3, 2, 8, 9), found(13, 4, 2, 9, 11));

        assertThat(ends(plan)).containsExactly("10:5");
        assertThat(plan.loss()).contains("offsets 5 to 7");
        assertThat(plan.kept()).containsOnlyKeys(new LedgerId(12), new LedgerId(13));
    }

    @Test
    void neverDropsAcknowledgedEntriesForAnOverlappingSegment() {
        ChainPlan plan = plan(found(10, 1, 2, 0, 5, 6), found(11, 2, 3, 4, 9));

        assertThat(ends(plan)).containsExactly("10:6");
        assertThat(plan.loss()).contains("conflicts");
    }

    @Test
    void rejectsCompetingEpochs() {
        assertThat(plan(found(10, 1, 2, 0, 5), found(11, 2, 2, 5, 9), found(12, 2, 3, 6, 7))
                        .loss())
                .contains("several ledgers");
        assertThat(plan(found(10, 1, 2, 0, 5), found(11, 2, 4, 5, 9), found(12, 3, 3, 9, 10))
                        .loss())
                .contains("epoch 3");
    }

    @Test
    void keepsRewrittenCopiesAndLedgersOfEarlierEpochsWithoutALoss() {
        ChainPlan plan = plan(found(10, 1, 2, 0, 5), found(20, 1, 2, 3, 5), found(9, 2, 1, 5, 7));

        assertThat(ends(plan)).containsExactly("10:5");
        assertThat(plan.loss()).isNull();
        assertThat(plan.kept()).containsOnlyKeys(new LedgerId(9), new LedgerId(20));
    }

    @Test
    void reportsMissingAcknowledgedEntriesAsALoss() {
        FoundSegment damaged = new FoundSegment(new LedgerId(10), 1, 2, 0, List.of(new End(1, 5, 0, false)), "a hole");
        ChainPlan plan = plan(damaged, found(11, 2, 2, 5, 9));

        assertThat(ends(plan)).containsExactly("10:5");
        assertThat(plan.loss()).isEqualTo("a hole");
    }

    @Test
    void repeatsATruncationOnlyIfAllEarlierSegmentsAreGone() {
        List<FoundSegment> found = List.of(found(10, 1, 2, 0), found(15, 6, 2, 50, 60));

        ChainPlan truncated = ChainPlan.of(STREAM, found, true);
        assertThat(truncated.restarts()).isTrue();
        assertThat(ends(truncated)).containsExactly("15:60");
        assertThat(ChainPlan.of(STREAM, found, false).loss()).contains("offsets 0 to 49");
    }

    private static ChainPlan plan(FoundSegment... found) {
        return ChainPlan.of(STREAM, List.of(found), false);
    }

    private static FoundSegment found(long ledger, long seq, long epoch, long start, long... endOffsets) {
        List<End> ends = new ArrayList<>();
        for (long offset : endOffsets) {
            ends.add(new End(ends.size() + 1, offset, 0, false));
        }
        return new FoundSegment(new LedgerId(ledger), seq, epoch, start, ends, null);
    }

    private static List<String> ends(ChainPlan plan) {
        return plan.links().stream()
                .map(link -> link.segment().ledger() + ":"
                        + (link.end() == null ? "empty" : link.end().offset()))
                .toList();
    }
}
