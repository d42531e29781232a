package io.daybook.benchmarks.load;

/** Thrown when the system under test violates a guarantee, such as the order of acknowledgements. */
public final class VerificationException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public VerificationException(String message) {
        super(message);
    }
}
