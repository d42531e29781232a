package io.daybook.migrate.source;

/** A failure to read from DistributedLog. */
public final class SourceException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The cause of a failure. */
    public enum Kind {
        /** The class path, the settings or a name must be corrected. */
        INVALID,
        NOT_FOUND,
        /** Any other failure. A later attempt may succeed. */
        UNREADABLE
    }

    private final Kind kind;

    public SourceException(Kind kind, String message) {
        super(message);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }
}
