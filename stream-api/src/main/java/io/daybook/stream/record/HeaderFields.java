package io.daybook.stream.record;

import io.daybook.stream.RecordHeader;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the headers of a record: their count, and each name and value with its length. If {@code nullValues} is true,
 * the record has the attribute for null header values, and the lengths of the values are written plus one.
 *
 * <p>An instance first measures and then writes a {@link HeaderSource}, and can be reused. Not thread-safe.
 */
final class HeaderFields {
    private final HeaderSource.Visitor measurer = this::add;
    private int count;
    private long contentBytes;
    private long lengthBytes;
    // What the lengths of the values grow by if they are written plus one.
    private long nullableBytes;
    private boolean hasNull;

    void measure(HeaderSource headers) {
        count = 0;
        contentBytes = 0;
        lengthBytes = 0;
        nullableBytes = 0;
        hasNull = false;
        headers.forEach(measurer);
    }

    private void add(ByteBuffer name, @Nullable ByteBuffer value) {
        long valueLength = value == null ? 0 : value.remaining();
        count++;
        contentBytes += name.remaining() + valueLength;
        lengthBytes += Uvarint.size(name.remaining()) + Uvarint.size(valueLength);
        nullableBytes += Uvarint.size(valueLength + 1) - Uvarint.size(valueLength);
        hasNull |= value == null;
    }

    int attributes() {
        return (count > 0 ? RecordFormat.ATTR_HEADERS : 0) | (hasNull ? RecordFormat.ATTR_NULL_HEADER_VALUES : 0);
    }

    long contentBytes() {
        return contentBytes;
    }

    long encodedBytes() {
        return count == 0 ? 0 : Uvarint.size(count) + contentBytes + lengthBytes + (hasNull ? nullableBytes : 0);
    }

    void writeMeasured(ByteBuf to, HeaderSource headers) {
        if (count == 0) {
            return;
        }
        Uvarint.write(to, count);
        headers.forEach((name, value) -> {
            Uvarint.write(to, name.remaining());
            RecordEncoder.copy(name, to);
            Uvarint.write(to, value == null ? 0 : value.remaining() + (hasNull ? 1L : 0L));
            if (value != null) {
                RecordEncoder.copy(value, to);
            }
        });
    }

    static int size(List<RecordHeader> headers, boolean nullValues) {
        int size = Uvarint.size(headers.size());
        for (int i = 0; i < headers.size(); i++) {
            RecordHeader header = headers.get(i);
            size += Uvarint.size(header.name().length)
                    + header.name().length
                    + Uvarint.size(storedValueLength(header, nullValues))
                    + header.value().length;
        }
        return size;
    }

    static void write(ByteBuf to, List<RecordHeader> headers, boolean nullValues) {
        Uvarint.write(to, headers.size());
        for (int i = 0; i < headers.size(); i++) {
            RecordHeader header = headers.get(i);
            Uvarint.write(to, header.name().length);
            to.writeBytes(header.name());
            Uvarint.write(to, storedValueLength(header, nullValues));
            to.writeBytes(header.value());
        }
    }

    private static int storedValueLength(RecordHeader header, boolean nullValues) {
        return nullValues && header.hasValue() ? header.value().length + 1 : header.value().length;
    }
}
