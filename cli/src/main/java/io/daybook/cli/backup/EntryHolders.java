package io.daybook.cli.backup;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.Replication;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Which bookies have which entries of one ledger. Its fragments are derived from this, because the metadata in a backup
 * lacks later ensemble changes. All methods are pure.
 *
 * @param entries the entry ids of each known bookie, which must not be modified
 */
record EntryHolders(SortedMap<BookieId, BitSet> entries) {
    private static final int FRAGMENTS_MAX = 1_000;

    /** Returns the ids of the entries that any bookie has. */
    BitSet all() {
        BitSet all = new BitSet();
        entries.values().forEach(all::or);
        return all;
    }

    List<BookieId> of(long entry) {
        return entries.keySet().stream().filter(bookie -> has(bookie, entry)).toList();
    }

    /**
     * Returns fragments in which the write set of each entry up to {@code last} contains an ack quorum of the bookies
     * that have it, or all of them if they are fewer. Returns null if there are too few bookies for an ensemble, or if
     * the entries were not written with this replication, so that too many fragments are needed.
     */
    @Nullable
    List<Fragment> fragments(Replication replication, long last) {
        if (entries.size() < replication.ensemble()) {
            return null;
        }
        List<BookieId> ensemble = ensembleFrom(0, last, replication);
        List<Fragment> fragments = new ArrayList<>(List.of(new Fragment(0, ensemble)));
        for (long entry = 1; entry <= last; entry++) {
            int copies = 0;
            for (int i = 0; i < replication.writeQuorum(); i++) {
                copies += has(ensemble.get(replication.slot(entry, i)), entry) ? 1 : 0;
            }
            if (copies < replication.ackQuorum() && copies < of(entry).size()) {
                if (fragments.size() == FRAGMENTS_MAX) {
                    return null;
                }
                ensemble = ensembleFrom(entry, last, replication);
                fragments.add(new Fragment(entry, ensemble));
            }
        }
        return fragments;
    }

    /**
     * Gives each slot to the bookie that has the slot's entries for longest. The write set of {@code first} chooses
     * first, so that it gets the bookies that have this entry.
     */
    private List<BookieId> ensembleFrom(long first, long last, Replication replication) {
        List<BookieId> free = new ArrayList<>(entries.keySet());
        List<BookieId> ensemble = new ArrayList<>();
        for (int i = 0; i < replication.ensemble(); i++) {
            int slot = replication.slot(first, i);
            BookieId best = free.get(0);
            long bestEnd = -1;
            for (BookieId bookie : free) {
                long end = first;
                while (end <= last && (!replication.holds(slot, end) || has(bookie, end))) {
                    end++;
                }
                if (end > bestEnd || (end == bestEnd && count(bookie) > count(best))) {
                    best = bookie;
                    bestEnd = end;
                }
            }
            free.remove(best);
            ensemble.add(best);
        }
        Collections.rotate(ensemble, replication.slot(first, 0));
        return ensemble;
    }

    /** Returns the bookies that lack an entry up to {@code last} which {@code fragments} assign to them. */
    SortedSet<BookieId> incomplete(List<Fragment> fragments, Replication replication, long last) {
        SortedSet<BookieId> incomplete = new TreeSet<>();
        for (int f = 0; f < fragments.size(); f++) {
            long end = f + 1 < fragments.size() ? fragments.get(f + 1).firstEntry() : last + 1;
            for (long entry = fragments.get(f).firstEntry(); entry < end; entry++) {
                for (int i = 0; i < replication.writeQuorum(); i++) {
                    BookieId bookie = fragments.get(f).bookies().get(replication.slot(entry, i));
                    if (!has(bookie, entry)) {
                        incomplete.add(bookie);
                    }
                }
            }
        }
        return incomplete;
    }

    private int count(BookieId bookie) {
        return Objects.requireNonNull(entries.get(bookie)).cardinality();
    }

    private boolean has(BookieId bookie, long entry) {
        return Objects.requireNonNull(entries.get(bookie)).get((int) entry);
    }
}
