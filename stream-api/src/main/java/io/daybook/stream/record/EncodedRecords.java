package io.daybook.stream.record;

import io.daybook.base.error.Check;
import io.daybook.stream.Codec;
import io.daybook.stream.ImmutableRecords;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StreamException;
import io.daybook.stream.record.BatchHeader.ProducerFrame;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.AbstractList;
import java.util.List;
import java.util.RandomAccess;
import org.jspecify.annotations.Nullable;

/**
 * Records that were encoded, and possibly compressed, before they reached the writer. Instances are validated on
 * creation, so a reader can always decode them. The writer stores the bytes unchanged where possible. As a list, this
 * class decodes the records on first access.
 *
 * <p>Immutable and thread-safe.
 */
public final class EncodedRecords extends AbstractList<LogRecord> implements RandomAccess, ImmutableRecords {
    /** The decompressed size from which a writer stores a body unchanged, instead of merging it with other appends. */
    public static final int STORED_UNCHANGED_BYTES_MIN = 16 << 10;

    // Has format version 2, which can hold any record. A body does not depend on the version of its batch.
    private static final BatchStamp PLACEHOLDER_STAMP = new BatchStamp(1, 0, 0, 0, false, 0, 0, 0, 0);

    // With a Kafka body, this describes the ordinary form, but has no bytes.
    private final EncodedBody body;
    private final RecordSummary summary;
    private final @Nullable KafkaBody kafkaBody;
    private volatile @Nullable List<LogRecord> decoded;

    /** Takes ownership of {@code summary}, which must not change afterwards. */
    EncodedRecords(EncodedBody body, RecordSummary summary) {
        this.kafkaBody = null;
        this.body = body;
        this.summary = summary;
    }

    /** Creates records whose ordinary form has {@code plainLength} bytes, and is built only on demand. */
    EncodedRecords(KafkaBody stored, int count, int plainLength, RecordSummary summary) {
        this.kafkaBody = stored;
        this.body =
                new EncodedBody(Codec.NONE, new byte[0], 0, count, plainLength, LogRecord.NO_TXID, LogRecord.NO_TXID);
        this.summary = summary;
    }

    /**
     * Encodes {@code records}, and compresses them if {@code codec} saves at least 10%. Either no record has a
     * transaction id, or all have, in ascending order.
     */
    public static EncodedRecords encode(List<LogRecord> records, Codec codec) {
        RecordSummary summary = new RecordSummary();
        for (LogRecord record : records) {
            summary.add(record.key() != null, record.contentBytes(), record.eventTime(), record.hasNullHeaderValue());
        }
        boolean txids = records.get(0).txid() != LogRecord.NO_TXID;
        int sizeHint = (int) Math.min(RecordFormat.BODY_BYTES_MAX, summary.contentBytes() + 8L * records.size()) + 256;
        OpenBatch open = new OpenBatch(ByteBufAllocator.DEFAULT, 0, txids, true, false, sizeHint);
        records.forEach(open::add);
        try (RecordBatch batch = open.seal(PLACEHOLDER_STAMP, codec)) {
            BatchHeader header = batch.header();
            EncodedBody body = new EncodedBody(
                    header.codec(),
                    batch.bodyBytes(),
                    header.bodyCrc(),
                    header.recordCount(),
                    header.bodyLengthUncompressed(),
                    txids ? header.firstTxid() : LogRecord.NO_TXID,
                    txids ? header.lastTxid() : LogRecord.NO_TXID);
            return new EncodedRecords(body, summary);
        }
    }

