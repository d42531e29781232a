package io.daybook.stream.record;

import io.daybook.stream.RecordHeader;
import io.netty.buffer.ByteBuf;
import java.util.List;

/**
 * Encodes the headers of a record: their count, and each name and value with its length. If {@code nullValues} is true,
 * the record has the attribute for null header values, and the lengths of the values are written plus one.
 */
final class HeaderFields {
    private HeaderFields() {}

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
