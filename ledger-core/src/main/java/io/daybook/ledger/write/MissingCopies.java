package io.daybook.ledger.write;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.RepairHint;
import io.daybook.ledger.session.Ensemble;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Iterator;
import java.util.List;
import java.util.function.Supplier;

/**
 * Tracks confirmed entries that a bookie of their write set has not acknowledged, so that they can be re-replicated
 * first (R45).
 *
 * <p>A replica that is definitely missing is recorded as a {@link RepairHint}. A replica is undecided while its add is
 * still in flight to a bookie that has failed or been replaced; the entry's fragment still lists that bookie. Such an
 * add either succeeds or becomes a hint, at the latest when it times out.
 *
 * <p>The number of hints is bounded. At the limit, a new range widens the latest hint of its slot, or else evicts the
 * oldest hint. An add in flight costs one bit here; its bytes are held by the connection, within the bookie's budget.
 * Not thread-safe.
 */
final class MissingCopies implements AppendWindow.MissingCopyListener {
    private static final int HINTS_MAX = 256;

    private final Ensemble ensemble;
    private final Supplier<LedgerMetadata> metadata;
    private final ArrayDeque<RepairHint> hints = new ArrayDeque<>();
    // At most one element per failed or replaced bookie and fragment.
    private final ArrayDeque<InFlightAdds> inFlight = new ArrayDeque<>();
    // Whether the ledger was deleted.
    private boolean deleted;

    /**
     * Creates the tracker.
     *
     * @param metadata supplies the ledger's last committed metadata
     */
    MissingCopies(Ensemble ensemble, Supplier<LedgerMetadata> metadata) {
        this.ensemble = ensemble;
        this.metadata = metadata;
    }

    @Override
    public void missed(long entry, long slots) {
        Fragment fragment = metadata.get().fragmentOf(entry);
        for (int slot = 0; slot < ensemble.size() && !deleted; slot++) {
            if ((slots & 1L << slot) != 0) {
                recordMissing(slot, fragment.bookies().get(slot), entry);
            }
        }
    }

    @Override
    public void stillInFlight(long entry, long slots) {
        Fragment fragment = metadata.get().fragmentOf(entry);
        for (int slot = 0; slot < ensemble.size() && !deleted; slot++) {
            if ((slots & 1L << slot) != 0) {
                track(fragment, slot, ensemble.generation(slot), entry);
            }
        }
    }

    /** Starts tracking an add that is in flight. Entries must be passed in ascending order. */
    private void track(Fragment fragment, int slot, int generation, long entry) {
        InFlightAdds adds = null;
        for (InFlightAdds each : inFlight) {
            if (each.slot == slot && each.generation == generation && each.fragment == fragment.firstEntry()) {
                adds = each;
            }
        }
        if (adds == null) {
            adds = new InFlightAdds(
                    fragment.firstEntry(), slot, generation, fragment.bookies().get(slot), entry, new BitSet());
            inFlight.addLast(adds);
        }
        adds.entries.set(Math.toIntExact(entry - adds.base));
    }

    /** Records the result of an add that the window no longer tracks. */
    void onAddResult(int slot, int generation, long entry, boolean stored) {
        for (Iterator<InFlightAdds> all = inFlight.iterator(); all.hasNext(); ) {
            InFlightAdds adds = all.next();
            long offset = entry - adds.base;
            if (adds.slot == slot && adds.generation == generation && offset >= 0 && offset < adds.entries.length()) {
                if (adds.entries.get((int) offset) && !stored) {
                    recordMissing(slot, adds.bookie, entry);
                }
                adds.entries.clear((int) offset);
                if (adds.entries.isEmpty()) {
                    all.remove();
                }
            }
        }
    }

    /** Returns whether a tracked add to {@code bookie} is in flight. */
    boolean hasInFlight(BookieId bookie) {
        return inFlight.stream().anyMatch(adds -> adds.bookie.equals(bookie));
    }

