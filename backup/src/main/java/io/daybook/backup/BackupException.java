package io.daybook.backup;

/** Thrown when a backup, a restore or a move is not possible in the current state of the cluster. */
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

    public BackupException(Kind kind, String message) {
        super(message);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }
}
