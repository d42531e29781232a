package io.daybook.ledger;

/** The life-cycle state of a ledger. The states are those of Apache BookKeeper. */
public enum LedgerState {
    /** The writer may append. */
    OPEN(1),
    /** A client has started to fence the writer and determine the last entry. */
    IN_RECOVERY(2),
    /** The last entry is final. */
    CLOSED(3);

    private final int number;

    LedgerState(int number) {
        this.number = number;
    }

    /** Returns the number that represents this state in ledger metadata. */
    public int number() {
        return number;
    }
}
