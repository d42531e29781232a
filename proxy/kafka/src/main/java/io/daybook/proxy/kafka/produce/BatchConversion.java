package io.daybook.proxy.kafka.produce;

import io.daybook.stream.AppendOptions;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.record.EncodedRecords;
import io.daybook.stream.record.RecordEncoder;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidTimestampException;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.utils.ByteUtils;
import org.jspecify.annotations.Nullable;

/**
 * Validates one Kafka record batch and converts it to Daybook's format. Keys and values are copied from buffer to
 * buffer, without an object per record.
 */
final class BatchConversion {
    private final DefaultRecordBatch batch;
    private final boolean eventTimes;
    private final ByteBuffer input;
    // Views of the input, which are moved from record to record.
    private final ByteBuffer keyView;
    private final ByteBuffer valueView;
    private final List<RecordHeader> headers = new ArrayList<>();

    /** The append that stores a batch. It does not refer to the buffers of the request. */
    record Converted(EncodedRecords records, AppendOptions options) {}

    private BatchConversion(DefaultRecordBatch batch, ByteBuffer input, boolean eventTimes) {
        this.batch = batch;
        this.input = input;
        this.eventTimes = eventTimes;
        this.keyView = input.duplicate();
        this.valueView = input.duplicate();
    }

    /**
     * Converts the records of one partition of a Produce request.
     *
     * @param version the version of the request
     * @throws ApiException if the batch is malformed, or is of a kind that the stream cannot store
     * @throws StreamException.TooLarge if the batch or one of its records exceeds the stream's limit
     */
    static Converted convert(@Nullable BaseRecords sent, short version, StreamConfig config) {
        if (!(sent instanceof MemoryRecords records)) {
            throw new InvalidRecordException("the request has no record batch for the partition");
        }
        DefaultRecordBatch batch = onlyBatch(records, version);
        ByteBuffer body = records.buffer().slice();
        body.position(DefaultRecordBatch.RECORD_BATCH_OVERHEAD);
        ByteBuffer plain = BatchDecompression.decompress(
                compression(batch), body, (int) config.batchSizeMax().bytes());
        EncodedRecords encoded = new BatchConversion(batch, plain, config.eventTimes()).encode();
        // The writer checks this too, but its refusal would also fail the batches that are pipelined behind this one.
        if (encoded.recordBytesMax() > config.recordSizeMax().bytes()) {
            throw new StreamException.TooLarge("a record of %d bytes is over the topic's max.message.bytes of %d"
                    .formatted(encoded.recordBytesMax(), config.recordSizeMax().bytes()));
        }
        return new Converted(encoded, options(batch));
    }

    private static DefaultRecordBatch onlyBatch(MemoryRecords records, short version) {
        if (!(records.firstBatch() instanceof DefaultRecordBatch batch)) {
            throw new InvalidRecordException("the partition's data is not a complete record batch with magic 2");
        }
        batch.ensureValid();
        if (batch.sizeInBytes() != records.sizeInBytes()) {
            throw new InvalidRecordException("a request must have exactly one record batch for each partition");
        }
        if (compression(batch) == CompressionType.ZSTD) {
            // Old versions of the request do not allow this codec.
            ProduceRequest.validateRecords(version, records);
        }
        if (batch.isTransactional() || batch.isControlBatch()) {
            throw new InvalidRecordException(
                    "Daybook has no transactions, and refuses transactional and control batches");
        }
        if (batch.timestampType() != TimestampType.CREATE_TIME) {
            throw new InvalidTimestampException("a producer must not set the timestamp type LogAppendTime");
        }
        return batch;
    }

    private static CompressionType compression(DefaultRecordBatch batch) {
        try {
            return batch.compressionType();
        } catch (IllegalArgumentException unknown) {
            throw new InvalidRecordException("the batch has an unknown compression type", unknown);
        }
    }

