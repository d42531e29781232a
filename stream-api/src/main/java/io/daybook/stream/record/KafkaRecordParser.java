package io.daybook.stream.record;

import com.google.protobuf.CodedInputStream;
import io.daybook.base.error.Check;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Parses uncompressed Kafka records, without an object per record. The fields are views of the input, and are valid
 * until the next record. Malformed input causes an IllegalArgumentException or a BufferUnderflowException.
 *
 * <p>Thread safety: not thread-safe.
 */
public final class KafkaRecordParser implements HeaderSource {
    private final ByteBuffer input;
    private final ByteBuffer keyView;
    private final ByteBuffer valueView;
    private final ByteBuffer headerNameView;
    private final ByteBuffer headerValueView;
    private @Nullable ByteBuffer key;
    private @Nullable ByteBuffer value;
    private long timestampDelta;
    private int offsetDelta;
    private int headersIndex;
    private int headerCount;

    /** Creates a parser that reads from the position of {@code input}, and advances it. */
    public KafkaRecordParser(ByteBuffer input) {
        this.input = input;
        this.keyView = input.duplicate();
        this.valueView = input.duplicate();
        this.headerNameView = input.duplicate();
        this.headerValueView = input.duplicate();
    }

    /** Reads the next record up to its headers, which {@link #forEach} reads. The caller has consumed its length. */
    public void readFields() {
        // Kafka does not use the attributes of a record.
        input.get();
        timestampDelta = CodedInputStream.decodeZigZag64(readVarint(Long.SIZE));
        offsetDelta = readInt();
        key = readField(keyView);
        value = readField(valueView);
        headerCount = readInt();
        Check.argument(headerCount >= 0 && headerCount <= input.remaining(), "a record has a wrong number of headers");
        headersIndex = input.position();
    }

    public @Nullable ByteBuffer key() {
        return key;
    }

    public @Nullable ByteBuffer value() {
        return value;
    }

    public long timestampDelta() {
        return timestampDelta;
    }

    public int offsetDelta() {
        return offsetDelta;
    }

    public int headerCount() {
        return headerCount;
    }

    /** Reads the headers from their start, and leaves the input after the record. */
    @Override
    public void forEach(Visitor visitor) {
        input.position(headersIndex);
        for (int i = 0; i < headerCount; i++) {
            ByteBuffer name = readField(headerNameView);
            if (name == null) {
                throw new IllegalArgumentException("a header has no name");
            }
            visitor.visit(name, readField(headerValueView));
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

    int readInt() {
        return CodedInputStream.decodeZigZag32((int) readVarint(Integer.SIZE));
    }

    /** Reads a varint. Like Kafka, accepts numbers that are not in their shortest form, and ignores excess bits. */
    private long readVarint(int bits) {
        long number = 0;
        for (int shift = 0; shift < bits; shift += 7) {
            byte next = input.get();
            number |= (next & 0x7FL) << shift;
            if (next >= 0) {
                return number;
            }
        }
        throw new IllegalArgumentException("a number is too long");
    }
}
