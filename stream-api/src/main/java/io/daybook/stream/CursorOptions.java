package io.daybook.stream;

import io.daybook.base.Internal;
import io.daybook.base.config.Durations;
import io.daybook.base.error.Check;
import java.time.Duration;
import java.util.Objects;

/**
 * Options for acquiring a cursor. Start from {@link #DEFAULT} and use the {@code with…} methods.
 *
 * @param lease how long other consumers wait after the holder's last heartbeat before they take the cursor; from 1 s
 *     to 1 day
 * @param takeOver whether to take the cursor immediately, even from a live holder
 * @param kept whether retention keeps the records that the cursor has not passed, if the stream has
 *     {@link Retention#unread}
 * @param start where the cursor is created if it does not exist; an existing cursor keeps its offset
 */
public record CursorOptions(Duration lease, boolean takeOver, boolean kept, StartPosition start) {

    /** A lease of 30 s, no takeover, retention waits for the cursor, and a new cursor starts at the oldest record. */
    public static final CursorOptions DEFAULT =
            new CursorOptions(Duration.ofSeconds(30), false, true, StartPosition.head());

    /** @hidden */
    @Internal
    public CursorOptions {
        Objects.requireNonNull(lease, "the lease must not be null");
        Objects.requireNonNull(start, "the start position must not be null");
        Check.argument(
                lease.compareTo(Duration.ofSeconds(1)) >= 0 && lease.compareTo(Duration.ofDays(1)) <= 0,
                "a lease of %s is outside 1 s to 1 day",
                Durations.format(lease));
    }

    /**
     * Creates options with which a new cursor starts at the oldest record.
     *
     * @param lease see {@link #withLease}
     * @param takeOver see {@link #withTakeOver}
     * @param kept see {@link #withKept}
     * @throws IllegalArgumentException if the lease is out of range
     */
    public CursorOptions(Duration lease, boolean takeOver, boolean kept) {
        this(lease, takeOver, kept, StartPosition.head());
    }

    /**
     * Sets how long other consumers wait after the holder's last heartbeat before they take the cursor.
     *
     * @param next the lease, from 1 s to 1 day
     * @return a copy of these options with that value
     * @throws IllegalArgumentException if {@code next} is out of range
     */
    public CursorOptions withLease(Duration next) {
        return new CursorOptions(next, takeOver, kept, start);
    }

    /**
     * Sets what happens if a live consumer holds the cursor.
     *
     * @param next true to fence that consumer and take the cursor immediately; false to wait
     * @return a copy of these options with that value
     */
    public CursorOptions withTakeOver(boolean next) {
        return new CursorOptions(lease, next, kept, start);
    }

    /**
     * Sets whether retention keeps the records that the cursor has not read. This applies only to streams with
     * {@link Retention#unread}.
     *
     * @param next true to keep these records
     * @return a copy of these options with that value
     */
    public CursorOptions withKept(boolean next) {
        return new CursorOptions(lease, takeOver, next, start);
    }

    /**
     * Sets where the cursor is created if it does not exist. An existing cursor keeps its offset.
     *
     * @param next the start position
     * @return a copy of these options with that value
     */
    public CursorOptions withStart(StartPosition next) {
        return new CursorOptions(lease, takeOver, kept, next);
    }
}
