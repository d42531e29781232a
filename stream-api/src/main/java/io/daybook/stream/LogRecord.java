package io.daybook.stream;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A record to append to a stream. It has a value, and optionally a key, headers, a transaction id (txid) and an event
 * time. A record whose value is null is a <em>tombstone</em>, which differs from a record with an empty value.
 *
 * <p>Instances are immutable, but byte arrays are not copied. Do not modify an array after passing it to this class, or
 * one that this class returns.
 */
public final class LogRecord {

    /** The {@link #txid} of a record for which the application has set none. */
    public static final long NO_TXID = -1;

    /** The {@link #eventTime} of a record for which the application has set none. */
    public static final long NO_EVENT_TIME = -1;

    private final byte @Nullable [] key;
    private final List<RecordHeader> headers;
    private final byte @Nullable [] value;
    private final long txid;
    private final long eventTime;

    private LogRecord(
            byte @Nullable [] key, List<RecordHeader> headers, byte @Nullable [] value, long txid, long eventTime) {
        this.key = key;
        this.headers = headers;
        this.value = value;
        this.txid = txid;
        this.eventTime = eventTime;
    }

    /**
     * Creates a record without a key or headers.
     *
     * @param value the value, which is not copied
     * @return the record
     */
    public static LogRecord of(byte[] value) {
        return new LogRecord(null, List.of(), value, NO_TXID, NO_EVENT_TIME);
    }

    /**
     * Creates a record without a key or headers, whose value is text.
     *
     * @param text the value, which is encoded as UTF-8
     * @return the record
     */
    public static LogRecord of(String text) {
        return of(text.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Creates a tombstone: a record without a value, which tells consumers that a key was deleted.
     *
     * @param key the key, which is not copied
     * @return the record
     */
    public static LogRecord tombstone(byte[] key) {
        return new LogRecord(key, List.of(), null, NO_TXID, NO_EVENT_TIME);
    }

    /**
     * Creates a tombstone: a record without a value, which tells consumers that a key was deleted.
     *
     * @param key the key, which is encoded as UTF-8
     * @return the record
     */
    public static LogRecord tombstone(String key) {
        return tombstone(key.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Creates a record from all of its parts, as a decoder does.
     *
     * @param key the key, which is not copied, or null
     * @param headers the headers
     * @param value the value, which is not copied, or null for a tombstone
     * @return the record
     */
    public static LogRecord read(byte @Nullable [] key, List<RecordHeader> headers, byte @Nullable [] value) {
        return new LogRecord(key, headers.isEmpty() ? List.of() : List.copyOf(headers), value, NO_TXID, NO_EVENT_TIME);
    }

    /**
     * Sets the key. In a {@linkplain CompactionPolicy compacted} stream, a record replaces the earlier ones with its key.
     *
     * @param next the key, which is not copied
     * @return a copy of this record with that key
     */
    public LogRecord withKey(byte[] next) {
        return new LogRecord(next, headers, value, txid, eventTime);
    }

    /**
     * Sets the key from a string.
     *
     * @param next the key, which is encoded as UTF-8
     * @return a copy of this record with that key
     */
    public LogRecord withKey(String next) {
        return withKey(next.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Adds a header after the existing ones.
     *
     * @param header the header to add
     * @return a copy of this record with that header
     */
    public LogRecord withHeader(RecordHeader header) {
        Objects.requireNonNull(header, "the header must not be null");
        List<RecordHeader> next = new ArrayList<>(headers);
        next.add(header);
        return new LogRecord(key, List.copyOf(next), value, txid, eventTime);
    }

    /**
     * Sets the transaction id. Streams with {@link TxidMode#APPLICATION} require one on every record, and other streams
     * reject it.
     *
     * @param next the transaction id
     * @return a copy of this record with that transaction id
     * @throws IllegalArgumentException if {@code next} is negative
     */
    public LogRecord withTxid(long next) {
        if (next < 0) {
            throw new IllegalArgumentException("a txid must not be negative, but is " + next);
        }
        return new LogRecord(key, headers, value, next, eventTime);
    }

    /**
     * Sets the event time: when the event occurred, according to the application. Event times may be in any order. Only
     * streams with {@link StreamConfig#eventTimes} accept them.
     *
     * @param next the time in milliseconds since the epoch
     * @return a copy of this record with that event time
     * @throws IllegalArgumentException if {@code next} is negative
     */
    public LogRecord withEventTime(long next) {
        if (next < 0) {
            throw new IllegalArgumentException("an event time must not be negative, but is " + next);
        }
        return new LogRecord(key, headers, value, txid, next);
    }

    /** Returns the key, or null if the record has none. Do not modify the array. */
    public byte @Nullable [] key() {
        return key;
    }

    /** Returns the headers, in the order in which they were added. */
    public List<RecordHeader> headers() {
        return headers;
    }

    /** Returns the value, or null for a tombstone. Do not modify the array. */
    public byte @Nullable [] value() {
        return value;
    }

    /** Returns the key decoded as UTF-8, or the empty string if {@link #key} is null. */
    public String keyText() {
        return key == null ? "" : new String(key, StandardCharsets.UTF_8);
    }

    /** Returns the value decoded as UTF-8, or the empty string for a {@linkplain #isTombstone tombstone}. */
    public String text() {
        return value == null ? "" : new String(value, StandardCharsets.UTF_8);
    }

    /** Returns whether this record has no value. A record with an empty value is not a tombstone. */
    public boolean isTombstone() {
        return value == null;
    }

    /** Returns the transaction id that the application has set, or {@link #NO_TXID}. */
    public long txid() {
        return txid;
    }

    /** Returns the event time in milliseconds since the epoch, or {@link #NO_EVENT_TIME}. */
    public long eventTime() {
        return eventTime;
    }

    /** Returns whether any header has a null value. */
    public boolean hasNullHeaderValue() {
        for (int i = 0; i < headers.size(); i++) {
            if (!headers.get(i).hasValue()) {
                return true;
            }
        }
        return false;
    }

    /** Returns the total size in bytes of the key, the headers and the value. */
    public long contentBytes() {
        long bytes = (key == null ? 0 : key.length) + (value == null ? 0 : (long) value.length);
        for (int i = 0; i < headers.size(); i++) {
            RecordHeader header = headers.get(i);
            bytes += header.name().length + (long) header.value().length;
        }
        return bytes;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof LogRecord r
                && Arrays.equals(key, r.key)
                && headers.equals(r.headers)
                && Arrays.equals(value, r.value)
                && txid == r.txid
                && eventTime == r.eventTime;
    }

    @Override
    public int hashCode() {
        return (31 * Arrays.hashCode(key) + headers.hashCode()) * 31 + Arrays.hashCode(value);
    }

    @Override
    public String toString() {
        return "record of " + contentBytes() + " bytes";
    }
}
