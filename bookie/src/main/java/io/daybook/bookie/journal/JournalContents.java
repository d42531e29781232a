package io.daybook.bookie.journal;

import io.daybook.base.exec.Loop;
import io.daybook.base.seam.Disk;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.journal.JournalFormat.Mark;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A listing of a journal directory.
 *
 * @param files the numbers of the journal files, in ascending order
 * @param hasMark whether the mark file exists
 * @param mark the mark, at which replay starts, or null if the mark file is missing or damaged
 * @param unfinished the names of temporary files left by a crash
 */
record JournalContents(
        TreeSet<Long> files, boolean hasMark, @Nullable Mark mark, List<String> unfinished) {

    /** Lists the directory and reads the mark. Completes on {@code loop}. */
    static CompletableFuture<JournalContents> read(Disk disk, Path directory, Loop loop) {
        return disk.list(directory, loop).thenCompose(names -> {
            var files = new TreeSet<Long>();
            for (String name : names) {
                long number = Layout.journalNumber(name);
                if (number > 0) {
                    files.add(number);
                }
            }
            List<String> unfinished = names.stream()
                    .filter(name -> name.startsWith("journal") && Layout.isUnfinished(name))
                    .toList();
            String markName = Layout.journalMark(directory).getFileName().toString();
            if (!names.contains(markName)) {
                return CompletableFuture.completedFuture(new JournalContents(files, false, null, unfinished));
            }
            return MarkFile.read(disk, directory, loop)
                    .thenApply(mark -> new JournalContents(files, true, mark, unfinished));
        });
    }

    /** Returns whether the directory has never held a journal. */
    boolean isNew() {
        return files.isEmpty() && !hasMark;
    }

    /** Returns the highest file number that is known to have been used, or 0 if there is none. */
    long highest() {
        // Use the mark's lastFile instead of its position. In a new journal, the position refers to file 1, which may
        // not exist yet.
        long lastFileInMark = mark == null ? 0 : mark.lastFile();
        return files.isEmpty() ? lastFileInMark : Math.max(lastFileInMark, files.last());
    }
}
