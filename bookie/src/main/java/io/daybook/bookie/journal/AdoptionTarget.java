package io.daybook.bookie.journal;

import java.nio.file.Path;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The store that can adopt a journal's bulk files as entry logs.
 *
 * @param directory the directory of the entry logs; bulk files are used only if they can be hard-linked into it
 * @param fileBytesMax the size at which an entry log is closed
 * @param spares returns an obsolete file in {@code directory} that the caller may overwrite, or null; called on any loop
 * @param onDiskFull makes the store delete those files, because the journal lacks space; called on any loop
 */
public record AdoptionTarget(Path directory, long fileBytesMax, Supplier<@Nullable Path> spares, Runnable onDiskFull) {
    /** Creates a target that has no files to reuse. */
    public AdoptionTarget(Path directory, long fileBytesMax) {
        this(directory, fileBytesMax, () -> null, () -> {});
    }
}
