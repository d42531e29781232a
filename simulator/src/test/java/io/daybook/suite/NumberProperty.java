package io.daybook.suite;

/** Reads the seeds and sizes of tests from system properties. Unlike {@link Long#getLong}, it rejects a bad value. */
public final class NumberProperty {
    private NumberProperty() {}

    /** Reads a seed, which may be any integer. */
    public static long asSeed(String name, long defaultValue) {
        String value = System.getProperty(name);
        try {
            return value == null ? defaultValue : Long.parseLong(value);
        } catch (NumberFormatException malformed) {
            throw new IllegalArgumentException("-D%s=%s is invalid; use an integer".formatted(name, value), malformed);
        }
    }

    /** Reads a size. It must be positive, because the test would otherwise pass without doing its work. */
    public static long asLong(String name, long defaultValue) {
        long value = asSeed(name, defaultValue);
        if (value <= 0 && System.getProperty(name) != null) {
            throw new IllegalArgumentException("-D%s=%d is too small; use a positive size".formatted(name, value));
        }
        return value;
    }

    /** Reads a size that fits 32 bits. */
    public static int asInt(String name, int defaultValue) {
        long value = asLong(name, defaultValue);
        if (value != (int) value) {
            throw new IllegalArgumentException("-D%s=%d is out of range; use a 32-bit integer".formatted(name, value));
        }
        return (int) value;
    }
}
