package io.daybook.proxy.kafka.fetch;

import io.daybook.proxy.kafka.api.BatchHeaders;
import io.daybook.proxy.kafka.api.ResponseRecords;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.BufferLease;
import io.daybook.stream.record.RecordCursor;
import io.daybook.stream.record.RecordFormat;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.utils.internals.ByteUtils;

/**
 * Converts records of a stored batch to uncompressed Kafka batches. It first validates and measures them, so that their
 * fields can later be copied directly into the response. Nothing is allocated per record.
 *
 * <p>Each Kafka batch begins and ends with a record, because some clients cannot read other batches. Only a sparse
 * batch can need several: a Kafka batch has one timestamp type, and under LogAppendTime one timestamp.
 *
 * <p>Thread safety: not thread-safe.
 */
final class KafkaBatchEncoder implements ResponseRecords.Batch {
    private static final int LOG_APPEND_TIME = 1 << 3;
    // A Kafka record is typically at most this much larger than a stored one.
    private static final int RECORD_GROWTH_BYTES = 8;

    private final StoredBatch batch;
    // If the batch is read in place, this is valid only while the batch's buffer is retained.
    private RecordCursor cursor;
    private final List<Run> runs = new ArrayList<>(1);
    private int size;
    private int count;
    private long endOffset;

    /** The records of one Kafka batch. */
    private static final class Run {
        private final long baseOffset;
        private final long firstTime;
        private long largestTime = Long.MIN_VALUE;
        private boolean createTime;
        private int count;

        Run(long baseOffset, long firstTime) {
            this.baseOffset = baseOffset;
            this.firstTime = firstTime;
        }

        boolean accepts(boolean isCreateTime, long time) {
            return createTime == isCreateTime && (createTime || time == firstTime);
        }
    }

    /**
     * The records of a stored batch, without the holes at its ends.
     *
     * @param start the offset of the first record
     * @param end the offset after the last record; {@code start} if there is none
     * @param estimate their size after conversion
     */
    record Extent(long start, long end, int estimate) {}

    /**
     * Selects the first record at or after {@code from}, which must exist, and the following ones that fit into
     * {@code sizeMax}. Throws Corrupt or Unsupported if they cannot be decoded.
     *
     * @param createTimeOnly whether the batch has the type CreateTime even if no record has an event time
     */
    KafkaBatchEncoder(StoredBatch batch, long from, int sizeMax, boolean createTimeOnly) {
        this.batch = batch;
        ByteBuf bytes = BufferLease.retainBuffer(batch);
        try {
            BatchHeader header = RecordFormat.readHeader(bytes);
            this.cursor =
                    RecordCursor.isPlain(header) ? RecordCursor.inPlace(header, bytes) : RecordCursor.ofVerified(batch);
            select(from, sizeMax, createTimeOnly);
        } finally {
            bytes.release();
        }
    }

    private void select(long from, int sizeMax, boolean createTimeOnly) {
        boolean sparse = cursor.header().sparse();
        Run run = null;
        while (cursor.next()) {
            if (cursor.offset() < from) {
                continue;
            }
            long time = cursor.eventTimeOrTimestamp();
            boolean createTime = createTimeOnly || cursor.eventTime() != LogRecord.NO_EVENT_TIME;
            if (run == null || (sparse && !run.accepts(createTime, time))) {
                run = new Run(cursor.offset(), time);
            }
            int length = recordLength(run);
            int end = size + (run.count == 0 ? BatchHeaders.BYTES : 0) + ByteUtils.sizeOfVarint(length) + length;
            if (end > sizeMax && count > 0) {
                break;
            }
            size = end;
            endOffset = cursor.offset() + 1;
            if (run.count++ == 0) {
                runs.add(run);
            }
            run.largestTime = Math.max(run.largestTime, time);
            run.createTime |= createTime;
            count++;
        }
    }

    /** Measures a batch. A sparse one must be decoded for this, which can throw Corrupt or Unsupported. */
    static Extent measure(StoredBatch batch, BatchHeader header) {
        int estimate = BatchHeaders.BYTES + header.bodyLengthUncompressed();
        if (!header.sparse()) {
            return new Extent(batch.firstOffset(), batch.endOffset(), estimate + RECORD_GROWTH_BYTES * batch.count());
        }
        long start = batch.firstOffset();
        long end = start;
        long time = 0;
        RecordCursor records = RecordCursor.ofVerified(batch);
        while (records.next()) {
            if (end == start) {
                start = records.offset();
            } else if (records.eventTime() == LogRecord.NO_EVENT_TIME && records.timestamp() != time) {
                estimate += BatchHeaders.BYTES;
            }
            end = records.offset() + 1;
            time = records.timestamp();
            estimate += RECORD_GROWTH_BYTES;
        }
        return new Extent(start, end, estimate);
    }

    @Override
    public int size() {
        return size;
    }

    @Override
    public long endOffset() {
        return endOffset;
    }

    /** Returns whether this object keeps decompressed records in memory that it has not selected. */
    boolean holdsOtherRecords() {
        BatchHeader header = cursor.header();
        return count < header.recordCount() && (header.codec() != Codec.NONE || header.hasKafkaBody());
    }

    EncodedBatch encode() {
        byte[] bytes = new byte[size];
        writeTo(ByteBuffer.wrap(bytes));
        return new EncodedBatch(bytes, endOffset);
    }

    @Override
    public void writeTo(ByteBuffer to) {
        ByteBuf bytes = BufferLease.retainBuffer(batch);
        try {
            if (RecordCursor.isPlain(cursor.header())) {
                // The reader may have moved the batch to the heap since the records were selected.
                cursor = RecordCursor.inPlace(cursor.header(), bytes);
            }
            cursor.rewind();
            writeRuns(to);
        } finally {
            bytes.release();
        }
    }

    private void writeRuns(ByteBuffer to) {
        for (Run run : runs) {
            int start = to.position();
            to.position(start + BatchHeaders.BYTES);
            for (int written = 0; written < run.count && cursor.next(); ) {
                if (cursor.offset() >= run.baseOffset) {
                    putRecord(to, run);
                    written++;
                }
            }
            BatchHeaders.write(
                    to.slice(start, to.position() - start),
                    run.baseOffset,
                    run.count,
                    offsetDelta(run),
                    run.createTime ? 0 : LOG_APPEND_TIME,
                    run.firstTime,
                    run.largestTime);
        }
    }

    private int offsetDelta(Run run) {
        return (int) (cursor.offset() - run.baseOffset);
    }

    private int recordLength(Run run) {
        int length = 1
                + ByteUtils.sizeOfVarlong(cursor.eventTimeOrTimestamp() - run.firstTime)
                + ByteUtils.sizeOfVarint(offsetDelta(run))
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

    private void putRecord(ByteBuffer to, Run run) {
        ByteUtils.writeVarint(recordLength(run), to);
        // The attributes of a record are unused.
        to.put((byte) 0);
        ByteUtils.writeVarlong(cursor.eventTimeOrTimestamp() - run.firstTime, to);
        ByteUtils.writeVarint(offsetDelta(run), to);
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
