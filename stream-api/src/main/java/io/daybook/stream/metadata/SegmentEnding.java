package io.daybook.stream.metadata;

/**
 * How a segment ended.
 *
 * @param seq which
 * @param startOffset its first offset
 * @param endOffset offset after its last record; equal to the first offset if it has none
 * @param lastEntry last entry of its ledger, −1 if none
 * @param bytes stored bytes
 * @param startTimestamp of its first batch
 * @param maxTimestamp of its last batch
 * @param maxTxid last ordering number
 * @param byRecovery whether recovery decided the end
 * @param appendedByMillis as in {@link SegmentInfo}; 0 if only the time of the ending is known
 * @param controlBytes as in {@link SegmentInfo}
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
        long controlBytes) {

    /** Creates an ending without a time of the last append, in which all bytes count as records. */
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
        this(seq, startOffset, endOffset, lastEntry, bytes, startTimestamp, maxTimestamp, maxTxid, byRecovery, 0, 0);
    }

    /** No record in it. */
    public boolean empty() {
        return endOffset == startOffset;
    }
}
