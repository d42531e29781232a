package io.daybook.bookie.disk;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.DiskFile;
import io.netty.buffer.ByteBuf;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates directories and replaces small files atomically and durably, so that a power failure can neither undo the
 * change nor leave it half done (R34). Must be used only on its loop.
 */
public final class DurableFiles {
    private static final Logger log = LoggerFactory.getLogger(DurableFiles.class);

    private final Disk disk;
    private final Loop loop;
    // The directories that this object has created, innermost first.
    private final Deque<Path> created = new ArrayDeque<>();

    public DurableFiles(Disk disk, Loop loop) {
        this.disk = disk;
        this.loop = loop;
    }

    /**
     * Runs {@code reuse}, which turns {@code spare} into the file {@code path}. If that fails, deletes both, and runs {@code create}.
     */
    public <T> CompletableFuture<T> reuseOrCreate(
            @Nullable Path spare,
            Path path,
            Function<Path, CompletionStage<T>> reuse,
            Supplier<CompletionStage<T>> create) {
        if (spare == null) {
            return create.get().toCompletableFuture();
        }
        return reuse.apply(spare).toCompletableFuture().exceptionallyCompose(failure -> {
            log.warn(
                    "cannot reuse {}, so a new file is created: {}",
                    spare,
                    Futures.cause(failure).toString());
            return deleteIfExists(disk, spare, loop)
                    .thenCompose(deleted -> deleteIfExists(disk, path, loop))
                    .thenCompose(deleted -> create.get());
        });
    }

    /**
     * Creates {@code directory} and any missing parents. Each new directory is made durable before anything is created
     * in it.
     */
    public CompletionStage<Void> createDirectories(Path directory) {
        Path absolute = directory.toAbsolutePath().normalize();
        Path parent = absolute.getParent();
        Path name = absolute.getFileName();
        if (parent == null || name == null) {
            // The root directory always exists.
            return loop.completed(null);
        }
        return disk.list(parent, loop).thenCompose(names -> {
            if (names.contains(name.toString())) {
                return loop.completed(null);
            }
            return createDirectories(parent)
                    .thenCompose(parentCreated -> disk.createDirectories(absolute, loop))
                    .thenCompose(done -> {
                        created.push(absolute);
                        return disk.syncDirectory(parent, loop);
                    });
        });
    }

    /**
     * Deletes the directories that {@link #createDirectories} created, if they are still empty. Failures are ignored.
     */
    public CompletionStage<Void> deleteCreatedDirectories() {
        if (created.isEmpty()) {
            return loop.completed(null);
        }
        return disk.delete(created.pop(), loop)
                .handle((done, inUse) -> inUse)
                .thenCompose(inUse -> deleteCreatedDirectories());
    }

    /**
     * Writes {@code content} to the temporary file {@code temporary}, which must not exist, and renames it to
     * {@code file}, replacing any existing file. If the write or sync fails, the temporary file is deleted.
     */
    public Promise<Void> replace(Path file, Path temporary, ByteBuf content) {
        return with(
                        disk.create(temporary, Disk.Access.READ_WRITE, loop),
                        open -> open.write(0, content).thenCompose(written -> open.sync()))
                .handle((synced, failure) -> failure == null
                        ? loop.<Void>completed(null)
                        : disk.delete(temporary, loop)
                                .handle((deleted, ignored) -> Futures.cause(failure))
                                .thenCompose(CompletableFuture::<Void>failedFuture))
                .thenCompose(same -> same)
                .thenCompose(synced -> disk.rename(temporary, file, loop))
                .thenCompose(renamed -> disk.syncDirectory(
                        Objects.requireNonNull(file.toAbsolutePath().getParent()), loop));
    }

    /** Applies {@code work} to the file once it is open, and then closes the file, even if the work failed. */
    public static <T extends @Nullable Object> Promise<T> with(
            Promise<DiskFile> opening, Function<DiskFile, ? extends CompletionStage<T>> work) {
        return opening.thenCompose(file -> {
            CompletionStage<T> done = work.apply(file);
            return done.handle((value, failure) -> file.close().thenCompose(closed -> done))
                    .thenCompose(same -> same);
        });
    }

    /** Deletes a file unless it is already gone. The directory is not synced. */
    public static CompletableFuture<Void> deleteIfExists(Disk disk, Path path, Loop loop) {
        return disk.delete(path, loop)
                .exceptionallyCompose(failure -> Futures.cause(failure) instanceof NoSuchFileException
                        ? CompletableFuture.completedFuture(null)
                        : CompletableFuture.failedFuture(failure));
    }
}
