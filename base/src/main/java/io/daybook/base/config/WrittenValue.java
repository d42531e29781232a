package io.daybook.base.config;

import java.util.Locale;

/** Cleans up and validates raw setting values, before they are parsed as a specific type. */
public final class WrittenValue {
    private static final String TYPOGRAPHIC_QUOTES = "\u201c\u201d\u201e\u2018\u2019\u201a\u00ab\u00bb";

    private WrittenValue() {}

    /**
     * Strips surrounding white space and one pair of quotes. Environment files for containers and services include the
     * white space and the quotes in the value.
     */
    public static String plain(String text) {
        String plain = text.strip();
        int last = plain.length() - 1;
        boolean quoted = last > 0 && plain.charAt(0) == plain.charAt(last) && "\"'".indexOf(plain.charAt(0)) >= 0;
        return quoted ? plain.substring(1, last).strip() : plain;
    }

    /** Replaces each Unicode space, such as a no-break space, with an ASCII space. */
    public static String normalizeSpaces(String text) {
        StringBuilder out = new StringBuilder(text.length());
        text.chars().forEach(c -> out.append(Character.isSpaceChar(c) ? ' ' : (char) c));
        return out.toString();
    }

    /**
     * Returns {@code text} after checking it for characters that would silently change a name or path.
     *
     * @throws IllegalArgumentException if the text has invisible characters, or is enclosed in typographic quotes
     */
    static String checkVisible(String text) {
        int last = text.length() - 1;
        boolean quoted = last > 0 && TYPOGRAPHIC_QUOTES.indexOf(text.charAt(0)) >= 0;
        if (quoted && TYPOGRAPHIC_QUOTES.indexOf(text.charAt(last)) >= 0) {
            throw new IllegalArgumentException("%s is enclosed in typographic quotes; use \" or none".formatted(text));
        }
        for (int i = 0; i <= last; i++) {
            char c = text.charAt(i);
            if (c == '\ufffd' || c == '\ufeff' || c == '\u200b' || Character.isISOControl(c)) {
                throw new IllegalArgumentException(
                        "'%s' is not a valid name or path: its character %d is %s; type it again"
                                .formatted(text.replaceAll("\\p{Cntrl}", "?"), i + 1, name(c)));
            }
        }
        return text;
    }

    /** Describes a character, for example as {@code U+00A0 (no-break space)}. */
    public static String name(int character) {
        String name = Character.getName(character);
        return "U+%04X%s".formatted(character, name == null ? "" : " (" + name.toLowerCase(Locale.ROOT) + ")");
    }
}
