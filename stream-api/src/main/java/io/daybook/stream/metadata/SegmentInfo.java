package io.daybook.stream.metadata;

import io.daybook.base.Internal;
import io.daybook.base.error.Check;
import io.daybook.ledger.LedgerId;
import org.jspecify.annotations.Nullable;

/**
 * The metadata of one segment: the offsets from {@code startOffset} (inclusive) to {@code endOffset} (exclusive),
 * stored in one ledger. All times are in milliseconds since the Unix epoch.
 *
 * @param seq the number of the segment; numbers increase, may have gaps, and are never reused
 * @param ledger the ledger that stores the segment
 * @param epoch the epoch of the owner that created the segment
 * @param state the life-cycle state
 * @param startOffset the first offset, or {@link #UNKNOWN} in state NEXT
 * @param endOffset the offset after the last record, or {@link #UNKNOWN} until the segment has ended
 * @param lastEntry the id of the ledger's last entry, or {@link #UNKNOWN} until the segment is closed
 * @param bytes the stored size, once the segment is closed
 * @param startTimestamp the timestamp of the first batch
 * @param maxTimestamp the timestamp of the last batch
 * @param maxTxid the highest transaction id in this or an earlier segment
 * @param createdMillis when the segment was added to the metadata
 * @param closedMillis when the segment was closed, or 0 until then
 * @param closedByRecovery whether recovery, rather than the writer, determined the end
 * @param appendedByMillis an upper bound of the time of the last append, from a checked clock. Unlike the timestamps,
 *     it is a safe basis for retention. It is 0 until the segment has ended, or if an earlier release ended it.
 * @param controlBytes the part of {@code bytes} that is known not to hold records, such as producer snapshots
 * @param maxEventTime the largest event time in this or an earlier segment; 0 until the segment is closed, and in a
 *     stream without event times
 * @param lineage whether the ledger is the writer's, or replaces one or more segments
 * @param copy the id of the segment's copy in the archive, or null
 * @param evicted whether the ledger has been given up for deletion; {@code ledger} then only identifies the content.
 *     The records are read from {@code copy}, which is null only if the segment is lost or truncated.
 * @param lossAccepted whether the segment is lost, and an operator has accepted that loss for readers
 * @hidden
 */
