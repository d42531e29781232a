package io.daybook.bookie.storage;

import io.daybook.bookie.entrylog.ListedFile;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Selects the small entry logs that a round of compaction merges, smallest first.
 *
 * <p>Merging can be ineffective. A new file holds only the data that was copied between two flushes, so it is small
 * again if the write cache or the ledgers are small. Merging therefore continues only while it replaces at least two
 * small files with one. Confined to the flush loop.
 */
final class SmallFiles {
    private static final long SMALL_FILE_BYTES = 16 << 20;
    private static final int MERGE_THRESHOLD_FILES = 16;

    private final ArrayDeque<ListedFile> candidates = new ArrayDeque<>();
    // The number of small files that remained when merging last proved ineffective.
    private int unmergeableCount;
    // The number of the newest file when next() was last called, or -1 at the start of a round.
    private long newestFile;
    // The number of files selected since a flush last created a small file.
    private int selectedCount;

    /** Starts a round. {@code liveFiles} are the files that compaction has not selected for their dead data. */
    void begin(List<ListedFile> liveFiles) {
        List<ListedFile> small = liveFiles.stream()
                .filter(SmallFiles::isSmall)
                .sorted(Comparator.comparingLong(ListedFile::size))
                .toList();
        stop();
        newestFile = -1;
        // Starting at 2 tolerates one new small file, because the first flush of the round may be unrelated to merging.
        selectedCount = 2;
        unmergeableCount = Math.min(unmergeableCount, small.size());
        if (small.size() >= unmergeableCount + MERGE_THRESHOLD_FILES) {
            candidates.addAll(small);
        }
    }

    /** Returns the next file to merge, or null. {@code listed} are all current files in ascending order. */
    @Nullable
    ListedFile next(List<ListedFile> listed) {
        if (candidates.isEmpty()) {
            return null;
        }
        long created = newestFile < 0
                ? 0
                : listed.stream()
                        .filter(file -> file.number() > newestFile && isSmall(file))
                        .count();
        if (2 * created > selectedCount) {
            // The next round lowers this to the actual number of small files.
            unmergeableCount = Integer.MAX_VALUE;
            stop();
            return null;
        }
        newestFile = listed.getLast().number();
        selectedCount = created > 0 ? 1 : selectedCount + 1;
        return candidates.remove();
    }

    /** Selects no more files in this round. */
    void stop() {
        candidates.clear();
    }

    private static boolean isSmall(ListedFile file) {
        return file.size() < SMALL_FILE_BYTES;
    }
}
