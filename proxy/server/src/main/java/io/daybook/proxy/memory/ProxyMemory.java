package io.daybook.proxy.memory;

import io.daybook.base.config.DataSize;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.time.Clock;
import io.netty.util.internal.PlatformDependent;

/**
 * Divides a proxy's memory between its uses. The budgets are separate so that, for example, slow readers cannot hold up
 * appends.
 *
 * @param responses records that were read and are not yet written to their client, in their encoded size
 * @param requests request bodies, from their first byte until the response
 * @param readers what open stream readers prefetch; each counts as {@link #READER_BYTES}
 * @param sharedTails the newest records of followed streams; a cache, which drops records instead of waiting
 */
public record ProxyMemory(MemoryBudget responses, MemoryBudget requests, MemoryBudget readers, DataSize sharedTails) {

    /** The charge for an open reader: 1 MiB of prefetched batches, a decoded batch, and the records taken from it. */
    public static final long READER_BYTES = 2 << 20;

    /** Returns the most that this JVM can afford: three quarters of its heap or direct memory limit, if lower. */
    public static DataSize affordable() {
        return DataSize.bytes(Math.min(Runtime.getRuntime().maxMemory(), PlatformDependent.maxDirectMemory()) / 4 * 3);
    }

    /** Divides {@code total}, or what is {@linkplain #affordable affordable} if that is less. */
    public static ProxyMemory of(DataSize total, Clock clock) {
        long bytes = Math.min(total.bytes(), affordable().bytes());
        return new ProxyMemory(
                new MemoryBudget("responses", bytes / 3, clock),
                new MemoryBudget("requests", bytes / 6, clock),
                new MemoryBudget("readers", bytes / 3, clock),
                DataSize.bytes(bytes / 6));
    }

    /** Publishes the state of the budgets. */
    public void register(Metrics metrics) {
        responses.register(metrics);
        requests.register(metrics);
        readers.register(metrics);
    }
}
