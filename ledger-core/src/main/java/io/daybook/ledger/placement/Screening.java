package io.daybook.ledger.placement;

import io.daybook.ledger.BookieId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Determines which bookies are eligible for a placement, and why the others are not. All policies share this step
 * (R46).
 */
final class Screening {
    private final List<BookieId> eligible = new ArrayList<>();
    private final Map<BookieId, String> reasons;

    Screening(Candidates candidates, List<BookieId> ensemble, Map<BookieId, String> excluded) {
        reasons = new TreeMap<>(excluded);
        for (BookieId member : ensemble) {
            reasons.putIfAbsent(member, "is in the ensemble already");
        }
        for (BookieId bookie : candidates.readOnly()) {
            reasons.putIfAbsent(bookie, "is read-only");
        }
        for (BookieId bookie : candidates.writable()) {
            if (!reasons.containsKey(bookie)) {
                eligible.add(bookie);
            }
        }
        for (Map.Entry<BookieId, String> reason : reasons.entrySet()) {
            if (!candidates.registered(reason.getKey())) {
                reason.setValue(reason.getValue() + " and is not registered");
            }
        }
    }

    /** Returns the eligible bookies, sorted by id. The caller may modify the list. */
    List<BookieId> eligible() {
        return eligible;
    }

    /** Returns why each other bookie is not eligible. The caller may modify the map. */
    Map<BookieId, String> reasons() {
        return reasons;
    }
}
