package io.daybook.proxy.http;

import io.daybook.stream.StreamException;

/** Parses the integers in paths, query parameters and JSON bodies. */
final class Integers {
    private static final int QUOTED_CHARS_MAX = 40;

    private Integers() {}

    /**
     * Parses a decimal integer from {@code min} to {@code max}.
     *
     * @throws StreamException.Invalid otherwise, with a message that mentions {@code name}
     */
    static long parse(String name, String text, long min, long max) {
        long value;
        try {
            value = Long.parseLong(text);
        } catch (NumberFormatException malformed) {
            throw invalid(name, text, min, max);
        }
        if (value < min || value > max) {
            throw invalid(name, text, min, max);
        }
        return value;
    }

    private static StreamException invalid(String name, String text, long min, long max) {
        String quoted = text.length() > QUOTED_CHARS_MAX ? text.substring(0, QUOTED_CHARS_MAX) + "..." : text;
        return new StreamException.Invalid("%s is a whole number from %d to %s, not '%s'"
                .formatted(name, min, max == Long.MAX_VALUE ? "2^63-1" : Long.toString(max), quoted));
    }
}
