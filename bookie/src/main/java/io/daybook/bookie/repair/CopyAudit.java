package io.daybook.bookie.repair;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.DamagedEntries;
import io.daybook.ledger.metadata.LedgersByBookie;
import io.daybook.ledger.session.ClientLoop;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Compares what bookies have of a ledger with what its record places on them, for people who want to be sure. Safe from any thread. */
public final class CopyAudit {
    private final ClientLoop home;
    private final Loop loop;

    public CopyAudit(RepairAccess access) {
        this.home = access.home();
        this.loop = home.loop();
    }

    /**
     * What was found of one ledger. Of a ledger that is still written only the fragments before the last are looked at.
     *
     * @param entries that are sealed
     * @param missing how many copies each bookie lacks; only of those that lack some
     * @param silent bookies that do not tell, and why
     */
    public record Copies(
            LedgerId ledger, long entries, SortedMap<BookieId, Long> missing, SortedMap<BookieId, String> silent) {

        public Copies {
            missing = Collections.unmodifiableSortedMap(new TreeMap<>(missing));
            silent = Collections.unmodifiableSortedMap(new TreeMap<>(silent));
        }

        /** Whether every copy is known to be there. */
        public boolean whole() {
            return missing.isEmpty() && silent.isEmpty();
        }
    }

    /**
     * Entries that may be lost with one bookie, since no other is known to have them.
     *
     * @param last entry; −1 if the ledger is still written to, so that nobody knows
     * @param why what keeps others from having them, or from telling
     */
    public record OnlyCopies(LedgerId ledger, long first, long last, String why) {}

    /** Looks at one ledger; null if it was deleted. */
    public Promise<@Nullable Copies> of(LedgerId ledger) {
        return of(ledger, false);
    }

    /** @param partsOnly whether bookies that would list a large ledger all at once are left in peace */
    Promise<@Nullable Copies> of(LedgerId ledger, boolean partsOnly) {
        Promise<@Nullable Copies> copies = loop.promise();
        loop.run(() ->
                copies.follow(ask(ledger, null, partsOnly).thenApply(look -> look == null ? null : look.copies())));
        return copies;
    }

    /**
     * The ledgers of one bookie.
     *
     * @param certain false if there are ledgers whose records cannot be read: they may be on the bookie, too
     */
    public record Named(List<LedgerId> ledgers, boolean certain) {}

    /** Finds the ledgers whose records name {@code bookie}. */
    public Promise<Named> naming(BookieId bookie) {
        Promise<Named> named = loop.promise();
        loop.run(() -> {
            LedgersByBookie all = new LedgersByBookie(home.metadata(), loop);
            List<LedgerId> its = new ArrayList<>();
            named.follow(all.refresh((ledger, record) -> {
                        if (LedgersByBookie.names(record, bookie)) {
                            its.add(ledger);
                        }
                        return loop.completed(true);
                    })
                    .thenApply(read -> new Named(its, !all.hasUnreadable())));
        });
        return named;
    }

    /** The entries of a ledger that only {@code bookie} may have, which itself is not asked; without those that were known to be lost before. */
    public Promise<List<OnlyCopies>> onlyOn(BookieId bookie, LedgerId ledger) {
        Promise<List<OnlyCopies>> found = loop.promise();
        loop.run(() -> found.follow(
                ask(ledger, bookie, false).thenApply(look -> look == null ? List.of() : look.onlyOn(bookie))));
        return found;
    }

    private Promise<@Nullable Look> ask(LedgerId ledger, @Nullable BookieId without, boolean partsOnly) {
        return home.metadata().read(ledger, loop).thenCompose(record -> {
            Promise<@Nullable Look> looked = loop.promise();
            if (record == null) {
                looked.complete(null); // deleted
                return looked;
            }
            TreeSet<BookieId> bookies = new TreeSet<>();
            record.value().fragments().forEach(fragment -> bookies.addAll(fragment.bookies()));
            bookies.removeIf(bookie -> bookie.equals(without));
            ask(new Look(ledger, record.value()), bookies.iterator(), partsOnly, looked);
            return looked;
        });
    }

    private void ask(Look look, Iterator<BookieId> bookies, boolean partsOnly, Promise<@Nullable Look> looked) {
        if (!bookies.hasNext()) {
            looked.complete(look);
            return;
        }
        BookieId bookie = bookies.next();
        Futures.whenDone(EntryList.ask(home, look.ledger, bookie, look.entries(), partsOnly), loop, (list, never) -> {
            look.heard(bookie, list);
            ask(look, bookies, partsOnly, looked);
        });
    }

    /** What the bookies of a ledger told. */
    private static final class Look {
        private final LedgerId ledger;
        private final LedgerMetadata record;
        private final Map<BookieId, EntryList> held = new TreeMap<>(); // entries of those that told
        private final TreeMap<BookieId, String> silent = new TreeMap<>(); // why the others did not

