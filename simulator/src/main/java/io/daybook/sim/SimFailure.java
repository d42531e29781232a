package io.daybook.sim;

/** Thrown when a simulation run fails. The message contains the seed that reproduces the run. */
public final class SimFailure extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final long seed;

    SimFailure(long seed, String message, Throwable cause) {
        super("seed " + seed + ": " + message, cause);
        this.seed = seed;
    }

    SimFailure(long seed, String message) {
        super("seed " + seed + ": " + message);
        this.seed = seed;
    }

    /** Returns the seed that reproduces the run. */
    public long seed() {
        return seed;
    }
}
