package io.daybook.stream.record;

import com.github.luben.zstd.RecyclingBufferPool;
import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import io.daybook.stream.StreamException;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.GZIPInputStream;
import net.jpountz.lz4.LZ4Exception;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4SafeDecompressor;
import org.xerial.snappy.SnappyError;
import org.xerial.snappy.SnappyErrorCode;
import org.xerial.snappy.SnappyInputStream;

/** Decompresses the records of a {@link KafkaBody}. It accepts everything that Kafka's Java client does. */
final class KafkaCodecs {
    private static final int GZIP = 1;
    private static final int SNAPPY = 2;
    private static final int LZ4 = 3;
    private static final int ZSTD = 4;

    private static final int GZIP_BUFFER_BYTES = 8 << 10;
    private static final int LZ4_HEADER_BYTES = 7;
    private static final int LZ4_CONTENT_SIZE = 1 << 3;
    private static final int LZ4_BLOCK_CHECKSUMS = 1 << 4;
    // The decompressor has stricter rules for the last bytes of its buffer.
    private static final int LZ4_MARGIN_BYTES = 64;
    private static final LZ4SafeDecompressor LZ4_BLOCKS =
            LZ4Factory.fastestInstance().safeDecompressor();

    private KafkaCodecs() {}

    /** Returns the first {@code length} bytes to which the rest of {@code bytes} decompresses. */
    static ByteBuffer decompress(int codec, byte[] bytes, int from, int length) throws IOException {
        InputStream input = new ByteArrayInputStream(bytes, from, bytes.length - from);
        try {
            return switch (codec) {
                case GZIP -> read(new GZIPInputStream(input, GZIP_BUFFER_BYTES), length);
                case SNAPPY -> SnappyFormat.read(input, length);
                case LZ4 -> readLz4Frame(bytes, from, length);
                case ZSTD -> read(new ZstdInputStreamNoFinalizer(input, RecyclingBufferPool.INSTANCE), length);
                default -> throw new IOException("the codec %d is unknown".formatted(codec));
            };
        } catch (LinkageError missing) {
            throw unavailable(missing);
        }
    }

    private static ByteBuffer read(InputStream input, int length) throws IOException {
        try (DataInputStream data = new DataInputStream(input)) {
            byte[] plain = new byte[length];
            data.readFully(plain);
            return ByteBuffer.wrap(plain);
        }
    }

    /** The library's stream allocates two blocks of up to 4 MiB per frame, and verifies a checksum that Kafka ignores. */
    private static ByteBuffer readLz4Frame(byte[] bytes, int from, int length) throws IOException {
        try {
            int flags = bytes[from + Integer.BYTES];
            int index = from + LZ4_HEADER_BYTES + ((flags & LZ4_CONTENT_SIZE) == 0 ? 0 : Long.BYTES);
            ByteBuffer frame = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
            byte[] plain = new byte[length + LZ4_MARGIN_BYTES];
            for (int filled = 0; filled < length; ) {
                int word = frame.getInt(index);
                int size = word & Integer.MAX_VALUE;
                index += Integer.BYTES;
                if (word < 0) {
                    System.arraycopy(bytes, index, plain, filled, size);
                    filled += size;
                } else {
                    filled += LZ4_BLOCKS.decompress(bytes, index, size, plain, filled);
                }
                index += size + ((flags & LZ4_BLOCK_CHECKSUMS) == 0 ? 0 : Integer.BYTES);
            }
            return ByteBuffer.wrap(plain, 0, length);
        } catch (LZ4Exception | IndexOutOfBoundsException malformed) {
            throw new IOException("the LZ4 frame is malformed", malformed);
        }
    }

    private static StreamException unavailable(Error cause) {
        return new StreamException.Unsupported(
                "cannot load the codec of a Kafka producer (%s); put snappy-java and zstd-jni on the class path, and let them load native libraries from java.io.tmpdir"
                        .formatted(cause),
                cause);
    }

    /** A class of its own, so that only this codec needs snappy-java. */
    private static final class SnappyFormat {
        static ByteBuffer read(InputStream input, int length) throws IOException {
            try {
                return KafkaCodecs.read(new SnappyInputStream(input, RecordFormat.BODY_BYTES_MAX), length);
            } catch (SnappyError error) {
                if (error.errorCode != SnappyErrorCode.INVALID_CHUNK_SIZE
                        && error.errorCode != SnappyErrorCode.FAILED_TO_UNCOMPRESS) {
                    throw unavailable(error);
                }
                throw new IOException("the Snappy data is malformed", error);
            }
        }
    }
}
