package io.daybook.stream.record;

import io.daybook.base.error.Check;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.StreamException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Encodes records, as {@link RecordCursor} decodes them. {@link #write} appends a record to the buffer of a batch.
 *
 * <p>An instance builds {@link EncodedRecords} from keys and values in buffers, without creating an object for each
 * record. Those records have no transaction ids. An instance holds only heap memory, so it can be abandoned at any
 * point. Not thread-safe.
 */
public final class RecordEncoder {
    /** The txid delta of a record in a batch without application-assigned txids. */
    static final long NO_TXID_DELTA = -1;

    // Null if the records are only measured.
    private final @Nullable ByteBuf bytes;
    private final RecordSummary summary = new RecordSummary();
    private final HeaderFields headerFields = new HeaderFields();
    private int count;
    private int encodedBytes;
    private boolean finished;

    /**
     * Creates an empty encoder.
     *
     * @param sizeHint the expected size of the encoded records in bytes
     */
    public RecordEncoder(int sizeHint) {
        this(Unpooled.buffer(Math.min(sizeHint, RecordFormat.BODY_BYTES_MAX)));
    }

    /** Creates an encoder that borrows an empty, unpooled heap buffer until {@link #finish}. */
    public RecordEncoder(ByteBuf scratch) {
        this.bytes = scratch;
    }

    private RecordEncoder() {
        this.bytes = null;
    }

    /** Returns an encoder that validates and measures records without copying them, for {@link #finishAs}. */
    public static RecordEncoder measuring() {
        return new RecordEncoder();
    }

    /**
     * Adds one record. The remaining bytes of the buffers are copied, and their positions do not change.
     *
     * @param eventTime the event time in milliseconds since the epoch, or {@link LogRecord#NO_EVENT_TIME}
     * @param key the key, or null
     * @param headers the headers
     * @param value the value, or null for a tombstone
     * @throws StreamException.Invalid if the event time is below {@link LogRecord#NO_EVENT_TIME}
     * @throws StreamException.TooLarge if the records would exceed {@link RecordFormat#BODY_BYTES_MAX}
     */
    public void add(long eventTime, @Nullable ByteBuffer key, HeaderSource headers, @Nullable ByteBuffer value) {
        Check.state(!finished, "a record was added to a finished encoder");
        if (eventTime < LogRecord.NO_EVENT_TIME) {
            throw new StreamException.Invalid("record %d has the negative event time %d".formatted(count, eventTime));
        }
        headerFields.measure(headers);
        int attrs = attributes(eventTime, key != null, List.of(), value != null) | headerFields.attributes();
        int keyLength = key == null ? 0 : key.remaining();
        int valueLength = value == null ? 0 : value.remaining();
        long size = recordSize(attrs, NO_TXID_DELTA, eventTime, keyLength, valueLength) + headerFields.encodedBytes();
        long content = headerFields.contentBytes() + keyLength + valueLength;
        if (size() + Uvarint.size(size) + Math.max(size, content) > RecordFormat.BODY_BYTES_MAX) {
            throw new StreamException.TooLarge(
                    "the records are over the limit of %d bytes for one batch; append fewer records at a time"
                            .formatted(RecordFormat.BODY_BYTES_MAX));
        }
        if (bytes != null) {
            writePrefix(bytes, size, attrs, NO_TXID_DELTA, eventTime, keyLength);
            if (key != null) {
                copy(key, bytes);
            }
            headerFields.writeMeasured(bytes, headers);
            if (value != null) {
                copy(value, bytes);
            }
        }
        encodedBytes += (int) (Uvarint.size(size) + size);
        summary.add(key != null, content, eventTime, has(attrs, RecordFormat.ATTR_NULL_HEADER_VALUES));
        count++;
    }

    /** Appends the remaining bytes of {@code from} to an unpooled heap buffer. */
    static void copy(ByteBuffer from, ByteBuf bytes) {
        int length = from.remaining();
        int at = bytes.ensureWritable(length).writerIndex();
        from.get(from.position(), bytes.array(), at, length);
        bytes.writerIndex(at + length);
    }

    /** Returns the records so far, without copying them. */
    ByteBuf plain() {
        return Objects.requireNonNull(bytes, "the records were only measured");
    }

    /** Returns the size in bytes of the records so far, before compression. */
    public int size() {
        return encodedBytes;
    }

    /**
     * Returns the records. No record may be added afterwards.
     *
     * @param codec the codec of the stream. It is applied only to a body that the writer can store unchanged, because
     *     the writer would decompress a smaller one to merge it with other appends.
     * @throws StreamException.Invalid if no record was added
     */
    public EncodedRecords finish(Codec codec) {
        end();
        return new EncodedRecords(body(plain().array(), size(), count, codec), summary);
    }

    /**
     * Returns the records in the form of {@code stored}, which must expand to exactly these records. No record may be
     * added afterwards.
     *
     * @throws StreamException.Invalid if no record was added
     */
    public EncodedRecords finishAs(KafkaBody stored) {
        end();
        return new EncodedRecords(stored, count, size(), summary);
    }

    private void end() {
        if (count == 0) {
            throw new StreamException.Invalid("an append needs at least one record");
        }
        finished = true;
    }

    /** Returns a body with a copy of the first {@code length} bytes of {@code plain}; see {@link #finish}. */
    static EncodedBody body(byte[] plain, int length, int count, Codec codec) {
        byte[] compressed = codec == Codec.NONE || length < EncodedRecords.STORED_UNCHANGED_BYTES_MIN
                ? null
                : Compression.compress(codec, plain, length);
        byte[] stored = compressed == null ? Arrays.copyOf(plain, length) : compressed;
        int crc = RecordFormat.crc(Unpooled.wrappedBuffer(stored), 0, stored.length);
        Codec used = compressed == null ? Codec.NONE : codec;
        return new EncodedBody(used, stored, crc, count, length, LogRecord.NO_TXID, LogRecord.NO_TXID);
    }

    /**
     * Appends a record to {@code to}, which is borrowed.
     *
     * @param txidDelta the record's txid minus the first txid of its batch, or {@link #NO_TXID_DELTA}
     */
    static void write(ByteBuf to, LogRecord record, long txidDelta) {
        byte[] key = record.key();
        byte[] value = record.value();
        List<RecordHeader> headers = record.headers();
        long eventTime = record.eventTime();
        int attrs = attributes(eventTime, key != null, headers, value != null);
        int keyLength = key == null ? 0 : key.length;
        long size = recordSize(attrs, txidDelta, eventTime, keyLength, value == null ? 0 : value.length);
        if (has(attrs, RecordFormat.ATTR_HEADERS)) {
            size += HeaderFields.size(headers, has(attrs, RecordFormat.ATTR_NULL_HEADER_VALUES));
        }
        writePrefix(to, size, attrs, txidDelta, eventTime, keyLength);
        if (key != null) {
            to.writeBytes(key);
        }
        writeHeaders(to, attrs, headers);
        if (value != null) {
            to.writeBytes(value);
        }
    }

    /** Writes the fields of a record in a sparse batch that precede its {@link RecordCursor#movableLength} bytes. */
    static void writeSparsePrefix(
            ByteBuf to, int attrs, long offsetDelta, long timestampDelta, long txidDelta, int movableLength) {
        Uvarint.write(
                to,
                recordSize(0, txidDelta, 0, 0, movableLength)
                        + Uvarint.size(offsetDelta)
                        + Uvarint.size(timestampDelta));
        to.writeByte(attrs);
        Uvarint.write(to, offsetDelta);
        Uvarint.write(to, timestampDelta);
        if (txidDelta != NO_TXID_DELTA) {
            Uvarint.write(to, txidDelta);
        }
    }

    private static int attributes(long eventTime, boolean hasKey, List<RecordHeader> headers, boolean hasValue) {
        int attrs = (hasKey ? RecordFormat.ATTR_KEY : 0)
                | (hasValue ? 0 : RecordFormat.ATTR_TOMBSTONE)
                | (eventTime == LogRecord.NO_EVENT_TIME ? 0 : RecordFormat.ATTR_EVENT_TIME);
        for (int i = 0; i < headers.size(); i++) {
            attrs |= RecordFormat.ATTR_HEADERS | (headers.get(i).hasValue() ? 0 : RecordFormat.ATTR_NULL_HEADER_VALUES);
        }
        return attrs;
    }

    /** Returns the size of a record without its length field and its headers. */
    private static long recordSize(int attrs, long txidDelta, long eventTime, int keyLength, int valueLength) {
        long size = 1L + keyLength + valueLength;
        if (txidDelta != NO_TXID_DELTA) {
            size += Uvarint.size(txidDelta);
        }
        if (has(attrs, RecordFormat.ATTR_EVENT_TIME)) {
            size += Uvarint.size(eventTime);
        }
        if (has(attrs, RecordFormat.ATTR_KEY)) {
            size += Uvarint.size(keyLength);
        }
        return size;
    }

    /** Writes all fields that precede the bytes of the key. */
    private static void writePrefix(ByteBuf to, long size, int attrs, long txidDelta, long eventTime, int keyLength) {
        Uvarint.write(to, size);
        to.writeByte(attrs);
        if (txidDelta != NO_TXID_DELTA) {
            Uvarint.write(to, txidDelta);
        }
        if (has(attrs, RecordFormat.ATTR_EVENT_TIME)) {
            Uvarint.write(to, eventTime);
        }
        if (has(attrs, RecordFormat.ATTR_KEY)) {
            Uvarint.write(to, keyLength);
        }
    }

    private static void writeHeaders(ByteBuf to, int attrs, List<RecordHeader> headers) {
        if (has(attrs, RecordFormat.ATTR_HEADERS)) {
            HeaderFields.write(to, headers, has(attrs, RecordFormat.ATTR_NULL_HEADER_VALUES));
        }
    }

    private static boolean has(int attrs, int attribute) {
        return (attrs & attribute) != 0;
    }
}
