package io.daybook.admin.bookie;

import io.daybook.admin.bookie.BookKeeperJson.DiskSpace;
import io.daybook.bookie.disk.Layout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The endpoints of {@link BookKeeperApi} that describe a bookie's files and disks. All methods block on the file
 * system.
 */
final class BookKeeperFileApi {
    private final Layout layout;

    BookKeeperFileApi(Layout layout) {
        this.layout = layout;
    }

    /** Reports the oldest file of each journal, which is where a replay starts. */
    Map<String, Object> lastLogMark() {
        Map<String, Object> all = new LinkedHashMap<>();
        for (Path journal : layout.allJournals()) {
            names(journal, name -> Layout.journalNumber(name) >= 0).stream()
                    .findFirst()
                    .ifPresent(oldest -> all.put(
                            "LastLogMark: Journal Id - %d(%s)".formatted(Layout.journalNumber(oldest), oldest),
                            "Pos - 0"));
        }
        return all;
    }

    /**
     * Lists file names.
     *
     * @param type {@code journal}, {@code entrylog} or {@code index}; empty for all three
     */
    Map<String, Object> list(String type) {
        Map<String, Object> all = new LinkedHashMap<>();
        if (type.isEmpty() || type.equals("journal")) {
            all.put("journal files", joined(layout.allJournals(), name -> Layout.journalNumber(name) >= 0));
        }
        if (type.isEmpty() || type.equals("entrylog")) {
            List<Path> logs = layout.allData().stream()
                    .map(data -> new Layout(data, data).entries())
                    .toList();
            all.put("entrylog files", joined(logs, Layout::isEntryLog));
        }
        if (type.isEmpty() || type.equals("index")) {
            all.put("index files", joined(List.of(layout.index()), name -> true));
        }
        if (all.isEmpty()) {
            throw new IllegalArgumentException(
                    "file_type is '%s', but must be journal, entrylog or index".formatted(type));
        }
        return all;
    }

    private static String joined(List<Path> directories, Predicate<String> filter) {
        return String.join(
                "\t",
                directories.stream()
                        .flatMap(directory -> names(directory, filter).stream())
                        .toList());
    }

    private static List<String> names(Path directory, Predicate<String> filter) {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(filter)
                    .sorted()
                    .toList();
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    /** Returns the free and total bytes of the storage disks. A disk with several directories counts once. */
    DiskSpace space() {
        try {
            Set<FileStore> disks = new LinkedHashSet<>();
            for (Path data : layout.allData()) {
                disks.add(Files.getFileStore(data));
            }
            long free = 0;
            long total = 0;
            for (FileStore disk : disks) {
                free += disk.getUsableSpace();
                total += disk.getTotalSpace();
            }
            return new DiskSpace(free, total);
        } catch (IOException unusable) {
            throw new UncheckedIOException(unusable);
        }
    }
}
