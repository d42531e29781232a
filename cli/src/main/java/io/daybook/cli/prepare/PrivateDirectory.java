package io.daybook.cli.prepare;

import io.daybook.base.error.FileReason;
import io.daybook.base.file.Directories;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import java.io.IOException;
import java.nio.file.CopyOption;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * A directory whose files only their owner can read. A file is either complete or absent, so that a run that was
 * interrupted can be repeated.
 */
final class PrivateDirectory {
    private final Path path;
    private final List<String> written = new ArrayList<>();

    PrivateDirectory(Path path) {
        this.path = path;
    }

    Path path() {
        return path;
    }

    /** Returns the names of the files that this object has written. */
    List<String> written() {
        return List.copyOf(written);
    }

    boolean has(String name) {
        return Files.exists(path.resolve(name), LinkOption.NOFOLLOW_LINKS);
    }

    String read(String name) {
        Path file = path.resolve(name);
        try {
            return Files.readString(file);
        } catch (IOException unreadable) {
            throw new CommandFailure(
                    ExitCode.FAILED, "cannot read %s: %s".formatted(file, FileReason.of(unreadable)), unreadable);
        }
    }

    /** Writes a file, unless it exists. A script is made executable. */
    void add(String name, Supplier<String> content) {
        if (!has(name)) {
            write(name, content.get());
        }
    }

    void replace(String name, String content) {
        write(name, content, StandardCopyOption.ATOMIC_MOVE);
    }

    private void write(String name, String content, CopyOption... options) {
        Path file = path.resolve(name);
        try {
            Path parent = Directories.create(Objects.requireNonNull(file.getParent()), mode("rwx------"));
            Path partial = Files.createTempFile(
                    parent, ".", ".partial", mode(name.endsWith(".sh") ? "rwx------" : "rw-------"));
            try {
                Files.writeString(partial, content, StandardOpenOption.SYNC, StandardOpenOption.WRITE);
                Files.move(partial, file, options);
            } finally {
                Files.deleteIfExists(partial);
            }
        } catch (IOException unwritable) {
            throw new CommandFailure(
                    ExitCode.FAILED, "cannot write %s: %s".formatted(file, FileReason.of(unwritable)), unwritable);
        }
        written.add(name);
    }

    private static FileAttribute<?> mode(String permissions) {
        return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions));
    }
}
