package io.daybook.ledger;

/**
 * A range of confirmed entries for which one bookie may lack its replicas. Some entries in the range may be fully
 * replicated.
 *
 * @param fragment the first entry id of the fragment
 * @param slot the bookie's position in the fragment's ensemble
 * @param bookie the bookie that should have the replicas
 * @param firstEntry the id of the first entry
 * @param lastEntry the id of the last entry, inclusive
 */
public record RepairHint(long fragment, int slot, BookieId bookie, long firstEntry, long lastEntry) {

    /**
     * Returns whether this hint applies to a fragment: their entry ranges overlap, and the fragment has the same bookie
     * in the hint's slot. Ranges are compared because a repair may have split the original fragment.
     *
     * @param of the fragment
     * @param last the id of the fragment's last entry
     */
    public boolean concerns(Fragment of, long last) {
        return firstEntry <= last
                && lastEntry >= of.firstEntry()
                && slot < of.bookies().size()
                && of.bookies().get(slot).equals(bookie);
    }
}
