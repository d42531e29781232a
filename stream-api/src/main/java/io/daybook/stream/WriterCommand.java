package io.daybook.stream;

import io.daybook.base.Internal;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An operation that the owner of a stream executes in order with the appends, and only if an append with the same
 * fencing token and writer would be accepted.
 *
 * @param offset for {@link Kind#TRUNCATE}, the first offset to keep
 * @param guard the fencing token and the writer; the other options do not apply
 * @param property the argument of {@link Kind#SET_PROPERTY}; otherwise null
 * @hidden
 */
@Internal
public record WriterCommand(
        Kind kind,
        long offset,
        AppendOptions guard,
        @Nullable Property property) {
    public WriterCommand {
        Objects.requireNonNull(kind, "the kind must not be null");
        Objects.requireNonNull(guard, "the guard must not be null");
        if ((kind == Kind.SET_PROPERTY) != (property != null)) {
            throw new IllegalArgumentException("a command has a property if its kind is SET_PROPERTY, and only then");
        }
    }

    public WriterCommand(Kind kind, long offset, AppendOptions guard) {
        this(kind, offset, guard, null);
    }

    public static WriterCommand of(Property property, AppendOptions guard) {
        return new WriterCommand(Kind.SET_PROPERTY, 0, guard, property);
    }

    public static WriterCommand of(Kind kind, AppendOptions guard) {
        return new WriterCommand(kind, 0, guard);
    }

    public WriterCommand withGuard(AppendOptions next) {
        return new WriterCommand(kind, offset, next, property);
    }

    /**
     * A change of one property of the stream.
     *
     * @param value null to remove the property
     * @param sequence numbers the changes of one leader, so that a delayed duplicate cannot undo a later change; 0 if
     *     the change has no number
     * @hidden
     */
    public record Property(String key, @Nullable String value, long sequence) {
        public Property {
            Objects.requireNonNull(key, "the key must not be null");
        }
    }

    /** @hidden */
    public enum Kind {
        /** Confirms the guard, and raises the stream's fencing token to that of the guard. */
        BARRIER,
        TRUNCATE,
        SEAL,
        /** Ends the leadership of a proxy's client. */
        RESIGN,
        SET_PROPERTY;

        /** Returns the words that precede "stream NAME" in an error message. */
        public String verb() {
            return switch (this) {
                case BARRIER -> "check";
                case TRUNCATE -> "truncate";
                case SEAL -> "seal";
                case RESIGN -> "resign from";
                case SET_PROPERTY -> "set a property of";
            };
        }

        /** Returns whether the command changes the stream's metadata after its barrier. */
        public boolean updatesMetadata() {
            return this == TRUNCATE || this == SET_PROPERTY;
        }
    }
}
