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
 * Which bookies of the last fragment have been fenced, the last entry that each has shown, and the highest confirmed id they knew: the fence step
 * of a recovery (R48). Counts only; belongs to one attempt.
 */
final class FenceQuorum {
    private final Replication replication;
    private final Fragment snapshot;
    private final long[] copyIds; // last entry per slot, −1 if none
    private final long[] copyLengths;
    private long best = -1;
    private int largest; // bytes of a copy

    @SlotBits
    private long answered; // failures included

    @SlotBits
    private long fenced;

    FenceQuorum(Replication replication, Fragment snapshot) {
        this.replication = replication;
        this.snapshot = snapshot;
        this.copyIds = new long[replication.ensemble()];
        this.copyLengths = new long[replication.ensemble()];
        Arrays.fill(copyIds, -1);
    }

    /** The fragment whose bookies are fenced. */
    Fragment snapshot() {
        return snapshot;
    }

    BookieId bookie(int slot) {
        return snapshot.bookies().get(slot);
    }

    /** Counts the answer of a slot that has not answered before. Borrows {@code copy}, its last entry, which is there with POSITIVE only. */
    void count(int slot, Evidence evidence, @Nullable ByteBuf copy) {
        answered |= 1L << slot;
        if (evidence == Evidence.POSITIVE || evidence == Evidence.NEGATIVE) {
            fenced |= 1L << slot;
        }
        if (copy != null) {
            best = Math.max(best, EntryHeader.lastAddConfirmed(copy));
            copyIds[slot] = EntryHeader.entryId(copy);
            copyLengths[slot] = EntryHeader.length(copy);
            largest = Math.max(largest, copy.readableBytes());
        }
    }

    boolean answered(int slot) {
        return (answered & 1L << slot) != 0;
    }

    boolean allAnswered() {
        return Long.bitCount(answered) == replication.ensemble();
    }

    /** Whether no ack quorum can be formed any more without a fenced slot (R12). */
    boolean covers() {
        return replication.covers(fenced);
    }

    /** Highest confirmed id of a valid copy, −1 if none. */
    long best() {
        return best;
    }

    /** The last entry that {@code slot} has shown, −1 if none. */
    long shown(int slot) {
        return copyIds[slot];
    }

    /** The last entry that any slot has shown, −1 if none. */
    long lastShown() {
        return Arrays.stream(copyIds).max().orElse(-1);
    }

    /** Bytes of the largest copy shown, 0 if none. */
    int largest() {
        return largest;
    }

    /** Cumulative length of {@code entry} if it was among the copies, else −1. */
    long lengthOf(long entry) {
        for (int slot = 0; slot < copyIds.length; slot++) {
            if (copyIds[slot] == entry && entry >= 0) {
                return copyLengths[slot];
            }
        }
        return -1;
    }

    /** Slots as {@code 0 fenced, 1 unknown, 2 silent}. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        for (int slot = 0; slot < copyIds.length; slot++) {
            String state = (fenced & 1L << slot) != 0 ? " fenced" : answered(slot) ? " unknown" : " silent";
            text.append(slot == 0 ? "" : ", ").append(slot).append(state);
        }
        return text.toString();
    }
}
