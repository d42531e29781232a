package io.daybook.bookie.repair;

/**
 * Limits the copies in flight of one fragment by the size of its entries. The window of the {@link CopyThrottle} is
 * shared by all repairs, so it may be sized for the smaller entries of another ledger.
 *
 * <p>An entry's size is known only once it has been read, so the limit is an estimate: a few large entries after many
 * small ones can exceed it.
 *
 * <p>Thread safety: confined to the loop of its {@link FragmentCopy}.
 */
final class FragmentWindow {
    // With each entry read, a large entry counts this much less, so that it does not slow down the whole fragment.
    private static final double DECAY = 0.95;

    private final long averageBytes;
    // The size of the largest recent entry, or 0 until one has been read.
    private double entryBytes;

    /** Creates a window for a ledger whose entries have this average size, which is 0 if it is unknown. */
    FragmentWindow(long averageBytes) {
        this.averageBytes = averageBytes;
    }

    /** Records the size of an entry that has been read. */
    void onEntryRead(int bytes) {
        entryBytes = Math.max(bytes, entryBytes * DECAY);
    }

    /** Returns the maximum number of copies in flight, which is at least one. */
    int size() {
        return entryBytes == 0
                ? CopyThrottle.INITIAL_WINDOW
                : (int) Math.max(1, CopyThrottle.MAX_BYTES_IN_FLIGHT / Math.max(entryBytes, averageBytes));
    }
}
