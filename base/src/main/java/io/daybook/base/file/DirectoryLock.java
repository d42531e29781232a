package io.daybook.base.file;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.daybook.base.error.DaybookException;
import io.daybook.base.error.FileReason;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An exclusive lock on a server's directories. It excludes other processes as well as other servers in this JVM.
 *
 * <p>The operating system releases file locks when a process exits, so a crash needs no cleanup. On close, a lock file
 * that this object created is deleted if its directory is otherwise empty and was therefore never used.
 *
 * <p>A process loses a POSIX file lock when it closes <em>any</em> descriptor of the file. Therefore, other code must
 * never open a lock file. For the same reason, a directory that this JVM has already locked is rejected before its lock
 * file is opened.
 *
 * <p>Thread safety: an instance is not thread-safe, but different instances may be acquired and closed concurrently.
 */
public final class DirectoryLock implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DirectoryLock.class);

    /** File keys of the directories that this JVM has locked. Access it only while synchronized on this set. */
    private static final Set<Object> IN_USE = new HashSet<>();

    /** Channels of files that other code in this JVM has locked. Closing them would release those locks. */
    private static final Set<FileChannel> LEFT_OPEN = ConcurrentHashMap.newKeySet();

    // The elements of IN_USE that belong to this lock.
    private final List<Object> directories = new ArrayList<>();
    private final List<FileChannel> channels = new ArrayList<>();
    private final List<Path> createdFiles = new ArrayList<>();

    private final String owner;
    private final Refusal refusal;

    /** Creates the exception with which a server refuses to start. */
    @FunctionalInterface
    public interface Refusal {
        DaybookException create(String message, @Nullable Throwable cause);
    }

    private DirectoryLock(String owner, Refusal refusal) {
        this.owner = owner;
        this.refusal = refusal;
    }

    /** Returns the file that a process locks while it uses {@code directory}. */
    public static Path fileOf(Path directory) {
        return directory.resolve("LOCK");
    }

    /**
     * Locks all {@code directories} or none, creating those that are missing.
     *
     * @param owner the kind of process that uses the directories, such as "bookie", for error messages
     * @param refusal creates the exception that is thrown if a directory is unusable or already locked
     */
    public static DirectoryLock acquire(Collection<Path> directories, String owner, Refusal refusal) {
        var lock = new DirectoryLock(owner, refusal);
        Set<Path> locked = new HashSet<>();
        for (Path directory : directories) {
            try {
                Path real = Directories.create(directory, Directories.ownerOnlyDirectory(directory))
                        .toRealPath();
                if (locked.add(real)) {
                    lock.add(real);
                }
            } catch (IOException e) {
                lock.close();
                throw refusal.create(
                        "directory %s cannot be used: %s; check that it is a directory and belongs to this user"
                                .formatted(directory, FileReason.of(e)),
                        e);
            } catch (DaybookException inUse) {
                lock.close();
                throw inUse;
            }
        }
        return lock;
    }

    private void add(Path directory) throws IOException {
        Path file = fileOf(directory);
        // The file key is the same for all paths that lead to the directory.
        Object key = Files.readAttributes(directory, BasicFileAttributes.class).fileKey();
        key = key == null ? directory : key;
        synchronized (IN_USE) {
            if (!IN_USE.add(key)) {
                throw inUse(directory, file);
            }
        }
        directories.add(key);
        boolean existed = Files.exists(file);
        FileChannel channel = FileChannel.open(file, Set.of(CREATE, WRITE), Directories.ownerOnlyFile(file));
        channels.add(channel);
        FileLock lock;
        try {
            lock = channel.tryLock();
        } catch (OverlappingFileLockException heldByOtherCode) {
            // For example, this class was also loaded by another class loader.
            channels.remove(channel);
            LEFT_OPEN.add(channel);
            lock = null;
        }
        if (lock == null) {
            throw inUse(directory, file);
        }
        if (!existed) {
            createdFiles.add(file);
        }
    }

    private DaybookException inUse(Path directory, Path file) {
        return refusal.create(
                "directory %s is in use by another %s, which holds %s; stop that one or choose another directory"
                        .formatted(directory, owner, file),
                null);
    }

    /** Releases the lock. */
    @Override
    public void close() {
        createdFiles.forEach(DirectoryLock::deleteIfDirectoryUnused);
        createdFiles.clear();
        for (FileChannel channel : channels) {
            try {
                channel.close();
            } catch (IOException e) {
                throw new UncheckedIOException("cannot close the lock file of a %s directory".formatted(owner), e);
            }
        }
        channels.clear();
        synchronized (IN_USE) {
            // This must come last. Once the keys are removed, another DirectoryLock in this JVM may open the lock
            // files.
            directories.forEach(IN_USE::remove);
        }
        directories.clear();
    }

    private static void deleteIfDirectoryUnused(Path file) {
        try (Stream<Path> all = Files.list(file.getParent())) {
            if (all.allMatch(file::equals)) {
                Files.delete(file);
            }
        } catch (IOException e) {
            LOG.debug("cannot delete lock file {}", file, e);
        }
    }
}
