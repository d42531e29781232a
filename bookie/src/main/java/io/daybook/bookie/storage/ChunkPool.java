package io.daybook.bookie.storage;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;

/**
 * The memory pool of one loop's write caches. It provides chunks of direct memory, and enforces a byte budget that also
 * covers the caches' heap usage. Not thread-safe.
 *
 * <p>All chunks have the same size and are reused, because only the garbage collector frees direct memory, and it
 * rarely runs in a bookie that receives large entries. Only chunks beyond the budget, which a single oversized entry
 * can require, are left to the garbage collector.
 */
final class ChunkPool {
    private static final int CHUNK_BYTES_MAX = 1 << 20;
    private static final int CHUNK_BYTES_MIN = 4 << 10;

    private final long bytesMax;
    private final int chunkBytes;
    private final ArrayDeque<ByteBuf> free = new ArrayDeque<>();
    // The number of chunks in use.
    private int inUse;
    private long heapBytes;

    ChunkPool(long bytesMax) {
        this.bytesMax = bytesMax;
        long sixteenth = Math.max(CHUNK_BYTES_MIN, Math.min(CHUNK_BYTES_MAX, bytesMax / 16));
        chunkBytes = (int) Long.highestOneBit(sixteenth);
    }

    long bytesMax() {
        return bytesMax;
    }

    int chunkBytes() {
        return chunkBytes;
    }

    /** Returns the number of bytes in use, including heap memory. */
    long usedBytes() {
        return (long) inUse * chunkBytes + heapBytes;
    }

    /** Returns whether the budget is exhausted. */
    boolean full() {
        return usedBytes() >= bytesMax;
    }

    /**
     * Returns whether the budget allows chunks for {@code bytes} more bytes. Any size fits while no chunk is in use.
     */
    boolean hasSpace(int bytes) {
        long chunks = (bytes + chunkBytes - 1L) / chunkBytes;
        return inUse == 0 || usedBytes() + chunks * chunkBytes <= bytesMax;
    }

    /**
     * Returns a chunk, after the caller has checked {@link #hasSpace}. It must be passed to {@link #recycle}, not
     * released.
     */
    ByteBuf acquire() {
        inUse++;
        return free.isEmpty() ? Unpooled.wrappedBuffer(ByteBuffer.allocateDirect(chunkBytes)) : free.pop();
    }

    void recycle(ByteBuf chunk) {
        inUse--;
        if ((free.size() + 1L) * chunkBytes <= bytesMax) {
            free.push(chunk);
        }
    }

    /** Charges heap memory to the budget, even if that exceeds the budget. */
    void chargeHeap(long bytes) {
        heapBytes += bytes;
    }

    void releaseHeap(long bytes) {
        heapBytes -= bytes;
    }
}
