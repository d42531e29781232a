package io.daybook.stream.record;

import io.daybook.stream.BatchLease;
import io.daybook.stream.StoredBatch;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import org.jspecify.annotations.Nullable;

/**
 * The bytes of a {@link StoredBatch} that is still in the buffer in which a bookie's response arrived. The reader that
 * lent the buffer can take it back at any time, and leaves a copy on the heap. A consumer that drops the batch
 * therefore causes no leak.
 *
 * <pre>
 * LENT   -> COPIED    the reader has revoked the lease, or the consumer has asked for an array
 * LENT   -> RELEASED  the consumer has sent the batch
 * </pre>
 *
 * <p>Thread safety: thread-safe. It has a lock because the reader and the consumer run on different threads.
 */
public final class BufferLease implements BatchLease {
    private final int size;
    // Set only while lent.
    private @Nullable ByteBuf buffer;
    private byte @Nullable [] copy;

    /** Takes ownership of {@code buffer}. */
    public BufferLease(ByteBuf buffer) {
        this.buffer = buffer;
        this.size = buffer.readableBytes();
    }

    @Override
    public int size() {
        return size;
    }

    public synchronized boolean isLent() {
        return buffer != null;
    }

    /** Replaces the buffer with a copy, unless it has been released. */
    public synchronized void revoke() {
        if (buffer != null) {
            copy = ByteBufUtil.getBytes(buffer);
            release();
        }
    }

    @Override
    public synchronized void release() {
        if (buffer != null) {
            buffer.release();
            buffer = null;
        }
    }

    @Override
    public synchronized byte[] bytes() {
        revoke();
        if (copy == null) {
            throw new IllegalStateException("the batch has been released");
        }
        return copy;
    }

    /** Returns any batch without copying it. The caller must release the buffer, and must not modify it. */
    public static ByteBuf retainBuffer(StoredBatch batch) {
        return batch.lease() instanceof BufferLease lease
                ? lease.retainBuffer()
                : Unpooled.wrappedBuffer(batch.bytes());
    }

    private synchronized ByteBuf retainBuffer() {
        return buffer == null ? Unpooled.wrappedBuffer(bytes()) : buffer.retainedSlice();
    }
}
