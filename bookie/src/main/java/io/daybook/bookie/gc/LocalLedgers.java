package io.daybook.bookie.gc;

import io.daybook.bookie.ledger.HostedLedger;
import io.daybook.bookie.ledger.StatusCallback;
import io.daybook.ledger.protocol.Status;

/** The ledgers of this bookie, each on the loop that owns it; answers come there. */
public interface LocalLedgers {

    /** Whether anything of a ledger is here; see {@link HostedLedger#present}. */
    void present(long ledgerId, StatusCallback answer);

    /** Tells a ledger that it was deleted; see {@link HostedLedger#markDeleted}. */
    void markDeleted(long ledgerId, StatusCallback answer);

    /** Begins to watch a copy that may be one too many; see {@link HostedLedger#markSurplus}. */
    default void markLeaving(long ledgerId) {}

    /** Drops such a copy; see {@link HostedLedger#dropSurplus}. */
    default void dropLeaving(long ledgerId, StatusCallback answer) {
        answer.done(Status.BUSY); // nothing was watched
    }
}