    /**
     * Validates that a reader can decode every record of {@code body}. The caller must not modify the body's
     * bytes afterwards. Validation allocates at most {@code plainBytesMax} bytes, whatever length the body declares.
     *
     * @param plainBytesMax the maximum size of the body after decompression
     * @throws StreamException.Invalid if the body is malformed
     * @throws StreamException.TooLarge if the body exceeds the limit
     */
    public static EncodedRecords checked(EncodedBody body, int plainBytesMax) {
        int plain = body.plainLength();
        if (plain > Math.min(plainBytesMax, RecordFormat.BODY_BYTES_MAX)) {
            throw new StreamException.TooLarge(
                    "encoded records of %d bytes, decompressed, are over the limit of %d; send them in several requests"
                            .formatted(plain, Math.min(plainBytesMax, RecordFormat.BODY_BYTES_MAX)));
        }
        if (body.count() < 1 || body.count() > plain / 2) {
            // A record takes at least two bytes.
            throw new StreamException.Invalid("the request declares %d encoded records, which is impossible in %d bytes"
                    .formatted(body.count(), Math.max(0, plain)));
        }
        if (body.hasTxids() && (body.firstTxid() < 0 || body.firstTxid() > body.lastTxid())) {
            throw new StreamException.Invalid(
                    "encoded records cannot have txids from %d to %d".formatted(body.firstTxid(), body.lastTxid()));
        }
        if (!Compression.isPlausibleLength(body.codec(), body.bytes(), plain)) {
            throw new StreamException.Invalid("%d bytes of encoded records cannot decompress to the declared %d bytes"
                    .formatted(body.bytes().length, plain));
        }
        int crc = RecordFormat.crc(Unpooled.wrappedBuffer(body.bytes()), 0, body.bytes().length);
        if (crc != body.crc()) {
            throw new StreamException.Invalid(
                    "encoded records have the checksum %08x, but the request declares %08x; send them again"
                            .formatted(crc, body.crc()));
        }
        ByteBuf plainBytes = plainBytes(body);
        try {
            RecordCursor cursor = RecordCursor.of(body, plainBytes.nioBuffer());
            RecordSummary summary = new RecordSummary();
            while (cursor.next()) {
                summary.add(
                        cursor.keyLength() >= 0,
                        cursor.contentBytes(),
                        cursor.eventTime(),
                        cursor.hasNullableHeaderValues());
            }
            return new EncodedRecords(body, summary);
        } finally {
            plainBytes.release();
        }
    }

    /** Returns the decompressed body in a heap buffer that the caller owns. */
    private static ByteBuf plainBytes(EncodedBody body) {
        if (body.codec() == Codec.NONE) {
            return Unpooled.wrappedBuffer(body.bytes());
        }
        ByteBuf plain = ByteBufAllocator.DEFAULT.heapBuffer(body.plainLength(), body.plainLength());
        try {
            Compression.decompress(
                    body.codec(), body.bytes(), 0, plain.array(), plain.arrayOffset(), body.plainLength());
            return plain.writerIndex(body.plainLength());
        } catch (StreamException.Corrupt damaged) {
            plain.release();
            throw new StreamException.Invalid(
                    "encoded records do not decompress to the declared %d bytes".formatted(body.plainLength()));
        }
    }

    /** Returns the records from index {@code first} on, without decoding them. They must have no transaction ids. */
    public EncodedRecords from(int first) {
        Check.state(!body.hasTxids() && first < size(), "cannot skip %s encoded records", first);
        ByteBuf plain = plainBytes(body());
        try {
            RecordCursor cursor = RecordCursor.of(body, plain.nioBuffer().slice());
            RecordSummary rest = new RecordSummary();
            int start = 0;
            for (int index = 0; cursor.next(); index++) {
                if (index < first) {
                    start = cursor.valueIndex() + Math.max(0, cursor.valueLength());
                } else {
                    rest.add(
                            cursor.keyLength() >= 0,
                            cursor.contentBytes(),
                            cursor.eventTime(),
                            cursor.hasNullableHeaderValues());
                }
            }
            byte[] bytes = ByteBufUtil.getBytes(plain, start, body.plainLength() - start);
            return new EncodedRecords(RecordEncoder.body(bytes, bytes.length, size() - first, body.codec()), rest);
        } finally {
            plain.release();
        }
    }

    /**
     * Returns the same records, which a direct writer stores as {@code stored}. The stream must have the feature for
     * that.
     */
    public EncodedRecords storedAs(KafkaBody stored) {
        return new EncodedRecords(stored, body.count(), body.plainLength(), summary);
    }

    /** Returns whether the records are stored as a {@link KafkaBody}. */
    public boolean hasKafkaBody() {
        return kafkaBody != null;
    }

    /**
     * Returns the body as it was received, which is also its stored form. A {@link KafkaBody} is instead expanded, on
     * every call.
     */
    public EncodedBody body() {
        if (kafkaBody == null) {
            return body;
        }
        ByteBuf plain = KafkaBody.expand(kafkaBody.bytes(), 0, body.count(), body.plainLength());
        return RecordEncoder.body(plain.array(), body.plainLength(), body.count(), Codec.NONE);
    }

    /** Returns the size of the body after decompression. */
    public int plainLength() {
        return body.plainLength();
    }

    /** Returns the size of the body in its stored form. */
    public int storedLength() {
        return (kafkaBody == null ? body.bytes() : kafkaBody.bytes()).length;
    }

