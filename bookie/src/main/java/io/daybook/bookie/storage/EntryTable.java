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
    private boolean replaced;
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

    /** Returns whether {@link #put} has been called more than once for any id. */
    final boolean hasReplacedEntry() {
        return replaced;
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
        long[] pairs = cells(leaf);
        int at = search(pairs, count(leaf), id);
        return at >= 0 ? pairs[at * 2 + 1] : -1;
    }

    /** Sets the location of an entry, which must not be negative. */
    final void put(long id, long location) {
        if (id > last()) {
            if (count == LEAF_IDS) {
                insertLeaf(fullCount, new Leaf(cells, count));
                cells = new long[LEAF_IDS_MIN * 2];
                count = 0;
            } else if (count * 2 == cells.length) {
                cells = Arrays.copyOf(cells, count * 4);
            }
            cells[count * 2] = id;
            cells[count * 2 + 1] = location;
            count++;
            size++;
        } else {
            putOutOfOrder(leafFor(id), id, location);
        }
    }

    private void putOutOfOrder(int leaf, long id, long location) {
        long[] pairs = cells(leaf);
        int pairCount = count(leaf);
        int at = search(pairs, pairCount, id);
        if (at >= 0) {
            replaced = true;
            pairs[at * 2 + 1] = location;
            return;
        }
        if (pairCount == LEAF_IDS) {
            int half = pairCount / 2;
            insertLeaf(leaf, new Leaf(Arrays.copyOf(pairs, half * 2), half));
            set(leaf + 1, Arrays.copyOfRange(pairs, half * 2, pairCount * 2), pairCount - half);
            putOutOfOrder(leafFor(id), id, location);
            return;
        }
        int index = -at - 1;
        long[] grown =
                pairs.length >= pairCount * 2 + 2 ? pairs : Arrays.copyOf(pairs, Math.min(LEAF_IDS, pairCount * 2) * 2);
        System.arraycopy(pairs, index * 2, grown, index * 2 + 2, (pairCount - index) * 2);
        grown[index * 2] = id;
        grown[index * 2 + 1] = location;
        set(leaf, grown, pairCount + 1);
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
    final class Cursor {
        private int leaf;
        private long[] pairs = cells(0);
        private int pairCount = count(0);
        private int at = -1;

        boolean next() {
            if (++at == pairCount && leaf < fullCount) {
                leaf++;
                pairs = cells(leaf);
                pairCount = count(leaf);
                at = 0;
            }
            return at < pairCount;
        }

        long id() {
            return pairs[at * 2];
        }

        long location() {
            return pairs[at * 2 + 1];
        }

        /**
         * Returns the location of the entry that is {@code entries} positions ahead, or -1 if that is beyond this leaf.
         */
        long locationAhead(int entries) {
            int ahead = at + entries;
            return ahead < pairCount ? pairs[ahead * 2 + 1] : -1;
        }
    }

    private long[] cells(int leaf) {
        return leaf == fullCount ? cells : full[leaf].cells;
    }

    private int count(int leaf) {
        return leaf == fullCount ? count : full[leaf].count;
    }

    private void set(int leaf, long[] pairs, int pairCount) {
        if (leaf == fullCount) {
            cells = pairs;
            count = pairCount;
        } else {
            full[leaf] = new Leaf(pairs, pairCount);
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
    private static int search(long[] pairs, int pairCount, long id) {
        int low = 0;
        int high = pairCount - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            long middleId = pairs[middle * 2];
            if (middleId < id) {
                low = middle + 1;
            } else if (middleId > id) {
                high = middle - 1;
            } else {
                return middle;
            }
        }
        return -low - 1;
    }
}
