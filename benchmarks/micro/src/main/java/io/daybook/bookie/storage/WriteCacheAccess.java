package io.daybook.bookie.storage;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import org.jspecify.annotations.Nullable;

/**
 * Gives benchmarks access to the package-private write cache, which they fill, read and reset like a shard of the entry
 * store does.
 */
public final class WriteCacheAccess {
    private final ChunkPool pool;
    private WriteCache cache;

    public WriteCacheAccess(long bytesMax) {
        pool = new ChunkPool(bytesMax);
        cache = new WriteCache(pool);
    }

    /** Copies an entry into the cache, and returns false if the cache is full. Borrows {@code body}. */
    public boolean put(long ledgerId, long entryId, ByteBuf body) {
        return cache.put(ledgerId, entryId, body);
    }

    /** Returns a copy of an entry, or null if the entry is not in the cache. */
    public @Nullable ByteBuf get(long ledgerId, long entryId, ByteBufAllocator buffers) {
        return cache.copy(ledgerId, entryId, buffers);
    }

    /** Empties the cache, as happens after a flush. */
    public void reset() {
        cache.recycle();
        cache = new WriteCache(pool);
    }
}
