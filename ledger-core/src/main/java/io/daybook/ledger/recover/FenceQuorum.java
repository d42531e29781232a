package io.daybook.ledger.recover;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.Replication;
import io.daybook.ledger.digest.EntryHeader;
import io.daybook.ledger.session.SlotBits;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Tallies the responses of a recovery's fence step (R48): which bookies of the last fragment are fenced, the last entry
 * that each returned, and the highest LAC in those entries. One instance serves one recovery attempt.
 */
final class FenceQuorum {
    private final Replication replication;
    private final Fragment snapshot;
    // The id and the cumulative ledger length of the last entry that each slot returned. The id is -1 if the slot
    // returned no entry.
    private final long[] copyIds;
    private final long[] copyLengths;
    private long highestLac = -1;
    // The size of the largest returned entry, in bytes.
    private int largestEntryBytes;

    @SlotBits
    // The slots that have responded or failed.
    private long responded;

    @SlotBits
    private long fenced;

    FenceQuorum(Replication replication, Fragment snapshot) {
        this.replication = replication;
        this.snapshot = snapshot;
        this.copyIds = new long[replication.ensemble()];
        this.copyLengths = new long[replication.ensemble()];
        Arrays.fill(copyIds, -1);
    }

    /** Returns the fragment whose bookies are being fenced. */
    Fragment snapshot() {
        return snapshot;
    }

    BookieId bookie(int slot) {
        return snapshot.bookies().get(slot);
    }

    /**
     * Records the first response of a slot.
     *
     * @param copy the bookie's last entry, which is borrowed; null unless the evidence is POSITIVE
     */
    void count(int slot, Evidence evidence, @Nullable ByteBuf copy) {
        responded |= 1L << slot;
        if (evidence == Evidence.POSITIVE || evidence == Evidence.NEGATIVE) {
            fenced |= 1L << slot;
        }
        if (copy != null) {
            highestLac = Math.max(highestLac, EntryHeader.lastAddConfirmed(copy));
            copyIds[slot] = EntryHeader.entryId(copy);
            copyLengths[slot] = EntryHeader.length(copy);
            largestEntryBytes = Math.max(largestEntryBytes, copy.readableBytes());
        }
    }

    boolean responded(int slot) {
        return (responded & 1L << slot) != 0;
    }

    boolean allResponded() {
        return Long.bitCount(responded) == replication.ensemble();
    }

    /**
     * Returns whether every possible ack quorum includes a fenced slot, so that the old writer cannot confirm more
     * entries (R12).
     */
    boolean covers() {
        return replication.covers(fenced);
    }

    /** Returns the highest LAC in any valid returned entry, or -1 if there is none. */
    long highestLac() {
        return highestLac;
    }

    /** Returns the id of the last entry that {@code slot} returned, or -1 if there is none. */
    long lastEntryOf(int slot) {
        return copyIds[slot];
    }

    /** Returns the highest entry id that any slot returned, or -1 if there is none. */
    long highestEntry() {
        return Arrays.stream(copyIds).max().orElse(-1);
    }

    /** Returns the size of the largest returned entry in bytes, or 0 if there is none. */
    int largestEntryBytes() {
        return largestEntryBytes;
    }

    /** Returns the ledger's cumulative length at {@code entry}, or -1 if no slot returned that entry. */
    long lengthOf(long entry) {
        for (int slot = 0; slot < copyIds.length; slot++) {
            if (copyIds[slot] == entry && entry >= 0) {
                return copyLengths[slot];
            }
        }
        return -1;
    }

    /** Describes the slots, for example {@code 0 fenced, 1 unknown, 2 silent}. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        for (int slot = 0; slot < copyIds.length; slot++) {
            String state = (fenced & 1L << slot) != 0 ? " fenced" : responded(slot) ? " unknown" : " silent";
            text.append(slot == 0 ? "" : ", ").append(slot).append(state);
        }
        return text.toString();
    }
}
