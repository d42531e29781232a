package io.daybook.proxy.kafka.produce;

import io.daybook.stream.StreamException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.BufferSupplier;
import org.xerial.snappy.Snappy;
import org.xerial.snappy.SnappyCodec;

/** Decompresses the records of a Kafka batch, and stops at a limit whatever sizes the data declares. */
final class BatchDecompression {
    private static final byte[] SNAPPY_MAGIC = SnappyCodec.getMagicHeader();
    // The first guess of how much larger the records are after decompression.
    private static final int EXPECTED_RATIO = 4;

    private final int bytesMax;
    private byte[] plain;
    private int length;

    private BatchDecompression(int compressedBytes, int bytesMax) {
        this.bytesMax = bytesMax;
        this.plain = new byte[(int) Math.min(bytesMax, (long) EXPECTED_RATIO * compressedBytes)];
    }

    /**
     * Returns the decompressed records, which are {@code records} itself if the batch is not compressed.
     *
     * @throws StreamException.TooLarge if the result would exceed {@code bytesMax}
     * @throws InvalidRecordException if the data is malformed
     */
    static ByteBuffer decompress(CompressionType type, ByteBuffer records, int bytesMax) {
        if (type == CompressionType.NONE) {
            if (records.remaining() > bytesMax) {
                throw tooLarge(bytesMax);
            }
            return records;
        }
        BatchDecompression output = new BatchDecompression(records.remaining(), bytesMax);
        try {
            if (type == CompressionType.SNAPPY) {
                output.readSnappy(records);
            } else {
                output.readStream(type, records);
            }
        } catch (IOException | KafkaException malformed) {
            throw new InvalidRecordException(
                    "the records of the batch are not valid %s data".formatted(type.name), malformed);
        }
        return ByteBuffer.wrap(output.plain, 0, output.length);
    }

    private void readStream(CompressionType type, ByteBuffer records) throws IOException {
        try (InputStream input = Compression.of(type)
                .build()
                .wrapForInput(records, RecordBatch.MAGIC_VALUE_V2, BufferSupplier.NO_CACHING)) {
            for (int next = input.read(); next >= 0; next = input.read()) {
                ensureSpace(1);
                plain[length++] = (byte) next;
                length += input.readNBytes(plain, length, plain.length - length);
            }
        }
    }

    /**
     * Reads the chunks that Java clients write, or the single block of librdkafka. The library's stream is not used,
     * because it allocates whatever size a chunk declares.
     */
    private void readSnappy(ByteBuffer records) throws IOException {
        byte[] bytes = new byte[records.remaining()];
        records.get(bytes);
        if (!hasSnappyHeader(bytes, 0)) {
            readSnappyBlock(bytes, 0, bytes.length);
            return;
        }
        ByteBuffer chunks = ByteBuffer.wrap(bytes);
        while (chunks.hasRemaining()) {
            int size = SnappyCodec.headerSize();
            // A client may concatenate several streams, each with its own header.
            if (!hasSnappyHeader(bytes, chunks.position())) {
                size = chunks.remaining() < Integer.BYTES ? -1 : chunks.getInt();
                if (size < 0 || size > chunks.remaining()) {
                    throw new IOException("a chunk extends past the end of the batch");
                }
                readSnappyBlock(bytes, chunks.position(), size);
            }
            chunks.position(chunks.position() + size);
        }
    }

    private static boolean hasSnappyHeader(byte[] bytes, int index) {
        return bytes.length - index >= SnappyCodec.headerSize()
                && Arrays.equals(bytes, index, index + SNAPPY_MAGIC.length, SNAPPY_MAGIC, 0, SNAPPY_MAGIC.length);
    }

    private void readSnappyBlock(byte[] bytes, int index, int size) throws IOException {
        ensureSpace(Integer.toUnsignedLong(Snappy.uncompressedLength(bytes, index, size)));
        length += Snappy.uncompress(bytes, index, size, plain, length);
    }

    private void ensureSpace(long bytes) {
        long needed = length + bytes;
        if (needed > bytesMax) {
            throw tooLarge(bytesMax);
        }
        if (needed > plain.length) {
            plain = Arrays.copyOf(plain, (int) Math.min(bytesMax, Math.max(needed, 2L * plain.length)));
        }
    }

    private static StreamException tooLarge(int bytesMax) {
        return new StreamException.TooLarge(
                "the batch has more than the stream's limit of %d bytes without compression; ".formatted(bytesMax)
                        + "send smaller records, or lower batch.size if the batch has several records");
    }
}
