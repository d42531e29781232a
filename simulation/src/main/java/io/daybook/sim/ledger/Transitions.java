package io.daybook.sim.ledger;

import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerState;
import java.util.List;

/** Checks that a change of a ledger's metadata is a legal transition (R8, I3, I7, I14). */
final class Transitions {
    private Transitions() {}

    /**
     * Throws an assertion error if {@code next} must not follow {@code before}.
     *
     * @param byWriter whether the writer made the change; false if the author is unknown
     * @param acked the highest entry that was acknowledged to the writer
     */
    static void check(LedgerMetadata before, LedgerMetadata next, boolean byWriter, long acked) {
        if (before.state() == LedgerState.CLOSED) {
            throw LedgerChecker.violation("I3", "the metadata of a closed ledger changed from %s to %s", before, next);
        }
        if (before.state() == LedgerState.IN_RECOVERY && next.state() == LedgerState.OPEN) {
            throw LedgerChecker.violation("R8", "the ledger went back from IN_RECOVERY to OPEN");
        }
        checkFragments(before, next, acked);
        if (byWriter && before.state() != LedgerState.OPEN) {
            throw LedgerChecker.violation(
                    "R8", "the writer changed the metadata of a ledger that is %s to %s", before.state(), next);
        }
        if (!next.closed()
                && next.state() == LedgerState.IN_RECOVERY
                && !before.fragments().equals(next.fragments())) {
            throw LedgerChecker.violation(
                    "R8",
                    "the fragments changed before the end of a recovery: %s became %s",
                    before.fragments(),
                    next.fragments());
        }
    }

    /**
     * Checks that only the last fragment changes, and that all entries before a new fragment are confirmed (I7, I14).
     */
    private static void checkFragments(LedgerMetadata before, LedgerMetadata next, long acked) {
        List<Fragment> old = before.fragments();
        List<Fragment> now = next.fragments();
        for (int i = 0; i < Math.min(old.size(), now.size()); i++) {
            if (old.get(i).firstEntry() != now.get(i).firstEntry()) {
                throw LedgerChecker.violation("I7", "the fragments %s became %s", old, now);
            }
            if (i < old.size() - 1 && !old.get(i).bookies().equals(now.get(i).bookies())) {
                throw LedgerChecker.violation("I7", "a sealed fragment changed: %s became %s", old, now);
            }
        }
        for (int i = 1; i < now.size(); i++) {
            if (now.get(i).firstEntry() <= now.get(i - 1).firstEntry()) {
                throw LedgerChecker.violation("I7", "the fragments %s do not ascend", now);
            }
        }
        if (next.state() == LedgerState.OPEN && next.lastFragment().firstEntry() > acked + 1) {
            throw LedgerChecker.violation(
                    "I14",
                    "a fragment starts at %d, but only entries up to %d are confirmed",
                    next.lastFragment().firstEntry(),
                    acked);
        }
    }
}
