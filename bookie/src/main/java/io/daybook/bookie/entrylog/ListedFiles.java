package io.daybook.bookie.entrylog;

import io.daybook.base.exec.Loop;
import io.daybook.base.seam.Disk;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * A read-only view of the entry log manifest of a stopped bookie, for offline tools. Unlike opening an
 * {@link EntryLog}, reading this view changes nothing on disk.
 *
 * @param copies how many of the two manifest copies are readable
 * @param suspect whether files may have been lost without a record of what they contained
 * @param files the files that must exist, sorted by number
 */
public record ListedFiles(int copies, boolean suspect, List<ListedFile> files) {
    public ListedFiles {
        files = List.copyOf(files);
    }

    /** Reads the manifest from {@code directories}. Must be called on {@code loop}, and completes on it. */
    public static CompletionStage<ListedFiles> read(List<Path> directories, Disk disk, Loop loop) {
        return ManifestCopies.read(directories, disk, loop).thenApply(copies -> {
            Manifest newest = ManifestCopies.newest(copies);
            return newest == null
                    ? new ListedFiles(0, true, List.of())
                    : new ListedFiles(Math.min(2, copies.size()), newest.suspect(), newest.files());
        });
    }
}
