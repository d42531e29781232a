package io.daybook.ledger.session;

import io.daybook.base.error.Check;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Replication;
import java.util.List;

/**
 * The bookies of a ledger's last fragment, by slot. Each slot has a <i>generation</i>, a number that changes whenever a
 * bookie takes or retakes the slot. Requests carry the generation, so that responses from an earlier generation can be
 * ignored (R42). Not thread-safe.
 */
public final class Ensemble {
    /** The maximum ensemble size. Sets of slots are stored as bit masks in a long. */
    public static final int SLOTS_MAX = 64;

    private final Replication replication;
    private final BookieId[] members;
    private final int[] generations;
    private int lastGeneration;

    public Ensemble(Replication replication, List<BookieId> members) {
        Check.argument(
                members.size() == replication.ensemble() && members.size() <= SLOTS_MAX,
                "an ensemble of %s bookies does not fit replication %s with at most %s slots",
                members.size(),
                replication,
                SLOTS_MAX);
        this.replication = replication;
        this.members = members.toArray(BookieId[]::new);
        this.generations = new int[this.members.length];
    }

    public int size() {
        return members.length;
    }

    public BookieId member(int slot) {
        return members[slot];
    }

    public int generation(int slot) {
        // Most ensembles never change, so skip the array access in that case.
        return lastGeneration == 0 ? 0 : generations[slot];
    }

    public List<BookieId> members() {
        return List.of(members);
    }

    /** Returns whether {@code bookie} currently holds {@code slot} with the given generation. */
    public boolean serves(int slot, BookieId bookie, int generation) {
        return generation(slot) == generation && members[slot].equals(bookie);
    }

    /** Returns a bit mask of the slots that have a different bookie in {@code next}. */
    public long differing(List<BookieId> next) {
        Check.state(next.size() == members.length, "%s bookies cannot replace %s", next.size(), members.length);
        long differing = 0;
        for (int slot = 0; slot < members.length; slot++) {
            if (!members[slot].equals(next.get(slot))) {
                differing |= 1L << slot;
            }
        }
        return differing;
    }

    /** Replaces the members with {@code next}, and returns a bit mask of the slots that changed. */
    public long install(List<BookieId> next) {
        long replaced = differing(next);
        Check.state(next.stream().distinct().count() == next.size(), "a bookie appears twice in %s", next);
        for (int slot = 0; slot < members.length; slot++) {
            members[slot] = next.get(slot);
        }
        renew(replaced);
        return replaced;
    }

    /** Starts a new generation for each slot in a bit mask. */
    public void renew(long slots) {
        for (int slot = 0; slot < members.length; slot++) {
            if ((slots & 1L << slot) != 0) {
                generations[slot] = ++lastGeneration;
            }
        }
    }

    /**
     * Returns whether every write set still has an ack quorum without the slots in the bit mask {@code failed} (R46).
     */
    public boolean keepsAckQuorum(long failed) {
        return writeSetsWithoutAckQuorum(failed) == 0;
    }

    /** Returns the slots of all write sets that have no ack quorum without the slots {@code failed}, as a bit mask. */
    public long writeSetsWithoutAckQuorum(long failed) {
        long slots = 0;
        for (int start = 0; start < members.length; start++) {
            long writeSet = 0;
            for (int i = 0; i < replication.writeQuorum(); i++) {
                writeSet |= 1L << (start + i) % members.length;
            }
            if (Long.bitCount(writeSet & ~failed) < replication.ackQuorum()) {
                slots |= writeSet;
            }
        }
        return slots;
    }

    @Override
    public String toString() {
        return members().toString();
    }
}
