package io.daybook.base.file;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Creates directories and resolves directory settings. A symbolic link to a directory is accepted as a directory,
 * and the error for a dangling link names its target.
 */
public final class Directories {
    private Directories() {}

    /** Creates {@code directory} and any missing parents with the given attributes, and returns {@code directory}. */
    public static Path create(Path directory, FileAttribute<?>... attributes) throws IOException {
        if (Files.isDirectory(directory)) {
            return directory;
        }
        Path parent = directory.toAbsolutePath().getParent();
        if (parent != null) {
            create(parent, attributes);
        }
        try {
            return Files.createDirectory(directory, attributes);
        } catch (FileAlreadyExistsException alreadyExists) {
            if (Files.isDirectory(directory)) {
                // Another thread or process created the directory concurrently.
                return directory;
            }
            if (Files.isSymbolicLink(directory) && Files.notExists(directory)) {
                throw new FileSystemException(
                        directory.toString(),
                        null,
                        "it is a link to %s, which does not exist; create or mount the target, or remove the link"
                                .formatted(Files.readSymbolicLink(directory)));
            }
            throw alreadyExists;
        }
    }

    /**
     * Resolves a list of paths that was split at commas. If a directory exists whose name is the whole unsplit string,
     * returns only that directory. Otherwise returns the list unchanged.
     */
    public static List<Path> resolveCommas(List<Path> parts) {
        if (parts.size() > 1) {
            Path joined = Path.of(parts.stream().map(Path::toString).collect(Collectors.joining(",")));
            if (Files.isDirectory(joined)) {
                return List.of(joined);
            }
        }
        return parts;
    }

    /** Returns the attributes for mode 0600, or none if the file system has no POSIX permissions. */
    public static FileAttribute<?>[] ownerOnlyFile(Path file) {
        return permissions(file, "rw-------");
    }

    /** Returns the attributes for mode 0700, or none if the file system has no POSIX permissions. */
    public static FileAttribute<?>[] ownerOnlyDirectory(Path directory) {
        return permissions(directory, "rwx------");
    }

    private static FileAttribute<?>[] permissions(Path path, String mode) {
        if (!path.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            return new FileAttribute<?>[0];
        }
        return new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))};
    }
}
