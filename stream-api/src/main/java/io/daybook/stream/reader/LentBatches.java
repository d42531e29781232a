package io.daybook.stream.reader;

import io.daybook.stream.StoredBatch;
import io.daybook.stream.record.BufferLease;
import io.daybook.stream.record.RecordBatch;
import java.util.ArrayDeque;

/**
 * Hands out the stored batches of one reader, and keeps track of those that are still in the reader's buffers.
 *
 * <p>Thread safety: confined to the reader's loop, except {@link #startLending}.
 */
final class LentBatches {
    // A smaller batch is cheap to copy, and could keep a much larger buffer allocated.
    static final int BATCH_BYTES_MIN = 8 << 10;
    // Limits the memory of batches that the consumer has dropped without a release.
    static final int LENT_BYTES_MAX = 8 << 20;

    // Oldest first.
    private final ArrayDeque<BufferLease> leases = new ArrayDeque<>(0);
    private long bytes;
    private volatile boolean lending;

    void startLending() {
        lending = true;
    }

    /** Returns a copy of {@code batch}, or a batch that shares its buffer. Borrows {@code batch}. */
    StoredBatch handOut(RecordBatch batch) {
        if (!lending || batch.size() < BATCH_BYTES_MIN || batch.header().sparse()) {
            return batch.stored();
        }
        forgetReturned();
        while (!leases.isEmpty() && bytes + batch.size() > LENT_BYTES_MAX) {
            revokeOldest();
        }
        BufferLease lease = new BufferLease(batch.frame());
        leases.add(lease);
        bytes += lease.size();
        return new StoredBatch(batch.header().baseOffset(), batch.header().recordCount(), new byte[0], lease);
    }

    /** Drops the oldest leases that have ended, because they may refer to a copy that no budget counts. */
    void forgetReturned() {
        while (!leases.isEmpty() && !leases.element().isLent()) {
            revokeOldest();
        }
    }

    /** Takes all buffers back. */
    void revokeAll() {
        while (!leases.isEmpty()) {
            revokeOldest();
        }
    }

    private void revokeOldest() {
        BufferLease oldest = leases.remove();
        bytes -= oldest.size();
        oldest.revoke();
    }
}
