package io.daybook.ledger.write;

import io.daybook.base.error.Check;
import io.daybook.ledger.Replication;
import io.daybook.ledger.session.SlotBits;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * A writer's entries in flight, in id order without gaps (I10), with the acknowledgements received for each. A slot is
 * a bookie's position in the ensemble. An entry is pending until it is confirmed, and tracked until it is evicted.
 *
 * <p>The window is a ring buffer of arrays, so it allocates no object per entry. After an entry is confirmed, its body
 * is released but its acks are still tracked, so that late acks count. The entry is evicted when its ring position is
 * needed; any slots that have not acknowledged it by then are reported to the {@link MissingCopyListener} (R45). If an
 * add of that entry is still in flight to a healthy slot, the ring grows instead, up to {@value #TRACKED_ENTRIES_MAX}
 * entries.
 *
 * <p>The window owns the bodies of pending entries, and releases each when it is confirmed or dropped. Not thread-safe.
 */
public final class AppendWindow<T> {
    // The ring starts small, so that a writer with few entries in flight keeps reusing the same cache lines.
    private static final int INITIAL_CAPACITY = 4;
    // A ring of this capacity takes about 3 MiB.
    private static final int TRACKED_ENTRIES_MAX = 1 << 16;

    /** The approximate size of an entry beyond its payload. */
    private static final int OVERHEAD_BYTES = 64;

    private final Replication replication;
    private final MissingCopyListener listener;

    // The number of elements per entry in the references array: the body and the waiter. The fields of one entry are
    // adjacent in the arrays, because with a thousand writers on a loop, each additional array access is a cache miss.
    private static final int REFERENCES_PER_ENTRY = 2;
    // Elements per entry in the slotMasks array, at the following three offsets.
    private static final int MASKS_PER_ENTRY = 3;
    // Slots that have acknowledged the entry.
    private static final int ACKS = 0;
    // Slots that responded BUSY and need the entry resent.
    private static final int REFUSALS = 1;
    // Slots that were sent the entry and have not responded.
    private static final int IN_FLIGHT = 2;

    @SlotBits
    private long[] slotMasks = new long[INITIAL_CAPACITY * MASKS_PER_ENTRY];

    private @Nullable Object[] references = new Object[INITIAL_CAPACITY * REFERENCES_PER_ENTRY];
    // The ledger's cumulative payload bytes at each entry.
    private long[] lengths = new long[INITIAL_CAPACITY];
    private int mask = INITIAL_CAPACITY - 1;

    // The lowest entry id that has not been evicted from the ring.
    private long firstTracked;
    // The lowest unconfirmed entry id.
    private long first;
    // The id of the next entry.
    private long next;
    // The total size of the pending bodies.
    private long bytes;

    /** Creates a window whose first entry will be {@code firstEntry}. */
    public AppendWindow(Replication replication, long firstEntry, MissingCopyListener listener) {
        this.replication = replication;
        this.listener = listener;
        this.firstTracked = firstEntry;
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
    long firstTracked() {
        return firstTracked;
    }

    /** Returns the number of entries that the ring can hold before it grows. */
    int capacity() {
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
        push(body, cumulativeLength, waiter, 0);
    }

    /**
     * Adds entry {@link #next()}, and takes ownership of {@code body}.
     *
     * @param failedSlots a bit mask of the slots that get no new entries. The ring does not grow for their adds in
     *     flight, because {@code client.bookie-budget} does not limit how far a failed slot falls behind.
     */
    void push(ByteBuf body, long cumulativeLength, T waiter, long failedSlots) {
        if (next - first > mask) {
            grow();
        }
        if (next - firstTracked > mask) {
            long inFlight = slotsInFlight(firstTracked);
            if ((inFlight & ~failedSlots) != 0 && mask + 1 < TRACKED_ENTRIES_MAX) {
                grow();
            } else {
                evict(firstTracked, inFlight & failedSlots);
            }
        }
        int index = (int) next & mask;
        references[index * REFERENCES_PER_ENTRY] = body;
        references[index * REFERENCES_PER_ENTRY + 1] = waiter;
        slotMasks[index * MASKS_PER_ENTRY + ACKS] = 0;
        slotMasks[index * MASKS_PER_ENTRY + REFUSALS] = 0;
        slotMasks[index * MASKS_PER_ENTRY + IN_FLIGHT] = 0;
        lengths[index] = cumulativeLength;
        bytes += body.readableBytes();
        next++;
    }

    /** Returns the body of a pending entry. The window keeps ownership. */
    public ByteBuf body(long entryId) {
        ByteBuf body = (ByteBuf) references[indexOf(entryId) * REFERENCES_PER_ENTRY];
        Check.state(body != null, "entry %s is not pending", entryId);
        return body;
    }

    /** Returns the ledger's cumulative payload bytes at a tracked entry. */
    public long length(long entryId) {
        return lengths[(int) entryId & mask];
    }

    /** Returns the slots that have acknowledged a tracked entry, as a bit mask. */
    long acks(long entryId) {
        return slotMasks[((int) entryId & mask) * MASKS_PER_ENTRY + ACKS];
    }

    /** Loads an entry's state into the CPU cache. The result is meaningless; see {@link QuorumWriter#prefetch}. */
    long prefetch(long entryId) {
        int index = (int) entryId & mask;
        return lengths[index] + references.length;
    }

    /** Records that a pending entry was sent to {@code slot}. */
    void sent(long entryId, int slot) {
        slotMasks[((int) entryId & mask) * MASKS_PER_ENTRY + IN_FLIGHT] |= 1L << slot;
    }

    /**
     * Estimates the bytes that were sent to {@code slot} and have no response yet, by scanning all tracked entries. If
     * the ring is at its maximum size and even its oldest entries have no response, the true number is unknown, and a
     * huge value is returned.
     */
    long inFlightBytes(int slot) {
        long inFlight = 0;
        for (long entry = next - 1; entry >= firstTracked; entry--) {
            if ((slotMasks[((int) entry & mask) * MASKS_PER_ENTRY + IN_FLIGHT] & 1L << slot) != 0) {
                if (capacity() >= TRACKED_ENTRIES_MAX && entry <= firstTracked + replication.ensemble()) {
                    return Long.MAX_VALUE / 2;
                }
                // The size of the oldest entry is unknown, because it is a difference of two lengths.
                inFlight += (entry > firstTracked ? length(entry) - length(entry - 1) : 0) + OVERHEAD_BYTES;
            }
        }
        return inFlight;
    }

    /** Records that an add to {@code slot} finished without an acknowledgement. */
    void addFailed(long entryId, int slot) {
        if (entryId >= firstTracked && entryId < next) {
            slotMasks[((int) entryId & mask) * MASKS_PER_ENTRY + IN_FLIGHT] &= ~(1L << slot);
        }
    }

    /** Records an acknowledgement, unless the entry has been evicted. */
    public void acknowledge(long entryId, int slot) {
        if (entryId < firstTracked || entryId >= next) {
            return;
        }
        Check.state(replication.holds(slot, entryId), "slot %s is not in the write set of entry %s", slot, entryId);
        int index = ((int) entryId & mask) * MASKS_PER_ENTRY;
        slotMasks[index + ACKS] |= 1L << slot;
        slotMasks[index + REFUSALS] &= ~(1L << slot);
        slotMasks[index + IN_FLIGHT] &= ~(1L << slot);
    }

    /** Discards a slot's acknowledgement of a pending entry, because its bookie was replaced (R46). */
    public void withdraw(long entryId, int slot) {
        int index = indexOf(entryId) * MASKS_PER_ENTRY;
        slotMasks[index + ACKS] &= ~(1L << slot);
        slotMasks[index + REFUSALS] &= ~(1L << slot);
        slotMasks[index + IN_FLIGHT] &= ~(1L << slot);
    }

    /**
     * Discards the acknowledgements of all pending entries from the slots in a bit mask, and calls {@code resend} for
     * each affected slot and entry.
     */
    void withdrawAll(long slots, CopyConsumer resend) {
        for (long entry = first; entry < next; entry++) {
            for (int i = 0; i < replication.writeQuorum(); i++) {
                int slot = replication.slot(entry, i);
                if ((slots & 1L << slot) != 0) {
                    withdraw(entry, slot);
                    resend.accept(slot, entry);
                }
            }
        }
    }

    /** Records that {@code slot} responded BUSY to a pending entry. */
    public void refuse(long entryId, int slot) {
        slotMasks[indexOf(entryId) * MASKS_PER_ENTRY + REFUSALS] |= 1L << slot;
    }

    /** Returns whether {@code slot} responded BUSY to a pending entry, and clears that flag. */
    public boolean takeRefusal(long entryId, int slot) {
        int index = indexOf(entryId) * MASKS_PER_ENTRY + REFUSALS;
        boolean refused = (slotMasks[index] & 1L << slot) != 0;
        slotMasks[index] &= ~(1L << slot);
        return refused;
    }

    /** Returns whether the lowest pending entry has an ack quorum. */
    public boolean headComplete() {
        return first < next
                && Long.bitCount(slotMasks[((int) first & mask) * MASKS_PER_ENTRY + ACKS]) >= replication.ackQuorum();
    }

    /** Removes the lowest pending entry, to confirm or to drop it. Releases its body and returns its waiter. */
    // Only push() stores waiters, so the cast is safe.
    @SuppressWarnings("unchecked")
    public T take() {
        int index = indexOf(first) * REFERENCES_PER_ENTRY;
        ByteBuf body = body(first);
        T waiter = (T) references[index + 1];
        references[index] = null;
        references[index + 1] = null;
        bytes -= body.readableBytes();
        first++;
        body.release();
        return waiter;
    }

    /**
     * Reports to the listener the confirmed entries that the slots in a bit mask have not acknowledged. Marks those
     * replicas as acknowledged, so that they are reported only once.
     */
    void settle(long slots) {
        for (long entry = firstTracked; entry < first; entry++) {
            int index = ((int) entry & mask) * MASKS_PER_ENTRY;
            long missing = missing(entry) & slots;
            report(entry, missing, missing & slotMasks[index + IN_FLIGHT]);
            slotMasks[index + ACKS] |= missing;
            slotMasks[index + IN_FLIGHT] &= ~missing;
        }
    }

    /** Reports missing replicas as {@link #settle} does, but skips those whose add is still in flight. */
    void settleRefused(long slots) {
        for (long entry = firstTracked; entry < first; entry++) {
            int index = ((int) entry & mask) * MASKS_PER_ENTRY;
            long refused = missing(entry) & slots & ~slotMasks[index + IN_FLIGHT];
            report(entry, refused, 0);
            slotMasks[index + ACKS] |= refused;
        }
    }

    private void evict(long entry, long stillInFlight) {
        report(entry, missing(entry), stillInFlight);
        firstTracked++;
    }

    private void report(long entry, long missing, long stillInFlight) {
        if (stillInFlight != 0) {
            listener.stillInFlight(entry, stillInFlight);
        }
        if (missing != stillInFlight) {
            listener.missed(entry, missing & ~stillInFlight);
        }
    }

    private long slotsInFlight(long entry) {
        long inFlight = slotMasks[((int) entry & mask) * MASKS_PER_ENTRY + IN_FLIGHT];
        return inFlight == 0 ? 0 : inFlight & missing(entry);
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

    private int indexOf(long entryId) {
        Check.state(pending(entryId), "entry %s is not pending: %s to %s are", entryId, first, next - 1);
        return (int) entryId & mask;
    }

    private void grow() {
        int old = mask + 1;
        int capacity = Math.multiplyExact(old, 2);
        @Nullable Object[] newReferences = new Object[capacity * REFERENCES_PER_ENTRY];
        long[] newSlotMasks = new long[capacity * MASKS_PER_ENTRY];
        long[] newLengths = new long[capacity];
        for (long entry = firstTracked; entry < next; entry++) {
            int from = (int) entry & mask;
            int to = (int) entry & capacity - 1;
            System.arraycopy(
                    references,
                    from * REFERENCES_PER_ENTRY,
                    newReferences,
                    to * REFERENCES_PER_ENTRY,
                    REFERENCES_PER_ENTRY);
            System.arraycopy(slotMasks, from * MASKS_PER_ENTRY, newSlotMasks, to * MASKS_PER_ENTRY, MASKS_PER_ENTRY);
            newLengths[to] = lengths[from];
        }
        references = newReferences;
        slotMasks = newSlotMasks;
        lengths = newLengths;
        mask = capacity - 1;
    }

    /** Receives one replica, identified by slot and entry. */
    interface CopyConsumer {
        void accept(int slot, long entryId);
    }

    /** Receives confirmed entries that are stored on fewer bookies than the write quorum. */
    public interface MissingCopyListener {

        /** Reports that the slots in a bit mask have not acknowledged a confirmed entry, and never will. */
        void missed(long entryId, long slots);

        /**
         * Reports that the slots in a bit mask still have an add of a confirmed entry in flight. The window no longer
         * tracks those responses.
         */
        default void stillInFlight(long entryId, long slots) {
            missed(entryId, slots);
        }
    }
}
