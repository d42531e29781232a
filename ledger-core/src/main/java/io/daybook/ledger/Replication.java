package io.daybook.ledger;

/**
 * A ledger's ensemble size and quorums, which are fixed at creation. Entries are striped round-robin over the positions
 * of the ensemble, which are called <i>slots</i>. The slots that store an entry are its <i>write set</i>.
 *
 * @param ensemble the number of bookies in each fragment
 * @param writeQuorum the number of bookies to which each entry is sent
 * @param ackQuorum the number of bookies that must store an entry before it is acknowledged
 */
public record Replication(int ensemble, int writeQuorum, int ackQuorum) {

    /** An ensemble of 3, a write quorum of 3 and an ack quorum of 2. */
    public static final Replication DEFAULT = new Replication(3, 3, 2);

    public Replication {
        if (ackQuorum < 1 || ackQuorum > writeQuorum || writeQuorum > ensemble) {
            throw new IllegalArgumentException(
                    "replication %d/%d/%d must satisfy ensemble >= write quorum >= ack quorum >= 1"
                            .formatted(ensemble, writeQuorum, ackQuorum));
        }
    }

    /**
     * Returns the slot that stores one replica of an entry.
     *
     * @param entryId the id of the entry
     * @param i the index of the replica, from 0 to {@code writeQuorum - 1}
     */
    public int slot(long entryId, int i) {
        return (int) Math.floorMod(entryId + i, (long) ensemble);
    }

    /** Returns whether {@code slot} is in the write set of {@code entryId}. */
    public boolean holds(int slot, long entryId) {
        return Math.floorMod(slot - entryId, (long) ensemble) < writeQuorum;
    }

    /**
     * Returns how many entries from {@code first} (inclusive) to {@code end} (exclusive) have a replica in
     * {@code slot}.
     */
    public long held(int slot, long first, long end) {
        // In each full round of the ensemble, every slot stores writeQuorum entries.
        long rounds = Math.max(0, end - first) / ensemble;
        long held = rounds * writeQuorum;
        for (long entry = first + rounds * ensemble; entry < end; entry++) {
            held += holds(slot, entry) ? 1 : 0;
        }
        return held;
    }

    /**
     * Returns whether a set of slots intersects every possible ack quorum. This is true if each write set has fewer
     * than {@code ackQuorum} slots that are not in {@code covered}.
     *
     * @param covered the slots, as a bit mask
     */
    public boolean covers(long covered) {
        for (int start = 0; start < ensemble; start++) {
            int outside = 0;
            for (int i = 0; i < writeQuorum; i++) {
                if ((covered & 1L << (start + i) % ensemble) == 0) {
                    outside++;
                }
            }
            if (outside >= ackQuorum) {
                return false;
            }
        }
        return true;
    }

    /**
     * Returns how many bookies of a write set must definitely lack an entry to prove that it was never acknowledged.
     */
    public int absenceQuorum() {
        return writeQuorum - ackQuorum + 1;
    }

    /** Returns the form {@code ensemble/writeQuorum/ackQuorum}, such as {@code 3/3/2}. */
    @Override
    public String toString() {
        return ensemble + "/" + writeQuorum + "/" + ackQuorum;
    }

    /**
     * Parses the form {@code ensemble/writeQuorum/ackQuorum}, such as {@code 3/3/2}.
     *
     * @throws IllegalArgumentException if the text is malformed or the numbers are not a valid replication
     */
    public static Replication parse(String text) {
        String[] parts = text.split("/", -1);
        if (parts.length == 3) {
            try {
                return new Replication(
                        Integer.parseInt(parts[0]), Integer.parseInt(parts[1]), Integer.parseInt(parts[2]));
            } catch (NumberFormatException notNumbers) {
                // Reported by the exception below.
            }
        }
        throw new IllegalArgumentException("'" + text + "' is not ensemble/write quorum/ack quorum, such as 3/3/2");
    }
}
