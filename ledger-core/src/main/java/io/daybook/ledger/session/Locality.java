package io.daybook.ledger.session;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.Labels;
import io.daybook.ledger.placement.Topology;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the zone of a client with the zones of the bookies. If either zone is unknown, a bookie is neither local nor
 * remote.
 *
 * <p>Thread safety: confined to one loop.
 */
public final class Locality {
    private static final Logger LOG = LoggerFactory.getLogger(Locality.class);

    private final String zone;
    private final Supplier<Topology> topology;
    private boolean zoneChecked;

    /** @param zone the zone of the client, or the empty string */
    Locality(String zone, Supplier<Topology> topology) {
        this.zone = zone;
        this.topology = topology;
    }

    /** Returns whether {@code bookie} is registered in the client's zone. One that has left is probably down. */
    public boolean isLocal(BookieId bookie) {
        if (!zoneChecked) {
            zoneChecked = true;
            warnUnlessZoneExists();
        }
        return !zone.isEmpty()
                && zone.equals(topology.get()
                        .present()
                        .getOrDefault(bookie, Labels.NONE)
                        .get(Labels.ZONE));
    }

    private void warnUnlessZoneExists() {
        List<String> zones = topology.get().present().values().stream()
                .map(labels -> labels.get(Labels.ZONE))
                .filter(name -> !name.isEmpty())
                .distinct()
                .sorted()
                .toList();
        if (!zone.isEmpty() && !zones.contains(zone)) {
            LOG.warn(
                    "client.zone is {}, but the running bookies have the zones {}; reads use other zones until a bookie starts in that one, so compare it with bookie.labels",
                    zone,
                    zones);
        }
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
