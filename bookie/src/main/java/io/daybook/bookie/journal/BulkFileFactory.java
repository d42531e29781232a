package io.daybook.bookie.journal;

import static io.daybook.bookie.journal.JournalFormat.BLOCK;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.Disk.Access;
import io.daybook.base.seam.DiskFile;
import io.daybook.base.seam.DiskFullException;
import io.daybook.bookie.disk.DurableFiles;
import io.daybook.bookie.disk.Layout;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the empty bulk files of one journal. A bulk file is sparse: it has its final size from the start, so that
 * replay can detect truncation, but its blocks are not written in advance. If the store has an obsolete entry
 * log, its blocks are reused. As in any recycled file, the old content is invalid under the new file number.
 *
 * <p>Thread safety: confined to the loop that prepares journal files.
 */
final class BulkFileFactory {
    private static final Logger log = LoggerFactory.getLogger(BulkFileFactory.class);

    private final JournalConfig config;
    private final Disk disk;
    private final Loop loop;
    private final int salt;
    private final long capacity;

    // Null if the store cannot adopt this journal's files.
    private @Nullable AdoptionTarget target;
    private boolean linkTested;

    BulkFileFactory(JournalConfig config, @Nullable AdoptionTarget target, Disk disk, Loop loop, int salt) {
        this.config = config;
        this.target = target;
        this.disk = disk;
        this.loop = loop;
        this.salt = salt;
        long bytes = Math.min(config.fileSizeMax().bytes(), target == null ? Long.MAX_VALUE : target.fileBytesMax());
        this.capacity = Math.max(bytes / BLOCK, 4) * BLOCK;
    }

    /** Returns the size of a bulk file in bytes. */
    long capacity() {
        return capacity;
    }

    /** Completes with whether a bulk file could be adopted, and would take at most a quarter of the free space. */
    CompletableFuture<Boolean> isAvailable() {
        AdoptionTarget store = target;
        if (store == null) {
            return loop.completed(false);
        }
        return disk.space(config.directory(), loop)
                .thenCompose(space -> space.usable() < 4 * capacity
                        ? loop.completed(false)
                        : linkTested ? loop.completed(true) : testLink(store.directory()));
    }

    /** Tests whether journal files can be hard-linked into {@code directory}, which fails for a separate device. */
    private CompletableFuture<Boolean> testLink(Path directory) {
        Path probe = Layout.linkProbe(directory, salt);
        return disk.link(Layout.journalMark(config.directory()), probe, loop)
                .thenCompose(linked -> disk.delete(probe, loop))
                .handle((deleted, failure) -> {
                    linkTested = failure == null;
                    if (linkTested) {
                        log.info(
                                "journal {} is under bulk load; such data is written only once, because its files can become entry logs",
                                config.directory());
                    } else if (!(Futures.cause(failure) instanceof DiskFullException)) {
                        target = null;
                        log.info(
                                "bulk data in journal {} is copied to the entry logs like all other data, because files cannot be hard-linked into {}; this is expected for a separate journal device: {}",
                                config.directory(),
                                directory,
                                Futures.cause(failure).getMessage());
                    }
                    return linkTested;
                });
    }

    /** Creates a sparse file without a header, and completes with true, or with false if the disk is full. */
    CompletableFuture<Boolean> create(Path path) {
        AdoptionTarget store = Objects.requireNonNull(target);
        return new DurableFiles(disk, loop)
                .reuseOrCreate(store.spares().get(), path, spare -> reuse(store, spare, path), () -> createNew(path));
    }

    private CompletableFuture<Boolean> reuse(AdoptionTarget store, Path spare, Path path) {
        return disk.rename(spare, path, loop)
                .thenCompose(moved -> disk.syncDirectory(store.directory(), loop))
                .thenCompose(synced ->
                        DurableFiles.with(disk.open(path, Access.READ_WRITE, loop), file -> file.truncate(capacity)))
                .thenCompose(truncated -> initialize(disk.open(path, Access.READ_WRITE, loop)));
    }

    private CompletableFuture<Boolean> initialize(Promise<DiskFile> opening) {
        // Writing the first block allocates the space for the header.
        return DurableFiles.with(
                        opening,
                        file -> writeZeros(file, 0)
                                .thenCompose(first -> writeZeros(file, capacity - BLOCK))
                                .thenCompose(last -> file.sync()))
                .thenApply(created -> true);
    }

    private CompletableFuture<Boolean> createNew(Path path) {
        return initialize(disk.create(path, Access.READ_WRITE, loop))
                .exceptionallyCompose(failure -> Futures.cause(failure) instanceof DiskFullException
                        ? DurableFiles.deleteIfExists(disk, path, loop).thenApply(deleted -> false)
                        : CompletableFuture.failedFuture(failure));
    }

    private static CompletableFuture<Void> writeZeros(DiskFile file, long position) {
        return file.write(position, Unpooled.wrappedBuffer(new byte[BLOCK]));
    }
}
