package io.daybook.bookie.entrylog;

import io.daybook.base.exec.Loop;
import io.daybook.base.seam.Disk;
import io.daybook.bookie.disk.Layout;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps obsolete entry logs for reuse by flushes and as bulk files of a journal, because overwriting blocks is faster than
 * allocating them. It keeps at most as many files as were recently asked for, so under a light load it keeps none.
 *
 * <p>Thread safety: confined to the flush loop, except for {@link #take}, {@link #bytes} and {@link #onSpaceChecked}.
 */
public final class SpareFiles {
    private static final Logger log = LoggerFactory.getLogger(SpareFiles.class);

    // For how long a request counts as demand. This is the default interval of garbage collection.
    private static final long DEMAND_NANOS = TimeUnit.MINUTES.toNanos(10);
    // All files are deleted after this time without a request.
    private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(1);

    // The files take at most this fraction of the free space.
    private static final int FREE_SPACE_DIVISOR = 4;
    // A file below this fraction of the maximum size is not worth keeping.
    private static final int FILE_SIZE_DIVISOR = 256;

    private record Spare(Path path, long bytes) {}

    private final Path directory;
    private final Disk disk;
    private final Loop loop;
    // Oldest first. The thread that removes a file owns it.
    private final Queue<Spare> spares = new ConcurrentLinkedQueue<>();
    private final ArrayDeque<Long> requestNanos = new ArrayDeque<>();
    private long bytesMin;
    private volatile long bytesMax;

    SpareFiles(Path directory, Disk disk, Loop loop) {
        this.directory = directory;
        this.disk = disk;
        this.loop = loop;
    }

    /**
     * Returns a file that the caller must rename or delete, or null if there is none. May be called from any loop.
     *
     * @param fileBytesMax the size at which an entry log is closed
     */
    public @Nullable Path take(long fileBytesMax) {
        loop.execute(() -> {
            bytesMin = fileBytesMax / FILE_SIZE_DIVISOR;
            forgetOldRequests();
            requestNanos.add(loop.clock().nanos());
        });
        Spare spare = spares.poll();
        return spare == null ? null : spare.path();
    }

    /** Returns the total size of the files. */
    public long bytes() {
        return spares.stream().mapToLong(Spare::bytes).sum();
    }

    /** Keeps or deletes a file that the manifest no longer lists. */
    CompletionStage<Void> recycleOrDelete(Path path, long number, long bytes) {
        forgetOldRequests();
        if (spares.size() >= requestNanos.size() || bytes < bytesMin || bytes > bytesMax) {
            return disk.delete(path, loop);
        }
        Spare spare = new Spare(Layout.spareEntryLog(directory, number), bytes);
        // A journal that has not been released, or an operator's backup, may have another link to the same data.
        return disk.hasSingleName(path, loop)
                .thenCompose(single -> single
                        ? disk.rename(path, spare.path(), loop).thenApply(renamed -> true)
                        : loop.completed(false))
                .exceptionally(failure -> {
                    log.debug("cannot keep {} for reuse", path, failure);
                    return false;
                })
                .thenCompose(kept -> {
                    if (!kept) {
                        return disk.delete(path, loop);
                    }
                    spares.add(spare);
                    return deleteExcess();
                });
    }

    /** Deletes all files, and keeps no more until one is asked for again. Never fails. */
    public CompletionStage<Void> clear() {
        requestNanos.clear();
        return deleteExcess();
    }

    private void forgetOldRequests() {
        long now = loop.clock().nanos();
        while (!requestNanos.isEmpty()
                && (now - requestNanos.getFirst() > DEMAND_NANOS || now - requestNanos.getLast() > IDLE_NANOS)) {
            requestNanos.remove();
        }
    }

    /** Applies the limits. Must be called periodically with the free space that the bookie does not need to be writable. */
    public void onSpaceChecked(long surplusBytes) {
        bytesMax = surplusBytes / FREE_SPACE_DIVISOR;
        if (!spares.isEmpty()) {
            loop.execute(() -> {
                forgetOldRequests();
                deleteExcess();
            });
        }
    }

    private CompletionStage<Void> deleteExcess() {
        CompletionStage<Void> done = loop.completed(null);
        long bytes = 0;
        for (Spare spare : spares) {
            if (!requestNanos.isEmpty() && bytes + spare.bytes() <= bytesMax) {
                bytes += spare.bytes();
            } else if (spares.remove(spare)) {
                done = done.thenCompose(before -> disk.delete(spare.path(), loop))
                        .exceptionally(failure -> {
                            log.warn(
                                    "cannot delete obsolete file {}; the next start tries again",
                                    spare.path(),
                                    failure);
                            return null;
                        });
            }
        }
        return done;
    }
}
