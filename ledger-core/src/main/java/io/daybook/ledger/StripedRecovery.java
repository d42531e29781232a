package io.daybook.ledger;

import io.daybook.base.Internal;

/**
 * The limits of recovering a striped ledger without a spare bookie, which adds a fragment for each entry (R52a).
 *
 * @hidden
 */
@Internal
public final class StripedRecovery {
    /** Limits the size of the metadata. */
    public static final int ADDED_SLOTS_MAX = 2048;

    private StripedRecovery() {}

    /** Returns how many entries a writer can leave unconfirmed, so that a recovery needs at most half of those slots. */
    public static int unconfirmedEntriesMax(Replication replication) {
        return replication.ensemble() > replication.writeQuorum()
                ? ADDED_SLOTS_MAX / 2 / replication.ensemble()
                : Integer.MAX_VALUE;
    }
}
