package io.daybook.sim.ledger;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.metadata.DamagedEntries;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Checks a metadata change made by a repair. A repair may only replace bookies in sealed fragments or parts of them,
 * and only with bookies that have all the entries on disk (R70, R73, I17).
 */
final class RepairRules {
    // The limit on fragments when a repair splits them around unreadable entries.
    private static final int FRAGMENTS_MAX = 64;

    private final LedgerMetadata before;
    private final LedgerMetadata next;
    private final LedgerChecker checker;

    RepairRules(LedgerMetadata before, LedgerMetadata next, LedgerChecker checker) {
        this.before = before;
        this.next = next;
        this.checker = checker;
    }

    void check() {
        // A recovery can end a ledger with one fragment for each entry (R52a).
        long singleEntries = IntStream.range(1, before.fragments().size())
                .filter(i -> before.fragments().get(i).firstEntry()
                        == before.fragments().get(i - 1).firstEntry() + 1)
                .count();
        if (before.lastEntry() != next.lastEntry()
                || before.length() != next.length()
                || next.fragments().size() > Math.max(before.fragments().size(), FRAGMENTS_MAX + singleEntries)) {
            throw LedgerChecker.violation("I3", "a repair wrote the metadata %s over %s", next, before);
        }
        if (!before.closed() && !before.lastFragment().equals(next.lastFragment())) {
            throw LedgerChecker.violation(
                    "R70",
                    "a repair changed the open fragment: %s became %s",
                    before.lastFragment(),
                    next.lastFragment());
        }
        for (Fragment old : before.fragments()) {
            if (next.fragmentOf(old.firstEntry()).firstEntry() != old.firstEntry()) {
                throw LedgerChecker.violation("I7", "a repair merged the fragment %s with another", old);
            }
        }
        for (int i = 0; i < next.fragments().size(); i++) {
            Fragment now = next.fragments().get(i);
            Fragment old = before.fragmentOf(now.firstEntry());
            if (new TreeSet<>(now.bookies()).size() < now.bookies().size()) {
                throw LedgerChecker.violation(
                        "I7", "a repair wrote the fragment %s, which repeats a bookie, over %s", now, old);
            }
            boolean last = i == next.fragments().size() - 1;
            long end = last ? next.lastEntry() : next.fragments().get(i + 1).firstEntry() - 1;
            for (int slot = 0; slot < now.bookies().size(); slot++) {
                if (!now.bookies().get(slot).equals(old.bookies().get(slot))) {
                    checkCopies(now.firstEntry(), end, slot, now.bookies().get(slot));
                }
            }
        }
    }

    private void checkCopies(long first, long last, int slot, BookieId bookie) {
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
                    && !checker.bookie(bookie).durable(checker.ledgerId(), entry)) {
                throw LedgerChecker.violation(
                        "I17", "a repair listed %s for entry %d, which is not on its disk", bookie, entry);
            }
        }
    }
}
