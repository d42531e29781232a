package io.daybook.base.config;

import java.time.Duration;
import java.util.List;
import java.util.Locale;

/** Durations in words: {@code 5ms}, {@code 10s}, {@code 10min}, {@code 1h}, {@code 7d}. */
public final class Durations {
    private static final List<String> UNITS = List.of("ns", "us", "ms", "s", "min", "h", "d");
    private static final List<Long> NANOS =
            List.of(1L, 1_000L, 1_000_000L, 1_000_000_000L, 60_000_000_000L, 3_600_000_000_000L, 86_400_000_000_000L);

    /** How units begin that people write instead, and what they may have meant; the first that fits counts. */
    private static final String[][] BEGINNINGS = {
        {"mil", "ms"},
        {"ms", "ms"},
        {"mic", "us"},
        {"u", "us"},
        {"\u00b5", "us"}, // micro sign
        {"\u03bc", "us"}, // Greek mu
        {"m", "min"},
        {"n", "ns"},
        {"s", "s"},
        {"h", "h"},
        {"d", "d"}
    };

    private Durations() {}

    /**
     * Reads a whole number and one of ns, us, ms, s, min, h, d; at most 292 years. Throws IllegalArgumentException with a sentence that
     * says what to write instead.
     */
    public static Duration parse(String text) {
        Quantity quantity = Quantity.parse(text, "a duration", "5ms, 10s or 1h");
        long factor = Quantity.factor(quantity.unit(), UNITS, NANOS);
        if (factor == 0) {
            throw new IllegalArgumentException("'%s' is not a duration: the unit is one of ns, us, ms, s, min, h, d%s"
                    .formatted(text, hint(quantity.unit())));
        }
        return Duration.ofNanos(quantity.times(factor, text));
    }

    /** In the largest unit that divides it: {@code 90s}, {@code 2h}. */
    public static String format(Duration duration) {
        if (duration.isZero()) {
            return "0s";
        }
        long nanos = duration.toNanos();
        int unit = UNITS.size() - 1;
        while (nanos % NANOS.get(unit) != 0) {
            unit--;
        }
        return nanos / NANOS.get(unit) + UNITS.get(unit);
    }

    private static String hint(String unit) {
        String lower = unit.toLowerCase(Locale.ROOT);
        for (String[] beginning : BEGINNINGS) {
            if (lower.startsWith(beginning[0])) {
                return "; did you mean " + beginning[1] + "?";
            }
        }
        return "";
    }
}
