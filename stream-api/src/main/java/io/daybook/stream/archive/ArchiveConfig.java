package io.daybook.stream.archive;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.config.DataSize;
import io.daybook.base.objects.ObjectStores;
import io.daybook.base.seam.ObjectStore;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * How a process uses the archive. The location is in the metadata of the namespace.
 *
 * @param memory the budget for downloads and cached blocks, of which at most an eighth of the heap is used
 * @param credentials the file with the store's credentials, or null for its default sources
 */
public record ArchiveConfig(DataSize memory, @Nullable Path credentials, ObjectStore.Opener stores) {
    public static final ArchiveConfig DEFAULT =
            new ArchiveConfig(DataSize.mebibytes(128), null, ObjectStores.INSTALLED);

    private static final int HEAP_DIVISOR = 8;

    /** Reads the section {@code client.archive}. */
    public static ArchiveConfig from(ConfigSection section) {
        DataSize memory = section.size("memory", DEFAULT.memory, DataSize.mebibytes(8), DataSize.gibibytes(64));
        Path none = Path.of("");
        Path credentials = section.path("credentials-file", none);
        return new ArchiveConfig(memory, credentials.equals(none) ? null : credentials, DEFAULT.stores);
    }

    public ArchiveConfig withMemory(DataSize next) {
        return new ArchiveConfig(next, credentials, stores);
    }

    public ArchiveConfig withStores(ObjectStore.Opener next) {
        return new ArchiveConfig(memory, credentials, next);
    }

    /** Returns the effective budget. */
    public long memoryBytes() {
        return Math.min(memory.bytes(), Runtime.getRuntime().maxMemory() / HEAP_DIVISOR);
    }
}
