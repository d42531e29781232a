package io.daybook.bookie.repair;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.Replication;
import io.daybook.ledger.placement.Candidates;
import io.daybook.ledger.placement.Choice;
import io.daybook.ledger.placement.FailureDomain;
import io.daybook.ledger.placement.WidestPlacement;
import io.daybook.ledger.session.ClientLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Measures how well the copies of a fragment are spread over failure domains (zones or racks), and finds a replacement
 * bookie that improves the spread.
 */
final class CopySpread {
    private CopySpread() {}

    /** A move of the copies in ensemble position {@code slot} to the bookie {@code to}. */
    record Move(int slot, BookieId to) {}

    /**
     * Returns a move that makes the write sets span more failure domains. Returns null if there is no such move, or if
     * a bookie of the fragment is not registered. Must be called on the loop of {@code client}.
     */
    static @Nullable Move findImprovement(Replication replication, Fragment fragment, ClientLoop client) {
        Candidates candidates = client.candidates();
        List<BookieId> members = fragment.bookies();
        int spread = spread(replication, members, candidates);
        if (spread >= maxSpread(replication, candidates) || !members.stream().allMatch(candidates::registered)) {
            return null;
        }
        for (int slot = 0; slot < members.size(); slot++) {
            Choice choice = client.replacements(replication, members, List.of(slot));
            if (choice.complete()) {
                List<BookieId> next = new ArrayList<>(members);
                next.set(slot, choice.bookies().get(0));
                if (spread(replication, next, candidates) > spread) {
                    return new Move(slot, choice.bookies().get(0));
                }
            }
        }
        return null;
    }

    /** Returns the number of distinct failure domains in each write set, summed over all write sets. */
    private static int spread(Replication replication, List<BookieId> members, Candidates candidates) {
        FailureDomain kind = WidestPlacement.domain(candidates);
        int sum = 0;
        for (int first = 0; first < replication.ensemble(); first++) {
            TreeSet<String> domains = new TreeSet<>();
            for (int i = 0; i < replication.writeQuorum(); i++) {
                domains.add(candidates.topology().domain(members.get(replication.slot(first, i)), kind));
            }
            sum += domains.size();
        }
        return sum;
    }

    /** Returns the highest spread that the failure domains of the writable bookies allow. */
    private static int maxSpread(Replication replication, Candidates candidates) {
        FailureDomain kind = WidestPlacement.domain(candidates);
        long domains = candidates.writable().stream()
                .map(bookie -> candidates.topology().domain(bookie, kind))
                .distinct()
                .count();
        return replication.ensemble() * (int) Math.min(replication.writeQuorum(), domains);
    }
}
