package io.daybook.stream;

/**
 * Says who assigns the transaction ids (txids) of a stream. A txid is a number that never decreases from one record to
 * the next, so a reader can {@linkplain StartPosition#txid start} at one. The mode cannot be changed after the stream
 * is created.
 */
public enum TxidMode {
    /** The txid of a record is its timestamp. */
    TIMESTAMP,
    /** The application {@linkplain LogRecord#withTxid sets} a txid on every record. */
    APPLICATION
}
