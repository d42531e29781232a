package io.daybook.migrate.copy;

/** A failure of one log that another attempt cannot overcome. The message says what the operator must do. */
public final class CopyException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    CopyException(String message) {
        super(message);
    }
}
