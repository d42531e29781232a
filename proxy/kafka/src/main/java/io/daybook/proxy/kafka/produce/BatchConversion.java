package io.daybook.proxy.kafka.produce;

import io.daybook.proxy.kafka.api.BatchHeaders;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamException;
import io.daybook.stream.record.EncodedRecords;
import io.daybook.stream.record.HeaderSource;
import io.daybook.stream.record.KafkaBody;
import io.daybook.stream.record.KafkaRecordParser;
import io.daybook.stream.record.RecordEncoder;
import io.daybook.stream.record.RecordFormat;
import io.daybook.stream.record.RecordParts;
import io.daybook.stream.record.RecordParts.Standing;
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
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.jspecify.annotations.Nullable;

/**
 * Validates one Kafka record batch and converts it to Daybook's format. Keys and values are copied from buffer to
 * buffer, without an object per record. Records that exceed the stream's batch size are divided into parts.
 */
final class BatchConversion {
    private static final int VARINT_BYTES_MAX = 5;
    // A record can grow by its length field and by an absolute event time.
    private static final int RECORD_GROWTH_BYTES_MAX = 16;
    private static final int KEYLESS_REPORTED_MAX = 1_000;
    // Smaller batches lose the producer's compression, so that they can share a ledger entry with their neighbors.
    private static final int KEPT_PLAIN_BYTES_MIN = 2 << 10;

    private final DefaultRecordBatch batch;
    private final BatchRules rules;
    private final BatchDecompression source;
    private final HeaderSource headers = this::readHeaders;
    private final List<EncodedRecords> parts = new ArrayList<>();
    // The indexes of the first records that lack a required key.
    private final List<Integer> keyless = new ArrayList<>();
    private long plainBytes;
    private long eventTimeMax;
    private boolean allHaveEventTimes = true;
    // The memory that is left for parts. Once it is negative, parts are only measured.
    private long freeBytes;
    private ByteBuffer input;
    private KafkaRecordParser record;
    // The size of the names and values of the current record's headers.
    private int headerBytes;

    sealed interface Result {}

    /** The converted batch did not fit in memory. The caller must reserve {@code plainBytes}, and convert again. */
    record Measured(long plainBytes) implements Result {}

    /** The append that stores a batch. It does not refer to the buffers of the request. */
    record Converted(RecordParts records, AppendOptions options) implements Result {}

    private BatchConversion(DefaultRecordBatch batch, BatchDecompression source, BatchRules rules, long freeBytes) {
        this.freeBytes = freeBytes;
        this.batch = batch;
        this.source = source;
        this.rules = rules;
        this.input = source.fill(VARINT_BYTES_MAX);
        this.record = new KafkaRecordParser(input);
    }

