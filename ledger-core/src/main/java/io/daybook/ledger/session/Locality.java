package io.daybook.ledger.session;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.Labels;
import io.daybook.ledger.placement.Topology;
import java.util.function.Supplier;

/**
 * Compares the zone of a client with the zones of the bookies. If either zone is unknown, a bookie is neither local nor
 * remote.
 *
 * <p>Thread safety: confined to one loop.
 */
public final class Locality {
    private final String zone;
    private final Supplier<Topology> topology;

    /** @param zone the zone of the client, or the empty string */
    Locality(String zone, Supplier<Topology> topology) {
        this.zone = zone;
        this.topology = topology;
    }

    /** Returns whether {@code bookie} is registered in the client's zone. One that has left is probably down. */
    public boolean isLocal(BookieId bookie) {
        return !zone.isEmpty()
                && zone.equals(topology.get()
                        .present()
                        .getOrDefault(bookie, Labels.NONE)
                        .get(Labels.ZONE));
    }

    /** Returns whether {@code bookie} is known to be in another zone than the client. */
    public boolean isRemote(BookieId bookie) {
        if (zone.isEmpty()) {
            return false;
        }
        String other = topology.get().labels(bookie).get(Labels.ZONE);
        return !other.isEmpty() && !other.equals(zone);
    }
}
