package io.daybook.proxy.memory;

import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.Records;
import io.daybook.stream.StoredBatch;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * The memory accounting for one response. A read reserves {@link #bytes} before it passes records to a protocol
 * adapter. The adapter resizes the reservation after encoding the records, and releases it when they are written or the
 * client disconnects.
 *
 * @param reservation a reservation in the {@linkplain ProxyMemory#responses budget for responses}
 * @param encodedSize returns an upper bound on a record's size in the adapter's format
 * @param turn returns a future that completes when the adapter's thread may encode the records that are reserved
 */
public record ResponseMemory(
        Reservation reservation, ToLongFunction<ReadRecord> encodedSize, Supplier<CompletableFuture<?>> turn) {
    private static final int OBJECT_BYTES = 96;
    private static final long SCARCE_READ_BYTES = 16 << 10;

    /** Creates the accounting for a reader whose pages no network thread encodes as a whole. */
    public ResponseMemory(Reservation reservation, ToLongFunction<ReadRecord> encodedSize) {
        this(reservation, encodedSize, () -> CompletableFuture.completedFuture(null));
    }

    /** Completes with {@code page} when it may be encoded. The service calls this for every page that it returns. */
    public <T> CompletableFuture<T> inTurn(T page) {
        return turn.get().thenApply(admitted -> page);
    }

    /** Returns the memory that {@code records} and their encoding take together. */
    public long bytes(Records records) {
        long bytes = 0;
        for (ReadRecord record : records) {
            bytes += OBJECT_BYTES * (1L + record.content().headers().size())
                    + record.content().contentBytes()
                    + encodedSize.applyAsLong(record);
        }
        for (StoredBatch batch : records.batches()) {
            bytes += OBJECT_BYTES + 2L * batch.size();
        }
        return bytes;
    }

    /**
     * Returns how many bytes of content to read in one step. While memory is scarce, steps are small so that more
     * clients are served.
     */
    public long readSize(long wanted) {
        return reservation.budget().isScarce() ? Math.min(wanted, SCARCE_READ_BYTES) : wanted;
    }
}
