package io.daybook.bookie.tools;

import io.daybook.base.config.DataSize;
import io.daybook.bookie.entrylog.FileContents;
import io.daybook.bookie.index.EntryIndex;
import io.daybook.bookie.index.StoppedIndex;
import io.daybook.bookie.tools.EntryLogFiles.EntryFile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The result of comparing a stopped bookie's index with one that is rebuilt from its entry logs.
 *
 * <p>{@code daybook bookie inspect index} prints the nested records, so their component names are JSON fields.
 *
 * @param ledgers the selected ledger, or else the ledgers for which the two indexes differ
 */
public record IndexInspection(Summary summary, List<LedgerComparison> ledgers) {
    private static final DataSize INDEX_MEMORY = DataSize.mebibytes(64);
    private static final int INDEX_OPEN_FILES = 64;

    public enum State {
        EQUAL,
        /** The index is correct, but lacks the newest entry logs. The bookie adds them at its next start. */
        BEHIND,
        DIFFERENT
    }

    /** The overall result. {@code files} counts the entry logs in the index, and {@code listedFiles} those in use. */
    public record Summary(State state, int files, int listedFiles, int ledgers, long entries) {}

    public record LedgerComparison(long ledger, int entriesInIndex, int entriesInFiles) {}

    /**
     * Rebuilds the index in {@code scratch}, and compares it with the bookie's index.
     *
     * @param scratch an empty directory, which the caller deletes afterwards
     * @param ledger the only ledger to compare, or null for all
     * @throws io.daybook.bookie.BookieException.Damaged if the bookie's index cannot be read
     */
    public static IndexInspection run(StoppedBookie bookie, Path scratch, @Nullable Long ledger) {
        EntryLogFiles files = EntryLogFiles.of(bookie);
        try (StoppedIndex existing = StoppedIndex.open(bookie.config().layout().index());
                EntryIndex rebuilt = EntryIndex.rocks(scratch, INDEX_MEMORY, INDEX_OPEN_FILES)) {
            return compare(files, existing, rebuilt, ledger);
        }
    }

    private static IndexInspection compare(
            EntryLogFiles files, StoppedIndex existing, EntryIndex rebuilt, @Nullable Long selectedLedger) {
        long[] indexedFiles = existing.index().files();
        List<EntryFile> listed = files.inUse();
        // The index must cover a prefix of the entry logs in use. Only that prefix is rebuilt.
        List<EntryFile> prefix = listed.subList(0, Math.min(indexedFiles.length, listed.size()));
        boolean consistent = Arrays.equals(
                indexedFiles, prefix.stream().mapToLong(EntryFile::number).toArray());
        TreeSet<Long> ledgers = new TreeSet<>(existing.ledgers());
        for (EntryFile file : prefix) {
            FileContents contents = files.contents(file);
            rebuilt.publish(contents);
            contents.runs().forEach(run -> ledgers.add(run.ledgerId()));
        }

        List<LedgerComparison> reported = new ArrayList<>();
        long entries = 0;
        for (long ledger : ledgers) {
            if (selectedLedger != null && selectedLedger != ledger) {
                continue;
            }
            long[] indexed = existing.index().entries(ledger);
            long[] stored = rebuilt.entries(ledger);
            entries += indexed.length;
            boolean equal = Arrays.equals(indexed, stored)
                    && Objects.equals(existing.index().ledger(ledger), rebuilt.ledger(ledger));
            if (!equal || selectedLedger != null) {
                reported.add(new LedgerComparison(ledger, indexed.length, stored.length));
            }
            consistent &= equal;
        }
        State state = !consistent ? State.DIFFERENT : indexedFiles.length < listed.size() ? State.BEHIND : State.EQUAL;
        return new IndexInspection(
                new Summary(state, indexedFiles.length, listed.size(), ledgers.size(), entries), reported);
    }

    public boolean healthy() {
        return summary.state() != State.DIFFERENT;
    }
}
