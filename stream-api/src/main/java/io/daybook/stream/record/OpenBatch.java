package io.daybook.stream.record;

import io.daybook.base.error.Check;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.record.BatchHeader.ProducerFrame;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A batch that is being filled. Records are encoded directly into the buffer that will be stored. The batch owns that
 * buffer until {@link #seal} or {@link #release}. Not thread-safe.
 */
public final class OpenBatch {
    // Smaller bodies save too little to justify the cost of decompression.
    private static final int COMPRESS_FROM_BYTES = 128;
    // The number of producer frames reserved in the header if the first append is from an idempotent producer.
    private static final int RESERVED_FRAMES = 4;

    private final ByteBufAllocator allocator;
    private final long baseOffset;
    private final boolean applicationTxids;
    // Null in a batch of format version 1.
    private final @Nullable EventTimes eventTimes;
    // The index of the body in the buffer. The header is written directly before it.
    private final int bodyStart;
    private final ByteBuf bytes;

    // Null until an idempotent producer appends.
    private @Nullable ProducerFrames producers;
    private int count;
    private long firstTxid;
    private long lastTxid;

    /** Creates an empty batch of format version 1. */
    public OpenBatch(
            ByteBufAllocator allocator, long baseOffset, boolean applicationTxids, boolean idempotent, int sizeHint) {
        this(allocator, baseOffset, applicationTxids, false, idempotent, sizeHint);
    }

    /**
     * Creates an empty batch.
     *
     * @param baseOffset the offset of the first record
     * @param applicationTxids whether every record has an application-assigned transaction id
     * @param eventTimes whether the batch has format version 2, with event times and null header values
     * @param idempotent whether the first append is from an idempotent producer
     * @param sizeHint the expected size of the batch in bytes
     */
    public OpenBatch(
            ByteBufAllocator allocator,
            long baseOffset,
            boolean applicationTxids,
            boolean eventTimes,
            boolean idempotent,
            int sizeHint) {
        this.allocator = allocator;
        this.baseOffset = baseOffset;
        this.applicationTxids = applicationTxids;
        this.eventTimes = eventTimes ? new EventTimes() : null;
        this.bodyStart =
                RecordFormat.headerBytes(eventTimes) + (idempotent ? RESERVED_FRAMES * RecordFormat.FRAME_BYTES : 0);
        this.bytes = allocator.directBuffer(Math.max(sizeHint, 2 * bodyStart));
        // Leave space for the header, which seal() writes.
        bytes.writerIndex(bodyStart);
    }

    /** Returns an upper bound on the bytes that {@code record} adds to a batch. */
    public static int sizeMax(LogRecord record) {
        List<RecordHeader> headers = record.headers();
        // The maximum sizes of the length, attributes, txid, key length, header count and header lengths.
        long size = record.contentBytes() + 5 + 1 + 10 + 5 + 5 + 10L * headers.size();
        if (record.eventTime() != LogRecord.NO_EVENT_TIME) {
            size += Uvarint.size(record.eventTime());
        }
        return (int) Math.min(size, Integer.MAX_VALUE);
    }

    /**
     * Returns whether one more append fits into this batch.
     *
     * @param producer the append's producer and sequence number, or null
     * @param records the number of records in the append
     * @param size an upper bound on their encoded size
     * @param bytesMax the maximum size of a batch
     */
    public boolean fits(@Nullable ProducerSequence producer, int records, int size, int bytesMax) {
        return fits(producer, records, 1, size, bytesMax);
    }

    /** Returns whether a request fits that combines {@code appends} appends. A value of 0 counts as 1. */
    public boolean fits(@Nullable ProducerSequence producer, int records, int appends, int size, int bytesMax) {
        if (producers != null && producer != null && !producers.accepts(producer)) {
            return false;
        }
        int frames = producers != null
                ? producers.countWith(producer, records, appends)
                : producer == null ? 0 : ProducerFrames.countOf(records, appends);
        return frames <= RecordFormat.FRAMES_MAX
                && (long) size() + size + frames * RecordFormat.FRAME_BYTES <= bytesMax;
    }

    /** Declares that the next {@code records} records are one append of {@code producer}. */
    public void beginAppend(ProducerSequence producer, int records) {
        beginAppends(producer, records, List.of());
    }

    /**
     * Declares that the next {@code records} records are appends of {@code producer} with consecutive sequence numbers.
     *
     * @param appendSizes the number of records in each append, or an empty list for a single append
     */
    public void beginAppends(ProducerSequence producer, int records, List<Integer> appendSizes) {
        if (producers == null) {
            producers = new ProducerFrames();
        }
        if (appendSizes.isEmpty()) {
            producers.add(producer, count, records);
        } else {
            producers.addAll(producer, count, appendSizes);
        }
    }

    /** Adds one record. Its transaction id is stored only if the batch has application-assigned txids. */
    public void add(LogRecord record) {
        if (count == 0) {
            firstTxid = record.txid();
        }
        if (applicationTxids) {
            Check.state(record.txid() >= lastTxid || count == 0, "txid %s after %s", record.txid(), lastTxid);
        }
        if (eventTimes != null) {
            eventTimes.add(record.eventTime());
        } else if (RecordFormat.needsEventTimes(record)) {
            throw new IllegalArgumentException("a batch of format version 1 has no event times or null header values");
        }
        RecordEncoder.write(bytes, record, applicationTxids ? record.txid() - firstTxid : RecordEncoder.NO_TXID_DELTA);
        lastTxid = record.txid();
        count++;
    }

    /**
     * Adds records that are already encoded. Not allowed with application-assigned txids, which are encoded relative to
     * the first record of the batch.
     */
    public void add(EncodedRecords records) {
        Check.state(!applicationTxids, "encoded records with txids at offset %s", baseOffset + count);
        if (eventTimes != null) {
            eventTimes.add(records.summary().eventTimes());
        } else if (records.needsEventTimes()) {
            throw new IllegalArgumentException("a batch of format version 1 has no event times or null header values");
        }
        records.writePlain(bytes);
        count += records.size();
    }

    /** Returns the current size in bytes, including the header but not all producer frames. */
    public int size() {
        return bytes.readableBytes();
    }

    public long baseOffset() {
        return baseOffset;
    }

    /** Returns whether the body is large enough to try compression. */
    public boolean compressible() {
        return size() - bodyStart >= COMPRESS_FROM_BYTES;
    }

    public int count() {
        return count;
    }

    /** Returns the offset after the last record. */
    public long endOffset() {
        return baseOffset + count;
    }

    /**
     * Finishes the batch, and compresses it if {@code codec} saves at least 10%. This object must not be used
     * afterwards. The body's checksum is computed once, here, and is reused if the batch is resent.
     */
    public RecordBatch seal(BatchStamp stamp, Codec codec) {
        Check.state(count > 0, "a data batch without records at offset %s", baseOffset);
        Check.state(stamp.eventTimes() == (eventTimes != null), "a stamp of another format version than its batch");
        List<ProducerFrame> frames = producers == null ? List.of() : producers.frames();
        int headerLength = RecordFormat.headerBytes(stamp.eventTimes()) + RecordFormat.FRAME_BYTES * frames.size();
        int plainLength = bytes.readableBytes() - bodyStart;
        Codec used = Codec.NONE;
        ByteBuf stored = null;
        if (codec != Codec.NONE && compressible()) {
            stored = Compression.compress(codec, bytes, bodyStart, plainLength, headerLength, allocator);
            used = stored == null ? Codec.NONE : codec;
        }
        if (stored == null && headerLength > bodyStart) {
            // The producer frames exceed the reserved space, so copy the body to a larger buffer.
            stored = allocator
                    .directBuffer(headerLength + plainLength)
                    .writerIndex(headerLength)
                    .writeBytes(bytes, bodyStart, plainLength);
        }
        if (stored == null) {
            stored = bytes.readerIndex(bodyStart - headerLength);
        } else {
            bytes.release();
        }
        int bodyLength = stored.readableBytes() - headerLength;
        BatchHeader header = new BatchHeader(
                false,
                used,
                used.number() | flags(stamp),
                headerLength,
                RecordFormat.crcOfUnshared(stored, stored.readerIndex() + headerLength, bodyLength),
                stamp.streamId(),
                stamp.seq(),
                stamp.epoch(),
                baseOffset,
                count,
                bodyLength,
                plainLength,
                stamp.snapshotEntry(),
                stamp.timestamp(),
                applicationTxids ? firstTxid : stamp.timestamp(),
                applicationTxids ? lastTxid : stamp.timestamp(),
                stamp.fence(),
                eventTimes == null ? LogRecord.NO_EVENT_TIME : eventTimes.maxAfter(stamp),
                frames);
        RecordFormat.writeHeader(stored, header);
        return new RecordBatch(header, stored);
    }

    private int flags(BatchStamp stamp) {
        return stamp.flags()
                | (applicationTxids ? RecordFormat.FLAG_TXIDS : 0)
                | (producers == null ? 0 : producers.flags());
    }

    /** Releases the buffer without producing a batch. */
    public void release() {
        bytes.release();
    }
}
