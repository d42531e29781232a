package io.daybook.stream.metadata;

/**
 * The final state of a segment, as determined by its writer or by recovery.
 *
 * @param seq the number of the segment
 * @param startOffset the first offset
 * @param endOffset the offset after the last record; equal to {@code startOffset} if there are no records
 * @param lastEntry the id of the ledger's last entry, or -1 if it has none
 * @param bytes the stored size
 * @param startTimestamp the timestamp of the first batch
 * @param maxTimestamp the timestamp of the last batch
 * @param maxTxid the highest transaction id so far
 * @param byRecovery whether recovery determined the end
 * @param appendedByMillis see {@link SegmentInfo}; 0 to use the time at which the end is recorded
 * @param controlBytes see {@link SegmentInfo}
 * @param maxEventTime see {@link SegmentInfo}
 */
public record SegmentEnding(
        long seq,
        long startOffset,
        long endOffset,
        long lastEntry,
        long bytes,
        long startTimestamp,
        long maxTimestamp,
        long maxTxid,
        boolean byRecovery,
        long appendedByMillis,
        long controlBytes,
        long maxEventTime) {

    /** Creates an ending without an append time, control bytes or event times. */
    public SegmentEnding(
            long seq,
            long startOffset,
            long endOffset,
            long lastEntry,
            long bytes,
            long startTimestamp,
            long maxTimestamp,
            long maxTxid,
            boolean byRecovery) {
        this(seq, startOffset, endOffset, lastEntry, bytes, startTimestamp, maxTimestamp, maxTxid, byRecovery, 0, 0, 0);
    }

    /** Returns whether the segment has no records. */
    public boolean empty() {
        return endOffset == startOffset;
    }
}
