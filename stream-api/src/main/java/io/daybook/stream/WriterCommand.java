package io.daybook.stream;

import io.daybook.base.Internal;

/**
 * An operation that the owner of a stream executes in order with the appends, and only if an append with the same
 * fencing token and writer would be accepted.
 *
 * @param offset for {@link Kind#TRUNCATE}, the first offset to keep
 * @param guard the fencing token and the writer; the other options do not apply
 * @hidden
 */
@Internal
public record WriterCommand(Kind kind, long offset, AppendOptions guard) {
    public static WriterCommand of(Kind kind, AppendOptions guard) {
        return new WriterCommand(kind, 0, guard);
    }

    public WriterCommand withGuard(AppendOptions next) {
        return new WriterCommand(kind, offset, next);
    }

    /** @hidden */
    public enum Kind {
        /** Confirms the guard, and raises the stream's fencing token to that of the guard. */
        BARRIER,
        TRUNCATE,
        SEAL,
        /** Ends the leadership of a proxy's client. */
        RESIGN
    }
}
