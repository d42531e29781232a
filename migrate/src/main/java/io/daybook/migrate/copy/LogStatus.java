package io.daybook.migrate.copy;

import org.jspecify.annotations.Nullable;

/**
 * The result for one log.
 *
 * @param state {@code planned}, {@code copied}, {@code live} (copied, but with a writer or an open segment), {@code
 *     cutover} or {@code failed}
 * @param records the number of copied records in the stream, or an estimate of those in the log if it is only planned
 * @param endOffset the offset after the last copied record
 * @param copied the number of records that this run has appended
 * @param verified the number of records that this run has compared
 * @param problem why the log has failed
 */
public record LogStatus(
        String log,
        String stream,
        String state,
        long records,
        long endOffset,
        long copied,
        long verified,
        int subscribers,
        @Nullable String problem) {}
