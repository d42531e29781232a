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
    private long unmergeable; // so many were left when merging did not pay
    private int taken; // in this round
    private long newest; // file when the first was taken

    /** Begins a round, in which nothing else is to be done about the files {@code alive}. */
    void begin(List<ListedFile> alive) {
        List<ListedFile> small = alive.stream()
                .filter(SmallFiles::isSmall)
                .sorted(Comparator.comparingLong(ListedFile::size))
                .toList();
        stop();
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
        if (taken == 0) {
            newest = listed.get(listed.size() - 1).number();
        }
        long made = listed.stream()
                .filter(file -> file.number() > newest && isSmall(file))
                .count();
        // the first flush may have been due anyway
        if (2 * (made - 1) > taken) {
            unmergeable = waiting.size() + made;
            stop();
            return null;
        }
        taken++;
        return waiting.remove();
    }

    /** Offers no further file in this round. */
    void stop() {
        waiting.clear();
        taken = 0;
    }

    private static boolean isSmall(ListedFile file) {
        return file.size() < SIZE_MAX;
    }
}
