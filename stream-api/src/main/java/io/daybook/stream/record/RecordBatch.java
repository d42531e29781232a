package io.daybook.stream.record;

import io.daybook.stream.Codec;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.memory.ClientMemory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;

/**
 * An encoded batch of records, stored as one ledger entry. Owns its buffer until {@link #close()}. Not thread-safe.
 *
 * <p>Decoding verifies the header and body checksums, checks each length before allocating memory for it, and rejects
 * trailing bytes.
 */
public final class RecordBatch implements AutoCloseable {
    private final BatchHeader header;
    private final ByteBuf bytes;

    RecordBatch(BatchHeader header, ByteBuf bytes) {
        this.header = header;
        this.bytes = bytes;
    }

    /**
     * Validates a ledger entry and takes ownership of it. If validation fails with {@code Corrupt} or
     * {@code Unsupported}, the entry is released.
     */
    public static RecordBatch parse(ByteBuf entry) {
        try {
            BatchHeader header = RecordFormat.readHeader(entry);
            int crc = RecordFormat.crc(entry, entry.readerIndex() + header.headerLength(), header.bodyLength());
            RecordFormat.corruptUnless(crc == header.bodyCrc(), "a batch body whose checksum does not match");
            return new RecordBatch(header, entry);
        } catch (RuntimeException invalid) {
            entry.release();
            throw invalid;
        }
    }

    /** Returns a batch in the form that every release can read. Only one with a {@link KafkaBody} is converted. */
    public static StoredBatch withoutKafkaBody(StoredBatch batch) {
        BatchHeader header = RecordFormat.readHeader(Unpooled.wrappedBuffer(batch.bytes()));
        if (!header.hasKafkaBody()) {
            return batch;
        }
        ByteBuf plain = KafkaBody.expand(
                batch.bytes(), header.headerLength(), header.recordCount(), header.bodyLengthUncompressed());
        byte[] compressed = Compression.compress(Codec.LZ4, plain.array(), plain.readableBytes());
        ByteBuf body = compressed == null ? plain : Unpooled.wrappedBuffer(compressed);
        int length = body.readableBytes();
        ByteBuf bytes = Unpooled.wrappedBuffer(new byte[header.headerLength() + length])
                .setBytes(header.headerLength(), body, 0, length);
        RecordFormat.writeHeader(
                bytes,
                header.withBody(
                        compressed == null ? Codec.NONE : Codec.LZ4, false, RecordFormat.crc(body, 0, length), length));
        return new StoredBatch(batch.firstOffset(), batch.count(), bytes.array());
    }

    public BatchHeader header() {
        return header;
    }

    /** Returns the stored size in bytes. */
    public int size() {
        return bytes.readableBytes();
    }

    /** Returns a copy of the encoded batch, with its offset range. */
    public StoredBatch stored() {
        return new StoredBatch(header.baseOffset(), header.recordCount(), ByteBufUtil.getBytes(bytes));
    }

    /** Returns a copy of the body in its stored form. */
    byte[] bodyBytes() {
        return ByteBufUtil.getBytes(bytes, bytes.readerIndex() + header.headerLength(), header.bodyLength());
    }

    /** Returns the encoded batch for sending. The caller must release the returned buffer. */
    public ByteBuf frame() {
        return bytes.retainedDuplicate();
    }

    /**
     * Returns a copy of this batch for another segment. Only the segment number, the snapshot entry, the
     * producers-since-snapshot flag and the header checksum change. The copy has its own buffer, because the old one
     * may still be in flight to a slow bookie.
     */
    public RecordBatch movedTo(
            long seq, int snapshotEntry, boolean producersSinceSnapshot, ByteBufAllocator allocator) {
        BatchHeader h = header;
        BatchHeader moved = new BatchHeader(
                h.control(),
                h.codec(),
                producersSinceSnapshot || !h.frames().isEmpty()
                        ? h.flags() | RecordFormat.FLAG_PRODUCERS_SINCE_SNAPSHOT
                        : h.flags() & ~RecordFormat.FLAG_PRODUCERS_SINCE_SNAPSHOT,
                h.headerLength(),
                h.bodyCrc(),
                h.streamId(),
                seq,
                h.epoch(),
                h.baseOffset(),
                h.recordCount(),
                h.bodyLength(),
                h.bodyLengthUncompressed(),
                snapshotEntry,
                h.timestamp(),
                h.firstTxid(),
                h.lastTxid(),
                h.fence(),
                h.maxEventTime(),
                h.frames());
        ByteBuf copy = allocator.directBuffer(bytes.readableBytes()).writeBytes(bytes, bytes.readerIndex(), size());
        RecordFormat.writeHeader(copy, moved);
        return new RecordBatch(moved, copy);
    }

    /** Decodes the records at or after {@code fromOffset}. The whole body is validated regardless. */
    public List<ReadRecord> records(long fromOffset) {
        return records(fromOffset, Long.MAX_VALUE);
    }

    /**
     * Decodes the records at or after {@code fromOffset}, and stops after the one with which they reach
     * {@code heapBytesMax}. The body is validated up to that record.
     */
    public List<ReadRecord> records(long fromOffset, long heapBytesMax) {

        ByteBuf body = body();
        try {
            int skip = (int) Math.max(0, Math.min(header.recordCount(), fromOffset - header.baseOffset()));
            List<ReadRecord> records = new ArrayList<>(
                    header.sparse()
                            ? 0
                            : (int) Math.min(header.recordCount() - skip, heapBytesMax / ClientMemory.heapBytes(0, 0)));
            long heapBytes = 0;
            RecordCursor cursor = RecordCursor.of(header, body.nioBuffer());
            while (cursor.next()) {
                if (cursor.offset() >= fromOffset) {
                    if (heapBytes >= heapBytesMax) {
                        break;
                    }
                    records.add(cursor.toRecord());
                    heapBytes += ClientMemory.heapBytes(cursor.contentBytes(), cursor.headerCount());
                }
            }
            return records;
        } finally {
            body.release();
        }
    }

    /** Decodes the content of a control batch. */
    public ControlRecord control() {
        RecordFormat.corruptUnless(header.control(), "a data batch where a control batch is expected");
        ByteBuf body = body();
        try {
            return ControlRecord.decode(body);
        } finally {
            body.release();
        }
    }

    @Override
    public void close() {
        bytes.release();
    }

    @Override
    public String toString() {
        return (header.control() ? "control batch" : "batch") + " of segment " + header.seq() + " at offsets "
                + header.baseOffset() + " to " + header.endOffset();
    }

    private ByteBuf body() {
        if (header.hasKafkaBody()) {
            return KafkaBody.expand(bodyBytes(), 0, header.recordCount(), header.bodyLengthUncompressed());
        }
        int index = bytes.readerIndex() + header.headerLength();
        if (header.codec() == Codec.NONE) {
            return bytes.retainedSlice(index, header.bodyLength());
        }
        return Compression.decompress(
                header.codec(),
                bytes,
                index,
                header.bodyLength(),
                header.bodyLengthUncompressed(),
                ByteBufAllocator.DEFAULT);
    }
}
