package io.daybook.proxy.kafka.fetch;

import io.daybook.stream.LogRecord;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.RecordCursor;
import io.daybook.stream.record.RecordFormat;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.ByteUtils;

/**
 * Converts stored batches to uncompressed Kafka batches of magic 2, in one buffer. Each stored batch becomes one Kafka
 * batch, without a producer id or a leader epoch. The fields are copied directly, so nothing is allocated per record.
 *
 * <p>Thread safety: not thread-safe.
 */
final class KafkaBatchEncoder {
    private static final int HEADER_BYTES = 61;
    // The batch length excludes the base offset and itself. The checksum covers the attributes and all later fields.
    private static final int LENGTH_END = 12;
    private static final int CRC_INDEX = 17;
    private static final int ATTRIBUTES_INDEX = 21;
    private static final byte MAGIC = 2;
    private static final short LOG_APPEND_TIME = 1 << 3;
    private static final int NONE = -1;
    // A Kafka record is typically at most this much larger than a stored one.
    private static final int RECORD_GROWTH_BYTES = 8;

    private byte[] bytes;
    private int size;

    /** @param capacity the initial size of the buffer, which grows if necessary */
    KafkaBatchEncoder(int capacity) {
        this.bytes = new byte[capacity];
    }

    /** Estimates the size of a batch after conversion, without decompressing it. */
    static int estimate(StoredBatch batch) {
        BatchHeader header = RecordFormat.readHeader(Unpooled.wrappedBuffer(batch.bytes()));
        return HEADER_BYTES + header.bodyLengthUncompressed() + RECORD_GROWTH_BYTES * batch.count();
    }

    /**
     * Appends the records of {@code batch} from offset {@code from} on, as long as the buffer stays within
     * {@code sizeMax}. If the batch cannot be decoded, this method throws Corrupt or Unsupported and appends nothing.
     *
     * @param atLeastOne whether to append the first record even if it exceeds the limit
     * @return the offset after the last appended record, which is {@code from} if none fits
     */
    long append(StoredBatch batch, long from, int sizeMax, boolean atLeastOne) {
        RecordCursor cursor = RecordCursor.of(batch);
        int index = size + HEADER_BYTES;
        int count = 0;
        long firstTime = 0;
        long largestTime = Long.MIN_VALUE;
        boolean hasEventTime = false;
        while (cursor.next()) {
            if (cursor.offset() < from) {
                continue;
            }
            long time = cursor.eventTimeOrTimestamp();
            firstTime = count == 0 ? time : firstTime;
            int length = recordLength(cursor, time - firstTime, count);
            int end = index + ByteUtils.sizeOfVarint(length) + length;
            if (end > sizeMax && !(atLeastOne && count == 0)) {
                break;
            }
            ensureCapacity(end);
            index = putRecord(putVarlong(index, length), cursor, time - firstTime, count);
            largestTime = Math.max(largestTime, time);
            hasEventTime |= cursor.eventTime() != LogRecord.NO_EVENT_TIME;
            count++;
        }
        if (count > 0) {
            ByteBuffer.wrap(bytes, size, HEADER_BYTES)
                    .putLong(from)
                    .putInt(index - size - LENGTH_END)
                    // The leader epoch.
                    .putInt(NONE)
                    .put(MAGIC)
                    // The checksum, which is computed below.
                    .putInt(0)
                    .putShort(hasEventTime ? 0 : LOG_APPEND_TIME)
                    .putInt(count - 1)
                    .putLong(firstTime)
                    .putLong(largestTime)
                    // The producer's id, epoch and first sequence number.
                    .putLong(NONE)
                    .putShort((short) NONE)
                    .putInt(NONE)
                    .putInt(count);
            CRC32C crc = new CRC32C();
            crc.update(bytes, size + ATTRIBUTES_INDEX, index - size - ATTRIBUTES_INDEX);
            ByteBuffer.wrap(bytes).putInt(size + CRC_INDEX, (int) crc.getValue());
            size = index;
        }
        return from + count;
    }

    /** Appends the content of another encoder. */
    void append(KafkaBatchEncoder other) {
        ensureCapacity(size + other.size);
        System.arraycopy(other.bytes, 0, bytes, size, other.size);
        size += other.size;
    }

    int size() {
        return size;
    }

    /** Returns the appended batches, without copying them. */
    MemoryRecords records() {
        return MemoryRecords.readableRecords(ByteBuffer.wrap(bytes, 0, size).slice());
    }

    private static int recordLength(RecordCursor record, long timeDelta, int offsetDelta) {
        int length = 1
                + ByteUtils.sizeOfVarlong(timeDelta)
                + ByteUtils.sizeOfVarint(offsetDelta)
                + fieldSize(record.keyLength())
                + fieldSize(record.valueLength())
                + ByteUtils.sizeOfVarint(record.headerCount());
        while (record.nextHeader()) {
            length += fieldSize(record.headerNameLength()) + fieldSize(record.headerValueLength());
        }
        record.rewindHeaders();
        return length;
    }

    private static int fieldSize(int length) {
        return ByteUtils.sizeOfVarint(length) + Math.max(0, length);
    }

    private int putRecord(int start, RecordCursor record, long timeDelta, int offsetDelta) {
        // The attributes of a record are unused.
        bytes[start] = 0;
        int index = putVarlong(start + 1, timeDelta);
        index = putVarlong(index, offsetDelta);
        index = putField(index, record, record.keyIndex(), record.keyLength());
        index = putField(index, record, record.valueIndex(), record.valueLength());
        index = putVarlong(index, record.headerCount());
        while (record.nextHeader()) {
            index = putField(index, record, record.headerNameIndex(), record.headerNameLength());
            index = putField(index, record, record.headerValueIndex(), record.headerValueLength());
        }
        return index;
    }

    /** Writes a length and that many bytes. The length −1 stands for null in both formats. */
    private int putField(int start, RecordCursor record, int from, int length) {
        int index = putVarlong(start, length);
        if (length <= 0) {
            return index;
        }
        record.copy(from, length, bytes, index);
        return index + length;
    }

    /** Writes a zigzag-encoded varint, and returns the index after it. */
    private int putVarlong(int start, long value) {
        int index = start;
        long rest = (value << 1) ^ (value >> 63);
        while ((rest & ~0x7FL) != 0) {
            bytes[index++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        bytes[index] = (byte) rest;
        return index + 1;
    }

    private void ensureCapacity(int capacity) {
        if (capacity > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.max(capacity, bytes.length + bytes.length / 2));
        }
    }
}