    private static AppendOptions options(DefaultRecordBatch batch) {
        if (!batch.hasProducerId()) {
            return AppendOptions.DEFAULT;
        }
        if (batch.producerEpoch() < 0 || batch.baseSequence() < 0) {
            throw new InvalidRecordException("the batch has a producer id, but a negative epoch or sequence number");
        }
        return AppendOptions.DEFAULT.withProducer(
                ProducerSequence.ofRecords(batch.producerId(), batch.producerEpoch(), batch.baseSequence()));
    }

    private EncodedRecords encode() {
        Integer declared = batch.countOrNull();
        int count = declared == null ? 0 : declared;
        if (count < 1 || count > input.remaining() || batch.lastOffset() - batch.baseOffset() != count - 1) {
            throw new InvalidRecordException(
                    "the batch declares %d records, which does not match its size or offsets".formatted(count));
        }
        // An absolute event time takes a few more bytes than Kafka's deltas.
        RecordEncoder encoder = new RecordEncoder(input.remaining() + Math.min(4 * count, input.remaining()));
        for (int index = 0; index < count; index++) {
            try {
                copyRecord(index, encoder);
            } catch (BufferUnderflowException | IllegalArgumentException malformed) {
                throw new InvalidRecordException(
                        "record %d of the batch is missing or malformed".formatted(index), malformed);
            }
        }
        if (input.hasRemaining()) {
            throw new InvalidRecordException("the batch has data after its %d declared records".formatted(count));
        }
        // The writer compresses, after it has merged small batches.
        return encoder.finish(Codec.NONE);
    }

    private void copyRecord(int index, RecordEncoder encoder) {
        int length = ByteUtils.readVarint(input);
        int start = input.position();
        // Skip the record's attributes, which Kafka does not use.
        input.get();
        long timestamp = batch.baseTimestamp() + ByteUtils.readVarlong(input);
        int offsetDelta = ByteUtils.readVarint(input);
        ByteBuffer key = readField(keyView);
        ByteBuffer value = readField(valueView);
        readHeaders();
        if (input.position() - start != length || offsetDelta != index) {
            throw new InvalidRecordException("record %d of the batch has a wrong length or offset".formatted(index));
        }
        encoder.add(eventTime(timestamp), key, headers, value);
    }

    private long eventTime(long timestamp) {
        if (!eventTimes || timestamp == RecordBatch.NO_TIMESTAMP) {
            return LogRecord.NO_EVENT_TIME;
        }
        if (timestamp < 0) {
            throw new InvalidTimestampException("a record has the negative timestamp %d".formatted(timestamp));
        }
        return timestamp;
    }

    /** Moves {@code view} to the next field and returns it, or returns null if the field is null. */
    private @Nullable ByteBuffer readField(ByteBuffer view) {
        int length = readLength();
        if (length < 0) {
            return null;
        }
        int start = input.position();
        input.position(start + length);
        return view.limit(start + length).position(start);
    }

    private void readHeaders() {
        headers.clear();
        int count = readLength();
        if (count < 0) {
            throw new InvalidRecordException("a record has a negative number of headers");
        }
        for (int i = 0; i < count; i++) {
            byte[] name = readBytes();
            byte[] value = readBytes();
            if (name == null) {
                throw new InvalidRecordException("a record has a header without a name");
            }
            if (value == null && !eventTimes) {
                throw new InvalidRecordException(
                        "a LogAppendTime topic cannot store a null header value; send an empty value");
            }
            headers.add(value == null ? RecordHeader.withoutValue(name) : new RecordHeader(name, value));
        }
    }

    private byte @Nullable [] readBytes() {
        int length = readLength();
        if (length < 0) {
            return null;
        }
        byte[] bytes = new byte[length];
        input.get(bytes);
        return bytes;
    }

    /** Reads a length that fits into the rest of the input. A negative length stands for null. */
    private int readLength() {
        int length = ByteUtils.readVarint(input);
        if (length > input.remaining()) {
            throw new BufferUnderflowException();
        }
        return length;
    }
}
