package io.daybook.bookie.ledger;

import io.daybook.ledger.protocol.Status;

/** Receives the result of a request. It is called once, on the ledger's loop. */
@FunctionalInterface
public interface StatusCallback {
    void done(Status status);
}