    /** Returns whether the records have transaction ids. */
    public boolean hasTxids() {
        return body.hasTxids();
    }

    /** Returns the total size of all keys, headers and values. */
    public long contentBytes() {
        return summary.contentBytes();
    }

    /** Returns the size of the largest record: its key, headers and value. */
    public int recordBytesMax() {
        return summary.recordBytesMax();
    }

    /** Returns whether a record has an event time or a null header value, which only some streams accept. */
    public boolean needsEventTimes() {
        return summary.needsEventTimes();
    }

    /** Returns whether every record has a key. */
    public boolean allKeyed() {
        return summary.allKeyed();
    }

    RecordSummary summary() {
        return summary;
    }

    /** Appends the decompressed records to {@code to}, which is borrowed. */
    void writePlain(ByteBuf to) {
        ByteBuf plain = plainBytes(body());
        to.writeBytes(plain);
        plain.release();
    }

    /**
     * Returns a batch that contains only these records, without encoding them again.
     *
     * @param baseOffset the offset of the first record
     * @param producer the producer and sequence number of the append, or null
     */
    public RecordBatch batch(
            long baseOffset, @Nullable ProducerSequence producer, BatchStamp stamp, ByteBufAllocator allocator) {
        return batch(baseOffset, producer, List.of(), FrameEnd.APPEND, stamp, allocator);
    }

    /**
     * Returns a batch of several appends (see {@link OpenBatch#beginAppends}), or of a part of one.
     *
     * @param end applies if the producer numbers its records
     */
    public RecordBatch batch(
            long baseOffset,
            @Nullable ProducerSequence producer,
            List<Integer> appendSizes,
            FrameEnd end,
            BatchStamp stamp,
            ByteBufAllocator allocator) {
        List<ProducerFrame> frames = List.of();
        int producerFlags = 0;
        if (producer != null && appendSizes.isEmpty()) {
            frames = List.of(
                    new ProducerFrame(producer.producer(), producer.epoch(), producer.sequence(), 0, body.count()));
            producerFlags = ProducerFrames.flagsOf(producer) | (producer.perRecord() ? end.flag : 0);
        } else if (producer != null) {
            ProducerFrames combined = new ProducerFrames();
            combined.addAll(producer, 0, appendSizes);
            frames = combined.frames();
            producerFlags = combined.flags();
        }
        Check.state(stamp.eventTimes() || !needsEventTimes(), "records of format version 2 in a batch of version 1");
        int headerLength = RecordFormat.headerBytes(stamp.eventTimes()) + RecordFormat.FRAME_BYTES * frames.size();
        BatchHeader header = new BatchHeader(
                false,
                body.codec(),
                body.codec().number() | stamp.flags() | (body.hasTxids() ? RecordFormat.FLAG_TXIDS : 0) | producerFlags,
                headerLength,
                body.crc(),
                stamp.streamId(),
                stamp.seq(),
                stamp.epoch(),
                baseOffset,
                body.count(),
                body.bytes().length,
                body.plainLength(),
                stamp.snapshotEntry(),
                stamp.timestamp(),
                body.hasTxids() ? body.firstTxid() : stamp.timestamp(),
                body.hasTxids() ? body.lastTxid() : stamp.timestamp(),
                stamp.fence(),
                stamp.eventTimes() ? summary.eventTimes().maxAfter(stamp) : LogRecord.NO_EVENT_TIME,
                frames);
        byte[] stored = body.bytes();
        if (kafkaBody != null) {
            stored = kafkaBody.bytes();
            header = header.withBody(
                    Codec.NONE,
                    true,
                    RecordFormat.crc(Unpooled.wrappedBuffer(stored), 0, stored.length),
                    stored.length);
        }
        ByteBuf bytes = allocator.directBuffer(headerLength + stored.length);
        bytes.writerIndex(headerLength).writeBytes(stored);
        RecordFormat.writeHeader(bytes, header);
        return new RecordBatch(header, bytes);
    }

    @Override
    public int size() {
        return body.count();
    }

    @Override
    public LogRecord get(int index) {
        List<LogRecord> records = decoded;
        if (records == null) {
            try (RecordBatch batch = batch(0, null, PLACEHOLDER_STAMP, ByteBufAllocator.DEFAULT)) {
                records = batch.records(0).stream().map(ReadRecord::content).toList();
            }
            decoded = records;
        }
        return records.get(index);
    }
}
