package io.daybook.proxy.kafka.produce;

import io.daybook.stream.StreamException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.function.Supplier;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;
import org.xerial.snappy.Snappy;
import org.xerial.snappy.SnappyCodec;

/**
 * Decompresses the records of a Kafka batch piece by piece, and stops at a limit whatever sizes the data declares. Not
 * thread-safe.
 */
final class BatchDecompression implements AutoCloseable {
    private static final byte[] SNAPPY_MAGIC = SnappyCodec.getMagicHeader();

    private final CompressionType type;
    private final ByteBuffer compressed;
    private final int bytesMax;
    private final long blockBytesMax;
    private final Supplier<StreamException> tooLarge;
    private final boolean snappyChunks;
    private @Nullable InputStream stream;
    // Its remaining bytes are decompressed and have not been read.
    private ByteBuffer window;
    private long totalBytes;
    private boolean ended;

    /** Reports a valid Snappy block that needs more memory than the caller has allowed. */
    static final class LargeBlockException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final int plainBytes;

        private LargeBlockException(int plainBytes) {
            super("a Snappy block expands to %d bytes".formatted(plainBytes), null, false, false);
            this.plainBytes = plainBytes;
        }

        int plainBytes() {
            return plainBytes;
        }
    }

    /**
     * Borrows {@code records}.
     *
     * @param blockBytesMax the memory for a Snappy block, which can only be decompressed as a whole
     * @param tooLarge creates the failure for more than {@code bytesMax} of output
     */
    BatchDecompression(
            CompressionType type,
            ByteBuffer records,
            int bytesMax,
            long blockBytesMax,
            Supplier<StreamException> tooLarge) {
        this.type = type;
        this.compressed = records;
        this.bytesMax = bytesMax;
        this.blockBytesMax = Math.max(ConversionBuffers.WINDOW_BYTES, blockBytesMax);
        this.tooLarge = tooLarge;
        this.snappyChunks = type == CompressionType.SNAPPY && hasSnappyHeader(records);
        if (type == CompressionType.NONE) {
            window = records;
            ended = true;
            count(records.remaining());
        } else {
            window = ConversionBuffers.current().window();
        }
    }

    /**
     * Returns a buffer with the unread bytes: at least {@code bytes}, unless the records end before that. The caller
     * advances its position, and may use it until the next call.
     *
     * @throws InvalidRecordException if the data is malformed
     * @throws LargeBlockException if the caller must start again with more memory
     */
    ByteBuffer fill(int bytes) {
        try {
            while (!ended && window.remaining() < bytes) {
                if (type == CompressionType.SNAPPY) {
                    readSnappy();
                } else {
                    readStream();
                }
            }
        } catch (IOException | KafkaException failure) {
            throw malformed(failure);
        }
        return window;
    }

    /** Returns whether all records have been decompressed, so that {@link #fill} leaves its buffer as it is. */
    boolean isComplete() {
        return ended;
    }

    /** Returns the size of all records that have been decompressed. */
    long totalBytes() {
        return totalBytes;
    }

    private void readStream() throws IOException {
        InputStream input = stream;
        if (input == null) {
            input = Compression.of(type)
                    .build()
                    .wrapForInput(
                            compressed,
                            RecordBatch.MAGIC_VALUE_V2,
                            ConversionBuffers.current().codecs());
            stream = input;
        }
        ensureSpace(1);
        int space = window.capacity() - window.limit();
        int read = input.readNBytes(window.array(), window.limit(), space);
        count(read);
        window.limit(window.limit() + read);
        ended = read < space;
    }

    /**
     * Reads one of the chunks that Java clients write, or the single block of librdkafka. The library's stream is not
     * used, because it allocates whatever size a chunk declares.
     */
    private void readSnappy() throws IOException {
        if (!snappyChunks) {
            readSnappyBlock(compressed.remaining());
        } else if (hasSnappyHeader(compressed)) {
            // A client may concatenate several streams, each with its own header.
            compressed.position(compressed.position() + SnappyCodec.headerSize());
        } else {
            int size = compressed.remaining() < Integer.BYTES ? -1 : compressed.getInt();
            if (size < 0 || size > compressed.remaining()) {
                throw new IOException("a chunk extends past the end of the batch");
            }
            readSnappyBlock(size);
        }
        ended = !compressed.hasRemaining();
    }

    private static boolean hasSnappyHeader(ByteBuffer bytes) {
        return bytes.remaining() >= SnappyCodec.headerSize()
                && bytes.slice(bytes.position(), SNAPPY_MAGIC.length).equals(ByteBuffer.wrap(SNAPPY_MAGIC));
    }

    private void readSnappyBlock(int size) throws IOException {
        byte[] block = new byte[size];
        compressed.get(block);
        int length = Snappy.uncompressedLength(block);
        count(Integer.toUnsignedLong(length));
        if (length > ConversionBuffers.WINDOW_BYTES && !Snappy.isValidCompressedBuffer(block)) {
            throw new IOException("a block does not have its declared size");
        }
        if (length > blockBytesMax) {
            throw new LargeBlockException(length);
        }
        ensureSpace(length);
        window.limit(window.limit() + Snappy.uncompress(block, 0, size, window.array(), window.limit()));
    }

    private void count(long bytes) {
        totalBytes += bytes;
        if (totalBytes > bytesMax) {
            throw tooLarge.get();
        }
    }

    /** Frees {@code bytes} after the limit of the window. */
    private void ensureSpace(int bytes) {
        int unread = window.remaining();
        if (window.capacity() - unread < bytes) {
            window = ByteBuffer.allocate(unread + Math.max(unread, bytes))
                    .put(window)
                    .flip();
        } else if (window.capacity() - window.limit() < bytes) {
            window.compact().flip();
        }
    }

    private InvalidRecordException malformed(Exception cause) {
        return new InvalidRecordException("the records of the batch are not valid %s data".formatted(type.name), cause);
    }

    @Override
    public void close() {
        if (stream != null) {
            try {
                stream.close();
            } catch (IOException failure) {
                throw malformed(failure);
            }
        }
    }
}
