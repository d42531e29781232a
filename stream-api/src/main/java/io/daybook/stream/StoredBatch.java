package io.daybook.stream;

/**
 * A batch of consecutive records in the encoded form in which a ledger stores it.
 *
 * @param firstOffset the first offset that the batch covers
 * @param count the number of offsets that it covers; a batch of a compacted stream can have fewer records, or none
 * @param bytes the batch, in the format of docs/internals/formats/batch.md; must not be modified
 * @see ReaderOptions#withStored
 */
public record StoredBatch(long firstOffset, int count, byte[] bytes) {

    /** Returns the offset after the last record. */
    public long endOffset() {
        return firstOffset + count;
    }
}
