package io.daybook.bookie.storage;

import io.daybook.bookie.entrylog.ListedFile;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Selects the small entry logs that a round of compaction merges, smallest first.
 *
 * <p>Merging continues only while it at least halves the number of small files. That is not guaranteed, because a new
 * file holds only what was copied between two flushes, which is little if the write cache or the ledgers are small.
 * Belongs to the flush loop.
 */
final class SmallFiles {
    private static final long SMALL_FILE_BYTES = 16 << 20;
    private static final int MERGE_THRESHOLD_FILES = 16;

    private final ArrayDeque<ListedFile> candidates = new ArrayDeque<>();
    // The number of small files that remained when merging last proved ineffective.
    private int unmergeable;
    // The newest file number at the previous call of next, or -1 at the start of a round.
    private long newest;
    // The number of files selected since a flush last created a small file.
    private int selected;

    /** Starts a round. {@code liveFiles} are the files that compaction has not selected for their dead data. */
    void begin(List<ListedFile> liveFiles) {
        List<ListedFile> small = liveFiles.stream()
                .filter(SmallFiles::isSmall)
                .sorted(Comparator.comparingLong(ListedFile::size))
                .toList();
        stop();
        newest = -1;
        // Allow for one new small file, because the first flush may have been due anyway.
        selected = 2;
        unmergeable = Math.min(unmergeable, small.size());
        if (small.size() >= unmergeable + MERGE_THRESHOLD_FILES) {
            candidates.addAll(small);
        }
    }

    /** Returns the next file to merge, or null. {@code listed} are all current files in ascending order. */
    @Nullable
    ListedFile next(List<ListedFile> listed) {
        if (candidates.isEmpty()) {
            return null;
        }
        long created = newest < 0
                ? 0
                : listed.stream()
                        .filter(file -> file.number() > newest && isSmall(file))
                        .count();
        if (2 * created > selected) {
            // The next round lowers this to the actual number of small files.
            unmergeable = Integer.MAX_VALUE;
            stop();
            return null;
        }
        newest = listed.get(listed.size() - 1).number();
        selected = created > 0 ? 1 : selected + 1;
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
