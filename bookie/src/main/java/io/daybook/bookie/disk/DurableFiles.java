package io.daybook.bookie.disk;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.DiskFile;
import io.netty.buffer.ByteBuf;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Makes directories and small files that a power failure neither takes away again nor leaves in part (R34). Belongs to its loop. */
public final class DurableFiles {
    private final Disk disk;
    private final Loop loop;
    private final Deque<Path> made = new ArrayDeque<>(); // directories, the innermost first

    public DurableFiles(Disk disk, Loop loop) {
        this.disk = disk;
        this.loop = loop;
    }

    /** Completes when {@code directory} and all above it exist and are durable: each missing one is, before anything is put into it. */
    public CompletionStage<Void> make(Path directory) {
        Path whole = directory.toAbsolutePath().normalize();
        Path parent = whole.getParent();
        Path name = whole.getFileName();
        if (parent == null || name == null) {
            return loop.completed(null); // the root
        }
        return disk.list(parent, loop).thenCompose(names -> {
            if (names.contains(name.toString())) {
                return loop.completed(null);
            }
            return make(parent)
                    .thenCompose(above -> disk.createDirectories(whole, loop))
                    .thenCompose(yes -> {
                        made.push(whole);
                        return disk.syncDirectory(parent, loop);
                    });
        });
    }

    /** Removes what {@link #make} made and nobody has put anything into; completes whether or not that went well. */
    public CompletionStage<Void> unmake() {
        if (made.isEmpty()) {
            return loop.completed(null);
        }
        return disk.delete(made.pop(), loop).handle((done, inUse) -> inUse).thenCompose(inUse -> unmake());
    }

    /** Writes {@code content} to {@code unfinished}, which must not exist, and gives that the name {@code file}, whatever had it. A failure leaves no unfinished file. */
    public Promise<Void> replace(Path file, Path unfinished, ByteBuf content) {
        return with(
                        disk.create(unfinished, Disk.Access.READ_WRITE, loop),
                        open -> open.write(0, content).thenCompose(written -> open.sync()))
                .handle((synced, failure) -> failure == null
                        ? loop.<Void>completed(null)
                        : disk.delete(unfinished, loop)
                                .handle((gone, ignored) -> Futures.cause(failure))
                                .thenCompose(CompletableFuture::<Void>failedFuture))
                .thenCompose(same -> same)
                .thenCompose(synced -> disk.rename(unfinished, file, loop))
                .thenCompose(renamed -> disk.syncDirectory(
                        Objects.requireNonNull(file.toAbsolutePath().getParent()), loop));
    }

    /** Works on the file that {@code opening} brings, and closes it, whatever comes of the work. */
    public static <T extends @Nullable Object> Promise<T> with(
            Promise<DiskFile> opening, Function<DiskFile, ? extends CompletionStage<T>> work) {
        return opening.thenCompose(file -> {
            CompletionStage<T> done = work.apply(file);
            return done.handle((value, failure) -> file.close().thenCompose(closed -> done))
                    .thenCompose(same -> same);
        });
    }
}
