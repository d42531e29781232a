package io.daybook.stream.record;

import io.daybook.stream.StreamException;

/**
 * Validates a decompressed body by the same rules as {@link RecordBatch#records}, without creating record objects. This
 * is much cheaper than decoding, and allocates almost nothing. Not thread-safe.
 */
final class RecordScan {
    private final byte[] bytes;
    private final int end;
    private int index;
    private long contentBytes;
    private int recordBytesMax;

    RecordScan(byte[] bytes, int from, int length) {
        this.bytes = bytes;
        this.index = from;
        this.end = from + length;
    }

    /**
     * Throws {@code Invalid} unless the bytes match the record count and transaction ids that {@code body} declares.
     */
    void run(EncodedBody body) {
        long txid = body.firstTxid();
        for (int i = 0; i < body.count(); i++) {
            int length = length(end, i);
            int recordEnd = index + length;
            if (length == 0) {
                throw invalid("is empty", i);
            }
            int attrs = bytes[index++];
            if (attrs < 0 || attrs > 0b111) {
                throw invalid("has unknown attributes", i);
            }
            if (body.hasTxids()) {
                long next = body.firstTxid() + number(i);
                if (next < txid || next > body.lastTxid()) {
                    throw invalid("has a txid out of order", i);
                }
                txid = next;
            }
            int content = content(attrs, recordEnd, i);
            contentBytes += content;
            recordBytesMax = Math.max(recordBytesMax, content);
        }
        if (index != end) {
            throw new StreamException.Invalid(
                    "encoded records have %d bytes after the last record".formatted(end - index));
        }
        if (txid != body.lastTxid()) {
            throw new StreamException.Invalid(
                    "encoded records end with txid %d, but the request declares %d".formatted(txid, body.lastTxid()));
        }
    }

    /** Skips the key, headers and value of a record, and returns their total size. */
    private int content(int attrs, int recordEnd, int record) {
        int content = 0;
        if ((attrs & RecordFormat.ATTR_KEY) != 0) {
            content += field(recordEnd, record);
        }
        if ((attrs & RecordFormat.ATTR_HEADERS) != 0) {
            int headers = length(recordEnd, record);
            if (headers < 1 || headers > (recordEnd - index) / 2) {
                // Each header takes at least two bytes.
                throw invalid("has a wrong number of headers", record);
            }
            for (int i = 0; i < 2 * headers; i++) {
                content += field(recordEnd, record);
            }
        }
        int rest = recordEnd - index;
        if (rest < 0 || rest > 0 && (attrs & RecordFormat.ATTR_TOMBSTONE) != 0) {
            throw invalid(rest < 0 ? "reaches past its end" : "is a tombstone with a value", record);
        }
        index = recordEnd;
        return content + rest;
    }

    private int field(int recordEnd, int record) {
        int length = length(recordEnd, record);
        index += length;
        return length;
    }

    /** Reads a length, and checks that the data it describes ends at or before {@code recordEnd}. */
    private int length(int recordEnd, int record) {
        long length = number(record);
        if (length < 0 || length > recordEnd - index) {
            throw invalid("reaches past its end", record);
        }
        return (int) length;
    }

    private long number(int record) {
        long number = 0;
        for (int shift = 0; index < end; shift += 7) {
            int b = bytes[index++];
            if (shift == 63 && (b & 0xFE) != 0 || b == 0 && shift > 0) {
                throw invalid("has a number that is too long", record);
            }
            number |= (b & 0x7FL) << shift;
            if (b >= 0) {
                return number;
            }
        }
        throw invalid("ends inside a number", record);
    }

    private static StreamException invalid(String what, int record) {
        return new StreamException.Invalid("encoded record %d of the request %s".formatted(record, what));
    }

    long contentBytes() {
        return contentBytes;
    }

    int recordBytesMax() {
        return recordBytesMax;
    }
}
