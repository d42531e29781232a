package io.daybook.namespace;

import io.daybook.base.Internal;
import io.daybook.base.error.Check;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import java.time.Duration;
import java.util.Objects;

/**
 * Options of a {@link LogReader} that consumes with a cursor. Start from {@link #DEFAULT} and use the {@code with…}
 * methods.
 *
 * @param cursor how the cursor is acquired, and where a new cursor starts
 * @param reader which missing records are skipped
 * @param autoCommit whether the reader commits processed records in the background and when it is closed
 * @param autoCommitInterval the longest time for which auto-commit delays the commit of a processed record
 */
public record ConsumerOptions(
        CursorOptions cursor, ReaderOptions reader, boolean autoCommit, Duration autoCommitInterval) {

    /** A new cursor starts at the oldest record, no record is skipped, and the application commits. */
    public static final ConsumerOptions DEFAULT =
            new ConsumerOptions(CursorOptions.DEFAULT, ReaderOptions.DEFAULT, false, Duration.ofSeconds(1));

    /** @hidden */
    @Internal
    public ConsumerOptions {
        Objects.requireNonNull(cursor, "the cursor options must not be null");
        Objects.requireNonNull(reader, "the reader options must not be null");
        Check.positive("the auto-commit interval", autoCommitInterval);
    }

    /** Returns these options with another position at which the cursor starts if it does not exist yet. */
    public ConsumerOptions withStart(StartPosition next) {
        return withCursor(cursor.withStart(next));
    }

    /** Returns these options with other cursor options, which include the start position. */
    public ConsumerOptions withCursor(CursorOptions next) {
        return new ConsumerOptions(next, reader, autoCommit, autoCommitInterval);
    }

    /** Returns these options with other reader options. */
    public ConsumerOptions withReader(ReaderOptions next) {
        return new ConsumerOptions(cursor, next, autoCommit, autoCommitInterval);
    }

    /** Returns these options with auto-commit on or off. The default interval is one second. */
    public ConsumerOptions withAutoCommit(boolean next) {
        return new ConsumerOptions(cursor, reader, next, autoCommitInterval);
    }

    /**
     * Returns these options with auto-commit on, at the given interval.
     *
     * @throws IllegalArgumentException if {@code interval} is not positive
     */
    public ConsumerOptions withAutoCommit(Duration interval) {
        return new ConsumerOptions(cursor, reader, true, interval);
    }
}
