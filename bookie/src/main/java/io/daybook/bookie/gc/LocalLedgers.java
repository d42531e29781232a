package io.daybook.bookie.gc;

import io.daybook.bookie.ledger.HostedLedger;
import io.daybook.bookie.ledger.StatusCallback;
import io.daybook.ledger.protocol.Status;

/**
 * The operations that garbage collection needs on this bookie's ledgers. Each operation runs on the loop that owns the
 * ledger, and its callback is called on that loop.
 */
public interface LocalLedgers {

    /** Reports whether this bookie stores any data of a ledger; see {@link HostedLedger#present}. */
    void present(long ledgerId, StatusCallback callback);

    /** Marks a ledger as deleted; see {@link HostedLedger#markDeleted}. */
    void markDeleted(long ledgerId, StatusCallback callback);

    /**
     * Marks the local copy of a ledger as a candidate for removal, because the ledger's metadata no longer lists this
     * bookie; see {@link HostedLedger#markSurplus}.
     */
    default void markSurplus(long ledgerId) {}

    /** Drops a copy that was marked with {@link #markSurplus}; see {@link HostedLedger#dropSurplus}. */
    default void dropSurplus(long ledgerId, StatusCallback callback) {
        // The default markSurplus() marks nothing, so no copy can be dropped.
        callback.done(Status.BUSY);
    }
}
