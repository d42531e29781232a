package io.daybook.stream;

import io.daybook.base.Internal;
import org.jspecify.annotations.Nullable;

/**
 * A batch of consecutive records in the encoded form in which a ledger stores it.
 *
 * @param firstOffset the first offset that the batch covers
 * @param count the number of offsets that it covers; a batch of a compacted stream can have fewer records, or none
 * @param bytes the batch, in the format of docs/internals/formats/batch.md; must not be modified
 * @param lease null, except inside a proxy
 * @see ReaderOptions#withStored
 */
public record StoredBatch(
        long firstOffset,
        int count,
        byte[] bytes,
        @Internal @Nullable BatchLease lease) {

    /**
     * Applications use the constructor without a lease.
     *
     * @hidden
     */
    @Internal
    public StoredBatch {}

    /**
     * Creates a batch.
     *
     * @param firstOffset the first offset that the batch covers
     * @param count the number of offsets that it covers
     * @param bytes the encoded batch
     */
    public StoredBatch(long firstOffset, int count, byte[] bytes) {
        this(firstOffset, count, bytes, null);
    }

    /** Returns the encoded batch, which must not be modified. */
    @Override
    public byte[] bytes() {
        return lease == null ? bytes : lease.bytes();
    }

    /** Returns the size of the encoded batch in bytes. */
    public int size() {
        return lease == null ? bytes.length : lease.size();
    }

    /**
     * Reports that the bytes are no longer needed, which spares the reader a copy. This call is optional.
     *
     * @hidden
     */
    @Internal
    public void release() {
        if (lease != null) {
            lease.release();
        }
    }

    /** Returns the offset after the last record. */
    public long endOffset() {
        return firstOffset + count;
    }
}