        Look(LedgerId ledger, LedgerMetadata record) {
            this.ledger = ledger;
            this.record = record;
        }

        void heard(BookieId bookie, EntryList list) {
            String silence = list.silence();
            if (silence == null) {
                held.put(bookie, list);
            } else {
                silent.put(bookie, silence);
            }
        }

        /** How many entries are sealed. */
        private long entries() {
            return record.closed()
                    ? record.lastEntry() + 1
                    : record.lastFragment().firstEntry();
        }

        /** The first entry after the sealed ones of a fragment. */
        private long end(int fragment) {
            List<Fragment> fragments = record.fragments();
            return fragment + 1 < fragments.size() ? fragments.get(fragment + 1).firstEntry() : entries();
        }

        Copies copies() {
            TreeMap<BookieId, Long> missing = new TreeMap<>();
            held.forEach((bookie, has) -> {
                long lacks = 0;
                for (int i = 0; i < record.fragments().size(); i++) {
                    int slot = record.fragments().get(i).bookies().indexOf(bookie);
                    lacks +=
                            slot < 0 ? 0 : lacks(slot, record.fragments().get(i).firstEntry(), end(i), has);
                }
                if (lacks > 0) {
                    missing.put(bookie, lacks);
                }
            });
            return new Copies(ledger, entries(), missing, silent);
        }

        /** How many entries of a fragment are not where they should be. */
        private long lacks(int slot, long first, long end, EntryList has) {
            Replication replication = record.replication();
            return replication.held(slot, first, end)
                    - has.count(first, end, (from, to) -> replication.held(slot, from, to));
        }

        List<OnlyCopies> onlyOn(BookieId bookie) {
            List<OnlyCopies> found = new ArrayList<>();
            SortedMap<Long, Long> lost = DamagedEntries.of(record);
            for (int i = 0; i < record.fragments().size(); i++) {
                Fragment fragment = record.fragments().get(i);
                int slot = fragment.bookies().indexOf(bookie);
                long end = slot < 0 ? 0 : end(i);
                for (long entry = fragment.firstEntry(); entry < end; entry++) {
                    boolean its = record.replication().holds(slot, entry) && !isIn(lost, entry);
                    String why = its ? whyOnly(fragment, entry) : null;
                    if (why != null) {
                        add(found, entry, why);
                    }
                }
            }
            int slot = record.lastFragment().bookies().indexOf(bookie);
            if (!record.closed() && slot >= 0 && !confirmedElsewhere(slot)) {
                found.add(new OnlyCopies(
                        ledger,
                        entries(),
                        -1,
                        "it is still written to; close it with 'daybook ledger recover %s'".formatted(ledger)));
            }
            return found;
        }

        /** @param ranges last id by first id of each */
        private static boolean isIn(SortedMap<Long, Long> ranges, long entry) {
            return ranges.headMap(entry + 1).values().stream().anyMatch(last -> last >= entry);
        }

        /** Why no bookie but the lost one is known to have {@code entry}; null if one is. */
        private @Nullable String whyOnly(Fragment fragment, long entry) {
            TreeSet<String> untold = new TreeSet<>();
            for (int i = 0; i < record.replication().writeQuorum(); i++) {
                BookieId other = fragment.bookies().get(record.replication().slot(entry, i));
                EntryList has = held.get(other);
                if (has != null && has.contains(entry)) {
                    return null;
                }
                if (silent.containsKey(other)) {
                    untold.add("bookie %s %s".formatted(other, silent.get(other)));
                }
            }
            return untold.isEmpty() ? "no other bookie has them" : String.join(", ", untold);
        }

        private void add(List<OnlyCopies> found, long entry, String why) {
            OnlyCopies last = found.isEmpty() ? null : found.get(found.size() - 1);
            if (last != null && last.last() == entry - 1 && last.why().equals(why)) {
                found.set(found.size() - 1, new OnlyCopies(ledger, last.first(), entry, why));
            } else {
                found.add(new OnlyCopies(ledger, entry, entry, why));
            }
        }

        /**
         * Whether every entry of the last fragment that was acknowledged is certainly on another bookie than the one in {@code slot}: an ack quorum had it, so
         * fewer than that may be silent.
         */
        private boolean confirmedElsewhere(int slot) {
            Replication replication = record.replication();
            List<BookieId> bookies = record.lastFragment().bookies();
            for (int entry = 0; entry < replication.ensemble(); entry++) {
                int unknown = 1; // the one in the slot
                for (int i = 0; i < replication.writeQuorum(); i++) {
                    unknown += silent.containsKey(bookies.get(replication.slot(entry, i))) ? 1 : 0;
                }
                if (replication.holds(slot, entry) && unknown >= replication.ackQuorum()) {
                    return false;
                }
            }
            return true;
        }
    }
}
