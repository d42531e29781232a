package io.daybook.bookie.tools;

import io.daybook.base.error.Advice;
import io.daybook.base.error.DaybookException;
import org.jspecify.annotations.Nullable;

/** An offline tool cannot open one of a bookie's directories. */
public final class UnusableDirectoryException extends DaybookException {
    private static final long serialVersionUID = 1;

    /** Why the directory cannot be opened. */
    public enum Reason {
        NOT_FOUND,
        UNREADABLE,
        /** The directory belongs to an Apache BookKeeper bookie, whose file formats Daybook does not read. */
        BOOKKEEPER_DATA,
        /** A running bookie holds the directory's lock. */
        IN_USE
    }

    private final Reason reason;

    UnusableDirectoryException(Reason reason, String message) {
        this(reason, message, null);
    }

    UnusableDirectoryException(Reason reason, String message, @Nullable Throwable cause) {
        super(Advice.GIVE_UP, message, cause);
        this.reason = reason;
    }

    public Reason reason() {
        return reason;
    }
}
