package io.daybook.stream.record;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import io.daybook.stream.Codec;
import io.daybook.stream.StreamException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.ByteBuffer;
import java.util.Arrays;
import net.jpountz.lz4.LZ4Exception;
import net.jpountz.lz4.LZ4Factory;

/** Compresses and decompresses batch bodies. Decompression never writes beyond the declared length. */
final class Compression {
    private static final LZ4Factory LZ4 = LZ4Factory.fastestInstance();
    private static final int ZSTD_LEVEL = 3;
    // One byte of LZ4 input expands to at most this many bytes.
    private static final long LZ4_RATIO_MAX = 255;
    // The content size of a Zstandard frame that does not declare one.
    private static final long ZSTD_SIZE_UNKNOWN = -1;

    private Compression() {}

    /**
     * Compresses {@code [index, index + length)} of {@code plain} into a new buffer, leaving {@code headerBytes} free
     * at its start. Borrows {@code plain}, which must be direct.
     *
     * @return the new buffer, owned by the caller, or null if compression would save less than 10%
     */
    static @org.jspecify.annotations.Nullable ByteBuf compress(
            Codec codec, ByteBuf plain, int index, int length, int headerBytes, ByteBufAllocator allocator) {
        int bound = bound(codec, length);
        ByteBuf compressed = allocator.directBuffer(headerBytes + bound, headerBytes + bound);
        ByteBuffer from = plain.nioBuffer(index, length);
        ByteBuffer to = compressed.nioBuffer(headerBytes, bound);
        int size = codec == Codec.LZ4
                ? LZ4.fastCompressor().compress(from, from.position(), length, to, to.position(), bound)
                : zstd(from, length, to, bound);
        if (size > length - length / 10) {
            compressed.release();
            return null;
        }
        compressed.writerIndex(headerBytes + size);
        return compressed;
    }

    /**
     * Decompresses a body into a new buffer that the caller owns. Borrows {@code compressed}.
     *
     * @throws StreamException.Corrupt unless the result is exactly {@code plainLength} bytes
     */
    static ByteBuf decompress(
            Codec codec, ByteBuf compressed, int index, int length, int plainLength, ByteBufAllocator allocator) {
        ByteBuf plain = allocator.directBuffer(Math.max(1, plainLength), Math.max(1, plainLength));
        ByteBuf copy = compressed.isDirect() && compressed.nioBufferCount() == 1
                ? compressed.retainedSlice(index, length)
                : allocator.directBuffer(Math.max(1, length)).writeBytes(compressed, index, length);
        boolean done = false;
        try {
            ByteBuffer from = copy.nioBuffer(copy.readerIndex(), length);
            ByteBuffer to = plain.nioBuffer(0, plainLength);
            long size = codec == Codec.LZ4
                    ? LZ4.safeDecompressor().decompress(from, from.position(), length, to, to.position(), plainLength)
                    : Zstd.decompressDirectByteBuffer(to, to.position(), plainLength, from, from.position(), length);
            RecordFormat.corruptUnless(
                    size == plainLength, "a batch body that does not decompress to %s bytes", plainLength);
            plain.writerIndex(plainLength);
            done = true;
            return plain;
        } catch (LZ4Exception | ZstdException damaged) {
            throw new StreamException.Corrupt(
                    "cannot use a batch body that does not decompress: " + damaged.getMessage(), damaged);
        } finally {
            copy.release();
            if (!done) {
                plain.release();
            }
        }
    }

    /** Returns whether {@code compressed} could decompress to {@code plainLength} bytes, without allocating that memory. */
    static boolean isPlausibleLength(Codec codec, byte[] compressed, int plainLength) {
        if (compressed.length == 0) {
            return false;
        }
        return switch (codec) {
            case NONE -> compressed.length == plainLength;
            case LZ4 -> plainLength <= LZ4_RATIO_MAX * compressed.length;
            case ZSTD -> {
                long declared = Zstd.getFrameContentSize(compressed);
                yield declared == plainLength || declared == ZSTD_SIZE_UNKNOWN;
            }
        };
    }

    /** Compresses the first {@code length} bytes of {@code plain}. Returns null if that would save less than 10%. */
    static byte @org.jspecify.annotations.Nullable [] compress(Codec codec, byte[] plain, int length) {
        int bound = bound(codec, length);
        ByteBuf scratch = ByteBufAllocator.DEFAULT.heapBuffer(bound, bound);
        try {
            byte[] to = scratch.array();
            int at = scratch.arrayOffset();
            long size = codec == Codec.LZ4
                    ? LZ4.fastCompressor().compress(plain, 0, length, to, at, bound)
                    : Zstd.compressByteArray(to, at, bound, plain, 0, length, ZSTD_LEVEL);
            return size < 0 || size > length - length / 10 ? null : Arrays.copyOfRange(to, at, at + (int) size);
        } finally {
            scratch.release();
        }
    }

    private static int bound(Codec codec, int length) {
        return codec == Codec.LZ4 ? LZ4.fastCompressor().maxCompressedLength(length) : (int) Zstd.compressBound(length);
    }

    /**
     * Decompresses the bytes of {@code compressed} from index {@code from} into {@code plain}, starting at {@code at}.
     *
     * @throws StreamException.Corrupt unless the result is exactly {@code plainLength} bytes
     */
    static void decompress(Codec codec, byte[] compressed, int from, byte[] plain, int at, int plainLength) {
        int length = compressed.length - from;
        long size;
        try {
            size = codec == Codec.LZ4
                    ? LZ4.safeDecompressor().decompress(compressed, from, length, plain, at, plainLength)
                    : Zstd.decompressByteArray(plain, at, plainLength, compressed, from, length);
        } catch (LZ4Exception | ZstdException damaged) {
            throw new StreamException.Corrupt(
                    "cannot use a body that does not decompress: " + damaged.getMessage(), damaged);
        }
        RecordFormat.corruptUnless(size == plainLength, "a body that does not decompress to %s bytes", plainLength);
    }

    private static int zstd(ByteBuffer from, int length, ByteBuffer to, int bound) {
        long size = Zstd.compressDirectByteBuffer(to, to.position(), bound, from, from.position(), length, ZSTD_LEVEL);
        return Zstd.isError(size) ? Integer.MAX_VALUE : (int) size;
    }
}
