package io.daybook.stream.record;

import io.daybook.base.error.Check;
import io.daybook.stream.StreamException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * A batch body that keeps the compressed records of a Kafka producer, so that Kafka consumers receive them unchanged.
 * Other readers get the ordinary uncompressed body from {@link #expand}. See docs/internals/formats/batch.md.
 *
 * <p>Thread safety: immutable.
 */
public final class KafkaBody {
    /** Where the Kafka batch starts in a body. */
    public static final int BATCH_INDEX = Integer.BYTES;

    static final int RECORDS_INDEX = BATCH_INDEX + 61;
    private static final int ATTRIBUTES_INDEX = BATCH_INDEX + 21;
    private static final int BASE_TIMESTAMP_INDEX = BATCH_INDEX + 27;
    private static final int CODEC_BITS = 0b111;

    private final byte[] bytes;

    private KafkaBody(byte[] bytes) {
        this.bytes = bytes;
    }

    /**
     * Copies a Kafka batch whose records the caller has validated.
     *
     * @param recordsLength the size of its records after decompression
     * @param normalize receives the copy, and writes the header that consumers are to see
     */
    public static KafkaBody of(ByteBuffer batch, int recordsLength, Consumer<ByteBuffer> normalize) {
        ByteBuffer body = ByteBuffer.allocate(BATCH_INDEX + batch.remaining())
                .putInt(recordsLength)
                .put(batch.duplicate());
        normalize.accept(body.position(BATCH_INDEX).slice());
        return new KafkaBody(body.array());
    }

    /** Returns Kafka's number for the codec of the body that starts at {@code index}. */
    public static int codec(byte[] bytes, int index) {
        return bytes[index + ATTRIBUTES_INDEX + 1] & CODEC_BITS;
    }

    /** Returns Kafka's number for the codec of the body that starts at {@code index}. Borrows {@code bytes}. */
    public static int codec(ByteBuf bytes, int index) {
        return bytes.getByte(index + ATTRIBUTES_INDEX + 1) & CODEC_BITS;
    }

    byte[] bytes() {
        return bytes;
    }

    /** Returns whether readers would decode this body as {@code plain}, which must be uncompressed. */
    public boolean expandsTo(EncodedBody plain) {
        try {
            return expand(bytes, 0, plain.count(), plain.plainLength()).equals(Unpooled.wrappedBuffer(plain.bytes()));
        } catch (StreamException.Corrupt undecodable) {
            return false;
        }
    }

    /**
     * Returns the ordinary form of the body from {@code index} to the end of {@code bytes}, in an unpooled heap buffer.
     *
     * @throws StreamException.Corrupt unless the result has exactly {@code count} records and {@code plainLength} bytes
     */
    static ByteBuf expand(byte[] bytes, int index, int count, int plainLength) {
        ByteBuffer fields = ByteBuffer.wrap(bytes);
        int recordsLength = fields.getInt(index);
        RecordFormat.corruptUnless(
                recordsLength > 0 && recordsLength <= RecordFormat.BODY_BYTES_MAX,
                "Kafka records of %s bytes",
                recordsLength);
        try {
            ByteBuffer input = KafkaCodecs.decompress(codec(bytes, index), bytes, index + RECORDS_INDEX, recordsLength);
            KafkaRecordParser record = new KafkaRecordParser(input);
            long baseTimestamp = fields.getLong(index + BASE_TIMESTAMP_INDEX);
            RecordEncoder encoder = new RecordEncoder(plainLength);
            for (int i = 0; i < count; i++) {
                int end = record.readInt() + input.position();
                record.readFields();
                encoder.add(baseTimestamp + record.timestampDelta(), record.key(), record, record.value());
                Check.argument(input.position() == end, "a record has a wrong length");
            }
            RecordFormat.corruptUnless(
                    !input.hasRemaining() && encoder.size() == plainLength,
                    "Kafka records that do not expand to %s bytes",
                    plainLength);
            return encoder.plain();
        } catch (IOException
                | BufferUnderflowException
                | IllegalArgumentException
                | StreamException.Invalid
                | StreamException.TooLarge malformed) {
            throw new StreamException.Corrupt("cannot use malformed Kafka records: " + malformed, malformed);
        }
    }
}
