package io.daybook.bookie.ledger;

import io.daybook.ledger.protocol.Status;
import org.jspecify.annotations.Nullable;

/**
 * Receives the progress of a fence request, on the ledger's loop. Either {@link #refused} is called, or {@link #set}
 * and later {@link #durable}.
 */
public interface FenceCallback {

    /** Called if the request was rejected and did not fence the ledger. */
    void refused(Status status);

    /**
     * Called when the ledger is fenced in memory and rejects normal adds. A fencing read must look up its entry at this
     * point (R24). {@code ledger} is valid only during this call.
     */
    void set(HostedLedger ledger);

    /**
     * Called after {@link #set}, with OK once the fence is durable. The response must not be sent before then (R24).
     */
    void durable(Status status);

    /** Returns the identity of the request's connection, or null if there is none; see {@link LedgerGuard}. */
    default @Nullable Object connection() {
        return null;
    }
}
