package io.daybook.backup.reconcile;

import io.daybook.backup.reconcile.ChainPlan.Link;
import io.daybook.backup.reconcile.FoundSegment.End;
import io.daybook.ledger.LedgerId;
import io.daybook.stream.metadata.Lineage;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.SegmentInfo.State;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.record.TailState;

/** Builds the {@link SegmentInfo} for each segment ({@link Link}) in the plan that reconciles a restored stream. */
final class RestoredSegments {
    private RestoredSegments() {}

    static SegmentInfo describe(StreamMetadata stream, Link link, LedgerId ledger, long nowMillis) {
        FoundSegment found = link.segment();
        SegmentInfo listed = found == null ? null : found.listed();
        End end = link.end();
        if (listed != null && listed.ended()) {
            return end == null && listed.state() != State.LOST
                    ? listed.lost(link.endOffset(), nowMillis)
                    : listed.endingAt(link.endOffset());
        }
        // Keep the times of the segment that is replaced: open readers recognize a segment by its creation time.
        SegmentInfo before = stream.segment(link.seq());
        boolean wasEnded = before != null && before.ended();
        TailState state =
                end != null ? end.state() : found != null ? found.start().state() : stream.tail();
        return new SegmentInfo(
                link.seq(),
                ledger,
                found == null ? stream.epoch() : found.epoch(),
                end == null ? State.LOST : State.CLOSED,
                link.startOffset(),
                link.endOffset(),
                end == null ? SegmentInfo.UNKNOWN : end.entry(),
                end == null ? 0 : end.length(),
                found == null ? state.timestamp() : found.start().state().timestamp(),
                state.timestamp(),
                state.txid(),
                before != null
                        ? before.createdMillis()
                        : found == null
                                ? 0
                                : Math.min(nowMillis, found.start().state().timestamp()),
                before != null && wasEnded ? before.closedMillis() : nowMillis,
                found == null || !found.isReplacement(),
                before != null && wasEnded ? before.appendedByMillis() : nowMillis,
                found == null || end == null
                        ? 0
                        : link.startOffset() == link.endOffset()
                                ? end.length()
                                : found.start().length(),
                state.maxEventTime(),
                (found == null ? Lineage.ORIGINAL : found.lineage())
                        .withLedgerCreatedMillis(
                                before == null ? 0 : before.lineage().ledgerCreatedMillis()),
                null,
                false);
    }
}
