package io.daybook.bookie.storage;

import io.daybook.bookie.entrylog.ListedFile;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the small entry-log files that a round of compaction merges: the smallest first, as long as that at least halves their number. It may not, since a
 * new file has only what was copied between two flushes: little, where the write cache or the ledgers are small. Belongs to the flush loop.
 */
final class SmallFiles {
    private static final long SIZE_MAX = 16 << 20;
    private static final int WORTH_MERGING = 16;

    private final ArrayDeque<ListedFile> waiting = new ArrayDeque<>();
    private int unmergeable; // so many were left when merging did not pay
    private long newest; // file at the last look; −1 before the first of a round
    private int taken; // since a small file was made

    /** Begins a round, in which nothing else is to be done about the files {@code alive}. */
    void begin(List<ListedFile> alive) {
        List<ListedFile> small = alive.stream()
                .filter(SmallFiles::isSmall)
                .sorted(Comparator.comparingLong(ListedFile::size))
                .toList();
        stop();
        newest = -1;
        taken = 2; // the first flush may be due anyway
        unmergeable = Math.min(unmergeable, small.size());
        if (small.size() >= unmergeable + WORTH_MERGING) {
            waiting.addAll(small);
        }
    }

    /** The next file to empty, or null; {@code listed} are all that there are now, ascending. */
    @Nullable
    ListedFile next(List<ListedFile> listed) {
        if (waiting.isEmpty()) {
            return null;
        }
        long made = newest < 0
                ? 0
                : listed.stream()
                        .filter(file -> file.number() > newest && isSmall(file))
                        .count();
        if (2 * made > taken) {
            unmergeable = Integer.MAX_VALUE; // the next round counts them
            stop();
            return null;
        }
        newest = listed.get(listed.size() - 1).number();
        taken = made > 0 ? 1 : taken + 1;
        return waiting.remove();
    }

    /** Offers no further file in this round. */
    void stop() {
        waiting.clear();
    }

    private static boolean isSmall(ListedFile file) {
        return file.size() < SIZE_MAX;
    }
}
