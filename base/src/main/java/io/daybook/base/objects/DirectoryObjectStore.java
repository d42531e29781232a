package io.daybook.base.objects;

import io.daybook.base.error.FileReason;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.Threads;
import io.daybook.base.objects.ObjectRequests.Pending;
import io.daybook.base.seam.ObjectStore;
import io.daybook.base.seam.ObjectStoreException.Kind;
import java.io.EOFException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ThreadPoolExecutor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores each object as a file below a root directory, which several processes may share.
 *
 * <p>A put writes and syncs a temporary file in the root, renames it, and syncs the directories of its key. A crash can
 * leave the temporary file behind, which a put deletes a day later. The root is never created, because it may be a
 * missing mount. A key cannot also be the prefix of another key.
 *
 * <p>If the root has the setgid bit, the users of its group share the store; see {@link GroupPermissions}. Directories are
 * then also created in the root, where they inherit its group, and are renamed once they have their permissions.
 *
 * <p>Thread safety: only this store's threads access files, so a mount that hangs blocks no caller.
 */
final class DirectoryObjectStore implements ObjectStore {
    static final Duration IDLE_TIMEOUT = Duration.ofMinutes(1);

    private static final Logger LOG = LoggerFactory.getLogger(DirectoryObjectStore.class);
    private static final int THREADS = 8;
    // The JDK copies heap buffers through a direct buffer of the same size, which it caches per thread.
    private static final int TRANSFER_BYTES = 128 * 1024;
    // Syncing a whole object at once would delay the syncs of a journal on the same disk.
    private static final int UNSYNCED_BYTES_MAX = 1 << 20;
    private static final int RENAME_ATTEMPTS = 100;
    private static final Duration STALE_AGE = Duration.ofDays(1);
    private static final Duration CLEANUP_INTERVAL = Duration.ofHours(1);

    private final Path root;
    private final ObjectRequests requests;
    private final DirectoryListings listings;
    private final ThreadPoolExecutor pool = Threads.elasticPool("db-objects", THREADS);
    private volatile Instant nextCleanup = Instant.MIN;

    DirectoryObjectStore(Path root, Duration idleTimeout) {
        this.root = root;
        this.requests = new ObjectRequests(root.toString(), idleTimeout);
        this.listings = new DirectoryListings(root);
    }

    @Override
    public Promise<Void> put(String key, List<byte[]> parts, Loop loop) {
        ObjectArguments.checkKey(key);
        return submit("write " + key, loop, request -> {
            Path temporary = temporaryPath();
            Path file = root.resolve(key);
            GroupPermissions group = new GroupPermissions(root);
            try {
                write(temporary, parts, group, request);
                rename(temporary, file, group);
            } finally {
                Files.deleteIfExists(temporary);
            }
            // Another put may have created a directory without having synced its parent yet.
            for (Path directory : parents(file)) {
                syncIfPresent(directory);
            }
            sync(root);
            request.complete(null);
        });
    }

    @Override
    public Promise<byte[]> get(String key, long position, int lengthMax, Loop loop) {
        ObjectArguments.checkRange(key, position, lengthMax);
        return submit("read " + key, loop, request -> {
            try {
                request.complete(read(root.resolve(key), position, lengthMax, request));
            } catch (NoSuchFileException absent) {
                checkRoot();
                request.fail(Kind.ABSENT, "the object does not exist", null);
            }
        });
    }

    @Override
    public Promise<Page> list(String prefix, @Nullable String token, Loop loop) {
        ObjectArguments.checkPrefix(prefix);
        return submit("list " + prefix + "*", loop, request -> {
            Page page = listings.page(prefix, token, request::reportProgress);
            checkRoot();
            request.complete(page);
        });
    }

    @Override
    public Promise<Page> listDirectories(String prefix, @Nullable String token, Loop loop) {
        ObjectArguments.checkPrefix(prefix);
        return submit("list " + prefix + "*/", loop, request -> {
            Page page = listings.directories(prefix, request::reportProgress);
            checkRoot();
            request.complete(page);
        });
    }

    @Override
    public Promise<Void> delete(String key, Loop loop) {
        ObjectArguments.checkKey(key);
        return submit("delete " + key, loop, request -> {
            Path file = root.resolve(key);
            if (!Files.isDirectory(file)) {
                Files.deleteIfExists(file);
            }
            syncIfPresent(removeEmptyParents(file));
            checkRoot();
            request.complete(null);
        });
    }

    @Override
    public void close() {
        requests.close();
        pool.shutdownNow();
    }

    private <T> Promise<T> submit(String action, Loop loop, FileWork<T> work) {
        return requests.submit(action, pool, loop, request -> {
            try {
                checkRoot();
                work.run(request);
            } catch (IOException failure) {
                request.fail(
                        failure instanceof AccessDeniedException ? Kind.DENIED : Kind.UNAVAILABLE,
                        FileReason.of(failure),
                        failure);
            }
        });
    }

    private void checkRoot() throws IOException {
        try {
            if (!Files.readAttributes(root, BasicFileAttributes.class).isDirectory()) {
                throw new NotDirectoryException(root.toString());
            }
        } catch (NoSuchFileException missing) {
            throw new IOException("the directory does not exist; create or mount it on this host", missing);
        }
    }

