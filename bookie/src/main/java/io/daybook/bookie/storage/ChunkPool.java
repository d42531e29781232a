package io.daybook.bookie.storage;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;

/**
 * The memory of one loop's write caches: chunks of direct memory, and a budget in bytes that also counts what the caches keep on the heap. One loop only.
 *
 * <p>All chunks have one size and are used again, since only the collector frees them, and that seldom runs in a bookie that takes large entries. Only what one
 * entry took beyond the whole budget is left to it.
 */
final class ChunkPool {
    private static final int CHUNK_BYTES_MAX = 1 << 20;
    private static final int CHUNK_BYTES_MIN = 4 << 10;

    private final long bytesMax;
    private final int chunkBytes;
    private final ArrayDeque<ByteBuf> free = new ArrayDeque<>();
    private int inUse; // chunks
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

    /** Bytes in use. */
    long taken() {
        return (long) inUse * chunkBytes + heapBytes;
    }

    /** True if nothing more may be taken. */
    boolean full() {
        return taken() >= bytesMax;
    }

    /** Whether the budget allows chunks for so many more bytes. Anything fits while no chunk is in use. */
    boolean hasRoom(int bytes) {
        long chunks = (bytes + chunkBytes - 1L) / chunkBytes;
        return inUse == 0 || taken() + chunks * chunkBytes <= bytesMax;
    }

    /** A chunk, for which there is {@link #hasRoom room}. It is never released, but given back. */
    ByteBuf take() {
        inUse++;
        return free.isEmpty() ? Unpooled.wrappedBuffer(ByteBuffer.allocateDirect(chunkBytes)) : free.pop();
    }

    void give(ByteBuf chunk) {
        inUse--;
        if ((free.size() + 1L) * chunkBytes <= bytesMax) {
            free.push(chunk);
        }
    }

    /** Counts memory on the heap; never refuses. */
    void takeHeap(long bytes) {
        heapBytes += bytes;
    }

    void giveHeap(long bytes) {
        heapBytes -= bytes;
    }
}
