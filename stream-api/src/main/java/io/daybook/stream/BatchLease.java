package io.daybook.stream;

import io.daybook.base.Internal;

/**
 * The bytes of a {@link StoredBatch} that are not on the heap. Implementations are thread-safe.
 *
 * @hidden
 */
@Internal
public interface BatchLease {
    /** Returns the size of the batch in bytes. */
    int size();

    /** Moves the batch to the heap, and returns it. Fails after {@link #release}, unless it was moved before. */
    byte[] bytes();

    /** Reports that the bytes are no longer needed. */
    void release();
}
