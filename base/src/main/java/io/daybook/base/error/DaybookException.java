package io.daybook.base.error;

import org.jspecify.annotations.Nullable;

/**
 * The base class of all failures that Daybook reports to callers. The message says what failed, on which object, and
 * what to do. Programs can use {@link #advice} to decide whether to retry.
 */
public abstract class DaybookException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final Advice advice;

    protected DaybookException(Advice advice, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.advice = advice;
    }

    /** Returns the action that the caller should take. */
    public final Advice advice() {
        return advice;
    }
}
