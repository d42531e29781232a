package io.daybook.ledger.recover;

/** The number of faults that may still be injected into a {@link ModelWorld}. */
final class ModelBudget {
    // Remaining request timeouts.
    int failures;
    // Remaining process crashes.
    int crashes;

    ModelBudget(ModelShape shape) {
        this.failures = shape.failures();
        this.crashes = shape.crashes();
    }

    /** Allows no further faults. */
    void clear() {
        failures = 0;
        crashes = 0;
    }
}
