package io.daybook.bookie.disk;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import com.sun.nio.file.ExtendedOpenOption;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.file.Directories;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.DiskFile;
import io.daybook.base.seam.DiskFullException;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.NonWritableChannelException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileAttribute;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link Disk} implementation that uses the local file system.
 *
 * <p><b>Threads.</b> If the calling loop may block, an operation runs synchronously and returns a completed promise.
 * Otherwise it runs on one of the {@code readers}. All operations on the same file or path use the same reader, so they
 * stay in order.
 *
 * <p><b>File descriptors.</b> Running out of descriptors is not a disk failure. Opening a file for writing is retried
 * until a descriptor is available. Opening a file for reading fails, because the client can read from another bookie.
 */
public final class FileDisk implements Disk {
    private static final Logger log = LoggerFactory.getLogger(FileDisk.class);
    private static final long DESCRIPTOR_RETRY_NANOS = 1_000_000_000;

    private final List<Loop> readers;

    /**
     * Creates a disk.
     *
     * @param readers loops that may block, which perform the I/O for callers that may not; can be empty if all callers
     *     may block
     */
    public FileDisk(List<Loop> readers) {
        this.readers = List.copyOf(readers);
        if (!this.readers.stream().allMatch(Loop::mayBlock)) {
            throw new IllegalArgumentException("disk operations can run only on loops that may block");
        }
    }

    /** A blocking I/O operation. */
    interface Operation<T extends @Nullable Object> {
        @Nullable
        T run() throws IOException;
    }

    @Override
    public Promise<DiskFile> create(Path file, Access access, Loop owner) {
        Loop worker = workerFor(file, owner);
        return runWithRetry(owner, worker, () -> {
            try {
                return openNow(file, access, Set.of(CREATE_NEW, READ, WRITE), owner, worker);
            } catch (IOException e) {
                throw translateDiskFull(e);
            }
        });
    }

    @Override
    public Promise<DiskFile> open(Path file, Access access, Loop owner) {
        Loop worker = workerFor(file, owner);
        return readOnly(access)
                ? run(owner, worker, () -> openNow(file, access, Set.of(READ), owner, worker))
                : runWithRetry(owner, worker, () -> openNow(file, access, Set.of(READ, WRITE), owner, worker));
    }

    @Override
    public Promise<Void> rename(Path from, Path to, Loop caller) {
        return run(caller, workerFor(to, caller), () -> {
            try {
                Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
            } catch (AtomicMoveNotSupportedException e) {
                throw new IOException(
                        "cannot rename %s to %s: they are on different file systems".formatted(from, to), e);
            }
            return null;
        });
    }

    @Override
    public Promise<Void> link(Path existing, Path link, Loop caller) {
        return run(caller, workerFor(link, caller), () -> {
            try {
                Files.createLink(link, existing);
            } catch (UnsupportedOperationException e) {
                throw new IOException("the file system of %s does not support hard links".formatted(link), e);
            } catch (IOException e) {
                throw translateDiskFull(e);
            }
            return null;
        });
    }

