package io.daybook.sim.ledger;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.metadata.DamagedEntries;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeSet;

/** What a repair may change in a ledger's record: bookies of sealed fragments or parts of them, and only for such as have every entry on disk (R70, R73, I17). */
final class RepairRules {
    private static final int FRAGMENTS_MAX = 64; // of a record that is split around entries that cannot be read

    private final LedgerMetadata before;
    private final LedgerMetadata next;
    private final LedgerWitness witness;

    RepairRules(LedgerMetadata before, LedgerMetadata next, LedgerWitness witness) {
        this.before = before;
        this.next = next;
        this.witness = witness;
    }

    void check() {
        if (before.lastEntry() != next.lastEntry()
                || before.length() != next.length()
                || next.fragments().size() > Math.max(before.fragments().size(), FRAGMENTS_MAX)) {
            throw LedgerWitness.violation("I3", "a repair made %s of %s", next, before);
        }
        if (!before.closed() && !before.lastFragment().equals(next.lastFragment())) {
            throw LedgerWitness.violation(
                    "R70",
                    "a repair changed the fragment that is written to: %s became %s",
                    before.lastFragment(),
                    next.lastFragment());
        }
        for (Fragment old : before.fragments()) {
            if (next.fragmentOf(old.firstEntry()).firstEntry() != old.firstEntry()) {
                throw LedgerWitness.violation("I7", "a repair joined %s with others", old);
            }
        }
        for (int i = 0; i < next.fragments().size(); i++) {
            Fragment now = next.fragments().get(i);
            Fragment old = before.fragmentOf(now.firstEntry());
            if (new TreeSet<>(now.bookies()).size() < now.bookies().size()) {
                throw LedgerWitness.violation("I7", "a repair made %s of %s", now, old);
            }
            boolean last = i == next.fragments().size() - 1;
            long end = last ? next.lastEntry() : next.fragments().get(i + 1).firstEntry() - 1;
            for (int slot = 0; slot < now.bookies().size(); slot++) {
                if (!now.bookies().get(slot).equals(old.bookies().get(slot))) {
                    copies(now.firstEntry(), end, slot, now.bookies().get(slot));
                }
            }
        }
    }

    private void copies(long first, long last, int slot, BookieId bookie) {
        SortedMap<Long, Long> damage = DamagedEntries.of(next);
        for (long entry = first; entry <= last; entry++) {
            Map.Entry<Long, Long> range = damage.headMap(entry + 1).isEmpty()
                    ? null
                    : Map.entry(
                            damage.headMap(entry + 1).lastKey(),
                            damage.get(damage.headMap(entry + 1).lastKey()));
            boolean damaged = range != null && range.getValue() >= entry;
            if (next.replication().holds(slot, entry)
                    && !damaged
                    && !witness.bookie(bookie).durable(witness.ledgerId(), entry)) {
                throw LedgerWitness.violation(
                        "I17", "a repair names %s for entry %d, which is not on its disk", bookie, entry);
            }
        }
    }
}
