package io.daybook.ledger.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;

/**
 * The buffer allocator of clients and bookies.
 *
 * <p>It uses larger chunks than Netty's default of 4 MiB. A steady flow of 1 MiB responses repeatedly fills and empties
 * such a chunk. An empty chunk is returned to the operating system, which must zero the pages of its replacement; that
 * can cost a third of a client's CPU time in catch-up reads. A larger chunk is rarely empty, so its memory is reused.
 * Pages that are never used cost nothing.
 */
public final class Buffers {
    // A chunk is 8 KiB << 11, which is 16 MiB.
    private static final int CHUNK_ORDER = 11;
    // The JVM's memory limit must leave space for this many chunks per arena.
    private static final int CHUNKS_MIN = 6;

    /** The thread-safe pool. Heap buffers are not pooled. */
    public static final PooledByteBufAllocator POOL = new PooledByteBufAllocator(
            true,
            0,
            arenas(),
            PooledByteBufAllocator.defaultPageSize(),
            Math.max(CHUNK_ORDER, PooledByteBufAllocator.defaultMaxOrder()),
            PooledByteBufAllocator.defaultSmallCacheSize(),
            PooledByteBufAllocator.defaultNormalCacheSize(),
            PooledByteBufAllocator.defaultUseCacheForAllThreads());

    private Buffers() {}

    /**
     * Copies the readable bytes of {@code sparse} into a buffer of exactly their size. Releases {@code sparse}, unless
     * the allocation fails.
     */
    public static ByteBuf compact(ByteBuf sparse, ByteBufAllocator allocator) {
        ByteBuf copy = allocator.directBuffer(sparse.readableBytes()).writeBytes(sparse);
        sparse.release();
        return copy;
    }

    /** Returns Netty's default number of arenas, or fewer if memory is scarce. */
    private static int arenas() {
        long chunkBytes = (long) PooledByteBufAllocator.defaultPageSize() << CHUNK_ORDER;
        long affordable = Runtime.getRuntime().maxMemory() / chunkBytes / CHUNKS_MIN;
        return (int) Math.max(1, Math.min(PooledByteBufAllocator.defaultNumDirectArena(), affordable));
    }
}
