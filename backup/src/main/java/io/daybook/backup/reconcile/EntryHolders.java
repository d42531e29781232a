package io.daybook.backup.reconcile;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.Replication;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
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

    /** Returns the numbers of copies of the entries that any bookie has. */
    IntSummaryStatistics copies() {
        return all().stream()
                .map(entry -> (int)
                        entries.values().stream().filter(ids -> ids.get(entry)).count())
                .summaryStatistics();
    }

    /**
     * Returns whether the ledger looks partly deleted: no entry has all its copies, and more bookies have no entry than
     * a writer can do without, or an ack quorum of them.
     *
     * @param unreliable the number of bookies that are missing or have lost data, and may have had every entry
     */
    boolean isDepleted(Replication replication, long unreliable) {
        long without = entries.values().stream().filter(BitSet::isEmpty).count();
        return copies().getMax() + unreliable < replication.writeQuorum()
                && without - unreliable >= Math.min(replication.ackQuorum(), replication.absenceQuorum());
    }

    /**
     * Returns the quorums of {@code configured} with the ensemble size that needs the fewest fragments and repairs, or null if none fits.
     * A segment has a smaller ensemble if it was opened while bookies were down.
     */
    @Nullable
    Replication bestFit(Replication configured, long last) {
        record Fit(Replication replication, int fragments, long missingCopies) {}
        List<Fit> fits = new ArrayList<>();
        for (int size = configured.ensemble(); size >= configured.writeQuorum(); size--) {
            Replication candidate = new Replication(size, configured.writeQuorum(), configured.ackQuorum());
            List<Fragment> fragments = fragments(candidate, last);
            if (fragments != null) {
                fits.add(new Fit(candidate, fragments.size(), missingCopies(fragments, candidate, last)));
            }
        }
        return fits.stream()
                .min(Comparator.comparingInt(Fit::fragments).thenComparingLong(Fit::missingCopies))
                .map(Fit::replication)
                .orElse(null);
    }

    /** Returns {@code likely} if it fits the entries up to {@code last}, and otherwise a replication that is derived from the copies. */
    Replication replication(Replication likely, long last) {
        int copies = all().isEmpty() ? 1 : copies().getMin();
        int bookies = (int) Math.max(
                1, entries.values().stream().filter(ids -> !ids.isEmpty()).count());
        return Stream.of(likely, new Replication(copies, copies, copies / 2 + 1))
                .filter(each -> each.writeQuorum() >= copies && fragments(each, last) != null)
                .findFirst()
                .orElse(new Replication(bookies, bookies, 1));
    }

    /** Counts the copies up to entry {@code last} that {@code fragments} assign to a bookie which lacks them. */
    long missingCopies(List<Fragment> fragments, Replication replication, long last) {
        LongAdder missing = new LongAdder();
        forEachMissing(fragments, replication, last, bookie -> missing.increment());
        return missing.sum();
    }

    /** Returns the bookies that lack an entry which {@code fragments} assign to them. */
    List<BookieId> lacking(long entry, List<Fragment> fragments, Replication replication) {
        List<BookieId> ensemble = fragments.stream()
                .filter(each -> each.firstEntry() <= entry)
                .reduce((earlier, later) -> later)
                .orElseThrow()
                .bookies();
        return IntStream.range(0, replication.writeQuorum())
                .mapToObj(i -> ensemble.get(replication.slot(entry, i)))
                .filter(bookie -> !has(bookie, entry))
                .toList();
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
            if (isMisplaced(entry, ensemble, replication)) {
                if (fragments.size() == FRAGMENTS_MAX) {
                    return null;
                }
                ensemble = ensembleFrom(entry, last, replication);
                fragments.add(new Fragment(entry, ensemble));
            }
        }
        return fragments;
    }

    /** Returns whether fewer than an ack quorum of an entry's write set have it, although other bookies do. */
    boolean isMisplaced(long entry, List<BookieId> ensemble, Replication replication) {
        int copies = 0;
        for (int i = 0; i < replication.writeQuorum(); i++) {
            copies += has(ensemble.get(replication.slot(entry, i)), entry) ? 1 : 0;
        }
        return copies < replication.ackQuorum() && copies < of(entry).size();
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
        forEachMissing(fragments, replication, last, incomplete::add);
        return incomplete;
    }

    private void forEachMissing(List<Fragment> fragments, Replication replication, long last, Consumer<BookieId> each) {
        for (int f = 0; f < fragments.size(); f++) {
            long end = f + 1 < fragments.size()
                    ? Math.min(last + 1, fragments.get(f + 1).firstEntry())
                    : last + 1;
            for (long entry = fragments.get(f).firstEntry(); entry < end; entry++) {
                for (int i = 0; i < replication.writeQuorum(); i++) {
                    BookieId bookie = fragments.get(f).bookies().get(replication.slot(entry, i));
                    if (!has(bookie, entry)) {
                        each.accept(bookie);
                    }
                }
            }
        }
    }

    private int count(BookieId bookie) {
        return Objects.requireNonNull(entries.get(bookie)).cardinality();
    }

    private boolean has(BookieId bookie, long entry) {
        BitSet ids = entries.get(bookie);
        return ids != null && ids.get((int) entry);
    }
}
