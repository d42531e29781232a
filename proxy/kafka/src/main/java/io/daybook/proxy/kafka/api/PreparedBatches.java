package io.daybook.proxy.kafka.api;

import io.daybook.proxy.kafka.api.ResponseRecords.Batch;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Writes the batches of a large response in advance, into buffers that the socket later sends. It owns each buffer until
 * the response is encoded, because a connection can drop a response at any time.
 *
 * <p>Thread safety: confined to the connection's thread.
 */
public final class PreparedBatches {
    private final ByteBufAllocator allocator;
    private final List<Prepared> prepared = new ArrayList<>(0);

    /** Batches that have been written. They can be shared once. */
    static final class Prepared implements Batch {
        private final int size;
        private final long endOffset;
        private @Nullable ByteBuf buffer;

        private Prepared(ByteBuf buffer, long endOffset) {
            this.size = buffer.capacity();
            this.endOffset = endOffset;
            this.buffer = buffer.writerIndex(size);
        }

        @Override
        public int size() {
            return size;
        }

        @Override
        public long endOffset() {
            return endOffset;
        }

        @Override
        public void writeTo(ByteBuffer to) {
            to.put(Objects.requireNonNull(buffer).nioBuffer());
        }

        @Override
        public int shareableBytes() {
            return size;
        }

        @Override
        public ByteBuf share(ByteBuffer to) {
            ByteBuf shared = Objects.requireNonNull(buffer);
            buffer = null;
            return shared;
        }
    }

    public PreparedBatches(ByteBufAllocator allocator) {
        this.allocator = allocator;
    }

    /** Writes one or more consecutive batches into one buffer. */
    Batch write(List<Batch> batches) {
        int size = batches.stream().mapToInt(Batch::size).sum();
        ByteBuf buffer = allocator.ioBuffer(size, size);
        Prepared result = new Prepared(buffer, batches.getLast().endOffset());
        prepared.add(result);
        ByteBuffer to = buffer.nioBuffer().slice();
        batches.forEach(batch -> batch.writeTo(to));
        return result;
    }

    /** Releases the buffers that no encoded response has taken. */
    public void releaseUnsent() {
        for (Prepared each : prepared) {
            if (each.buffer != null) {
                each.buffer.release();
                each.buffer = null;
            }
        }
        prepared.clear();
    }
}
