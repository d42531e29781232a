package io.daybook.suite;

/** Reads the seeds and sizes of tests from system properties. Unlike {@link Long#getLong}, it rejects a bad value. */
public final class NumberProperty {
    private NumberProperty() {}

    public static long asLong(String name, long defaultValue) {
        String value = System.getProperty(name);
        try {
            return value == null ? defaultValue : Long.parseLong(value);
        } catch (NumberFormatException malformed) {
            throw new IllegalArgumentException("-D%s=%s is invalid; use an integer".formatted(name, value), malformed);
        }
    }

    public static int asInt(String name, int defaultValue) {
        long value = asLong(name, defaultValue);
        if (value != (int) value) {
            throw new IllegalArgumentException("-D%s=%d is out of range; use a 32-bit integer".formatted(name, value));
        }
        return (int) value;
    }
}