@Internal
public record SegmentInfo(
        long seq,
        LedgerId ledger,
        long epoch,
        State state,
        long startOffset,
        long endOffset,
        long lastEntry,
        long bytes,
        long startTimestamp,
        long maxTimestamp,
        long maxTxid,
        long createdMillis,
        long closedMillis,
        boolean closedByRecovery,
        long appendedByMillis,
        long controlBytes,
        long maxEventTime,
        Lineage lineage,
        @Nullable String copy,
        boolean evicted,
        boolean lossAccepted) {

    /** The value of an offset or entry id that is not known yet. */
    public static final long UNKNOWN = -1;

    public SegmentInfo {
        Check.argument(
                (startOffset >= 0) == (state != State.NEXT),
                "segment %s is %s but starts at %s",
                seq,
                state,
                startOffset);
        Check.argument((endOffset >= 0) == state.ended(), "segment %s is %s but ends at %s", seq, state, endOffset);
        Check.argument(!state.ended() || endOffset >= startOffset, "segment %s ends before it starts", seq);
        // A release that does not know the field keeps it when it replaces a lost segment.
        lossAccepted &= state == State.LOST;
    }

    /** Creates a segment without an accepted loss. */
    public SegmentInfo(
            long seq,
            LedgerId ledger,
            long epoch,
            State state,
            long startOffset,
            long endOffset,
            long lastEntry,
            long bytes,
            long startTimestamp,
            long maxTimestamp,
            long maxTxid,
            long createdMillis,
            long closedMillis,
            boolean closedByRecovery,
            long appendedByMillis,
            long controlBytes,
            long maxEventTime,
            Lineage lineage,
            @Nullable String copy,
            boolean evicted) {
        this(
                seq,
                ledger,
                epoch,
                state,
                startOffset,
                endOffset,
                lastEntry,
                bytes,
                startTimestamp,
                maxTimestamp,
                maxTxid,
                createdMillis,
                closedMillis,
                closedByRecovery,
                appendedByMillis,
                controlBytes,
                maxEventTime,
                lineage,
                copy,
                evicted,
                false);
    }

    /** Creates a segment without an append time, control bytes or event times. */
    public SegmentInfo(
            long seq,
            LedgerId ledger,
            long epoch,
            State state,
            long startOffset,
            long endOffset,
            long lastEntry,
            long bytes,
            long startTimestamp,
            long maxTimestamp,
            long maxTxid,
            long createdMillis,
            long closedMillis,
            boolean closedByRecovery) {
        this(
                seq,
                ledger,
                epoch,
                state,
                startOffset,
                endOffset,
                lastEntry,
                bytes,
                startTimestamp,
                maxTimestamp,
                maxTxid,
                createdMillis,
                closedMillis,
                closedByRecovery,
                0,
                0,
                0,
                Lineage.ORIGINAL,
                null,
                false);
    }

    /** Creates a prepared segment, in state NEXT. */
    static SegmentInfo next(long seq, LedgerId ledger, long epoch, long nowMillis) {
        return new SegmentInfo(
                seq, ledger, epoch, State.NEXT, UNKNOWN, UNKNOWN, UNKNOWN, 0, 0, 0, 0, nowMillis, 0, false);
    }

    SegmentInfo opened(long startOffset) {
        return new SegmentInfo(
                seq, ledger, epoch, State.OPEN, startOffset, UNKNOWN, UNKNOWN, 0, 0, 0, 0, createdMillis, 0, false);
    }

    SegmentInfo closed(SegmentEnding end, long nowMillis) {
        return new SegmentInfo(
                seq,
                ledger,
                epoch,
                State.CLOSED,
                end.startOffset(),
                end.endOffset(),
                end.lastEntry(),
                end.bytes(),
                end.startTimestamp(),
                end.maxTimestamp(),
                end.maxTxid(),
                createdMillis,
                nowMillis,
                end.byRecovery(),
                end.appendedByMillis() == 0 ? nowMillis : end.appendedByMillis(),
                end.controlBytes(),
                end.maxEventTime(),
                lineage,
                null,
                false);
    }

    /** Returns the replacement of a run of segments that ends with this one. */
    SegmentInfo replaced(LedgerId replacement, SegmentEnding content, Lineage copyLineage) {
        return new SegmentInfo(
                seq,
                replacement,
                epoch,
                State.CLOSED,
                content.startOffset(),
                endOffset,
                content.lastEntry(),
                content.bytes(),
                content.startTimestamp(),
                content.maxTimestamp(),
                content.maxTxid(),
                createdMillis,
                closedMillis,
                // Keeps later compactions from merging away the epoch end by which a fenced writer resolves appends.
                closedByRecovery && copyLineage.compacted(),
                appendedByMillis,
                content.controlBytes(),
                content.maxEventTime(),
                copyLineage.withLedgerCreatedMillis(lineage.ledgerCreatedMillis()),
                null,
                false);
    }

    /**
     * Returns this ended segment with another end offset. A reader reports the offsets beyond its ledger as lost. If
     * the segment grows, an operator must accept its loss again.
     */
    public SegmentInfo endingAt(long end) {
        return with(end, appendedByMillis, lineage, copy, evicted);
    }

    /** Returns this segment with another archive copy and eviction flag. Its content stays the same. */
    public SegmentInfo storedIn(@Nullable String nextCopy, boolean nextEvicted) {
        return with(endOffset, appendedByMillis, lineage, nextCopy, nextEvicted);
    }

    /** Returns whether this segment is stored in the ledger {@code other}, which must then not be deleted. */
    public boolean uses(LedgerId other) {
        return !evicted && ledger.equals(other);
    }

    SegmentInfo appendedBy(long millis) {
        return with(endOffset, millis, lineage, copy, evicted);
    }

    SegmentInfo ledgerCreatedAt(long millis) {
        return with(endOffset, appendedByMillis, lineage.withLedgerCreatedMillis(millis), copy, evicted);
    }

    private SegmentInfo with(
            long nextEnd,
            long nextAppendedByMillis,
            Lineage nextLineage,
            @Nullable String nextCopy,
            boolean nextEvicted) {
        return new SegmentInfo(
                seq,
                ledger,
                epoch,
                state,
                startOffset,
                nextEnd,
                lastEntry,
                bytes,
                startTimestamp,
                maxTimestamp,
                maxTxid,
                createdMillis,
                closedMillis,
                closedByRecovery,
                nextAppendedByMillis,
                controlBytes,
                maxEventTime,
                nextLineage,
                nextCopy,
                nextEvicted,
                lossAccepted && nextEnd <= endOffset);
    }

    /** Returns this lost segment with its loss accepted. */
    public SegmentInfo withLossAccepted() {
        return new SegmentInfo(
                seq,
                ledger,
                epoch,
                state,
                startOffset,
                endOffset,
                lastEntry,
                bytes,
                startTimestamp,
                maxTimestamp,
                maxTxid,
                createdMillis,
                closedMillis,
                closedByRecovery,
                appendedByMillis,
                controlBytes,
                maxEventTime,
                lineage,
                copy,
                evicted,
                true);
    }

    /** Returns this segment in state LOST, covering the offsets up to {@code end}. */
    public SegmentInfo lost(long end, long nowMillis) {
        return new SegmentInfo(
                seq,
                ledger,
                epoch,
                State.LOST,
                startOffset,
                end,
                UNKNOWN,
                bytes,
                startTimestamp,
                maxTimestamp,
                maxTxid,
                createdMillis,
                nowMillis,
                true,
                ended() ? appendedByMillis : nowMillis,
                controlBytes,
                maxEventTime,
                lineage,
                copy,
                evicted);
    }

    /** Returns whether a fenced writer may still try to append to the ledger. A compacted ledger has no such writer. */
    public boolean hasFencedWriter() {
        return closedByRecovery && !lineage.compacted();
    }

    /** Returns the number of the first segment that was merged into this one, or {@code seq} if there was no merge. */
    public long firstSeq() {
        return lineage.isMerged() ? lineage.firstSeq() : seq;
    }

    /** Returns a lower bound of the epochs in which the records were written. */
    public long firstEpoch() {
        return lineage.isMerged() ? lineage.firstEpoch() : epoch;
    }

    /** Returns the stored size of the records that can be read. */
    public long recordBytes() {
        return state == State.CLOSED ? bytes - controlBytes : 0;
    }

    /** Returns whether the end offset is final, which is the case in the states CLOSED and LOST. */
    public boolean ended() {
        return state.ended();
    }

    @Override
    public String toString() {
        return "segment " + seq + " (" + state + (evicted ? ", archived" : ", ledger " + ledger) + ", offsets "
                + startOffset + " to " + endOffset + ")";
    }

    /**
     * The life-cycle states of a segment.
     *
     * @hidden
     */
    public enum State {
        /** Prepared for the next roll. It can contain records only if the writer has finished all earlier segments. */
        NEXT,
        /** The segment is being written, or was left open by an owner that crashed. */
        OPEN,
        /** The segment has ended, and its records can be read. */
        CLOSED,
        /** The records of the segment are lost. Only a force-close or a restore creates this state. */
        LOST;

        boolean ended() {
            return this == CLOSED || this == LOST;
        }
    }
}
