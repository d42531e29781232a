package io.daybook.base.config;

import java.math.BigInteger;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * Parses and formats durations such as {@code 5ms}, {@code 10m}, {@code 10min}, {@code 1h30m} and {@code 7d}. Options,
 * settings and the HTTP API all use this syntax.
 */
public final class Durations {
    private static final List<String> UNITS = List.of("ns", "us", "ms", "s", "min", "h", "d");
    private static final List<Long> NANOS =
            List.of(1L, 1_000L, 1_000_000L, 1_000_000_000L, 60_000_000_000L, 3_600_000_000_000L, 86_400_000_000_000L);

    /** Matches between a unit and the next number. */
    private static final Pattern TERM_BOUNDARY = Pattern.compile("(?<=\\p{Nd} ?\\p{L}{1,3}) *(?=\\p{Nd})");

    /** Maps prefixes of unrecognized units to the unit to suggest. The first match wins. */
    private static final String[][] UNIT_HINTS = {
        {"mil", "ms"},
        {"ms", "ms"},
        {"mic", "us"},
        {"u", "us"},
        // The micro sign.
        {"\u00b5", "us"},
        // The Greek letter mu.
        {"\u03bc", "us"},
        {"m", "min"},
        {"n", "ns"},
        {"s", "s"},
        {"h", "h"},
        {"d", "d"}
    };

    private Durations() {}

    /**
     * Parses one or more whole numbers, each followed by a unit: ns, us, ms, s, m or min, h or d. Several units go from
     * the largest to the smallest, as in {@code 1h30m}. {@code 0} needs no unit. The maximum is 292 years.
     *
     * @param text the duration as the user wrote it
     * @throws IllegalArgumentException if the text is not a valid duration; the message describes the expected form
     */
    public static Duration parse(String text) {
        if (text.strip().equals("0")) {
            return Duration.ZERO;
        }
        long nanos = 0;
        long previousFactor = Long.MAX_VALUE;
        for (String term : TERM_BOUNDARY.split(WrittenValue.normalizeSpaces(text), -1)) {
            Quantity quantity = Quantity.parse(term, text, "a duration", "5ms, 10s or 1h30m");
            long factor = Quantity.factor(quantity.unit().equals("m") ? "min" : quantity.unit(), UNITS, NANOS);
            if (factor == 0) {
                throw new IllegalArgumentException(
                        "'%s' is not a duration: the unit is one of ns, us, ms, s, min, h, d%s"
                                .formatted(text, hint(quantity.unit())));
            }
            if (factor >= previousFactor) {
                throw new IllegalArgumentException(
                        "'%s' is not a duration: write each unit once, from the largest to the smallest, such as 1h30m"
                                .formatted(text));
            }
            previousFactor = factor;
            nanos += quantity.times(factor, text);
            if (nanos < 0) {
                throw new IllegalArgumentException("'%s' is too large".formatted(text));
            }
        }
        return Duration.ofNanos(nanos);
    }

    /** Formats a duration in the largest unit that divides it evenly, such as {@code 90s} or {@code 2h}. */
    public static String format(Duration duration) {
        if (duration.isZero()) {
            return "0s";
        }
        // An error message may quote a duration whose nanoseconds do not fit into a long.
        BigInteger nanos = BigInteger.valueOf(duration.getSeconds())
                .multiply(BigInteger.valueOf(1_000_000_000))
                .add(BigInteger.valueOf(duration.getNano()));
        int unit = UNITS.size() - 1;
        while (nanos.remainder(BigInteger.valueOf(NANOS.get(unit))).signum() != 0) {
            unit--;
        }
        return nanos.divide(BigInteger.valueOf(NANOS.get(unit))) + UNITS.get(unit);
    }

    private static String hint(String unit) {
        String lower = unit.toLowerCase(Locale.ROOT);
        for (String[] candidate : UNIT_HINTS) {
            if (lower.startsWith(candidate[0])) {
                return "; did you mean " + candidate[1] + "?";
            }
        }
        return "";
    }
}
