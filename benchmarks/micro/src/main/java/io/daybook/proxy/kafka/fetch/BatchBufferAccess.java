package io.daybook.proxy.kafka.fetch;

import io.daybook.base.time.SystemClock;
import io.daybook.proxy.memory.MemoryBudget;
import io.daybook.stream.StoredBatch;
import java.nio.ByteBuffer;
import java.util.List;

/** Gives benchmarks access to the package-private encoding of a fetch response. Not thread-safe. */
public final class BatchBufferAccess {
    private final MemoryBudget budget = new MemoryBudget("responses", 1 << 30, SystemClock.INSTANCE);
    private final ConvertedBatches converted = new ConvertedBatches(0);
    private final ByteBuffer frame = ByteBuffer.allocateDirect(1 << 20);

    /** Writes a batch as for a consumer that is catching up, and returns its size. */
    public int send(StoredBatch batch) {
        try (var memory = budget.newReservation()) {
            BatchBuffer buffer = new BatchBuffer(batch.firstOffset(), converted, memory);
            buffer.add(List.of(batch), false);
            buffer.take(frame.capacity(), true, true).writeTo(frame.clear());
            return frame.position();
        }
    }
}
