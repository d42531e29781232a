package io.daybook.ledger.placement;

import io.daybook.base.Internal;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.Labels;

/**
 * A kind of unit whose failure takes down all the bookies in it.
 *
 * @hidden
 */
@Internal
public enum FailureDomain {
    RACK {
        @Override
        String of(BookieId bookie, Labels labels) {
            String rack = labels.get(Labels.RACK);
            String zone = labels.get(Labels.ZONE);
            return rack.isEmpty() ? unknown(bookie) : zone.isEmpty() ? "rack " + rack : "rack " + zone + "/" + rack;
        }
    },
    ZONE {
        @Override
        String of(BookieId bookie, Labels labels) {
            String zone = labels.get(Labels.ZONE);
            return zone.isEmpty() ? unknown(bookie) : "zone " + zone;
        }
    };

    /**
     * Returns the readable name of a bookie's domain, such as {@code rack a/r1}. A bookie without the label forms a
     * domain of its own.
     */
    abstract String of(BookieId bookie, Labels labels);

    /** Returns {@code racks} or {@code zones}, for messages. */
    String plural() {
        return this == RACK ? "racks" : "zones";
    }

    private static String unknown(BookieId bookie) {
        // This cannot collide with the name of a rack or zone.
        return "the unlabeled domain of " + bookie;
    }
}
