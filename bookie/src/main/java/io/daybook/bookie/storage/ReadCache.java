package io.daybook.bookie.storage;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An off-heap cache of blocks read from the entry logs, bounded in bytes. It uses second-chance eviction: the oldest
 * block is evicted first, unless it was used since it was last considered. The cache owns its blocks. Not thread-safe.
 */
final class ReadCache {
    private final long bytesMax;
    private final Map<Long, List<FetchedBlock>> ledgers = new LinkedHashMap<>();
    // All blocks in eviction order.
    private final ArrayDeque<FetchedBlock> queue = new ArrayDeque<>();
    private long bytes;

    ReadCache(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** Returns the memory usage of all blocks in bytes. */
    long bytes() {
        return bytes;
    }

    /** Returns the block that contains an entry, or null. */
    @Nullable
    FetchedBlock find(long ledgerId, long entryId) {
        List<FetchedBlock> blocks = ledgers.get(ledgerId);
        if (blocks != null) {
            for (int i = blocks.size() - 1; i >= 0; i--) {
                if (blocks.get(i).contains(entryId)) {
                    return blocks.get(i);
                }
            }
        }
        return null;
    }

    @Nullable
    ByteBuf copy(long ledgerId, long entryId, ByteBufAllocator buffers) {
        FetchedBlock block = find(ledgerId, entryId);
        return block == null ? null : block.copy(entryId, buffers);
    }

    /** Adds a block and takes ownership of it. A block that is larger than the cache is released immediately. */
    void add(FetchedBlock block) {
        if (block.size() > bytesMax) {
            block.release();
            return;
        }
        while (bytes + block.size() > bytesMax) {
            FetchedBlock oldest = queue.remove();
            if (oldest.getAndClearUsed()) {
                queue.add(oldest);
            } else {
                drop(oldest);
            }
        }
        List<FetchedBlock> blocks = ledgers.get(block.ledgerId());
        if (blocks == null) {
            blocks = new ArrayList<>(2);
            ledgers.put(block.ledgerId(), blocks);
        }
        blocks.add(block);
        queue.add(block);
        bytes += block.size();
    }

    /** Evicts the blocks that contain an old copy of an entry that has been rewritten. */
    void invalidateEntry(long ledgerId, long entryId) {
        List<FetchedBlock> blocks = ledgers.isEmpty() ? null : ledgers.get(ledgerId);
        if (blocks != null) {
            for (FetchedBlock block : List.copyOf(blocks)) {
                if (block.contains(entryId)) {
                    queue.remove(block);
                    drop(block);
                }
            }
        }
    }

    void invalidateLedger(long ledgerId) {
        List<FetchedBlock> blocks = ledgers.get(ledgerId);
        if (blocks != null) {
            for (FetchedBlock block : List.copyOf(blocks)) {
                queue.remove(block);
                drop(block);
            }
        }
    }

    private void drop(FetchedBlock block) {
        bytes -= block.size();
        List<FetchedBlock> blocks = ledgers.get(block.ledgerId());
        if (blocks != null) {
            blocks.remove(block);
            if (blocks.isEmpty()) {
                ledgers.remove(block.ledgerId());
            }
        }
        block.release();
    }

    void clear() {
        while (!queue.isEmpty()) {
            drop(queue.remove());
        }
    }
}
