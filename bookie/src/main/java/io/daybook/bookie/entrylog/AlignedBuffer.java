package io.daybook.bookie.entrylog;

import io.daybook.bookie.disk.AlignedMemory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

/**
 * A reusable direct buffer that is aligned for direct I/O, and grows when an entry does not fit. The garbage collector
 * frees its memory. Not thread-safe.
 */
public final class AlignedBuffer {
    private ByteBuf bytes;

    public AlignedBuffer(int capacity) {
        bytes = Unpooled.wrappedBuffer(AlignedMemory.allocate(capacity));
    }

    ByteBuf bytes() {
        return bytes;
    }

    /** Returns the buffer, grown if necessary to {@code capacity} bytes. The first {@code keep} bytes are preserved. */
    ByteBuf ensure(int capacity, int keep) {
        if (bytes.capacity() < capacity) {
            ByteBuf larger = Unpooled.wrappedBuffer(AlignedMemory.allocateLarger(bytes.capacity(), capacity));
            larger.setBytes(0, bytes, 0, keep);
            bytes = larger;
        }
        return bytes;
    }
}
