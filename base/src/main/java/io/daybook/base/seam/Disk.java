package io.daybook.base.seam;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import java.nio.file.Path;
import java.util.List;

/**
 * An asynchronous file system interface, with a real and a simulated implementation.
 *
 * <p>Each operation takes the caller's loop, on which its promise completes. If that loop may block, the operation may
 * run synchronously, and otherwise it runs on another thread. Callers must not rely on either.
 *
 * <p>Operations fail with {@link java.io.IOException}, including {@code FileAlreadyExistsException} and
 * {@code NoSuchFileException}. {@link DiskFullException} means that a file could not be created or extended, and that
 * the error was recognized as a lack of space. A failed sync is never reported that way.
 *
 * <p>Creations, links, renames and deletions are durable only after {@link #syncDirectory} (R34).
 */
public interface Disk {

    /** Creates a file that only its owner can read and write. Fails if the file exists. */
    Promise<DiskFile> create(Path file, Access access, Loop owner);

    /** Opens an existing file. */
    Promise<DiskFile> open(Path file, Access access, Loop owner);

    /** Renames a file within one file system, and atomically replaces {@code to} if it exists. */
    Promise<Void> rename(Path from, Path to, Loop caller);

    /**
     * Creates {@code link} as a second name (a hard link) of the file {@code existing}. The data stays until both names
     * are deleted. Fails if {@code link} exists, if it is on another file system, or if hard links are not supported.
     */
    Promise<Void> link(Path existing, Path link, Loop caller);

    /** Completes with true if {@code file} is known to be a regular file that has no other hard link. */
    default Promise<Boolean> hasSingleName(Path file, Loop caller) {
        return caller.completed(false);
    }

    /** Deletes a file or an empty directory. Fails if it does not exist. */
    Promise<Void> delete(Path file, Loop caller);

    /** Creates a directory and any missing parents, accessible only to their owner. Succeeds if it already exists. */
    Promise<Void> createDirectories(Path directory, Loop caller);

    /** Lists the sorted names in {@code directory}. The list is empty if the directory does not exist. */
    Promise<List<String>> list(Path directory, Loop caller);

    /** Makes creations, links, renames and deletions in {@code directory} durable. */
    Promise<Void> syncDirectory(Path directory, Loop caller);

    /** Returns the size and free space of the file system that contains {@code directory}. */
    Promise<Space> space(Path directory, Loop caller);

    /** The mode in which a file is opened. */
    enum Access {
        /** Read-only, through the page cache. */
        READ,
        /**
         * Read-only, with direct I/O if the file system supports it. Any range can be read, but reads are fastest if
         * position, length and buffer address are multiples of {@link DiskFile#alignment()}.
         */
        READ_DIRECT,
        /** Read-write, through the page cache. */
        READ_WRITE,
        /**
         * Read-write, with direct I/O if the file system supports it. The position, length and buffer address of a
         * write must be multiples of {@link DiskFile#alignment()}.
         */
        DIRECT
    }

    /**
     * The space on a file system.
     *
     * @param total the size of the file system in bytes
     * @param usable the number of free bytes that are available to this process
     */
    record Space(long total, long usable) {}
}
