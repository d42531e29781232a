package io.daybook.stream.record;

import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.StoredBatch;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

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
        RecordFormat.unsupportedUnless(!header.sparse(), "a batch of a compacted segment");
        ByteBuf body = body();
        try {
            int skip = (int) Math.max(0, Math.min(header.recordCount(), fromOffset - header.baseOffset()));
            List<ReadRecord> records = new ArrayList<>(header.recordCount() - skip);
            long txid = header.firstTxid();
            for (int i = 0; i < header.recordCount(); i++) {
                int end = Uvarint.readLength(body);
                end += body.readerIndex();
                RecordFormat.corruptUnless(body.readerIndex() < end, "an empty record");
                int attrs = body.readUnsignedByte();
                RecordFormat.corruptUnless(
                        RecordFormat.validAttributes(attrs, header.eventTimes()), "a record with attributes %s", attrs);
                if (header.hasTxids()) {
                    long next = header.firstTxid() + Uvarint.read(body);
                    RecordFormat.corruptUnless(
                            next >= txid && next <= header.lastTxid(), "transaction ids that decrease");
                    txid = next;
                }
                LogRecord content = (attrs & RecordFormat.ATTR_EVENT_TIME) == 0
                        ? content(body, end, attrs)
                        : timedContent(body, end, attrs);
                if (i >= skip) {
                    records.add(new ReadRecord(
                            header.baseOffset() + i,
                            header.timestamp(),
                            txid,
                            header.hasTxids() ? content.withTxid(txid) : content));
                }
            }
            RecordFormat.corruptUnless(!body.isReadable(), "a batch with bytes after its last record");
            RecordFormat.corruptUnless(
                    !header.hasTxids() || txid == header.lastTxid(), "a batch that does not end at its last txid");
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

    private LogRecord timedContent(ByteBuf body, int end, int attrs) {
        long eventTime = Uvarint.read(body);
        RecordFormat.corruptUnless(
                eventTime >= 0 && eventTime <= header.maxEventTime(),
                "an event time above the largest one of its batch");
        return content(body, end, attrs).withEventTime(eventTime);
    }

    private static LogRecord content(ByteBuf body, int end, int attrs) {
        byte @Nullable [] key = (attrs & RecordFormat.ATTR_KEY) == 0 ? null : field(body, end);
        List<RecordHeader> headers = List.of();
        if ((attrs & RecordFormat.ATTR_HEADERS) != 0) {
            // Each header takes at least two bytes, which bounds the count.
            int count = Uvarint.readLength(body);
            RecordFormat.corruptUnless(count >= 1 && count <= (end - body.readerIndex()) / 2, "%s headers", count);
            headers = new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                byte[] name = field(body, end);
                headers.add(
                        (attrs & RecordFormat.ATTR_NULL_HEADER_VALUES) == 0
                                ? new RecordHeader(name, field(body, end))
                                : nullableHeader(name, body, end));
            }
        }
        int rest = end - body.readerIndex();
        RecordFormat.corruptUnless(rest >= 0, "a record that reaches past its end");
        byte @Nullable [] value = null;
        if ((attrs & RecordFormat.ATTR_TOMBSTONE) == 0) {
            value = new byte[rest];
            body.readBytes(value);
        } else {
            RecordFormat.corruptUnless(rest == 0, "a tombstone with a value");
        }
        return LogRecord.read(key, headers, value);
    }

    private static RecordHeader nullableHeader(byte[] name, ByteBuf body, int end) {
        long lengthPlusOne = Uvarint.read(body);
        return lengthPlusOne == 0
                ? RecordHeader.withoutValue(name)
                : new RecordHeader(name, field(body, end, lengthPlusOne - 1));
    }

    private static byte[] field(ByteBuf body, int end) {
        return field(body, end, Uvarint.readLength(body));
    }

    private static byte[] field(ByteBuf body, int end, long length) {
        RecordFormat.corruptUnless(
                length >= 0 && length <= end - body.readerIndex(),
                "a field of %s bytes that reaches past its record",
                length);
        byte[] field = new byte[(int) length];
        body.readBytes(field);
        return field;
    }
}