    private static byte[] read(Path file, long position, int lengthMax, Pending<?> request) throws IOException {
        if (Files.isDirectory(file)) {
            throw new NoSuchFileException(file.toString());
        }
        try (FileChannel channel = FileChannel.open(file)) {
            byte[] bytes = new byte[(int) Math.max(0, Math.min(lengthMax, channel.size() - position))];
            for (int done = 0; done < bytes.length; ) {
                int count = channel.read(
                        ByteBuffer.wrap(bytes, done, Math.min(TRANSFER_BYTES, bytes.length - done)), position + done);
                if (count < 0) {
                    throw new EOFException("the file was truncated during the read");
                }
                done += count;
                proceed(request);
            }
            return bytes;
        }
    }

    private Path temporaryPath() {
        return root.resolve(DirectoryListings.TEMPORARY_PREFIX + UUID.randomUUID());
    }

    private void write(Path temporary, List<byte[]> parts, GroupPermissions group, Pending<?> request)
            throws IOException {
        try (FileChannel channel =
                FileChannel.open(temporary, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            group.grantOnFile(temporary);
            // The new file tells the time of the file server, whose clock may differ from ours.
            deleteStaleFiles(Files.getLastModifiedTime(temporary).toInstant());
            int unsynced = 0;
            for (byte[] part : parts) {
                for (int done = 0; done < part.length; ) {
                    if (unsynced >= UNSYNCED_BYTES_MAX) {
                        channel.force(false);
                        unsynced = 0;
                    }
                    int count =
                            channel.write(ByteBuffer.wrap(part, done, Math.min(TRANSFER_BYTES, part.length - done)));
                    done += count;
                    unsynced += count;
                    proceed(request);
                }
            }
            channel.force(true);
        }
        proceed(request);
    }

    private static void proceed(Pending<?> request) throws IOException {
        if (request.isDone()) {
            throw new InterruptedIOException("the request has already failed");
        }
        request.reportProgress();
    }

    /**
     * Retries, because any process may create a directory first, or remove it while it is still empty. The JDK has no
     * specific exception for a rename onto a directory that is in use.
     */
    private void rename(Path temporary, Path file, GroupPermissions group) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                for (Path directory : parents(file)) {
                    if (!Files.isDirectory(directory)) {
                        createDirectory(directory, group);
                    }
                }
                Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
                return;
            } catch (FileSystemException raced) {
                if (attempt == RENAME_ATTEMPTS || raced instanceof AccessDeniedException) {
                    throw raced;
                }
            }
        }
    }

    private void createDirectory(Path directory, GroupPermissions group) throws IOException {
        if (!group.isShared()) {
            Files.createDirectory(directory);
            return;
        }
        Path temporary = Files.createDirectory(temporaryPath());
        try {
            group.grantOnDirectory(temporary);
            Files.move(temporary, directory, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(temporary);
        }
    }

    /** Returns the innermost directory that remains. */
    private Path removeEmptyParents(Path file) throws IOException {
        List<Path> parents = parents(file);
        Collections.reverse(parents);
        for (Path directory : parents) {
            try {
                if (Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS)) {
                    Files.deleteIfExists(directory);
                }
            } catch (DirectoryNotEmptyException inUse) {
                return directory;
            }
        }
        return root;
    }

    /** Returns the directories between the root and {@code file}, outermost first. */
    private List<Path> parents(Path file) {
        Path key = root.relativize(file);
        List<Path> parents = new ArrayList<>();
        for (int names = 1; names < key.getNameCount(); names++) {
            parents.add(root.resolve(key.subpath(0, names)));
        }
        return parents;
    }

    private static void syncIfPresent(Path directory) throws IOException {
        try {
            sync(directory);
        } catch (NoSuchFileException removed) {
            LOG.debug("{} needs no sync, because a concurrent delete has removed it", directory);
        }
    }

    private static void sync(Path directory) throws IOException {
        try (FileChannel channel = FileChannel.open(directory)) {
            channel.force(true);
        }
    }

    private void deleteStaleFiles(Instant now) {
        if (now.isBefore(nextCleanup)) {
            return;
        }
        nextCleanup = now.plus(CLEANUP_INTERVAL);
        try (DirectoryStream<Path> files = Files.newDirectoryStream(root, DirectoryListings.TEMPORARY_PREFIX + "*")) {
            for (Path file : files) {
                BasicFileAttributes attributes = DirectoryListings.attributesIfPresent(file);
                if (attributes != null
                        && attributes.lastModifiedTime().toInstant().isBefore(now.minus(STALE_AGE))
                        && Files.deleteIfExists(file)) {
                    LOG.info("deleted {}, which an interrupted write had left behind", file);
                }
            }
        } catch (IOException | DirectoryIteratorException failure) {
            LOG.warn("cannot delete stale temporary files in {}: {}", root, failure.toString());
        }
    }

    private interface FileWork<T> {
        void run(Pending<T> request) throws IOException;
    }
}
