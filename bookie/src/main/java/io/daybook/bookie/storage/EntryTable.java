package io.daybook.bookie.storage;

import java.util.Arrays;

/**
 * A sorted map from entry id to location in a write cache, for one ledger. It is stored in leaves of primitive arrays.
 * An entry that arrives in order is appended to the last leaf, and any other entry shifts the contents of at most one
 * leaf.
 *
 * <p>With thousands of active ledgers, the table is rarely in the CPU cache. To minimize cache misses, each id is
 * stored next to its location, and the last leaf is held directly in fields.
 *
 * <p>Thread safety: modified by one loop. Once its write cache is frozen, any loop may read it.
 */
class EntryTable {
    /** The heap memory used per entry. */
    static final int BYTES_PER_ENTRY = 16;

    private static final int LEAF_IDS = 512;
    private static final int LEAF_IDS_MIN = 4;
    private static final Leaf[] NO_LEAVES = {};

    // The last leaf, as pairs of id and location.
    private long[] cells = new long[LEAF_IDS_MIN * 2];
    // The number of entries in the last leaf.
    private int count;
    private int size;
    private int fullCount;
    // All leaves before the last one.
    private Leaf[] full = NO_LEAVES;

    /** One or more pairs of id and location, sorted by id. */
    private record Leaf(long[] cells, int count) {
        long first() {
            return cells[0];
        }
    }

    final int size() {
        return size;
    }

    /** Returns the highest id, or -1 if the table is empty. */
    final long last() {
        return count == 0 ? -1 : cells[count * 2 - 2];
    }

    /**
     * Returns the id just before the first stored id that is at least {@code id}, or {@link Long#MAX_VALUE} if there is
     * no such id.
     */
    final long gapEnd(long id) {
        if (id > last()) {
            return Long.MAX_VALUE;
        }
        int leaf = leafFor(id);
        int at = search(cells(leaf), count(leaf), id);
        int next = at >= 0 ? at : -at - 1;
        return (next < count(leaf) ? cells(leaf)[next * 2] : cells(leaf + 1)[0]) - 1;
    }

    /** Returns the location of an entry, or -1 if it is not in the table. */
    final long find(long id) {
        int leaf = leafFor(id);
        long[] in = cells(leaf);
        int at = search(in, count(leaf), id);
        return at >= 0 ? in[at * 2 + 1] : -1;
    }

    /** Sets the location of an entry, which must not be negative. */
    final void put(long id, long place) {
        if (id > last()) {
            if (count == LEAF_IDS) {
                insertLeaf(fullCount, new Leaf(cells, count));
                cells = new long[LEAF_IDS_MIN * 2];
                count = 0;
            } else if (count * 2 == cells.length) {
                cells = Arrays.copyOf(cells, count * 4);
            }
            cells[count * 2] = id;
            cells[count * 2 + 1] = place;
            count++;
            size++;
        } else {
            putAmong(leafFor(id), id, place);
        }
    }

    private void putAmong(int leaf, long id, long place) {
        long[] in = cells(leaf);
        int number = count(leaf);
        int at = search(in, number, id);
        if (at >= 0) {
            in[at * 2 + 1] = place;
            return;
        }
        if (number == LEAF_IDS) {
            int half = number / 2;
            insertLeaf(leaf, new Leaf(Arrays.copyOf(in, half * 2), half));
            set(leaf + 1, Arrays.copyOfRange(in, half * 2, number * 2), number - half);
            putAmong(leafFor(id), id, place);
            return;
        }
        int index = -at - 1;
        long[] grown = in.length >= number * 2 + 2 ? in : Arrays.copyOf(in, Math.min(LEAF_IDS, number * 2) * 2);
        System.arraycopy(in, index * 2, grown, index * 2 + 2, (number - index) * 2);
        grown[index * 2] = id;
        grown[index * 2 + 1] = place;
        set(leaf, grown, number + 1);
        size++;
    }

    /** Removes all entries. */
    final void clear() {
        cells = new long[LEAF_IDS_MIN * 2];
        count = 0;
        size = 0;
        full = NO_LEAVES;
        fullCount = 0;
    }

    /** Iterates over the entries of a frozen table in ascending order. */
    final class Walk {
        private int leaf;
        private long[] in = cells(0);
        private int number = count(0);
        private int at = -1;

        boolean next() {
            if (++at == number && leaf < fullCount) {
                leaf++;
                in = cells(leaf);
                number = count(leaf);
                at = 0;
            }
            return at < number;
        }

        long id() {
            return in[at * 2];
        }

        long place() {
            return in[at * 2 + 1];
        }

        /**
         * Returns the location of the entry that is {@code entries} positions ahead, or -1 if that is beyond this leaf.
         */
        long placeAhead(int entries) {
            int ahead = at + entries;
            return ahead < number ? in[ahead * 2 + 1] : -1;
        }
    }

    private long[] cells(int leaf) {
        return leaf == fullCount ? cells : full[leaf].cells;
    }

    private int count(int leaf) {
        return leaf == fullCount ? count : full[leaf].count;
    }

    private void set(int leaf, long[] in, int number) {
        if (leaf == fullCount) {
            cells = in;
            count = number;
        } else {
            full[leaf] = new Leaf(in, number);
        }
    }

    private void insertLeaf(int at, Leaf leaf) {
        if (fullCount == full.length) {
            full = Arrays.copyOf(full, Math.max(4, fullCount * 2));
        }
        System.arraycopy(full, at, full, at + 1, fullCount - at);
        full[at] = leaf;
        fullCount++;
    }

    /** Returns the index of the last leaf whose first id is at most {@code id}, or 0 if there is none. */
    private int leafFor(long id) {
        if (count > 0 && cells[0] <= id) {
            // The common case: entries are added and read at the end of the ledger.
            return fullCount;
        }
        int low = 0;
        int high = fullCount == 0 ? 0 : fullCount - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (full[middle].first() <= id) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** Finds an id by binary search. The result has the same meaning as that of {@code Arrays.binarySearch}. */
    private static int search(long[] in, int number, long id) {
        int low = 0;
        int high = number - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            long there = in[middle * 2];
            if (there < id) {
                low = middle + 1;
            } else if (there > id) {
                high = middle - 1;
            } else {
                return middle;
            }
        }
        return -low - 1;
    }
}
