package io.daybook.ledger.transport;

import io.daybook.base.seam.TransportException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Splits the bytes of one connection into length-prefixed frames.
 *
 * <p>A complete frame is returned as a slice of the read buffer. A partial frame is copied into a buffer that this
 * object owns, which grows with the bytes actually received. The declared length is allocated in full only when an
 * eighth of it has arrived and enough memory is free, so a peer cannot reserve memory with a length alone. A length
 * above the limit is rejected first.
 */
final class FrameSplitter implements UnfinishedFrames.Holder {
    private static final int LENGTH_SIZE = 4;
    private static final int INITIAL_CAPACITY = 256;
    // The whole frame is allocated once 1/8 of it has arrived, which avoids further copying.
    private static final int PREALLOCATE_DIVISOR = 8;

    private final int capacityMax;
    private int frameSizeMax;
    private final ByteBufAllocator allocator;
    private final UnfinishedFrames unfinished;
    private final LongConsumer evicted;
    // The length prefix and first bytes of a partial frame.
    private @Nullable ByteBuf partial;

    /**
     * Creates a splitter.
     *
     * @param frameSizeMax the maximum frame size in bytes, including the length prefix
     * @param unfinished accounts for the memory of partial frames
     * @param evicted receives the size of a partial frame that was evicted, and must close the connection
     */
    FrameSplitter(int frameSizeMax, ByteBufAllocator allocator, UnfinishedFrames unfinished, LongConsumer evicted) {
        this.capacityMax = frameSizeMax + LENGTH_SIZE;
        this.frameSizeMax = frameSizeMax;
        this.allocator = allocator;
        this.unfinished = unfinished;
        this.evicted = evicted;
    }

    /** Sets the size limit for the following frames. It must not exceed the initial limit. */
    void frameSizeMax(int bytes) {
        frameSizeMax = bytes;
    }

    /**
     * Returns the next complete frame, which the caller owns, or null if more bytes are needed. Borrows {@code in} and
     * advances its reader index; after null, {@code in} is fully consumed.
     *
     * @throws TransportException if the next frame has an invalid length
     */
    @Nullable
    ByteBuf next(ByteBuf in) {
        if (partial != null) {
            return continuePartial(in, partial);
        }
        int readable = in.readableBytes();
        if (readable == 0) {
            return null;
        }
        int size = LENGTH_SIZE;
        if (readable >= LENGTH_SIZE) {
            int length = checked(in.getInt(in.readerIndex()));
            if (readable - LENGTH_SIZE >= length) {
                return in.skipBytes(LENGTH_SIZE).readRetainedSlice(length);
            }
            size += length;
        }
        partial = allocator.directBuffer(capacityFor(readable, size, INITIAL_CAPACITY), capacityMax);
        partial.writeBytes(in);
        unfinished.update(this, partial.capacity());
        return null;
    }

    private @Nullable ByteBuf continuePartial(ByteBuf in, ByteBuf start) {
        int missing = LENGTH_SIZE - start.readableBytes();
        if (missing > 0) {
            start.writeBytes(in, Math.min(missing, in.readableBytes()));
            if (start.readableBytes() < LENGTH_SIZE) {
                return null;
            }
        }
        int size = LENGTH_SIZE + checked(start.getInt(start.readerIndex()));
        int taken = Math.min(size - start.readableBytes(), in.readableBytes());
        boolean grows = start.writableBytes() < taken;
        if (grows) {
            start.capacity(capacityFor(start.readableBytes() + taken, size, 2 * start.capacity()));
        }
        start.writeBytes(in, taken);
        if (start.readableBytes() < size) {
            if (grows) {
                unfinished.update(this, start.capacity());
            }
            return null;
        }
        partial = null;
        unfinished.remove(this);
        return start.skipBytes(LENGTH_SIZE);
    }

    /**
     * Returns the capacity for a frame of {@code size} bytes of which {@code received} have arrived: the full size if
     * that is justified, otherwise the larger of {@code received} and {@code minimum}.
     */
    private int capacityFor(int received, int size, int minimum) {
        return (long) received * PREALLOCATE_DIVISOR >= size && unfinished.hasAmpleSpace(size)
                ? size
                : Math.min(Math.max(received, minimum), size);
    }

    private int checked(int length) {
        if (length <= 0 || length > frameSizeMax - LENGTH_SIZE) {
            throw new TransportException(
                    "the peer announced a frame of %d bytes; from 1 to %d are allowed"
                            .formatted(length, frameSizeMax - LENGTH_SIZE),
                    null);
        }
        return length;
    }

    /** Returns the memory held for a partial frame, in bytes. */
    int heldBytes() {
        return partial == null ? 0 : partial.capacity();
    }

    @Override
    public void evict(long heldBytes) {
        close();
        evicted.accept(heldBytes);
    }

    void close() {
        if (partial != null) {
            partial.release();
            partial = null;
            unfinished.remove(this);
        }
    }
}
