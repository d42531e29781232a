package io.daybook.bookie.tools;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Tells the data folders of BookKeeper's own bookies: they say whose they are, as ours do, and hold nothing of ours. */
public final class BookKeeperDirectories {
    private static final List<String> OURS = List.of("current/IDENTITY", "journal.mark", "entries", "index");

    private BookKeeperDirectories() {}

    /** The first of {@code directories} that is one. */
    public static Optional<Path> first(List<Path> directories) {
        return directories.stream().filter(BookKeeperDirectories::isOne).findFirst();
    }

    private static boolean isOne(Path directory) {
        return Files.exists(directory.resolve("current/VERSION"))
                && OURS.stream().noneMatch(name -> Files.exists(directory.resolve(name)));
    }
}
