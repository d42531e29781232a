package io.daybook.bookie.tools;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Detects the data directories of Apache BookKeeper bookies. Like Daybook's directories they contain a cookie, but they
 * have none of Daybook's other files.
 */
public final class BookKeeperDirectories {
    private static final List<String> DAYBOOK_FILES = List.of("current/IDENTITY", "journal.mark", "entries", "index");

    private BookKeeperDirectories() {}

    /** Returns the first of {@code directories} that belongs to a BookKeeper bookie. */
    public static Optional<Path> first(List<Path> directories) {
        return directories.stream()
                .filter(BookKeeperDirectories::isBookKeeperDirectory)
                .findFirst();
    }

    private static boolean isBookKeeperDirectory(Path directory) {
        return Files.exists(directory.resolve("current/VERSION"))
                && DAYBOOK_FILES.stream().noneMatch(name -> Files.exists(directory.resolve(name)));
    }
}
