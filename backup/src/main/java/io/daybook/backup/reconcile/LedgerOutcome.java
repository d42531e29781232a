package io.daybook.backup.reconcile;

/**
 * One row of the report of {@code cluster restore}.
 *
 * @param ledger the id of the ledger, or empty for a row about a whole stream
 * @param stream the name of the stream, its id if it could not be restored, or empty for a ledger without a stream
 * @param outcome one of the constants of this class
 * @param records the number of records in a restored ledger, otherwise 0
 */
public record LedgerOutcome(
        String ledger, String namespace, String stream, String outcome, long records, String reason) {
    /** The ledger is part of its stream. */
    public static final String RESTORED = "restored";

    /** The stream is newer than the backup, and was created again. */
    public static final String CREATED = "created";

    /**
     * The name had passed to another stream. This one rejects clients until it is renamed, or garbage collection is
     * resumed.
     */
    public static final String CONTESTED = "contested";

    /** The ledger stays on the bookies, but cannot be read through a stream. */
    public static final String KEPT = "kept";

    /** The ledger was truncated or replaced after the backup. */
    public static final String GONE = "gone";

    /** Records are missing, and the operator has accepted that. */
    public static final String LOST = "lost";

    /** The stream rejects writers until a later run has reconciled it. */
    public static final String HELD = "held";

    /** Names what the row is about, for a message. */
    public String subject() {
        String owner = !stream.isEmpty()
                ? "stream " + stream
                : namespace.isEmpty() ? "an unknown stream" : "namespace " + namespace;
        return ledger.isEmpty() ? owner : owner + ", ledger " + ledger;
    }
}
