package io.daybook.proxy.memory;

import io.daybook.base.config.DataSize;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.time.Clock;
import io.netty.util.internal.PlatformDependent;

/**
 * Divides a proxy's memory between its uses. The budgets are separate so that, for example, slow readers cannot hold up
 * appends.
 *
 * @param responses the budget for records that have been read but not yet written to their client, in their encoded
 *     size
 * @param requests the budget for request bodies, from their first byte until the response
 * @param readers the budget for the read-ahead of open stream readers; each reader counts as {@link #READER_BYTES}
 * @param sharedTails the size of the cache for the newest records of followed streams, which evicts records when it is
 *     full
 * @param streams the state of owned and followed streams, which lowers the budgets for responses and readers
 */
public record ProxyMemory(
        MemoryBudget responses,
        MemoryBudget requests,
        MemoryBudget readers,
        DataSize sharedTails,
        StreamMemory streams) {

    /** The memory reserved per open reader. It covers 1 MiB of prefetched batches, a decoded batch, and its records. */
    public static final long READER_BYTES = 2 << 20;

    public ProxyMemory(MemoryBudget responses, MemoryBudget requests, MemoryBudget readers, DataSize sharedTails) {
        this(responses, requests, readers, sharedTails, new StreamMemory(responses, readers));
    }

    /**
     * Returns the largest total that this JVM supports: three quarters of the heap limit or of the direct memory limit,
     * whichever is lower.
     */
    public static DataSize affordable() {
        return DataSize.bytes(Math.min(Runtime.getRuntime().maxMemory(), PlatformDependent.maxDirectMemory()) / 4 * 3);
    }

    /** Divides {@code total} into budgets, after capping it at {@link #affordable}. */
    public static ProxyMemory of(DataSize total, Clock clock) {
        long bytes = Math.min(total.bytes(), affordable().bytes());
        return new ProxyMemory(
                new MemoryBudget("responses", bytes / 3, clock),
                new MemoryBudget("requests", bytes / 6, clock),
                new MemoryBudget("readers", bytes / 3, clock),
                DataSize.bytes(bytes / 6));
    }

    /** Registers the metrics of the budgets. */
    public void register(Metrics metrics) {
        responses.register(metrics);
        requests.register(metrics);
        readers.register(metrics);
        streams.register(metrics);
    }
}
