package io.daybook.ledger.metadata.repair;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import java.util.Collections;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A ledger that lacks copies.
 *
 * @param ledger which one
 * @param missing the bookies whose copies are missing, each with what is known of the reasons: nothing if other software made the mark
 * @param sinceMillis when it was marked first, ms since the epoch; 0 if nobody told
 * @param version of the node: grows when something is added
 * @param obstacle why it could not be repaired when that was tried last, empty if nobody told
 */
public record RepairMark(
        LedgerId ledger,
        SortedMap<BookieId, Set<RepairReason>> missing,
        long sinceMillis,
        int version,
        String obstacle) {

    public RepairMark {
        missing = Collections.unmodifiableSortedMap(new TreeMap<>(missing));
    }

    /** One of which nobody told why it could not be repaired. */
    public RepairMark(LedgerId ledger, SortedMap<BookieId, Set<RepairReason>> missing, long sinceMillis, int version) {
        this(ledger, missing, sinceMillis, version, "");
    }
}
