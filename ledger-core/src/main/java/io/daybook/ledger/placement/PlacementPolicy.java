package io.daybook.ledger.placement;

import io.daybook.base.Internal;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Replication;
import java.util.List;
import java.util.Map;

/**
 * Chooses the bookies for a fragment. Implementations are synchronous, and each instance is used by one loop at a time.
 *
 * <p>Every policy chooses only distinct, registered, writable bookies that are not excluded (R5, R46).
 *
 * @hidden
 */
@Internal
public interface PlacementPolicy {

    /**
     * Chooses the ensemble of a new ledger.
     *
     * @param excluded bookies that must not be chosen, each with a readable reason such as {@code is quarantined}
     */
    Choice newEnsemble(Replication replication, Candidates candidates, Map<BookieId, String> excluded);

    /**
     * Chooses one replacement for each of {@code slots}, in that order, from outside the ensemble. An incomplete choice
     * has bookies for only some of the slots.
     *
     * @param ensemble the current ensemble, including the failed bookies
     * @param slots the slots to replace, in ascending order
     * @param excluded bookies that must not be chosen, each with a readable reason; it need not include the ensemble
     */
    Choice replacements(
            Replication replication,
            List<BookieId> ensemble,
            List<Integer> slots,
            Candidates candidates,
            Map<BookieId, String> excluded);

    /** Chooses up to a write quorum of {@code bookies}, preferably the first, or none if that would break a rule. */
    default List<BookieId> writeSetAmong(Replication replication, List<BookieId> bookies, Topology topology) {
        return bookies.stream().limit(replication.writeQuorum()).toList();
    }

    /** Returns the number of failure domains below which a write set is refused. */
    default int requiredSpread(Replication replication) {
        return 1;
    }
}
