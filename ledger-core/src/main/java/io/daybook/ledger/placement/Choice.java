package io.daybook.ledger.placement;

import io.daybook.base.Internal;
import io.daybook.base.error.Check;
import io.daybook.ledger.BookieId;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The result of a placement decision: the chosen bookies, and why the others were not chosen.
 *
 * @param bookies the chosen bookies, distinct and in the requested order; fewer than {@code wanted} if not enough
 *     qualified
 * @param wanted the number of bookies requested
 * @param passedOver every known bookie that was not eligible, with a readable reason
 * @param rule the constraint that prevented a complete choice although bookies were left, or the empty string if there
 *     were simply too few
 * @hidden
 */
@Internal
public record Choice(List<BookieId> bookies, int wanted, Map<BookieId, String> passedOver, String rule) {

    /** The maximum number of bookies that a message lists by name. The rest are only counted. */
    private static final int EXPLAINED_MAX = 12;

    public Choice {
        bookies = List.copyOf(bookies);
        passedOver = Collections.unmodifiableMap(new TreeMap<>(passedOver));
        Check.argument(new TreeSet<>(bookies).size() == bookies.size(), "%s names a bookie twice", bookies);
    }

    /** Creates a choice that was not limited by any constraint other than the number of bookies. */
    public Choice(List<BookieId> bookies, int wanted, Map<BookieId, String> passedOver) {
        this(bookies, wanted, passedOver, "");
    }

    /** Returns whether as many bookies were chosen as requested. */
    public boolean complete() {
        return bookies.size() == wanted;
    }

    /**
     * Describes the choice for an error message of bounded length, for example {@code found 1 of 3 (b2 is read-only, b4
     * was quarantined 3 s ago (stayed too busy))}.
     */
    public String explained() {
        String reasons = passedOver.entrySet().stream()
                .limit(EXPLAINED_MAX)
                .map(e -> e.getKey() + " " + e.getValue())
                .collect(Collectors.joining(", "));
        int more = passedOver.size() - EXPLAINED_MAX;
        return "found %d of %d%s (%s%s)"
                .formatted(
                        bookies.size(),
                        wanted,
                        rule.isEmpty() ? "" : ", since " + rule,
                        reasons.isEmpty() ? "no other bookie is registered" : reasons,
                        more > 0 ? ", and " + more + " more" : "");
    }
}
