package io.daybook.stream;

import io.daybook.base.Internal;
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
        Objects.requireNonNull(lease, "a cursor needs a lease, such as 30 s");
        Objects.requireNonNull(start, "a cursor needs a start position, such as StartPosition.head()");
        Check.argument(
                lease.compareTo(Duration.ofSeconds(1)) >= 0 && lease.compareTo(Duration.ofDays(1)) <= 0,
                "a lease of %s is outside 1 s to 1 day",
                lease);
    }

    /** Creates options with which a new cursor starts at the oldest record. */
    public CursorOptions(Duration lease, boolean takeOver, boolean kept) {
        this(lease, takeOver, kept, StartPosition.head());
    }

    /** Returns these options with another lease. */
    public CursorOptions withLease(Duration next) {
        return new CursorOptions(next, takeOver, kept, start);
    }

    /** Returns these options with or without takeover from a live holder. */
    public CursorOptions withTakeOver(boolean next) {
        return new CursorOptions(lease, next, kept, start);
    }

    /** Returns these options for a cursor that retention does, or does not, wait for. */
    public CursorOptions withKept(boolean next) {
        return new CursorOptions(lease, takeOver, next, start);
    }

    /** Returns these options with another position at which a new cursor starts. */
    public CursorOptions withStart(StartPosition next) {
        return new CursorOptions(lease, takeOver, kept, next);
    }
}
