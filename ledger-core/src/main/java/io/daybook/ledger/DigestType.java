package io.daybook.ledger;

/** The checksum that protects the entries of a ledger. The types are those of Apache BookKeeper. */
public enum DigestType {
    /** CRC-32, stored in eight bytes. */
    CRC32(1, 8),
    /** HMAC-SHA1 with a key derived from the password, stored in twenty bytes. BookKeeper's client API calls it MAC. */
    HMAC(2, 20),
    /** CRC-32C, stored in four bytes. This is the default. */
    CRC32C(3, 4),
    /** No checksum. */
    DUMMY(4, 0);

    private final int number;
    private final int size;

    DigestType(int number, int size) {
        this.number = number;
        this.size = size;
    }

    /** Returns the number that represents this type in ledger metadata. */
    public int number() {
        return number;
    }

    /** Returns the size of a digest in bytes. */
    public int size() {
        return size;
    }
}