    @Override
    public Promise<Boolean> hasSingleName(Path file, Loop caller) {
        return run(
                caller,
                workerFor(file, caller),
                () -> file.getFileSystem().supportedFileAttributeViews().contains("unix")
                        && Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)
                        && Files.getAttribute(file, "unix:nlink").equals(1));
    }

    @Override
    public Promise<Void> delete(Path file, Loop caller) {
        return run(caller, workerFor(file, caller), () -> {
            Files.delete(file);
            return null;
        });
    }

    @Override
    public Promise<Void> createDirectories(Path directory, Loop caller) {
        return run(caller, workerFor(directory, caller), () -> {
            Directories.create(directory, Directories.ownerOnlyDirectory(directory));
            return null;
        });
    }

    @Override
    public Promise<List<String>> list(Path directory, Loop caller) {
        return run(caller, workerFor(directory, caller), () -> {
            var names = new ArrayList<String>();
            try (DirectoryStream<Path> children = Files.newDirectoryStream(directory)) {
                children.forEach(child -> names.add(name(child)));
            } catch (NoSuchFileException missing) {
                return List.of();
            }
            Collections.sort(names);
            return List.copyOf(names);
        });
    }

    /**
     * Returns the file name decoded as UTF-8. The default charset of the process might replace some characters with
     * question marks. {@link Layout#file} converts the name back to a path.
     */
    private static String name(Path child) {
        String name = child.getFileName().toString();
        if (name.chars().allMatch(c -> c < 128)) {
            return name;
        }
        // The URI preserves the original bytes of the name.
        String path = child.toUri().getPath();
        int end = path.endsWith("/") ? path.length() - 1 : path.length();
        return path.substring(path.lastIndexOf('/', end - 1) + 1, end);
    }

    @Override
    public Promise<Void> syncDirectory(Path directory, Loop caller) {
        return runWithRetry(caller, workerFor(directory, caller), () -> {
            try (FileChannel channel = FileChannel.open(directory, READ)) {
                channel.force(true);
            }
            return null;
        });
    }

    @Override
    public Promise<Space> space(Path directory, Loop caller) {
        return run(caller, workerFor(directory, caller), () -> {
            // Unlike FileStore, File does not have to scan all mounts.
            File file = directory.toFile();
            long total = file.getTotalSpace();
            if (total == 0 && !Files.exists(directory)) {
                throw new NoSuchFileException(directory.toString());
            }
            return new Space(total, file.getUsableSpace());
        });
    }

    /**
     * Converts {@code failure} to a {@link DiskFullException} if the disk is full or a quota is exceeded, and otherwise
     * returns it unchanged. Java reports these conditions only in the message text.
     */
    static IOException translateDiskFull(IOException failure) {
        String reason = String.valueOf(failure.getMessage());
        return reason.endsWith("No space left on device") || reason.matches("(?s).*Dis[ck] quota exceeded")
                ? new DiskFullException(reason, failure)
                : failure;
    }

    /** Returns whether the failure was caused by a lack of file descriptors or memory, not by the file or its disk. */
    public static boolean isResourceExhaustion(Throwable failure) {
        String reason = String.valueOf(Futures.cause(failure).getMessage());
        return reason.endsWith("Too many open files")
                || reason.endsWith("Too many open files in system")
                || reason.endsWith("Cannot allocate memory");
    }

    private static boolean readOnly(Access access) {
        return access == Access.READ || access == Access.READ_DIRECT;
    }

    private static DiskFile openNow(
            Path file, Access access, Set<? extends OpenOption> options, Loop owner, Loop worker) throws IOException {
        FileAttribute<?>[] attributes =
                options.contains(CREATE_NEW) ? Directories.ownerOnlyFile(file) : new FileAttribute<?>[0];
        if (access == Access.DIRECT || access == Access.READ_DIRECT) {
            var direct = new LinkedHashSet<OpenOption>(options);
            direct.add(ExtendedOpenOption.DIRECT);
            try {
                FileChannel channel = FileChannel.open(file, direct, attributes);
                int alignment = (int) Math.max(4096, Files.getFileStore(file).getBlockSize());
                return new ChannelFile(file, channel, alignment, owner, worker);
            } catch (NoSuchFileException | FileAlreadyExistsException e) {
                throw e;
            } catch (UnsupportedOperationException | IOException unsupported) {
                // Some file systems, such as tmpfs, reject direct I/O only after they have created the file. Open the
                // existing file with buffered I/O instead. If direct I/O was not the problem, this second attempt fails
                // with the real cause.
                if (Files.exists(file)) {
                    FileChannel channel = FileChannel.open(file, readOnly(access) ? Set.of(READ) : Set.of(READ, WRITE));
                    return new ChannelFile(file, channel, 1, owner, worker);
                }
            }
        }
        return new ChannelFile(file, FileChannel.open(file, options, attributes), 1, owner, worker);
    }

    /** Returns the loop that performs the I/O, which is the caller's own loop if that may block. */
    private Loop workerFor(Path path, Loop caller) {
        if (caller.mayBlock()) {
            return caller;
        }
        if (readers.isEmpty()) {
            throw new IllegalStateException("loop %s must not block, and this disk has no blocking loops to access %s"
                    .formatted(caller.name(), path));
        }
        return readers.get(Math.floorMod(path.hashCode(), readers.size()));
    }

    /** Runs {@code operation} on {@code worker}, synchronously if that is the caller's loop. */
    static <T> Promise<T> run(Loop caller, Loop worker, Operation<T> operation) {
        Promise<T> promise = caller.promise();
        if (worker == caller) {
            perform(operation, promise);
        } else {
            worker.execute(() -> perform(operation, promise));
        }
        return promise;
    }

    /** Like {@link #run}, but retries for as long as file descriptors or memory are exhausted. */
    static <T> Promise<T> runWithRetry(Loop caller, Loop worker, Operation<T> operation) {
        Promise<T> promise = caller.promise();
        Futures.whenDone(run(caller, worker, operation), caller, (value, failure) -> {
            if (failure == null) {
                promise.complete(value);
            } else if (isResourceExhaustion(failure)) {
                log.warn("{}; retrying every second, check the limit on open files", failure.toString());
                caller.schedule(DESCRIPTOR_RETRY_NANOS, () -> promise.follow(runWithRetry(caller, worker, operation)));
            } else {
                promise.completeExceptionally(failure);
            }
        });
        return promise;
    }

    private static <T> void perform(Operation<T> operation, Promise<T> promise) {
        @Nullable T value;
        try {
            value = operation.run();
        } catch (IOException e) {
            promise.completeExceptionally(e);
            return;
        } catch (NonWritableChannelException e) {
            promise.completeExceptionally(new IOException("the file was opened for reading only", e));
            return;
        }
        promise.complete(value);
    }
}
