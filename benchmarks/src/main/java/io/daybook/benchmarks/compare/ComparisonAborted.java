package io.daybook.benchmarks.compare;

/** Ends a comparison without a result. The message is written for the user. */
public final class ComparisonAborted extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** Why a comparison ended. */
    public enum Reason {
        /** The disk has too little free space to start a run. */
        TOO_LITTLE_SPACE,
        /** The disk almost filled up during a run. */
        DISK_FULL,
        /** The process is shutting down. The message has already been printed. */
        INTERRUPTED
    }

    private final Reason reason;

    ComparisonAborted(Reason reason, String message) {
        super(message);
        this.reason = reason;
    }

    public Reason reason() {
        return reason;
    }
}
