package io.daybook.bookie.journal;

import java.nio.file.Path;
import java.util.List;

/**
 * A finished journal file that was written under bulk load. The journal never writes to it again and never recycles
 * it, so a flush can adopt the file as an entry log instead of writing its entries a second time.
 *
 * @param path the file, which exists until the journal is released beyond it
 * @param end the offset at which the last group ends; the bytes from here on may be overwritten
 * @param mask the checksum mask of the file's records
 * @param runs the runs that were appended since the write caches were last rotated, in the order of the file
 */
public record BulkFile(Path path, long end, int mask, List<JournalRun> runs) {
    public BulkFile {
        runs = List.copyOf(runs);
    }
}
