package io.daybook.bookie.entrylog;

/** Thrown when data read from an entry log or the index is corrupt. The message says what is wrong. */
public final class MalformedLogException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public MalformedLogException(String message) {
        super(message);
    }
}
