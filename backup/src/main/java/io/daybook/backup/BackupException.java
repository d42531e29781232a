package io.daybook.backup;

/** Thrown when a backup cannot be taken or loaded in the current state of the metadata store. */
public final class BackupException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public enum Kind {
        /** The request does not fit the backup. */
        INVALID,
        /** The request is unsafe. */
        REFUSED,
        /** The store has other content, or another process changes it. */
        CONFLICT
    }

    private final Kind kind;

    BackupException(Kind kind, String message) {
        super(message);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }
}
