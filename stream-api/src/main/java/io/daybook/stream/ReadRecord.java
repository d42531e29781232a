package io.daybook.stream;

import java.nio.charset.StandardCharsets;

/**
 * A record that was read from a stream, with the offset and timestamp that the stream assigned to it.
 *
 * @param offset the position of the record in the stream; consecutive records have consecutive offsets, unless the
 *     stream is compacted
 * @param timestamp the time of the append on the writer's clock, in milliseconds since the epoch. It is never less than
 *     that of the previous record.
 * @param txid the transaction id (see {@link TxidMode}). It is never less than that of the previous record.
 * @param content the key, headers, value and event time that were appended
 */
public record ReadRecord(long offset, long timestamp, long txid, LogRecord content) {

    /** Returns the event time, or the time of the append if the record has no event time. */
    public long eventTimeOrTimestamp() {
        return content.eventTime() == LogRecord.NO_EVENT_TIME ? timestamp : content.eventTime();
    }

    /** Returns the value, or an empty array for a tombstone. */
    public byte[] value() {
        byte[] value = content.value();
        return value == null ? new byte[0] : value;
    }

    /** Returns the value decoded as UTF-8, or the empty string for a tombstone. */
    public String text() {
        return new String(value(), StandardCharsets.UTF_8);
    }
}
