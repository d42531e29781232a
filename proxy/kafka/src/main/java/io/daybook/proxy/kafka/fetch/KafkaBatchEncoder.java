package io.daybook.proxy.kafka.fetch;

import io.daybook.proxy.kafka.api.BatchHeaders;
import io.daybook.proxy.kafka.api.ResponseRecords;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.RecordCursor;
import java.nio.ByteBuffer;
import org.apache.kafka.common.utils.ByteUtils;

/**
 * Converts records of a stored batch to one uncompressed Kafka batch. It first validates and measures them, so that their
 * fields can later be copied directly into the response. Nothing is allocated per record.
 *
 * <p>Thread safety: not thread-safe.
 */
final class KafkaBatchEncoder implements ResponseRecords.Batch {
    private static final int LOG_APPEND_TIME = 1 << 3;
    // A Kafka record is typically at most this much larger than a stored one.
    private static final int RECORD_GROWTH_BYTES = 8;

    private final RecordCursor cursor;
    private final long from;
    private boolean createTime;
    private int size = BatchHeaders.BYTES;
    private int count;
    private long firstTime;
    private long largestTime = Long.MIN_VALUE;

    /**
     * Selects the record at offset {@code from}, and the following ones that fit into {@code sizeMax}. Throws Corrupt or
     * Unsupported if they cannot be decoded.
     *
     * @param createTimeOnly whether the batch has the type CreateTime even if no record has an event time
     */
    KafkaBatchEncoder(StoredBatch batch, long from, int sizeMax, boolean createTimeOnly) {
        this.cursor = RecordCursor.ofVerified(batch);
        this.from = from;
        this.createTime = createTimeOnly;
        while (cursor.next()) {
            if (cursor.offset() < from) {
                continue;
            }
            long time = cursor.eventTimeOrTimestamp();
            firstTime = count == 0 ? time : firstTime;
            int length = recordLength(count);
            int end = size + ByteUtils.sizeOfVarint(length) + length;
            if (end > sizeMax && count > 0) {
                break;
            }
            size = end;
            largestTime = Math.max(largestTime, time);
            createTime |= cursor.eventTime() != LogRecord.NO_EVENT_TIME;
            count++;
        }
    }

    /** Estimates the size of a batch after conversion. */
    static int estimate(BatchHeader header) {
        return BatchHeaders.BYTES + header.bodyLengthUncompressed() + RECORD_GROWTH_BYTES * header.recordCount();
    }

    @Override
    public int size() {
        return size;
    }

    @Override
    public long endOffset() {
        return from + count;
    }

    /** Returns whether this object keeps decompressed records in memory that it has not selected. */
    boolean holdsOtherRecords() {
        BatchHeader header = cursor.header();
        return count < header.recordCount() && (header.codec() != Codec.NONE || header.hasKafkaBody());
    }

    EncodedBatch encode() {
        byte[] bytes = new byte[size];
        writeTo(ByteBuffer.wrap(bytes));
        return new EncodedBatch(bytes, 0, from, endOffset());
    }

    @Override
    public void writeTo(ByteBuffer to) {
        int start = to.position();
        to.position(start + BatchHeaders.BYTES);
        cursor.rewind();
        for (int written = 0; written < count && cursor.next(); ) {
            if (cursor.offset() >= from) {
                putRecord(to, written++);
            }
        }
        BatchHeaders.write(
                to.slice(start, size), from, count, createTime ? 0 : LOG_APPEND_TIME, firstTime, largestTime);
    }

    private int recordLength(int offsetDelta) {
        int length = 1
                + ByteUtils.sizeOfVarlong(cursor.eventTimeOrTimestamp() - firstTime)
                + ByteUtils.sizeOfVarint(offsetDelta)
                + fieldSize(cursor.keyLength())
                + fieldSize(cursor.valueLength())
                + ByteUtils.sizeOfVarint(cursor.headerCount());
        while (cursor.nextHeader()) {
            length += fieldSize(cursor.headerNameLength()) + fieldSize(cursor.headerValueLength());
        }
        cursor.rewindHeaders();
        return length;
    }

    private static int fieldSize(int length) {
        return ByteUtils.sizeOfVarint(length) + Math.max(0, length);
    }

    private void putRecord(ByteBuffer to, int offsetDelta) {
        ByteUtils.writeVarint(recordLength(offsetDelta), to);
        // The attributes of a record are unused.
        to.put((byte) 0);
        ByteUtils.writeVarlong(cursor.eventTimeOrTimestamp() - firstTime, to);
        ByteUtils.writeVarint(offsetDelta, to);
        putField(to, cursor.keyIndex(), cursor.keyLength());
        putField(to, cursor.valueIndex(), cursor.valueLength());
        ByteUtils.writeVarint(cursor.headerCount(), to);
        while (cursor.nextHeader()) {
            putField(to, cursor.headerNameIndex(), cursor.headerNameLength());
            putField(to, cursor.headerValueIndex(), cursor.headerValueLength());
        }
    }

    /** Writes a length and that many bytes. The length −1 stands for null in both formats. */
    private void putField(ByteBuffer to, int index, int length) {
        ByteUtils.writeVarint(length, to);
        if (length > 0) {
            cursor.copy(index, length, to);
        }
    }
}
