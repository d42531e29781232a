package io.daybook.bookie.ledger;

/** The bookie's read-only flag. It is set by the disk monitor or by an operator, and read on every ledger loop. */
public final class WriteGate {
    private volatile boolean readOnly;

    /** Sets the flag. A read-only bookie accepts only high-priority recovery adds (R14). */
    public void readOnly(boolean on) {
        readOnly = on;
    }

    public boolean readOnly() {
        return readOnly;
    }

    boolean refuses(boolean recovery, boolean highPriority) {
        return readOnly && !(recovery && highPriority);
    }
}
