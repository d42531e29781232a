package io.daybook.bookie.ledger;

import io.daybook.ledger.protocol.Status;

/**
 * Receives the result of a read, on the ledger's loop. Exactly one method is called, once. The ledger object is valid
 * only during that call.
 *
 * @param <T> the type of the result
 */
public interface ReadCallback<T> {

    /** Called with one or more entries, which the receiver must release, or with a list of entry ids. */
    void found(HostedLedger ledger, T found);

    /**
     * Called if nothing was read. NO_SUCH_LEDGER and NO_SUCH_ENTRY are definitive (R27). UNKNOWN_STATE means that this
     * bookie may have lost the entry, and IO_ERROR that the entry may or may not exist.
     */
    void failed(HostedLedger ledger, Status status);
}
