package io.daybook.ledger.write;

import io.daybook.base.error.Check;
import io.daybook.ledger.Replication;
import io.daybook.ledger.session.SlotBits;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * A writer's entries in flight, in id order without gaps (I10), with the acknowledgements received for each.
 *
 * <p>The window is a ring buffer of arrays, so it allocates no object per entry. After an entry is confirmed, its body
 * is released but its acks are still tracked, so that late acks count. The entry is evicted when its ring position is
 * needed; any slots that have not acknowledged it by then are reported to the {@link MissingCopyListener} (R45). If an
 * add of that entry is still in flight, the ring grows instead, up to {@value #TRACKED_ENTRIES_MAX} entries.
 *
 * <p>The window owns the bodies of pending entries, and releases each when it is confirmed or dropped. Not thread-safe.
 */
public final class AppendWindow<T> {
    private static final int PLACES_MIN = 256;
    // A ring of this capacity takes about 3 MiB.
    private static final int PLACES_REMEMBERED_MAX = 1 << 16;

    /** The approximate size of an entry beyond its payload. */
    private static final int OVERHEAD_BYTES = 64;

    private final Replication replication;
    private final Laggards laggards;

    // The fields of one entry are adjacent in the arrays, because with a thousand writers on a loop, each additional
    // array access is a cache miss.
    // Elements per entry in the references array: the body and the waiter.
    private static final int HELD = 2;
    // Elements per entry in the slotMasks array, at the following three offsets.
    private static final int ANSWERS = 3;
    // Slots that have acknowledged the entry.
    private static final int ACKS = 0;
    // Slots that responded BUSY and need the entry resent.
    private static final int REFUSALS = 1;
    // Slots that were sent the entry and have not responded.
    private static final int OPEN = 2;

    @SlotBits
    private long[] answers = new long[PLACES_MIN * ANSWERS];

    private @Nullable Object[] held = new Object[PLACES_MIN * HELD];
    // The ledger's cumulative payload bytes at each entry.
    private long[] lengths = new long[PLACES_MIN];
    private int mask = PLACES_MIN - 1;

    // The lowest entry id that has not been evicted from the ring.
    private long remembered;
    // The lowest unconfirmed entry id.
    private long first;
    // The id of the next entry.
    private long next;
    // The total size of the pending bodies.
    private long bytes;

    /** Creates a window whose first entry will be {@code firstEntry}. */
    public AppendWindow(Replication replication, long firstEntry, Laggards laggards) {
        this.replication = replication;
        this.laggards = laggards;
        this.remembered = firstEntry;
        this.first = firstEntry;
        this.next = firstEntry;
    }

    /** Returns the lowest unconfirmed entry id, which equals {@link #next} if no entry is pending. */
    public long first() {
        return first;
    }

    /** Returns the id of the next entry. */
    public long next() {
        return next;
    }

    public int size() {
        return (int) (next - first);
    }

    /** Returns the lowest entry id whose acknowledgements are still tracked. */
    long remembered() {
        return remembered;
    }

    /** Returns the number of entries that the ring can hold before it grows. */
    int places() {
        return mask + 1;
    }

    /** Returns the total size of the pending bodies. */
    long bytes() {
        return bytes;
    }

    public boolean pending(long entryId) {
        return entryId >= first && entryId < next;
    }

    /** Adds entry {@link #next()}, and takes ownership of {@code body}. */
    public void push(ByteBuf body, long cumulativeLength, T waiter) {
        if (next - first > mask) {
            grow();
        }
        if (next - remembered > mask) {
            if (openLate(remembered) != 0 && mask + 1 < PLACES_REMEMBERED_MAX) {
                grow();
            } else {
                forget(remembered);
            }
        }
        int at = (int) next & mask;
        held[at * HELD] = body;
        held[at * HELD + 1] = waiter;
        answers[at * ANSWERS + ACKS] = 0;
        answers[at * ANSWERS + REFUSALS] = 0;
        answers[at * ANSWERS + OPEN] = 0;
        lengths[at] = cumulativeLength;
        bytes += body.readableBytes();
        next++;
    }

    /** Returns the body of a pending entry. The window keeps ownership. */
    public ByteBuf body(long entryId) {
        ByteBuf body = (ByteBuf) held[place(entryId) * HELD];
        Check.state(body != null, "entry %s is not pending", entryId);
        return body;
    }

    /** Returns the ledger's cumulative payload bytes at a tracked entry. */
    public long length(long entryId) {
        return lengths[(int) entryId & mask];
    }

    /** Returns the slots that have acknowledged a tracked entry, as a bit mask. */
    long acks(long entryId) {
        return answers[((int) entryId & mask) * ANSWERS + ACKS];
    }

    /** Records that a pending entry was sent to {@code slot}. */
    void sent(long entryId, int slot) {
        answers[((int) entryId & mask) * ANSWERS + OPEN] |= 1L << slot;
    }

    /**
     * Estimates the bytes that were sent to {@code slot} and have no response yet, by scanning all tracked entries.
     * Returns a huge value if the backlog reaches back to the oldest entries of a full ring.
     */
    long openBytes(int slot) {
        long open = 0;
        for (long entry = next - 1; entry > remembered; entry--) {
            if ((answers[((int) entry & mask) * ANSWERS + OPEN] & 1L << slot) != 0) {
                if (places() >= PLACES_REMEMBERED_MAX && entry <= remembered + replication.ensemble()) {
                    return Long.MAX_VALUE / 2;
                }
                open += length(entry) - length(entry - 1) + OVERHEAD_BYTES;
            }
        }
        return open;
    }

    /** Records that an add to {@code slot} finished without an acknowledgement. */
    void ended(long entryId, int slot) {
        if (entryId >= remembered && entryId < next) {
            answers[((int) entryId & mask) * ANSWERS + OPEN] &= ~(1L << slot);
        }
    }

    /** Records an acknowledgement, unless the entry has been evicted. */
    public void acknowledge(long entryId, int slot) {
        if (entryId < remembered || entryId >= next) {
            return;
        }
        Check.state(replication.holds(slot, entryId), "slot %s is not in the write set of entry %s", slot, entryId);
        int at = ((int) entryId & mask) * ANSWERS;
        answers[at + ACKS] |= 1L << slot;
        answers[at + REFUSALS] &= ~(1L << slot);
        answers[at + OPEN] &= ~(1L << slot);
    }

    /** Discards a slot's acknowledgement of a pending entry, because its bookie was replaced (R46). */
    public void withdraw(long entryId, int slot) {
        int at = place(entryId) * ANSWERS;
        answers[at + ACKS] &= ~(1L << slot);
        answers[at + REFUSALS] &= ~(1L << slot);
        answers[at + OPEN] &= ~(1L << slot);
    }

    /**
     * Discards the acknowledgements of all pending entries from the slots in a bit mask, and calls {@code resend} for
     * each affected slot and entry.
     */
    void withdrawAll(long slots, Copies again) {
        for (long entry = first; entry < next; entry++) {
            for (int i = 0; i < replication.writeQuorum(); i++) {
                int slot = replication.slot(entry, i);
                if ((slots & 1L << slot) != 0) {
                    withdraw(entry, slot);
                    again.accept(slot, entry);
                }
            }
        }
    }

    /** Records that {@code slot} responded BUSY to a pending entry. */
    public void refuse(long entryId, int slot) {
        answers[place(entryId) * ANSWERS + REFUSALS] |= 1L << slot;
    }

    /** Returns whether {@code slot} responded BUSY to a pending entry, and clears that flag. */
    public boolean takeRefusal(long entryId, int slot) {
        int at = place(entryId) * ANSWERS + REFUSALS;
        boolean refused = (answers[at] & 1L << slot) != 0;
        answers[at] &= ~(1L << slot);
        return refused;
    }

    /** Returns whether the lowest pending entry has an ack quorum. */
    public boolean headComplete() {
        return first < next && Long.bitCount(answers[((int) first & mask) * ANSWERS + ACKS]) >= replication.ackQuorum();
    }

    /** Removes the lowest pending entry, to confirm or to drop it. Releases its body and returns its waiter. */
    // Only push() stores waiters, so the cast is safe.
    @SuppressWarnings("unchecked")
    public T take() {
        int at = place(first) * HELD;
        ByteBuf body = body(first);
        T waiter = (T) held[at + 1];
        held[at] = null;
        held[at + 1] = null;
        bytes -= body.readableBytes();
        first++;
        body.release();
        return waiter;
    }

    /**
     * Reports the confirmed entries that the slots in a bit mask have not acknowledged, and stops tracking those
     * replicas.
     */
    void settle(long slots) {
        for (long entry = remembered; entry < first; entry++) {
            int at = ((int) entry & mask) * ANSWERS;
            long missing = missing(entry) & slots;
            long late = missing & answers[at + OPEN];
            if (late != 0) {
                laggards.late(entry, late);
            }
            if (missing != late) {
                laggards.missed(entry, missing & ~late);
            }
            answers[at + ACKS] |= missing;
            answers[at + OPEN] &= ~missing;
        }
    }

    private void forget(long entry) {
        long missing = missing(entry);
        if (missing != 0) {
            laggards.missed(entry, missing);
        }
        remembered++;
    }

    private long openLate(long entry) {
        long open = answers[((int) entry & mask) * ANSWERS + OPEN];
        return open == 0 ? 0 : open & missing(entry);
    }

    private long missing(long entry) {
        long acked = acks(entry);
        if (Long.bitCount(acked) == replication.writeQuorum()) {
            return 0;
        }
        long missing = 0;
        for (int i = 0; i < replication.writeQuorum(); i++) {
            missing |= 1L << replication.slot(entry, i);
        }
        return missing & ~acked;
    }

    private int place(long entryId) {
        Check.state(pending(entryId), "entry %s is not pending: %s to %s are", entryId, first, next - 1);
        return (int) entryId & mask;
    }

    private void grow() {
        int old = mask + 1;
        int places = Math.multiplyExact(old, 2);
        @Nullable Object[] newHeld = new Object[places * HELD];
        long[] newAnswers = new long[places * ANSWERS];
        long[] newLengths = new long[places];
        for (long entry = remembered; entry < next; entry++) {
            int from = (int) entry & mask;
            int to = (int) entry & places - 1;
            System.arraycopy(held, from * HELD, newHeld, to * HELD, HELD);
            System.arraycopy(answers, from * ANSWERS, newAnswers, to * ANSWERS, ANSWERS);
            newLengths[to] = lengths[from];
        }
        held = newHeld;
        answers = newAnswers;
        lengths = newLengths;
        mask = places - 1;
    }

    /** Receives one replica, identified by slot and entry. */
    interface Copies {
        void accept(int slot, long entryId);
    }

    /** Receives confirmed entries that are stored on fewer bookies than the write quorum. */
    public interface Laggards {

        /** Reports that the slots in a bit mask have not acknowledged a confirmed entry, and never will. */
        void missed(long entryId, long slots);

        /**
         * Reports that the slots in a bit mask still have an add of a confirmed entry in flight. The window no longer
         * tracks those responses.
         */
        default void late(long entryId, long slots) {
            missed(entryId, slots);
        }
    }
}
