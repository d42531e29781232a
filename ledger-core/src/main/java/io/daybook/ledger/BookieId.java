package io.daybook.ledger;

import org.jspecify.annotations.Nullable;

/**
 * The identifier of a bookie in metadata. It stays the same when the bookie's address changes.
 *
 * @param value one or more of the characters that Apache BookKeeper allows in a bookie id; the word {@code readonly} is
 *     reserved
 */
public record BookieId(String value) implements Comparable<BookieId> {

    public BookieId {
        if (!valid(value)) {
            throw new IllegalArgumentException(
                    "'" + value
                            + "' is not a valid bookie id: use letters, digits, '-', '_', '.' and ':'; the word readonly is reserved");
        }
    }

    /** Returns whether {@code text} is a valid bookie id. */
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

    /**
     * Compares by value. Implemented by hand because every add compares ids several times, and the generated method of
     * a record is slow until the JIT has compiled it.
     */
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