    /**
     * Converts the records of one partition of a Produce request.
     *
     * @param version the version of the request
     * @param standing what {@link ProducerOrder} knows about the batch
     * @param memoryBytes how much memory the converted records may hold
     * @throws ApiException if the batch is malformed, or is of a kind that the stream cannot store
     * @throws StreamException.TooLarge if the batch or one of its records exceeds a limit
     */
    static Result convert(
            @Nullable BaseRecords sent, short version, BatchRules rules, Standing standing, long memoryBytes) {
        if (!(sent instanceof MemoryRecords records)) {
            throw new InvalidRecordException("the request has no record batch for the partition");
        }
        DefaultRecordBatch batch = onlyBatch(records, version);
        ByteBuffer body = records.buffer().slice();
        body.position(DefaultRecordBatch.RECORD_BATCH_OVERHEAD);
        int size = batch.sizeInBytes();
        try (BatchDecompression source = new BatchDecompression(
                compression(batch), body, rules.plainBytesMax(size), memoryBytes, () -> rules.batchTooLarge(size))) {
            return new BatchConversion(batch, source, rules, memoryBytes).encode(records.buffer(), standing);
        } catch (BatchDecompression.LargeBlockException large) {
            // The block and its converted records are in memory together.
            return new Measured(2L * large.plainBytes());
        } finally {
            ConversionBuffers.current().trim();
        }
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

    private Result encode(ByteBuffer sent, Standing standing) {
        Integer declared = batch.countOrNull();
        int count = declared == null ? 0 : declared;
        if (count < 1 || batch.lastOffset() - batch.baseOffset() != count - 1) {
            throw new InvalidRecordException(
                    "the batch declares %d records, which does not match its offsets".formatted(count));
        }
        EncodedRecords kept = measureToKeep(count, sent);
        if (kept != null) {
            addPart(kept);
        } else {
            encodeParts(count, sent);
        }
        if (!keyless.isEmpty()) {
            throw new MissingKeysException(keyless);
        }
        return freeBytes < 0
                ? new Measured(plainBytes)
                : new Converted(new RecordParts(parts, standing), options(batch));
    }

    /**
     * Validates the records of a batch that is likely to keep its compression, without encoding them. Returns null, and
     * leaves the input unread, if they must be encoded.
     */
    private @Nullable EncodedRecords measureToKeep(int count, ByteBuffer sent) {
        // A complete input can be read twice. Snappy data must be compared with its encoded records.
        if (!source.isComplete()
                || batch.compressionType() == CompressionType.SNAPPY
                || !rules.keepsTimestamps()
                || !mayKeep(input.remaining(), sent)) {
            return null;
        }
        int start = input.position();
        RecordEncoder measured = RecordEncoder.measuring();
        for (int index = 0; index < count; index++) {
            try {
                copyRecord(index, loadRecord(), measured);
            } catch (BufferUnderflowException | IllegalArgumentException cause) {
                throw malformed(index, cause);
            }
        }
        checkEnd(count);
        if (mayKeep(measured.size(), sent) && measured.size() + RECORD_GROWTH_BYTES_MAX <= rules.partBytesMax()) {
            return measured.finishAs(kafkaBody(sent, count));
        }
        input.position(start);
        keyless.clear();
        return null;
    }

    private void encodeParts(int count, ByteBuffer sent) {
        int partBytesMax = rules.partBytesMax();
        // An absolute event time takes a few more bytes than Kafka's deltas.
        long expected = input.remaining() + Math.min(4L * count, input.remaining());
        RecordEncoder encoder = ConversionBuffers.current().newEncoder((int) Math.min(expected, partBytesMax));
        for (int index = 0; index < count; index++) {
            try {
                int length = loadRecord();
                if (index > 0 && encoder.size() + length + RECORD_GROWTH_BYTES_MAX > partBytesMax) {
                    addPart(encoder.finish(rules.config().codec()));
                    encoder = ConversionBuffers.current().newEncoder(partBytesMax);
                }
                copyRecord(index, length, encoder);
            } catch (BufferUnderflowException | IllegalArgumentException cause) {
                throw malformed(index, cause);
            }
        }
        checkEnd(count);
        // The writer compresses a single part itself, after it has merged small batches.
        addPart(
                plainBytes == 0
                        ? keepCompression(encoder.finish(Codec.NONE), sent)
                        : encoder.finish(rules.config().codec()));
    }

    private static InvalidRecordException malformed(int index, RuntimeException cause) {
        return new InvalidRecordException("record %d of the batch is missing or malformed".formatted(index), cause);
    }

    private void checkEnd(int count) {
        if (source.fill(1).hasRemaining()) {
            throw new InvalidRecordException("the batch has data after its %d declared records".formatted(count));
        }
    }

    /** Replaces the records by the producer's compressed bytes, if those may be kept. */
    private EncodedRecords keepCompression(EncodedRecords records, ByteBuffer sent) {
        if (!mayKeep(records.plainLength(), sent)) {
            return records;
        }
        KafkaBody body = kafkaBody(sent, records.size());
        // Only Snappy needs this check: the other codecs were decoded with the decoders that consumers use.
        return batch.compressionType() != CompressionType.SNAPPY || body.expandsTo(records.body())
                ? records.storedAs(body)
                : records;
    }

    /** Returns whether the producer's compressed bytes are equivalent to the records so far, and save 10% or more. */
    private boolean mayKeep(int plainLength, ByteBuffer sent) {
        return rules.keepsCodec(batch.compressionType())
                && allHaveEventTimes
                && plainLength >= KEPT_PLAIN_BYTES_MIN
                && sent.remaining() <= plainLength - plainLength / 10
                && source.totalBytes() <= RecordFormat.BODY_BYTES_MAX;
    }

    private KafkaBody kafkaBody(ByteBuffer sent, int count) {
        int codec = batch.compressionType().id;
        return KafkaBody.of(
                sent,
                (int) source.totalBytes(),
                copy -> BatchHeaders.write(copy, 0, count, codec, batch.baseTimestamp(), eventTimeMax));
    }

    private void addPart(EncodedRecords part) {
        // The writer checks this too, but its refusal would also fail the batches that are pipelined behind this one.
        if (part.plainLength() > rules.partBytesMax()) {
            throw rules.recordTooLarge(part.plainLength());
        }
        plainBytes += part.plainLength();
        // A Kafka body is expanded if another proxy owns the stream.
        freeBytes -= part.hasKafkaBody() ? part.plainLength() : part.storedLength();
        if (freeBytes >= 0) {
            parts.add(part);
        }
    }

    /** Reads and returns the length of the next record, and makes the input contain the rest of that record. */
    @SuppressWarnings("ReferenceEquality") // the source may replace its buffer
    private int loadRecord() {
        int length = ByteUtils.readVarint(source.fill(VARINT_BYTES_MAX));
        int loaded = Math.min(length, rules.config().batchSizeMax().intBytes());
        ByteBuffer before = input;
        input = source.fill(loaded);
        if (input.remaining() < loaded) {
            throw new BufferUnderflowException();
        }
        if (loaded < length) {
            throw rules.recordTooLarge(length);
        }
        if (input != before) {
            record = new KafkaRecordParser(input);
        }
        return length;
    }

    private void copyRecord(int index, int length, RecordEncoder encoder) {
        int limit = input.limit();
        // The fields of a malformed record must not extend over the rest of a large batch.
        input.limit(input.position() + length);
        record.readFields();
        ByteBuffer key = record.key();
        ByteBuffer value = record.value();
        long eventTime = eventTime(batch.baseTimestamp() + record.timestampDelta());
        eventTimeMax = Math.max(eventTimeMax, eventTime);
        allHaveEventTimes &= eventTime != LogRecord.NO_EVENT_TIME;
        encoder.add(eventTime, key, headers, value);
        if (input.hasRemaining() || record.offsetDelta() != index) {
            throw new InvalidRecordException("record %d of the batch has a wrong length or offset".formatted(index));
        }
        input.limit(limit);
        if (key == null && rules.keysRequired() && keyless.size() < KEYLESS_REPORTED_MAX) {
            keyless.add(index);
        }
        int contentBytes = headerBytes + (key == null ? 0 : key.remaining()) + (value == null ? 0 : value.remaining());
        rules.checkRecord(batch.sizeInBytes(), contentBytes, record.headerCount());
    }

    private long eventTime(long timestamp) {
        if (!rules.keepsTimestamps() || timestamp == RecordBatch.NO_TIMESTAMP) {
            return LogRecord.NO_EVENT_TIME;
        }
        if (timestamp < 0) {
            throw new InvalidTimestampException("a record has the negative timestamp %d".formatted(timestamp));
        }
        return timestamp;
    }

    private void readHeaders(HeaderSource.Visitor visitor) {
        headerBytes = 0;
        if (record.headerCount() > 0) {
            record.forEach((name, value) -> {
                if (value == null && !rules.config().eventTimes()) {
                    throw new InvalidRecordException(
                            "a LogAppendTime topic cannot store a null header value; send an empty value");
                }
                headerBytes += name.remaining() + (value == null ? 0 : value.remaining());
                visitor.visit(name, value);
            });
        }
    }
}
