package io.daybook.stream.record;

import com.google.protobuf.CodedInputStream;
import io.daybook.stream.StreamException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A body that keeps the compressed records of a Kafka producer, so that Kafka consumers receive them unchanged. For other
 * readers it is a codec: {@link #expand} yields the ordinary uncompressed body. See docs/internals/formats/batch.md.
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
            RecordParser records = new RecordParser(
                    KafkaCodecs.decompress(codec(bytes, index), bytes, index + RECORDS_INDEX, recordsLength));
            RecordEncoder encoder = new RecordEncoder(plainLength);
            for (int i = 0; i < count; i++) {
                records.copyNext(fields.getLong(index + BASE_TIMESTAMP_INDEX), encoder);
            }
            RecordFormat.corruptUnless(
                    !records.input.hasRemaining() && encoder.size() == plainLength,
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

    /** Parses uncompressed Kafka records, without an object per record. */
    private static final class RecordParser implements HeaderSource {
        private final ByteBuffer input;
        private final ByteBuffer key;
        private final ByteBuffer value;
        private final ByteBuffer headerName;
        private final ByteBuffer headerValue;
        private int headersIndex;

        RecordParser(ByteBuffer input) {
            this.input = input;
            this.key = input.duplicate();
            this.value = input.duplicate();
            this.headerName = input.duplicate();
            this.headerValue = input.duplicate();
        }

        void copyNext(long baseTimestamp, RecordEncoder encoder) {
            int length = readInt();
            int start = input.position();
            // The attributes are unused, and the offsets are consecutive.
            input.get();
            long time = baseTimestamp + CodedInputStream.decodeZigZag64(readVarint());
            readInt();
            ByteBuffer keyOrNull = readField(key);
            ByteBuffer valueOrNull = readField(value);
            headersIndex = input.position();
            encoder.add(time, keyOrNull, this, valueOrNull);
            if (input.position() - start != length) {
                throw new IllegalArgumentException("a record has a wrong length");
            }
        }

        @Override
        public void forEach(Visitor visitor) {
            input.position(headersIndex);
            for (int left = readInt(); left > 0; left--) {
                ByteBuffer name = readField(headerName);
                if (name == null) {
                    throw new IllegalArgumentException("a header has no name");
                }
                visitor.visit(name, readField(headerValue));
            }
        }

        private @Nullable ByteBuffer readField(ByteBuffer view) {
            int length = readInt();
            if (length < 0) {
                return null;
            }
            int start = input.position();
            input.position(start + length);
            return view.limit(start + length).position(start);
        }

        private int readInt() {
            return CodedInputStream.decodeZigZag32((int) readVarint());
        }

        /** Like Kafka, this accepts numbers that are not in their shortest form, and ignores excess bits. */
        private long readVarint() {
            long number = 0;
            for (int shift = 0; shift < Long.SIZE; shift += 7) {
                byte next = input.get();
                number |= (next & 0x7FL) << shift;
                if (next >= 0) {
                    return number;
                }
            }
            throw new IllegalArgumentException("a number is too long");
        }
    }
}
