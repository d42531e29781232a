package io.daybook.bookie.entrylog;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.DiskFile;
import io.daybook.bookie.disk.DurableFiles;
import io.netty.buffer.Unpooled;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Locates and reads the two copies of the entry log manifest. Copy 0 is in the first directory, and copy 1 is in the
 * last writable directory. After a disk failure a stale copy may exist elsewhere, so all directories are searched.
 */
final class ManifestCopies {
    private static final Logger LOG = LoggerFactory.getLogger(ManifestCopies.class);
    private static final int COPIES = 2;

    private ManifestCopies() {}

    static Path path(Path directory, int copy) {
        return directory.resolve("entries.manifest-" + copy);
    }

    /** Returns the copy with the highest sequence number, or null if there is none. The first copy wins a tie. */
    static @Nullable Manifest newest(Map<Path, Manifest> copies) {
        Manifest newest = null;
        for (Manifest copy : copies.values()) {
            if (newest == null || copy.sequence() > newest.sequence()) {
                newest = copy;
            }
        }
        return newest;
    }

    /**
     * Reads all valid copies. Fails if a copy exists but cannot be opened, because it may be intact and the newest.
     * Must be called on {@code loop}, and completes on it.
     */
    static CompletionStage<Map<Path, Manifest>> read(List<Path> directories, Disk disk, Loop loop) {
        Map<Path, Manifest> copies = new LinkedHashMap<>();
        CompletionStage<Map<Path, Manifest>> all = loop.completed(copies);
        for (Path directory : directories) {
            for (int copy = 0; copy < COPIES; copy++) {
                Path path = path(directory, copy);
                all = all.thenCompose(before -> read(path, disk, loop)).thenApply(found -> {
                    if (found != null) {
                        copies.put(path, found);
                    }
                    return copies;
                });
            }
        }
        return all;
    }

    private static CompletionStage<@Nullable Manifest> read(Path path, Disk disk, Loop loop) {
        return disk.open(path, Disk.Access.READ, loop)
                .handle((file, failure) -> file != null ? read(path, file, loop) : unopened(failure))
                .thenCompose(same -> same);
    }

    private static CompletionStage<@Nullable Manifest> unopened(Throwable failure) {
        Throwable cause = Futures.cause(failure);
        return cause instanceof NoSuchFileException
                ? CompletableFuture.<@Nullable Manifest>completedStage(null)
                : CompletableFuture.<@Nullable Manifest>failedStage(cause);
    }

    private static CompletionStage<@Nullable Manifest> read(Path path, DiskFile file, Loop loop) {
        Promise<@Nullable Manifest> content = DurableFiles.with(
                loop.completed(file),
                open -> open.size().thenCompose(size -> {
                    var bytes = Unpooled.buffer(Math.toIntExact(size));
                    return open.read(0, Math.toIntExact(size), bytes).thenApply(count -> Manifest.decode(bytes));
                }));
        return content.handle((read, failure) -> {
            if (read == null) {
                LOG.error("manifest {} is damaged; using the other copy", path, failure);
            }
            return read;
        });
    }
}
