package io.daybook.ledger;

/**
 * The identifier of a ledger. A cluster never reuses an id.
 *
 * @param value the id, 0 or more
 */
public record LedgerId(long value) implements Comparable<LedgerId> {

    public LedgerId {
        if (value < 0) {
            throw new IllegalArgumentException("a ledger id must be 0 or more, not " + value);
        }
    }

    @Override
    public int compareTo(LedgerId other) {
        return Long.compare(value, other.value);
    }

    @Override
    public String toString() {
        return Long.toString(value);
    }
}
