package io.daybook.cli.backup;

/**
 * One row of the report of {@code cluster restore}.
 *
 * @param ledger the id of the ledger, or empty for a row about a whole stream
 * @param stream the name of the stream, its id if the backup lacks it, or empty for a ledger without a stream
 * @param outcome {@link #RESTORED}, {@link #KEPT}, {@link #GONE} or {@link #HELD}
 * @param records the number of records in a restored ledger, otherwise 0
 */
record LedgerOutcome(String ledger, String namespace, String stream, String outcome, long records, String reason) {
    /** The ledger is part of its stream. */
    static final String RESTORED = "restored";

    /** The ledger stays on the bookies, but cannot be read through a stream. */
    static final String KEPT = "kept";

    /** The backup lists the ledger, but no bookie has its entries. */
    static final String GONE = "gone";

    /** The stream rejects writers until a later run has reconciled it. */
    static final String HELD = "held";
}
