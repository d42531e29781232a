package io.daybook.stream;

/**
 * The result of a successful append. An ack quorum of bookies has the records on disk.
 *
 * @param firstOffset the offset of the first record
 * @param lastOffset the offset of the last record
 * @param timestamp the timestamp of all records of the append, in milliseconds since the epoch; 0 for a duplicate
 * @param duplicate true if an earlier attempt had already stored the records, so that they were not stored again. Both
 *     offsets are −1 if the stream no longer remembers the offsets of that attempt.
 */
public record AppendResult(long firstOffset, long lastOffset, long timestamp, boolean duplicate) {

    /**
     * Creates the result of an append that is not a duplicate.
     *
     * @param firstOffset the offset of the first record
     * @param lastOffset the offset of the last record
     * @param timestamp the timestamp of the records, in milliseconds since the epoch
     */
    public AppendResult(long firstOffset, long lastOffset, long timestamp) {
        this(firstOffset, lastOffset, timestamp, false);
    }
}
