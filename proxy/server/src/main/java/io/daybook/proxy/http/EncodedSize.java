package io.daybook.proxy.http;

import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.RecordHeader;
import org.jspecify.annotations.Nullable;

/**
 * Computes upper bounds for the size of a record in a response, so that memory can be reserved before the record is
 * encoded.
 */
final class EncodedSize {
    private static final int FIELDS_BYTES = 320;
    private static final int EVENT_TIME_FIELDS_BYTES = 72;
    private static final int HEADER_FIELDS_BYTES = 48;

    private EncodedSize() {}

    /** Returns a bound for a record as JSON, including the lines of a server-sent event around it. */
    static long json(ReadRecord record) {
        long size = FIELDS_BYTES
                + (record.content().eventTime() == LogRecord.NO_EVENT_TIME ? 0 : EVENT_TIME_FIELDS_BYTES)
                + textAndBase64(record.content().key())
                + textAndBase64(record.content().value());
        for (RecordHeader header : record.content().headers()) {
            size += HEADER_FIELDS_BYTES + textAndBase64(header.name()) + textAndBase64(header.value());
        }
        return size;
    }

    /** Returns the size of a record's value and a line feed. */
    static long raw(ReadRecord record) {
        return record.value().length + 1L;
    }

    private static long textAndBase64(byte @Nullable [] bytes) {
        if (bytes == null) {
            return 0;
        }
        long size = (bytes.length + 2L) / 3 * 4 + bytes.length;
        for (byte b : bytes) {
            int unsigned = b & 0xFF;
            if (unsigned < ' ') {
                size += 5;
            } else if (unsigned == '"' || unsigned == '\\') {
                size += 1;
            } else if (unsigned >= 0xF0) {
                // A character of four bytes is written as two escaped surrogates.
                size += 8;
            }
        }
        return size;
    }
}
