package io.daybook.base.config;

import java.util.Locale;

/** A value as people and programs write it, before anybody knows what it is for. */
public final class WrittenValue {
    private static final String TYPOGRAPHIC_QUOTES = "\u201c\u201d\u201e\u2018\u2019\u201a\u00ab\u00bb";

    private WrittenValue() {}

    /**
     * {@code text} without blanks around it and without one pair of quotes: files of variables for containers and services leave both in the
     * environment.
     */
    public static String plain(String text) {
        String plain = text.strip();
        int last = plain.length() - 1;
        boolean quoted = last > 0 && plain.charAt(0) == plain.charAt(last) && "\"'".indexOf(plain.charAt(0)) >= 0;
        return quoted ? plain.substring(1, last).strip() : plain;
    }

    /** {@code text} with each blank, such as the one that does not break a line, as a common one. */
    static String blanks(String text) {
        StringBuilder out = new StringBuilder(text.length());
        text.chars().forEach(c -> out.append(Character.isSpaceChar(c) ? ' ' : (char) c));
        return out.toString();
    }

    /** {@code text}; throws IllegalArgumentException if it has what nobody would see or mean in a name, and what would make it another name. */
    static String visible(String text) {
        int last = text.length() - 1;
        boolean quoted = last > 0 && TYPOGRAPHIC_QUOTES.indexOf(text.charAt(0)) >= 0;
        if (quoted && TYPOGRAPHIC_QUOTES.indexOf(text.charAt(last)) >= 0) {
            throw new IllegalArgumentException(
                    "%s stands in quotes of a text processor; use \" or none".formatted(text));
        }
        for (int i = 0; i <= last; i++) {
            char c = text.charAt(i);
            if (c == '\ufffd' || c == '\ufeff' || c == '\u200b' || Character.isISOControl(c)) {
                throw new IllegalArgumentException("'%s' is no name or path: its character %d is %s; type it again"
                        .formatted(text.replaceAll("\\p{Cntrl}", "?"), i + 1, name(c)));
            }
        }
        return text;
    }

    /** Such as {@code U+00A0 (no-break space)}. */
    public static String name(int character) {
        String name = Character.getName(character);
        return "U+%04X%s".formatted(character, name == null ? "" : " (" + name.toLowerCase(Locale.ROOT) + ")");
    }
}
