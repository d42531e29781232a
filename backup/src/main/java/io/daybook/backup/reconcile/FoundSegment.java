package io.daybook.backup.reconcile;

import io.daybook.backup.reconcile.BookieProbe.Batch;
import io.daybook.backup.reconcile.LedgerRebuild.Label;
import io.daybook.ledger.LedgerId;
import io.daybook.stream.metadata.Lineage;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.record.ControlRecord;
import io.daybook.stream.record.TailState;
import io.daybook.stream.record.proto.ReplacementLabel;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the bookies or the archive hold of one segment's ledger.
 *
 * @param listed the segment if the stream lists this ledger, otherwise null
 * @param label what the start marker says about a replacement; the default instance if it is none, or was not read
 * @param head a lower bound of the stream's head, from the start marker
 * @param start the state at the start of the ledger, with the length of its start marker
 * @param ends the entries at which the ledger may have ended, in ascending order: from the last entry that is known to
 *     be acknowledged to the last one that follows it without a gap. Empty if no entry is usable
 * @param defect which acknowledged entry is missing, or null
 * @param depleted whether some bookies seem to have deleted the ledger
 */
record FoundSegment(
        LedgerId ledger,
        long seq,
        long epoch,
        @Nullable SegmentInfo listed,
        ReplacementLabel label,
        long head,
        End start,
        List<End> ends,
        @Nullable String defect,
        boolean depleted) {

    /** What a control entry says about the end of its ledger. */
    enum Marker {
        NONE,
        /** The last entry of a complete replacement. A writer's snapshot is one too. */
        SNAPSHOT,
        /** The writer has released the stream. */
        RELEASE,
        /** The writer has continued in the next segment. */
        ROLL,
        SEAL
    }

    /**
     * One entry as the last entry of the ledger.
     *
     * @param length the length of the ledger up to and including the entry
     * @param state the state of the stream after the entry
     */
    record End(long entry, long length, TailState state, Marker marker) {
        long offset() {
            return state.nextOffset();
        }
    }

    /** Describes a ledger that the stream lists as ended. Its ends are known without a read. */
    static FoundSegment ofEnded(SegmentInfo segment, boolean present, @Nullable String defect, boolean depleted) {
        End end = new End(
                segment.lastEntry(),
                segment.bytes(),
                TailState.initial(segment.endOffset()),
                segment.hasFencedWriter() ? Marker.NONE : Marker.RELEASE);
        return new FoundSegment(
                segment.ledger(),
                segment.seq(),
                segment.epoch(),
                segment,
                ReplacementLabel.getDefaultInstance(),
                0,
                new End(0, 0, TailState.initial(segment.startOffset()), Marker.NONE),
                present ? List.of(end) : List.of(),
                defect,
                depleted);
    }

    /** Describes a ledger whose oldest readable entry is {@code first}. */
    static FoundSegment ofEntries(
            Label label,
            @Nullable SegmentInfo listed,
            Batch first,
            List<End> ends,
            @Nullable String defect,
            boolean depleted) {
        ControlRecord.SegmentStart start = first.control() instanceof ControlRecord.SegmentStart marker ? marker : null;
        End begin = new End(
                0,
                start == null ? 0 : first.length(),
                TailState.after(first.header()).at(first.header().baseOffset()),
                Marker.NONE);
        return new FoundSegment(
                label.ledger(),
                label.seq(),
                label.epoch(),
                listed,
                start == null ? ReplacementLabel.getDefaultInstance() : start.replacement(),
                start == null ? 0 : start.origin().getHead(),
                begin,
                ends,
                defect,
                depleted);
    }

    FoundSegment endingAt(End end) {
        return new FoundSegment(ledger, seq, epoch, listed, label, head, start, List.of(end), defect, depleted);
    }

    /** Returns whether the stream lists this ledger as an ended segment. */
    boolean isFinal() {
        return listed != null && listed.ended();
    }

    boolean isPresent() {
        return !ends.isEmpty();
    }

    boolean isIntact() {
        return isPresent() && defect == null;
    }

    /** Returns the last possible end. The ledger must be {@linkplain #isPresent present}. */
    End lastEnd() {
        return ends.getLast();
    }

    long startOffset() {
        return start.offset();
    }

    /** Returns the offset after the last record that is known, also of a listed ledger that is gone. */
    long endOffset() {
        return listed != null && listed.ended()
                ? listed.endOffset()
                : isPresent() ? lastEnd().offset() : startOffset();
    }

    Lineage lineage() {
        return listed != null ? listed.lineage() : Lineage.of(label, seq);
    }

    long firstSeq() {
        return lineage().isMerged() ? lineage().firstSeq() : seq;
    }

    /** Returns whether this is a versioned replacement that the stream does not list. */
    boolean isReplacement() {
        return label.getVersion() > 0;
    }

    /** Returns whether the last entry of a replacement has been written. */
    boolean isFinished() {
        return isPresent()
                && lastEnd().marker() == Marker.SNAPSHOT
                && (!isReplacement() || endOffset() == label.getEndOffset());
    }

    boolean overlaps(FoundSegment other) {
        return firstSeq() <= other.seq && other.firstSeq() <= seq;
    }
}
