package io.daybook.stream.record;

import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decodes and validates records in place, without creating an object for each record. Each field of the current record
 * has an index and a length, with which {@link #copy} reads it. A length of -1 stands for null. Not thread-safe.
 */
public final class RecordCursor {
    // Shared, because an empty field or header takes far less space in a batch than an object does on the heap.
    private static final byte[] NO_BYTES = {};
    private static final RecordHeader EMPTY_HEADER = new RecordHeader(NO_BYTES, NO_BYTES);
    private static final RecordHeader NULL_HEADER = RecordHeader.withoutValue(NO_BYTES);

    // Null for the body of an append request, which has no batch yet.
    private final @Nullable BatchHeader header;
    private final ByteBuffer bytes;
    private final int start;
    private final int end;
    private final int count;
    private final boolean sparse;
    private final boolean eventTimes;
    private final long maxEventTime;
    // Both are NO_TXID if the records have no transaction ids.
    private final long firstTxid;
    private final long lastTxid;

    // The index in bytes at which parsing continues.
    private int index;
    // The offset of the current record, relative to that of the batch.
    private int record = -1;
    // How much older than the batch the current record is.
    private long timestampDelta;
    private int movableIndex;
    private int recordEnd;
    private int attrs;
    private long txid;
    private long eventTime;
    private int keyIndex;
    private int keyLength;
    private int valueIndex;
    private int valueLength;
    private int contentBytes;
    private int headersIndex;
    private int headerCount;
    private int headersLeft;
    private int headerNameIndex;
    private int headerNameLength;
    private int headerValueIndex;
    private int headerValueLength;

    private RecordCursor(@Nullable BatchHeader header, ByteBuffer bytes, int count, long firstTxid, long lastTxid) {
        this.header = header;
        this.bytes = bytes;
        this.start = bytes.position();
        this.recordEnd = start;
        this.end = bytes.limit();
        this.count = count;
        this.sparse = header != null && header.sparse();
        this.eventTimes = header == null || header.eventTimes();
        this.maxEventTime = header == null ? Long.MAX_VALUE : header.maxEventTime();
        this.firstTxid = firstTxid;
        this.lastTxid = lastTxid;
        this.txid = firstTxid;
    }

    /**
     * Verifies the checksums of a batch, decompresses its body, and returns a cursor before its first record.
     *
     * @param batch the batch, which is not copied unless it is compressed
     * @throws StreamException.Corrupt if the batch is damaged
     * @throws StreamException.Unsupported if a later release wrote the batch
     */
    public static RecordCursor of(StoredBatch batch) {
        try (RecordBatch parsed = RecordBatch.parse(Unpooled.wrappedBuffer(batch.bytes()))) {
            return of(parsed.header(), batch);
        }
    }

    /**
     * Like {@link #of(StoredBatch)}, for a batch from a reader, which has already verified the checksum of the body.
     */
    public static RecordCursor ofVerified(StoredBatch batch) {
        return of(RecordFormat.readHeader(Unpooled.wrappedBuffer(batch.bytes())), batch);
    }

    /** Returns whether {@link #inPlace} can read a batch. */
    public static boolean isPlain(BatchHeader header) {
        return header.codec() == Codec.NONE && !header.hasKafkaBody() && !header.control();
    }

    /** Returns a cursor over a verified batch that {@link #isPlain}. Borrows {@code batch} for the life of the cursor. */
    public static RecordCursor inPlace(BatchHeader header, ByteBuf batch) {
        return of(header, batch.nioBuffer(batch.readerIndex() + header.headerLength(), header.bodyLength()));
    }

    private static RecordCursor of(BatchHeader header, StoredBatch batch) {

        byte[] plain = batch.bytes();
        int from = header.headerLength();
        int length = header.control() ? 0 : header.bodyLengthUncompressed();
        if (header.hasKafkaBody()) {
            return of(
                    header,
                    KafkaBody.expand(batch.bytes(), from, header.recordCount(), length)
                            .nioBuffer());
        }
        if (header.codec() != Codec.NONE && length > 0) {
            plain = new byte[length];
            Compression.decompress(header.codec(), batch.bytes(), from, plain, 0, length);
            from = 0;
        }
        return of(header, ByteBuffer.wrap(plain, from, length));
    }

    /** Returns a cursor over the decompressed body of a batch. Borrows {@code plain} for the life of the cursor. */
    static RecordCursor of(BatchHeader header, ByteBuffer plain) {
        long firstTxid = header.hasTxids() ? header.firstTxid() : LogRecord.NO_TXID;
        long lastTxid = header.hasTxids() ? header.lastTxid() : LogRecord.NO_TXID;
        return new RecordCursor(header, plain, header.recordCount(), firstTxid, lastTxid);
    }

    /** Returns a cursor over the decompressed form of {@code body}. It throws Invalid where others throw Corrupt. */
    static RecordCursor of(EncodedBody body, ByteBuffer plain) {
        return new RecordCursor(null, plain, body.count(), body.firstTxid(), body.lastTxid());
    }

    /**
     * Moves to the next record. Returns false after the last one.
     *
     * @throws StreamException.Corrupt if the record is malformed, or the body does not end after its last record
     */
    public boolean next() {
        index = recordEnd;
        if (record + 1 == count || (sparse && index == end)) {
            checkEnd();
            return false;
        }
        record++;
        int length = length(number(), end);
        if (length == 0) {
            throw malformedRecord("is empty");
        }
        recordEnd = index + length;
        attrs = bytes.get(index++) & 0xFF;
        if (!RecordFormat.validAttributes(attrs, eventTimes)) {
            throw malformedRecord("has unknown attributes");
        }
        if (sparse) {
            readPosition();
        }
        if (firstTxid != LogRecord.NO_TXID) {
            long next = firstTxid + number();
            if (next < txid || next > lastTxid) {
                throw malformedRecord("has a txid out of order");
            }
            txid = next;
        }
        movableIndex = index;
        eventTime = LogRecord.NO_EVENT_TIME;
        if (has(RecordFormat.ATTR_EVENT_TIME)) {
            eventTime = number();
            if (eventTime < 0 || eventTime > maxEventTime) {
                throw malformedRecord("has an event time out of range");
            }
        }
        readContent();
        return true;
    }

    private void readPosition() {
        long offsetDelta = number();
        long age = number();
        if (offsetDelta < record || offsetDelta >= count || age < 0 || (record > 0 && age > timestampDelta)) {
            throw malformedRecord("has an offset or a timestamp out of order");
        }
        record = (int) offsetDelta;
        timestampDelta = age;
    }

    /** Moves before the first record. */
    public void rewind() {
        record = -1;
        recordEnd = start;
        txid = firstTxid;
    }

    private void readContent() {
        keyLength = has(RecordFormat.ATTR_KEY) ? length(number(), recordEnd) : -1;
        keyIndex = index;
        contentBytes = Math.max(0, keyLength);
        index += contentBytes;
        headerCount = 0;
        if (has(RecordFormat.ATTR_HEADERS)) {
            headerCount = length(number(), recordEnd);
            // Each header takes at least two bytes.
            if (headerCount < 1 || headerCount > (recordEnd - index) / 2) {
                throw malformedRecord("has a wrong number of headers");
            }
        }
        headersIndex = index;
        for (int i = 0; i < headerCount; i++) {
            readHeader();
            contentBytes += headerNameLength + Math.max(0, headerValueLength);
        }
        int rest = recordEnd - index;
        if (rest < 0 || rest > 0 && has(RecordFormat.ATTR_TOMBSTONE)) {
            throw malformedRecord(rest < 0 ? "reaches past its end" : "is a tombstone with a value");
        }
        valueIndex = index;
        valueLength = has(RecordFormat.ATTR_TOMBSTONE) ? -1 : rest;
        contentBytes += rest;
        rewindHeaders();
    }

    private void readHeader() {
        headerNameLength = length(number(), recordEnd);
        headerNameIndex = index;
        index += headerNameLength;
        long stored = number();
        if (hasNullableHeaderValues()) {
            headerValueLength = stored == 0 ? -1 : length(stored - 1, recordEnd);
        } else {
            headerValueLength = length(stored, recordEnd);
        }
        headerValueIndex = index;
        index += Math.max(0, headerValueLength);
    }

    /** Moves to the next header of the current record. Returns false after the last one. */
    public boolean nextHeader() {
        if (headersLeft == 0) {
            return false;
        }
        headersLeft--;
        readHeader();
        return true;
    }

    /** Moves before the first header of the current record. */
    public void rewindHeaders() {
        index = headersIndex;
        headersLeft = headerCount;
    }

    /** Returns the header of the batch. */
    public BatchHeader header() {
        return Objects.requireNonNull(header, "the records are not in a batch");
    }

    /** Copies the field at {@code fieldIndex}, which must not be null, into {@code to} from index {@code at} on. */
    public void copy(int fieldIndex, int length, byte[] to, int at) {
        bytes.get(fieldIndex, to, at, length);
    }

    /** Appends the field at {@code fieldIndex}, which must not be null, to a buffer. */
    public void copy(int fieldIndex, int length, ByteBuffer to) {
        int at = to.position();
        to.put(at, bytes, fieldIndex, length).position(at + length);
    }

    /** Returns a copy of the current record. */
    ReadRecord toRecord() {
        LogRecord content = LogRecord.read(
                keyLength < 0 ? null : field(keyIndex, keyLength),
                headerCount == 0 ? List.of() : headers(),
                valueLength < 0 ? null : field(valueIndex, valueLength));
        if (eventTime != LogRecord.NO_EVENT_TIME) {
            content = content.withEventTime(eventTime);
        }
        return new ReadRecord(offset(), timestamp(), txid(), header().hasTxids() ? content.withTxid(txid) : content);
    }

    private List<RecordHeader> headers() {
        List<RecordHeader> headers = new ArrayList<>(headerCount);
        rewindHeaders();
        while (nextHeader()) {
            if (headerNameLength == 0 && headerValueLength <= 0) {
                headers.add(headerValueLength < 0 ? NULL_HEADER : EMPTY_HEADER);
                continue;
            }
            byte[] name = field(headerNameIndex, headerNameLength);
            headers.add(
                    headerValueLength < 0
                            ? RecordHeader.withoutValue(name)
                            : new RecordHeader(name, field(headerValueIndex, headerValueLength)));
        }
        return headers;
    }

    private byte[] field(int fieldIndex, int length) {
        byte[] field = length == 0 ? NO_BYTES : new byte[length];
        copy(fieldIndex, length, field, 0);
        return field;
    }

    public long offset() {
        return header().baseOffset() + record;
    }

    /** Returns the time of the append. */
    public long timestamp() {
        return header().timestamp() - timestampDelta;
    }

    public long txid() {
        return header().hasTxids() ? txid : sparse ? timestamp() : header().firstTxid();
    }

    int attributes() {
        return attrs;
    }

    /** Returns the size of the fields from the event time on, whose encoding does not depend on the batch. */
    int movableLength() {
        return recordEnd - movableIndex;
    }

    /** Appends those fields to an unpooled heap buffer. */
    void copyMovable(ByteBuf to) {
        RecordEncoder.copy(bytes.slice(movableIndex, movableLength()), to);
    }

    /** Returns the event time, or {@link LogRecord#NO_EVENT_TIME}. */
    public long eventTime() {
        return eventTime;
    }

    /** Returns the event time, or the time of the append if the record has no event time. */
    public long eventTimeOrTimestamp() {
        return eventTime == LogRecord.NO_EVENT_TIME ? timestamp() : eventTime;
    }

    public int keyIndex() {
        return keyIndex;
    }

    public int keyLength() {
        return keyLength;
    }

    public int valueIndex() {
        return valueIndex;
    }

    public int valueLength() {
        return valueLength;
    }

    public int headerCount() {
        return headerCount;
    }

    public int headerNameIndex() {
        return headerNameIndex;
    }

    public int headerNameLength() {
        return headerNameLength;
    }

    public int headerValueIndex() {
        return headerValueIndex;
    }

    public int headerValueLength() {
        return headerValueLength;
    }

    /** Returns the total size of the record's key, headers and value. */
    public int contentBytes() {
        return contentBytes;
    }

    boolean hasNullableHeaderValues() {
        return has(RecordFormat.ATTR_NULL_HEADER_VALUES);
    }

    private boolean has(int attribute) {
        return (attrs & attribute) != 0;
    }

    private void checkEnd() {
        if (index != end) {
            throw malformed("encoded records have %d bytes after the last record".formatted(end - index));
        }
        if (txid != lastTxid && !sparse) {
            throw malformed(
                    "encoded records end with txid %d, but the %s declares %d".formatted(txid, source(), lastTxid));
        }
    }

    /** Checks that {@code length} bytes from the current index end at or before {@code limit}. */
    private int length(long length, int limit) {
        if (length < 0 || length > limit - index) {
            throw malformedRecord("reaches past its end");
        }
        return (int) length;
    }

    private long number() {
        long number = 0;
        for (int shift = 0; index < end; shift += 7) {
            int b = bytes.get(index++);
            if (shift == 63 && (b & 0xFE) != 0 || b == 0 && shift > 0) {
                throw malformedRecord("has a number that is too long");
            }
            number |= (b & 0x7FL) << shift;
            if (b >= 0) {
                return number;
            }
        }
        throw malformedRecord("ends inside a number");
    }

    private StreamException malformedRecord(String what) {
        return malformed("encoded record %d of the %s %s".formatted(record, source(), what));
    }

    private StreamException malformed(String message) {
        return header == null
                ? new StreamException.Invalid(message)
                : new StreamException.Corrupt("cannot use a batch: " + message, null);
    }

    private String source() {
        return header == null ? "request" : "batch at offset " + header.baseOffset();
    }
}
