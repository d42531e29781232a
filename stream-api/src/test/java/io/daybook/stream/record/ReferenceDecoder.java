package io.daybook.stream.record;

import io.daybook.stream.LogRecord;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.StoredBatch;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;

/** The oracle for {@link RecordCursor}: a naive decoder of uncompressed batches without transaction ids. */
final class ReferenceDecoder {
    private ReferenceDecoder() {}

    static List<LogRecord> decode(StoredBatch batch) {
        ByteBuf bytes = Unpooled.wrappedBuffer(batch.bytes());
        BatchHeader header = RecordFormat.readHeader(bytes);
        bytes.readerIndex(header.headerLength());
        List<LogRecord> records = new ArrayList<>();
        while (bytes.isReadable()) {
            records.add(record(Unpooled.wrappedBuffer(field(bytes, number(bytes))), header));
        }
        require(records.size() == header.recordCount());
        return records;
    }

    private static LogRecord record(ByteBuf bytes, BatchHeader header) {
        int attrs = field(bytes, 1)[0] & 0xFF;
        require(RecordFormat.validAttributes(attrs, header.eventTimes()));
        boolean timed = (attrs & RecordFormat.ATTR_EVENT_TIME) != 0;
        long time = timed ? number(bytes) : 0;
        require(!timed || (time >= 0 && time <= header.maxEventTime()));
        byte[] key = (attrs & RecordFormat.ATTR_KEY) == 0 ? null : field(bytes, number(bytes));
        List<RecordHeader> headers = new ArrayList<>();
        if ((attrs & RecordFormat.ATTR_HEADERS) != 0) {
            boolean nullable = (attrs & RecordFormat.ATTR_NULL_HEADER_VALUES) != 0;
            for (long left = number(bytes); left > 0; left--) {
                byte[] name = field(bytes, number(bytes));
                long length = number(bytes) - (nullable ? 1 : 0);
                headers.add(
                        nullable && length == -1
                                ? RecordHeader.withoutValue(name)
                                : new RecordHeader(name, field(bytes, length)));
            }
            require(!headers.isEmpty());
        }
        byte[] value = (attrs & RecordFormat.ATTR_TOMBSTONE) == 0 ? field(bytes, bytes.readableBytes()) : null;
        require(!bytes.isReadable());
        LogRecord record = LogRecord.read(key, headers, value);
        return timed ? record.withEventTime(time) : record;
    }

    private static byte[] field(ByteBuf bytes, long length) {
        require(length >= 0 && length <= bytes.readableBytes());
        return ByteBufUtil.getBytes(bytes.readSlice((int) length));
    }

    private static void require(boolean valid) {
        RecordFormat.corruptUnless(valid, "a malformed batch");
    }

    private static long number(ByteBuf from) {
        long number = 0;
        for (int shift = 0; ; shift += 7) {
            RecordFormat.corruptUnless(from.isReadable(), "a batch body that ends inside a number");
            int b = from.readUnsignedByte();
            RecordFormat.corruptUnless(shift < 63 || b <= 1, "a batch body with a number of more than 64 bits");
            number |= (b & 0x7FL) << shift;
            if (b < 0x80) {
                RecordFormat.corruptUnless(
                        b != 0 || shift == 0, "a batch body with a number that is not in its shortest encoding");
                return number;
            }
        }
    }
}
