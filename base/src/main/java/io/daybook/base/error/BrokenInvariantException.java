package io.daybook.base.error;

/** Thrown when an internal invariant is violated, which indicates a bug. The affected component stops (R96). */
public final class BrokenInvariantException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public BrokenInvariantException(String message) {
        super(message);
    }
}
