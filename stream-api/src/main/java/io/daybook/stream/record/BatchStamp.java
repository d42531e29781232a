package io.daybook.stream.record;

import io.daybook.stream.LogRecord;

/**
 * The header fields that are assigned when a batch is sent, not when it is filled.
 *
 * @param streamId the id of the stream
 * @param seq the sequence number of the segment
 * @param epoch the epoch of the owner
 * @param snapshotEntry the entry id of the latest producer snapshot in the segment; the segment start counts as a
 *     snapshot
 * @param producersSinceSnapshot whether any batch after that snapshot has producer frames
 * @param timestamp the Unix time in milliseconds; never lower than the previous batch's timestamp
 * @param txid the last transaction id before this batch; a data batch without application txids uses the timestamp
 *     instead
 * @param fence the application's fencing token after this batch
 * @param maxEventTime the largest event time before this batch, or {@link LogRecord#NO_EVENT_TIME} for a batch of format
 *     version 1
 */
public record BatchStamp(
        long streamId,
        long seq,
        long epoch,
        int snapshotEntry,
        boolean producersSinceSnapshot,
        long timestamp,
        long txid,
        long fence,
        long maxEventTime) {

    /** Creates the stamp of a batch of format version 1. */
    public BatchStamp(
            long streamId,
            long seq,
            long epoch,
            int snapshotEntry,
            boolean producersSinceSnapshot,
            long timestamp,
            long txid,
            long fence) {
        this(
                streamId,
                seq,
                epoch,
                snapshotEntry,
                producersSinceSnapshot,
                timestamp,
                txid,
                fence,
                LogRecord.NO_EVENT_TIME);
    }

    boolean eventTimes() {
        return maxEventTime != LogRecord.NO_EVENT_TIME;
    }

    int flags() {
        return producersSinceSnapshot ? RecordFormat.FLAG_PRODUCERS_SINCE_SNAPSHOT : 0;
    }
}
