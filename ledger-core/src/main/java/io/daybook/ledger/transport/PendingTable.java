package io.daybook.ledger.transport;

import io.daybook.ledger.protocol.Operation;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A hash table of the requests in flight on one connection. It uses open addressing with linear probing, so that an
 * insertion allocates no object.
 */
final class PendingTable {
    private static final int CAPACITY_MIN = 64;

    // The length is a power of two, and the table is at most half full.
    private @Nullable Pending[] slots = new @Nullable Pending[CAPACITY_MIN];
    private int size;

    int size() {
        return size;
    }

    boolean has(long keyA, long keyB, Operation operation) {
        return slots[find(keyA, keyB, operation)] != null;
    }

    /** Adds a request. Its key must not be in use. */
    void put(Pending pending) {
        if (size * 2 >= slots.length) {
            resize(slots.length * 2);
        }
        slots[find(pending.keyA, pending.keyB, pending.operation)] = pending;
        size++;
    }

    /** Removes and returns the request with this key, or returns null if there is none. */
    @Nullable
    Pending remove(long keyA, long keyB, Operation operation) {
        int at = find(keyA, keyB, operation);
        Pending found = slots[at];
        if (found != null) {
            removeAt(at);
        }
        return found;
    }

    /** Removes and returns all requests that match {@code filter}. */
    List<Pending> removeIf(Predicate<Pending> filter) {
        List<Pending> removed = new ArrayList<>();
        for (Pending pending : slots) {
            if (pending != null && filter.test(pending)) {
                removed.add(pending);
            }
        }
        for (Pending pending : removed) {
            remove(pending.keyA, pending.keyB, pending.operation);
        }
        return removed;
    }

    /** Removes and returns all requests. */
    List<Pending> removeAll() {
        List<Pending> removed = new ArrayList<>(size);
        for (Pending pending : slots) {
            if (pending != null) {
                removed.add(pending);
            }
        }
        Arrays.fill(slots, null);
        size = 0;
        return removed;
    }

    /**
     * Returns the earliest deadline among the requests that have not timed out, or {@code fallback} if none is earlier.
     */
    long earliestDeadline(long fallback) {
        long earliest = fallback;
        for (Pending pending : slots) {
            if (pending != null && !pending.abandoned && pending.deadlineNanos - earliest < 0) {
                earliest = pending.deadlineNanos;
            }
        }
        return earliest;
    }

    /** Returns the index of the key, or of the free slot where it would be inserted. */
    private int find(long keyA, long keyB, Operation operation) {
        int mask = slots.length - 1;
        int at = idealIndex(keyA, keyB, mask);
        for (Pending occupant = slots[at]; occupant != null; occupant = slots[at]) {
            if (occupant.keyB == keyB && occupant.keyA == keyA && occupant.operation == operation) {
                return at;
            }
            at = at + 1 & mask;
        }
        return at;
    }

    private static int idealIndex(long keyA, long keyB, int mask) {
        long mixed = (keyA * 0x9E3779B97F4A7C15L + keyB) * 0x9E3779B97F4A7C15L;
        return (int) (mixed >>> 40) & mask;
    }

    /** Clears a slot, and shifts later entries of the probe sequence back so that lookups still find them. */
    private void removeAt(int at) {
        int mask = slots.length - 1;
        int hole = at;
        int next = at + 1 & mask;
        for (Pending occupant = slots[next]; occupant != null; occupant = slots[next]) {
            int idealIndex = idealIndex(occupant.keyA, occupant.keyB, mask);
            if ((next - idealIndex & mask) >= (next - hole & mask)) {
                slots[hole] = occupant;
                hole = next;
            }
            next = next + 1 & mask;
        }
        slots[hole] = null;
        size--;
    }

    private void resize(int capacity) {
        @Nullable Pending[] old = slots;
        slots = new @Nullable Pending[capacity];
        for (Pending pending : old) {
            if (pending != null) {
                slots[find(pending.keyA, pending.keyB, pending.operation)] = pending;
            }
        }
    }
}
