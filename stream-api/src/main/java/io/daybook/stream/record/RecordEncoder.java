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
import org.jspecify.annotations.Nullable;

/**
 * Builds {@link EncodedRecords} from keys and values in buffers, without creating an object for each record. The records
 * have no transaction ids. An encoder holds only heap memory, so it can be abandoned at any point. Not thread-safe.
 */
public final class RecordEncoder {
    private final ByteBuf bytes;
    private final RecordSummary summary = new RecordSummary();
    private int count;
    private boolean finished;

    /**
     * Creates an empty encoder.
     *
     * @param sizeHint the expected size of the encoded records in bytes
     */
    public RecordEncoder(int sizeHint) {
        this.bytes = Unpooled.buffer(Math.min(sizeHint, RecordFormat.BODY_BYTES_MAX));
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
    public void add(long eventTime, @Nullable ByteBuffer key, List<RecordHeader> headers, @Nullable ByteBuffer value) {
        Check.state(!finished, "a record was added to a finished encoder");
        if (eventTime < LogRecord.NO_EVENT_TIME) {
            throw new StreamException.Invalid("record %d has the negative event time %d".formatted(count, eventTime));
        }
        boolean timed = eventTime != LogRecord.NO_EVENT_TIME;
        int keyLength = key == null ? 0 : key.remaining();
        long content = (long) keyLength + (value == null ? 0 : value.remaining());
        long size = 1 + content + (timed ? Uvarint.size(eventTime) : 0) + (key == null ? 0 : Uvarint.size(keyLength));
        boolean nullValues = false;
        for (int i = 0; i < headers.size(); i++) {
            RecordHeader header = headers.get(i);
            content += header.name().length + (long) header.value().length;
            nullValues |= !header.hasValue();
        }
        size += headers.isEmpty() ? 0 : HeaderFields.size(headers, nullValues);
        if (size() + Uvarint.size(size) + Math.max(size, content) > RecordFormat.BODY_BYTES_MAX) {
            throw new StreamException.TooLarge(
                    "the records are over the limit of %d bytes for one batch; append fewer records at a time"
                            .formatted(RecordFormat.BODY_BYTES_MAX));
        }
        Uvarint.write(bytes, size);
        bytes.writeByte((key == null ? 0 : RecordFormat.ATTR_KEY)
                | (headers.isEmpty() ? 0 : RecordFormat.ATTR_HEADERS)
                | (value == null ? RecordFormat.ATTR_TOMBSTONE : 0)
                | (timed ? RecordFormat.ATTR_EVENT_TIME : 0)
                | (nullValues ? RecordFormat.ATTR_NULL_HEADER_VALUES : 0));
        if (timed) {
            Uvarint.write(bytes, eventTime);
        }
        if (key != null) {
            Uvarint.write(bytes, keyLength);
            copy(key);
        }
        if (!headers.isEmpty()) {
            HeaderFields.write(bytes, headers, nullValues);
        }
        if (value != null) {
            copy(value);
        }
        summary.add(content, eventTime, nullValues);
        count++;
    }

    private void copy(ByteBuffer from) {
        int length = from.remaining();
        int at = bytes.ensureWritable(length).writerIndex();
        from.get(from.position(), bytes.array(), at, length);
        bytes.writerIndex(at + length);
    }

    /** Returns the size in bytes of the records so far, before compression. */
    public int size() {
        return bytes.writerIndex();
    }

    /**
     * Returns the records. No record may be added afterwards.
     *
     * @param codec the codec of the stream. It is applied only to a body that the writer can store unchanged, because
     *     the writer would decompress a smaller one to merge it with other appends.
     * @throws StreamException.Invalid if no record was added
     */
    public EncodedRecords finish(Codec codec) {
        if (count == 0) {
            throw new StreamException.Invalid("an append needs at least one record");
        }
        finished = true;
        int length = size();
        byte[] compressed = codec == Codec.NONE || length < EncodedRecords.STORED_UNCHANGED_BYTES_MIN
                ? null
                : Compression.compress(codec, bytes.array(), length);
        byte[] stored = compressed == null ? Arrays.copyOf(bytes.array(), length) : compressed;
        int crc = RecordFormat.crc(Unpooled.wrappedBuffer(stored), 0, stored.length);
        Codec used = compressed == null ? Codec.NONE : codec;
        return new EncodedRecords(
                new EncodedBody(used, stored, crc, count, length, LogRecord.NO_TXID, LogRecord.NO_TXID), summary);
    }
}
