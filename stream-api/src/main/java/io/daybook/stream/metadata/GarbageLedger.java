package io.daybook.stream.metadata;

import io.daybook.ledger.LedgerId;

/**
 * A ledger that no segment uses any more, and that is waiting to be deleted.
 *
 * @param ledger the id of the ledger
 * @param notBeforeMillis the earliest deletion time, in milliseconds since the epoch
 * @param closed true if the ledger was closed by its own writer or was never written. Otherwise a fenced writer may
 *     still try to append to it.
 */
public record GarbageLedger(LedgerId ledger, long notBeforeMillis, boolean closed) {

    /** Creates an entry for a ledger that its writer has not closed. */
    public GarbageLedger(LedgerId ledger, long notBeforeMillis) {
        this(ledger, notBeforeMillis, false);
    }
}
