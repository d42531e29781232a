package io.daybook.base.objects;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.EnumSet;
import java.util.Set;

/**
 * The permissions that the group of a store's root gets on new files and directories, whatever the umask. Only a root
 * with the setgid bit grants any, because otherwise new files belong to another group: that of their creator.
 */
final class GroupPermissions {
    private static final int SETGID = 1 << 10;
    private static final Set<PosixFilePermission> GROUP = EnumSet.of(
            PosixFilePermission.GROUP_READ, PosixFilePermission.GROUP_WRITE, PosixFilePermission.GROUP_EXECUTE);

    private final Set<PosixFilePermission> permissions = EnumSet.noneOf(PosixFilePermission.class);

    /** Reads the current mode of {@code root}. */
    GroupPermissions(Path root) throws IOException {
        if (root.getFileSystem().supportedFileAttributeViews().contains("unix")
                && ((Integer) Files.getAttribute(root, "unix:mode") & SETGID) != 0) {
            permissions.addAll(Files.getPosixFilePermissions(root));
            permissions.retainAll(GROUP);
        }
    }

    boolean isShared() {
        return !permissions.isEmpty();
    }

    /** Files are replaced and deleted through their directory, so the group only needs to read them. */
    void grantOnFile(Path file) throws IOException {
        if (permissions.contains(PosixFilePermission.GROUP_READ)) {
            add(file, Set.of(PosixFilePermission.GROUP_READ));
        }
    }

    /** This may clear the directory's setgid bit, which systemd's {@code RestrictSUIDSGID} forbids to set. */
    void grantOnDirectory(Path directory) throws IOException {
        add(directory, permissions);
    }

    private static void add(Path path, Set<PosixFilePermission> granted) throws IOException {
        Set<PosixFilePermission> mode = EnumSet.copyOf(granted);
        Set<PosixFilePermission> current = Files.getPosixFilePermissions(path);
        if (!current.containsAll(granted)) {
            mode.addAll(current);
            Files.setPosixFilePermissions(path, mode);
        }
    }
}
