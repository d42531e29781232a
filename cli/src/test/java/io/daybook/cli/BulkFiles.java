package io.daybook.cli;

import io.daybook.base.config.DataSize;
import io.daybook.bookie.server.BookieConfig;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Lets tests provoke and recognize bulk files. They are recognized by their header, which
 * docs/internals/formats/journal.md describes and which an adopted entry log keeps.
 */
public final class BulkFiles {
    // "DBJF" in ASCII.
    private static final int MAGIC = 0x44424A46;
    private static final int FLAGS_OFFSET = 36;

    private BulkFiles() {}

    /** Returns a configuration with which a few megabytes count as bulk load and cause several flushes. */
    public static BookieConfig withSmallFiles(BookieConfig config) {
        return config.toBuilder()
                .journal(config.journal().withFileSizeMax(DataSize.mebibytes(1)))
                .storage(config.storage().toBuilder()
                        .writeCache(DataSize.mebibytes(4))
                        .build())
                .build();
    }

    /** Returns the bulk files in a directory of journal files or entry logs, oldest first. The bookie may be running. */
    public static List<Path> in(Path directory) throws IOException {
        List<Path> found = new ArrayList<>();
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.sorted().toList()) {
                if (file.toString().endsWith(".log") && isBulkFile(file)) {
                    found.add(file);
                }
            }
        }
        return found;
    }

    /** Returns whether {@code file} exists and starts with the header of a bulk file. */
    public static boolean isBulkFile(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            ByteBuffer header = ByteBuffer.wrap(in.readNBytes(FLAGS_OFFSET + Integer.BYTES));
            return header.limit() == FLAGS_OFFSET + Integer.BYTES
                    && header.getInt(0) == MAGIC
                    && (header.getInt(FLAGS_OFFSET) & 1) != 0;
        } catch (NoSuchFileException deleted) {
            return false;
        }
    }
}
