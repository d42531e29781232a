package io.daybook.base.error;

import java.time.Duration;
import java.util.Objects;

/**
 * Checks for preconditions and invariants, which are also enabled in production. The overloads with {@code long}
 * parameters avoid boxing and varargs allocation on hot paths.
 */
public final class Check {
    private Check() {}

    /** Throws {@link IllegalArgumentException} with a formatted message unless {@code ok}. */
    public static void argument(boolean ok, String format, Object... values) {
        if (!ok) {
            throw new IllegalArgumentException(format.formatted(values));
        }
    }

    /** Checks an argument, with one number for the message. */
    public static void argument(boolean ok, String format, long value) {
        if (!ok) {
            throw new IllegalArgumentException(format.formatted(value));
        }
    }

    /** Checks an argument, with two numbers for the message. */
    public static void argument(boolean ok, String format, long value, long another) {
        if (!ok) {
            throw new IllegalArgumentException(format.formatted(value, another));
        }
    }

    /** Returns {@code value}, or throws an exception that names the argument if it is null, zero or negative. */
    public static Duration positive(String name, Duration value) {
        Objects.requireNonNull(value, name + " must not be null");
        argument(value.compareTo(Duration.ZERO) > 0, "%s must be positive, but is %s", name, value);
        return value;
    }

    /** Returns {@code value}, or throws an exception that names the argument if it is null or negative. */
    public static Duration notNegative(String name, Duration value) {
        Objects.requireNonNull(value, name + " must not be null");
        argument(!value.isNegative(), "%s must not be negative, but is %s", name, value);
        return value;
    }

    /** Throws {@link BrokenInvariantException}, which indicates a bug and stops the component, unless {@code ok}. */
    public static void state(boolean ok, String format, Object... values) {
        if (!ok) {
            throw new BrokenInvariantException(format.formatted(values));
        }
    }

    /** Checks an invariant, with one number for the message. */
    public static void state(boolean ok, String format, long value) {
        if (!ok) {
            throw new BrokenInvariantException(format.formatted(value));
        }
    }

    /** Checks an invariant, with two numbers for the message. */
    public static void state(boolean ok, String format, long value, long another) {
        if (!ok) {
            throw new BrokenInvariantException(format.formatted(value, another));
        }
    }

    /** Checks an invariant, with three numbers for the message. */
    public static void state(boolean ok, String format, long value, long another, long third) {
        if (!ok) {
            throw new BrokenInvariantException(format.formatted(value, another, third));
        }
    }
}
