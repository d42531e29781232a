package io.daybook.namespace;

import io.daybook.base.Internal;
import io.daybook.base.error.Check;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import java.time.Duration;
import java.util.Objects;

/**
 * The options of a reader that consumes with a cursor. Start from {@link #DEFAULT} and use the {@code with…} methods.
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

    /**
     * Sets where the cursor is created if it does not exist. An existing cursor keeps its offset. A later call of {@link
     * #withCursor} replaces this position.
     *
     * @param next the start position
     * @return a copy of these options with that value
     */
    public ConsumerOptions withStart(StartPosition next) {
        return withCursor(cursor.withStart(next));
    }

    /**
     * Sets how the cursor is acquired. This also replaces the start position, so call {@link #withStart} afterwards.
     *
     * @param next the cursor options
     * @return a copy of these options with that value
     */
    public ConsumerOptions withCursor(CursorOptions next) {
        return new ConsumerOptions(next, reader, autoCommit, autoCommitInterval);
    }

    /**
     * Sets which missing records the reader skips.
     *
     * @param next the reader options
     * @return a copy of these options with that value
     */
    public ConsumerOptions withReader(ReaderOptions next) {
        return new ConsumerOptions(cursor, next, autoCommit, autoCommitInterval);
    }

    /**
     * Turns auto-commit on or off. With auto-commit, a record counts as processed when the application asks for the
     * next one. The default interval is one second.
     *
     * @param next true to commit automatically
     * @return a copy of these options with that value
     */
    public ConsumerOptions withAutoCommit(boolean next) {
        return new ConsumerOptions(cursor, reader, next, autoCommitInterval);
    }

    /**
     * Turns auto-commit on, with the given interval.
     *
     * @param interval the longest delay between processing a record and committing it
     * @return a copy of these options with auto-commit
     * @throws IllegalArgumentException if {@code interval} is not positive
     */
    public ConsumerOptions withAutoCommit(Duration interval) {
        return new ConsumerOptions(cursor, reader, true, interval);
    }
}
