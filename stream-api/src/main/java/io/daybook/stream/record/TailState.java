package io.daybook.stream.record;

import io.daybook.base.Internal;

/**
 * The state at the end of a stream, from which the next batch continues.
 *
 * @param nextOffset the offset of the next record
 * @param timestamp the timestamp of the last batch; the next one must not be lower
 * @param txid the last transaction id, or 0 before the first record
 * @param fence the application's fence value, which never decreases
 * @param maxEventTime the largest event time so far; 0 before the first record, and in a stream without event times
 * @hidden
 */
@Internal
public record TailState(long nextOffset, long timestamp, long txid, long fence, long maxEventTime) {

    /** Creates the state of a stream without event times. */
    public TailState(long nextOffset, long timestamp, long txid, long fence) {
        this(nextOffset, timestamp, txid, fence, 0);
    }

    /** Returns the state of a new, empty stream. */
    public static TailState initial(long initialOffset) {
        return new TailState(initialOffset, 0, 0, 0);
    }

    /** Returns the state after the batch with this header. */
    public static TailState after(BatchHeader header) {
        return new TailState(
                header.endOffset(),
                header.timestamp(),
                header.lastTxid(),
                header.fence(),
                Math.max(0, header.maxEventTime()));
    }

    /** Returns this state with another next offset. */
    public TailState at(long offset) {
        return new TailState(offset, timestamp, txid, fence, maxEventTime);
    }
}
