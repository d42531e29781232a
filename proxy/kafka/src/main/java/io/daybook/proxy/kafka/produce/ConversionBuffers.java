package io.daybook.proxy.kafka.produce;

import io.daybook.stream.record.RecordEncoder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import org.apache.kafka.common.utils.internals.BufferSupplier;

/**
 * The scratch memory of one thread, which converts one batch at a time. Reusing it avoids allocating several times the size
 * of each batch.
 *
 * <p>Thread safety: confined to its thread.
 */
final class ConversionBuffers {
    static final int WINDOW_BYTES = 256 << 10;
    private static final int KEPT_BYTES_MAX = 1 << 20;
    private static final ThreadLocal<ConversionBuffers> OF_THREAD = ThreadLocal.withInitial(ConversionBuffers::new);

    private final ByteBuffer window = ByteBuffer.allocate(WINDOW_BYTES);
    // Keeps a buffer of each size that a codec uses. The largest are the blocks of LZ4, with 4 MiB.
    private final BufferSupplier codecs = BufferSupplier.create();
    private ByteBuf output = Unpooled.buffer();

    private ConversionBuffers() {}

    static ConversionBuffers current() {
        return OF_THREAD.get();
    }

    /** Returns an empty buffer for decompressed data, which is valid until the next call. */
    ByteBuffer window() {
        return window.clear().limit(0);
    }

    BufferSupplier codecs() {
        return codecs;
    }

    /** Returns an encoder that is valid until the next call. */
    RecordEncoder newEncoder(int sizeHint) {
        return new RecordEncoder(output.clear().ensureWritable(sizeHint));
    }

    /** Frees the memory that an unusually large batch has needed. */
    void trim() {
        if (output.capacity() > KEPT_BYTES_MAX) {
            output = Unpooled.buffer();
        }
    }
}
