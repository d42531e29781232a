package io.daybook.ledger.metadata.repair;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import java.util.Collections;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The mark of an under-replicated ledger.
 *
 * @param ledger the id of the ledger
 * @param missing the bookies whose copies are missing, with the reasons; there are no reasons if BookKeeper wrote the
 *     mark
 * @param sinceMillis when the ledger was first marked, in milliseconds since the epoch; 0 if unknown
 * @param version the version of the node, which increases when the mark is changed
 * @param obstacle why the last repair attempt has failed, or an empty string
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

    /** Creates a mark without a recorded repair failure. */
    public RepairMark(LedgerId ledger, SortedMap<BookieId, Set<RepairReason>> missing, long sinceMillis, int version) {
        this(ledger, missing, sinceMillis, version, "");
    }
}