    /** Returns whether no tracked add is in flight. */
    boolean settled() {
        return inFlight.isEmpty();
    }

    /** Stops waiting for the adds in flight, and records their replicas as missing. */
    void markInFlightMissing() {
        for (InFlightAdds adds : inFlight) {
            adds.entries.stream().forEach(offset -> recordMissing(adds.slot, adds.bookie, adds.base + offset));
        }
        inFlight.clear();
    }

    /** Moves the hints about the entries from {@code first} on, which were confirmed during a seal, to their new fragment. */
    void splitAt(long first) {
        for (RepairHint hint : hints()) {
            if (hint.lastEntry() >= first) {
                hints.remove(hint);
                if (hint.firstEntry() < first) {
                    hints.addLast(
                            new RepairHint(hint.fragment(), hint.slot(), hint.bookie(), hint.firstEntry(), first - 1));
                }
                hints.addLast(new RepairHint(
                        first, hint.slot(), hint.bookie(), Math.max(first, hint.firstEntry()), hint.lastEntry()));
            }
        }
        dropExcessHints();
    }

    /**
     * Records that the new bookies in {@code slots} lack the entries of {@code fragment} up to {@code lastEntry}, which
     * were confirmed while it was being written (R46k). Copies on the replaced bookies do not count.
     */
    void onLateReplacement(Fragment fragment, long slots, long lastEntry) {
        long first = fragment.firstEntry();
        splitAt(first);
        hints.removeIf(hint -> hint.fragment() == first && (slots & 1L << hint.slot()) != 0);
        for (InFlightAdds adds : inFlight) {
            long offset = Math.max(0, first - adds.base);
            if ((slots & 1L << adds.slot) != 0 && offset < adds.entries.length()) {
                adds.entries.clear((int) offset, adds.entries.length());
            }
        }
        inFlight.removeIf(adds -> adds.entries.isEmpty());
        for (int slot = 0; slot < ensemble.size(); slot++) {
            if ((slots & 1L << slot) != 0) {
                hints.addLast(new RepairHint(first, slot, fragment.bookies().get(slot), first, lastEntry));
            }
        }
        dropExcessHints();
    }

    private void dropExcessHints() {
        while (hints.size() > HINTS_MAX) {
            hints.removeFirst();
        }
    }

    /** Discards all state, because the ledger was deleted and needs no repair. */
    void onLedgerDeleted() {
        deleted = true;
        inFlight.clear();
        hints.clear();
    }

    List<RepairHint> hints() {
        return List.copyOf(hints);
    }

    /** Records one missing replica. The entries of a slot must be passed in ascending order. */
    private void recordMissing(int slot, BookieId bookie, long entry) {
        long fragment = metadata.get().fragmentOf(entry).firstEntry();
        RepairHint newest = null;
        for (RepairHint hint : hints) {
            if (hint.fragment() == fragment
                    && hint.slot() == slot
                    && hint.bookie().equals(bookie)) {
                newest = hint;
            }
        }
        boolean full = hints.size() == HINTS_MAX;
        // A slot stores only some entries of a striped ledger, so a range may have gaps of this size.
        int gapMax = ensemble.size();
        if (newest != null && (full || entry <= newest.lastEntry() + gapMax)) {
            hints.remove(newest);
            hints.addLast(new RepairHint(
                    fragment, slot, bookie, Math.min(newest.firstEntry(), entry), Math.max(newest.lastEntry(), entry)));
            return;
        }
        if (full) {
            hints.removeFirst();
        }
        hints.addLast(new RepairHint(fragment, slot, bookie, entry, entry));
    }

    /**
     * The adds in flight for one generation and fragment. Bit {@code i} of {@code entries} stands for entry
     * {@code base + i}.
     */
    private record InFlightAdds(long fragment, int slot, int generation, BookieId bookie, long base, BitSet entries) {}
}
