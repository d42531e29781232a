package io.daybook.ledger.recover;

/** An invariant of a {@link ModelWorld} is violated. */
final class ModelViolation extends RuntimeException {
    private static final long serialVersionUID = 1;

    ModelViolation(String what) {
        super(what);
    }
}
