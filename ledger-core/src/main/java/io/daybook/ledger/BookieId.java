package io.daybook.ledger;

import org.jspecify.annotations.Nullable;

/**
 * The name of a bookie in metadata, stable when its address changes (R2).
 *
 * @param value one or more of the characters stock BookKeeper allows, and not {@code readonly}
 */
public record BookieId(String value) implements Comparable<BookieId> {

    public BookieId {
        if (!valid(value)) {
            throw new IllegalArgumentException("'" + value
                    + "' is not a bookie id: use letters, digits, '-', '_', '.' and ':', and not the word readonly");
        }
    }

    /** Whether {@code text} may be a bookie id. */
    public static boolean valid(String text) {
        if (text.isEmpty() || text.equalsIgnoreCase("readonly")) {
            return false;
        }
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            boolean ok = c >= 'a' && c <= 'z'
                    || c >= 'A' && c <= 'Z'
                    || c >= '0' && c <= '9'
                    || c == '-'
                    || c == '.'
                    || c >= ':' && c <= '_';
            if (!ok) {
                return false;
            }
        }
        return true;
    }

    /** Written out, since each add compares ids several times, and the one that a record is given is slow until it is compiled. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other == this || other instanceof BookieId id && value.equals(id.value);
    }

    @Override
    public int hashCode() {
        return value.hashCode();
    }

    @Override
    public int compareTo(BookieId other) {
        return value.compareTo(other.value);
    }

    @Override
    public String toString() {
        return value;
    }
}
