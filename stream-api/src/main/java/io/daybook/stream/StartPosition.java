package io.daybook.stream;

import io.daybook.base.Internal;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A position in a stream, at which a reader or cursor starts or before which a stream is truncated. Create one with the
 * static methods.
 *
 * @param kind how the position is specified
 * @param value an offset for {@code OFFSET} and {@code TOKEN}, a number of records for {@code LAST}, milliseconds since
 *     the epoch for {@code TIME} and {@code EVENT_TIME}, a transaction id for {@code TXID} and {@code EXACT_TXID}, and otherwise 0
 * @param token the token for {@code TOKEN}, and otherwise null, except in a position that an internal method has returned
 * @param cursor the name of the cursor for {@code CURSOR}, and otherwise null
 */
public record StartPosition(
        Kind kind,
        long value,
        @Nullable PositionToken token,
        @Nullable String cursor) {

    public StartPosition {
        Objects.requireNonNull(kind, "the kind of a position must not be null");
        if (value < 0) {
            throw new IllegalArgumentException("a position must not be negative, but is " + value);
        }
    }

    /**
     * Creates a position that does not refer to a cursor.
     *
     * @param kind how the position is specified
     * @param value the offset, count, time or transaction id, depending on {@code kind}
     * @param token the token for {@code TOKEN}, and otherwise null
     * @throws IllegalArgumentException if {@code value} is negative
     */
    public StartPosition(Kind kind, long value, @Nullable PositionToken token) {
        this(kind, value, token, null);
    }

    /** Returns the position of the oldest record that has not been truncated. */
    public static StartPosition head() {
        return new StartPosition(Kind.HEAD, 0, null);
    }

    /** Returns the position after the last committed record. A reader that starts there receives only new records. */
    public static StartPosition tail() {
        return new StartPosition(Kind.TAIL, 0, null);
    }

    /**
     * Returns the position of the record with the given offset.
     *
     * @param offset the offset
     * @return the position
     * @throws IllegalArgumentException if {@code offset} is negative
     */
    public static StartPosition offset(long offset) {
        return new StartPosition(Kind.OFFSET, offset, null);
    }

    /**
     * Returns the position that is a number of records before the tail, or the head if the stream has fewer records.
     *
     * @param count the number of records
     * @return the position
     * @throws IllegalArgumentException if {@code count} is negative
     */
    public static StartPosition last(long count) {
        return new StartPosition(Kind.LAST, count, null);
    }

    /**
     * Returns the position that an earlier reader had reached.
     *
     * @param token the result of {@link StreamReader#position}
     * @return the position
     */
    public static StartPosition token(PositionToken token) {
        return new StartPosition(Kind.TOKEN, token.offset(), token);
    }

    /**
     * Returns an offset that is known to belong to a stream, as a token without hints.
     *
     * @hidden
     */
    @Internal
    public static StartPosition offsetIn(StreamId stream, long offset) {
        return token(new PositionToken(stream, offset, 0, 0));
    }

    /**
     * Returns the head of a known stream. Like a token, it cannot be meant for another stream of the same name. A proxy receives it as
     * {@link #head}.
     *
     * @hidden
     */
    @Internal
    public static StartPosition headOf(StreamId stream) {
        return new StartPosition(Kind.HEAD, 0, new PositionToken(stream, 0, 0, 0));
    }

    /**
     * Returns the position of the first record that was appended at or after a time, or the tail if there is none.
     *
     * @param time the earliest timestamp
     * @return the position
     */
    public static StartPosition time(Instant time) {
        return new StartPosition(Kind.TIME, Math.max(0, time.toEpochMilli()), null);
    }

    /**
     * Returns the position of the first record whose event time is at or after a time, or the tail if there is none. A
     * record without an event time counts with the time of its append. Event times may be in any order, so later
     * records can have earlier times.
     *
     * @param millis the earliest event time, in milliseconds since the epoch
     * @return the position
     * @throws IllegalArgumentException if {@code millis} is negative
     */
    public static StartPosition eventTime(long millis) {
        return new StartPosition(Kind.EVENT_TIME, millis, null);
    }

    /**
     * Returns the position of the first record whose event time is at or after a time, or the tail if there is none.
     *
     * @param time the earliest event time
     * @return the position
     * @throws IllegalArgumentException if {@code time} is before 1970
     * @see #eventTime(long)
     */
    public static StartPosition eventTime(Instant time) {
        return eventTime(time.toEpochMilli());
    }

    /**
     * Returns the position of the first record with at least the given transaction id, or the tail if there is none.
     * A truncated txid therefore means the head, and a txid in the future means the tail; {@link #exactTxid} fails instead.
     *
     * @param txid the smallest transaction id
     * @return the position
     * @throws IllegalArgumentException if {@code txid} is negative
     */
    public static StartPosition txid(long txid) {
        return new StartPosition(Kind.TXID, txid, null);
    }

    /**
     * Returns the position of the first record with at least the given transaction id, provided that the stream has not
     * lost that position and has reached it. An operation fails with {@code OffsetBeyondTail} if {@code txid} is more
     * than one above the last txid. Opening a reader fails with {@code OffsetTruncated} if the stream was truncated and
     * {@code txid} is below its oldest record's, unless the reader skips truncated records.
     *
     * @param txid the smallest transaction id
     * @return the position
     * @throws IllegalArgumentException if {@code txid} is negative
     */
    public static StartPosition exactTxid(long txid) {
        return new StartPosition(Kind.EXACT_TXID, txid, null);
    }

    /**
     * Returns the position of a cursor's committed offset. A reader that starts there neither holds nor moves the
     * cursor.
     *
     * @param name the name of the cursor
     * @return the position
     */
    public static StartPosition cursor(String name) {
        return new StartPosition(
                Kind.CURSOR, 0, null, Objects.requireNonNull(name, "the cursor name must not be null"));
    }

    /** The ways to specify a position. Each corresponds to the factory method with the same name. */
    public enum Kind {
        HEAD,
        TAIL,
        OFFSET,
        LAST,
        TOKEN,
        TIME,
        TXID,
        CURSOR,
        EVENT_TIME,
        EXACT_TXID
    }
}
