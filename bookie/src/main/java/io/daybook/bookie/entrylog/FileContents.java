package io.daybook.bookie.entrylog;

import java.util.Comparator;
import java.util.List;

/**
 * The table of contents of one entry log file.
 *
 * @param file the number of the file
 * @param complete false if parts of the file could not be read, so that it may have held more than is listed here
 * @param notes the ledger state stored in the file, sorted by ledger id
 * @param runs the locations of the entries, sorted by ledger id and entry id, without duplicates
 */
public record FileContents(long file, boolean complete, List<LedgerNote> notes, List<EntryRun> runs) {

    private static final Comparator<EntryRun> RUN_ORDER = Comparator.comparingLong(EntryRun::ledgerId)
            .thenComparingLong(run -> run.ids().first());

    public FileContents {
        notes = List.copyOf(notes);
        runs = runs.stream().sorted(RUN_ORDER).toList();
    }

    /**
     * Returns the runs by their position in the file, so that the runs of a block are adjacent. In an adopted file, this
     * order differs from that of {@link #runs}.
     */
    public List<EntryRun> runsInFileOrder() {
        return runs.stream()
                .sorted(Comparator.comparingLong(EntryRun::blockOffset))
                .toList();
    }

    /** Returns the contents of a missing or unreadable file, which are empty and incomplete. */
    public static FileContents lost(long file) {
        return new FileContents(file, false, List.of(), List.of());
    }
}
