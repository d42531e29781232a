package io.daybook.ledger.placement;

import io.daybook.base.seam.Entropy;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.Labels;
import java.util.List;
import java.util.Map;

/**
 * The placement policy of repairs, which do not know the policy of a ledger's writer. It spreads replicas over zones if
 * the bookies are in several zones, and otherwise over racks. This preserves the spread of either policy. Without
 * labels, it chooses at random.
 */
public final class WidestPlacement implements PlacementPolicy {
    private final PlacementPolicy zones;
    private final PlacementPolicy racks;

    public WidestPlacement(Entropy entropy) {
        this.zones = new SpreadPlacement(FailureDomain.ZONE, SpreadPlacement.Strictness.PREFER, 1, entropy);
        this.racks = new SpreadPlacement(FailureDomain.RACK, SpreadPlacement.Strictness.PREFER, 1, entropy);
    }

    /** Returns the kind of failure domain that this policy uses for the given bookies. */
    public static FailureDomain domain(Candidates candidates) {
        long zones = candidates.writable().stream()
                .map(bookie -> candidates.topology().labels(bookie).get(Labels.ZONE))
                .filter(zone -> !zone.isEmpty())
                .distinct()
                .count();
        return zones > 1 ? FailureDomain.ZONE : FailureDomain.RACK;
    }

    @Override
    public Choice newEnsemble(Replication replication, Candidates candidates, Map<BookieId, String> excluded) {
        return policy(candidates).newEnsemble(replication, candidates, excluded);
    }

    @Override
    public Choice replacements(
            Replication replication,
            List<BookieId> ensemble,
            List<Integer> slots,
            Candidates candidates,
            Map<BookieId, String> excluded) {
        return policy(candidates).replacements(replication, ensemble, slots, candidates, excluded);
    }

    private PlacementPolicy policy(Candidates candidates) {
        return domain(candidates) == FailureDomain.ZONE ? zones : racks;
    }
}
