package io.daybook.bookie.index;

import io.daybook.bookie.entrylog.EntryRun;
import java.util.List;

/**
 * The part of an entry log file that one read fetches: consecutive blocks with entries of one ledger.
 *
 * @param runs one or more runs, in consecutive blocks; adopted runs may have gaps between them
 * @param firstEntry the lowest entry id that may be served from this range; lower ones may have a newer copy elsewhere
 * @param lastEntry the highest entry id that may be served from this range, for the same reason
 */
public record ReadRange(List<EntryRun> runs, long firstEntry, long lastEntry) {

    public ReadRange {
        runs = List.copyOf(runs);
    }

    /** Returns the number of the file. */
    public long file() {
        return runs.get(0).file();
    }

    /** Returns the file offset of the first block. */
    public long offset() {
        return runs.get(0).blockOffset();
    }

    /** Returns the total length of the blocks in bytes. */
    public int length() {
        return Math.toIntExact(runs.getLast().blockEnd() - offset());
    }
}
