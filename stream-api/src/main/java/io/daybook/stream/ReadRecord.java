package io.daybook.stream;

import org.jspecify.annotations.Nullable;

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

    /** Returns the key, or null if the record has none. */
    public byte @Nullable [] key() {
        return content.key();
    }

    /** Returns the key decoded as UTF-8, or the empty string if the record has none. */
    public String keyText() {
        return content.keyText();
    }

    /** Returns whether the record has no value, which marks its key as deleted. */
    public boolean isTombstone() {
        return content.isTombstone();
    }

    /** Returns the value, or an empty array for a {@linkplain #isTombstone tombstone}. */
    public byte[] value() {
        byte[] value = content.value();
        return value == null ? new byte[0] : value;
    }

    /** Returns the value decoded as UTF-8, or the empty string for a tombstone. */
    public String text() {
        return content.text();
    }
}
