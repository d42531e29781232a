package io.daybook.cli.backup;

import io.daybook.ledger.LedgerId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the bookies hold of one segment's ledger.
 *
 * @param startOffset the offset in the segment's start marker; meaningless if {@code ends} is empty
 * @param ends the entries at which the ledger may have ended, in ascending order: from the last entry that is known to
 *     be acknowledged to the last one without a missing entry before it. Empty if no entry is usable
 * @param defect why acknowledged entries cannot be restored, or null
 */
record FoundSegment(
        LedgerId ledger,
        long seq,
        long epoch,
        long startOffset,
        List<End> ends,
        @Nullable String defect) {
    /**
     * One entry as the last entry of the ledger.
     *
     * @param offset the offset after the entry's records
     * @param length the length of the ledger up to and including the entry
     * @param seals whether the entry seals the stream
     */
    record End(long entry, long offset, long length, boolean seals) {}

    /** Returns whether any bookie has an entry of the ledger. */
    boolean written() {
        return !ends.isEmpty() || defect != null;
    }

    /** Returns the last possible end, or null if no entry is usable. */
    @Nullable
    End lastEnd() {
        return ends.isEmpty() ? null : ends.get(ends.size() - 1);
    }
}
