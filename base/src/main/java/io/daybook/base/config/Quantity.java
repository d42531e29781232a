package io.daybook.base.config;

import java.util.List;

/** An integer with a unit that has not been interpreted yet. Used to parse both sizes and durations. */
record Quantity(long number, String unit) {

    /**
     * Splits {@code text} into number and unit. Any Unicode digits and spaces are accepted. {@code what} and
     * {@code examples} are used in error messages.
     */
    static Quantity parse(String text, String what, String examples) {
        return parse(text, text, what, examples);
    }

    /** Splits {@code term}, which is a part of {@code text}. Error messages quote the whole text. */
    static Quantity parse(String term, String text, String what, String examples) {
        String trimmed = WrittenValue.normalizeSpaces(term).strip();
        int digits = 0;
        while (digits < trimmed.length() && Character.isDigit(trimmed.charAt(digits))) {
            digits++;
        }
        String unit = trimmed.substring(digits).strip();
        if (digits == 0) {
            throw new IllegalArgumentException(
                    "'%s' is not %s: write a whole number with its unit, such as %s".formatted(text, what, examples));
        }
        if (unit.length() > 1 && Character.isDigit(unit.charAt(1)) && !Character.isLetterOrDigit(unit.charAt(0))) {
            throw new IllegalArgumentException(
                    "'%s' is not %s: there is a '%c' in its number; write a whole number, if necessary in a smaller unit, such as %s"
                            .formatted(text, what, unit.charAt(0), examples));
        }
        if (unit.isEmpty()) {
            throw new IllegalArgumentException(
                    "'%s' is not %s: the unit is missing; write for example %s".formatted(text, what, examples));
        }
        try {
            return new Quantity(Long.parseLong(trimmed.substring(0, digits)), unit);
        } catch (NumberFormatException tooLong) {
            throw new IllegalArgumentException("'%s' is too large".formatted(text), tooLong);
        }
    }

    /** Returns the element of {@code factors} that corresponds to {@code unit}, or 0 if the unit is unknown. */
    static long factor(String unit, List<String> units, List<Long> factors) {
        int index = units.indexOf(unit);
        return index < 0 ? 0 : factors.get(index);
    }

    long times(long factor, String text) {
        try {
            return Math.multiplyExact(number, factor);
        } catch (ArithmeticException overflow) {
            throw new IllegalArgumentException("'%s' is too large".formatted(text), overflow);
        }
    }
}
