package io.daybook.bookie.membership;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.Disk.Access;
import io.daybook.base.seam.DiskFile;
import io.daybook.bookie.disk.DurableFiles;
import io.daybook.bookie.disk.Layout;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.identity.BookieIdentity;
import io.daybook.ledger.metadata.identity.Cookie;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the two files that record which bookie owns a directory: the cookie ({@code VERSION}) and the
 * identity ({@code IDENTITY}).
 *
 * <p>A file is written under a temporary name, synced and renamed, and then its directory is synced. A crash therefore
 * never leaves a partial file.
 *
 * <p>Thread safety: confined to its loop.
 */
final class DirectoryFiles {
    private static final int MAX_FILE_BYTES = 1 << 20;
    private static final Set<String> NON_DATA_NAMES = Set.of("LOCK", "current", "lost+found");
    private static final Set<String> IDENTITY_FILES = Set.of("VERSION", "IDENTITY", "NO-PLAINTEXT", "HEARTBEAT");

    private final Disk disk;
    private final Path directory;
    private final Loop loop;

    /**
     * The contents of a directory.
     *
     * @param cookie the content of {@code VERSION}, or null if that file does not exist
     * @param identity the content of {@code IDENTITY}, or null if that file does not exist
     * @param data the name of any other file or subdirectory, or null if there is none
     */
    record Contents(
            Path directory,
            byte @Nullable [] cookie,
            byte @Nullable [] identity,
            @Nullable String data) {

        /**
         * Returns whether no bookie has used the directory. It may contain the reservation of an id for a new bookie.
         */
        boolean isUnused() {
            return cookie == null && data == null && (identity == null || reserved() != null);
        }

        /**
         * Returns the identity that reserves an id for a new bookie, or null if the identity is absent, unreadable or
         * already formatted.
         */
        @Nullable
        BookieIdentity reserved() {
            BookieIdentity storedIdentity = identity == null ? null : read(identity, BookieIdentity::decode);
            return storedIdentity == null || storedIdentity.formatted() ? null : storedIdentity;
        }

        /**
         * Returns the bookie that owns the directory, or null if the directory has no owner or its files are
         * unreadable.
         */
        @Nullable
        BookieId owner() {
            BookieIdentity storedIdentity = identity == null ? null : read(identity, BookieIdentity::decode);
            if (storedIdentity != null && storedIdentity.formatted()) {
                return storedIdentity.bookie();
            }
            Cookie storedCookie = cookie == null ? null : read(cookie, Cookie::decode);
            return storedCookie == null ? null : storedCookie.bookie();
        }

        private static <T> @Nullable T read(byte[] content, Function<byte[], T> decode) {
            try {
                return decode.apply(content);
            } catch (MalformedMetadataException unreadable) {
                return null;
            }
        }
    }

    private DirectoryFiles(Disk disk, Path directory, Loop loop) {
        this.disk = disk;
        this.directory = directory;
        this.loop = loop;
    }

    /** Returns one instance for each directory of {@code layout}. */
    static List<DirectoryFiles> of(Layout layout, Identity.Context context) {
        return layout.all().stream()
                .map(directory -> new DirectoryFiles(context.disk(), directory, context.loop()))
                .toList();
    }

    /**
     * Returns the absolute path, which identifies the directory in the metadata regardless of the working directory.
     */
    String name() {
        return name(directory);
    }

    static String name(Path directory) {
        return directory.toAbsolutePath().normalize().toString();
    }

    /** Reads the contents of all directories, and returns them in the same order. */
    static Promise<List<Contents>> readContents(List<DirectoryFiles> all, Loop loop) {
        return Async.map(loop, all, 1, DirectoryFiles::readContents);
    }

    /** Reads the contents of the directory without changing it. A directory that does not exist counts as empty. */
    Promise<Contents> readContents() {
        Path cookie = Layout.cookie(directory);
        Path identity = Layout.identity(directory);
        Path current = parent(cookie);
        return disk.list(directory, loop)
                .thenCompose(names -> disk.list(current, loop)
                        .thenCompose(files -> read(cookie, files)
                                .thenCompose(version -> read(identity, files)
                                        .thenApply(id -> new Contents(directory, version, id, data(names, files))))));
    }

    /** Creates the directory if necessary, and durably writes or replaces both files. */
    Promise<Void> write(byte[] cookie, byte[] identity) {
        return createDirectory().thenCompose(created -> rewrite(cookie, identity));
    }

    /** Creates the directory if necessary, and writes only the identity file, to reserve an id for a new bookie. */
    Promise<Void> reserve(byte[] identity) {
        return createDirectory().thenCompose(created -> replace(Layout.identity(directory), identity));
    }

    private Promise<Void> createDirectory() {
        Path parentDirectory = directory.toAbsolutePath().getParent();
        return disk.createDirectories(parent(Layout.cookie(directory)), loop)
                .thenCompose(created ->
                        parentDirectory == null ? loop.completed(null) : disk.syncDirectory(parentDirectory, loop))
                .thenCompose(synced -> disk.syncDirectory(directory, loop));
    }

    /**
     * Durably replaces both files. This method creates no directory, so it fails if the disk is unmounted and only the
     * empty mount point remains.
     */
    Promise<Void> rewrite(byte[] cookie, byte[] identity) {
        return replace(Layout.identity(directory), identity)
                .thenCompose(written -> replace(Layout.cookie(directory), cookie));
    }

    private Promise<Void> replace(Path file, byte[] content) {
        Path unfinished = Layout.unfinished(file);
        return disk.list(parent(file), loop)
                .thenCompose(files ->
                        files.contains(fileName(unfinished)) ? disk.delete(unfinished, loop) : loop.completed(null))
                .thenCompose(deleted ->
                        new DurableFiles(disk, loop).replace(file, unfinished, Unpooled.wrappedBuffer(content)));
    }

    private Promise<byte @Nullable []> read(Path file, List<String> existingFiles) {
        if (!existingFiles.contains(fileName(file))) {
            return loop.completed(null);
        }
        return DurableFiles.with(
                disk.open(file, Access.READ, loop), open -> open.size().thenCompose(size -> content(open, size)));
    }

    private static Promise<byte[]> content(DiskFile file, long size) {
        if (size > MAX_FILE_BYTES) {
            throw new CompletionException(new IOException(
                    "%s has %d bytes, which is too large for a cookie or identity file".formatted(file.path(), size)));
        }
        ByteBuf buffer = Unpooled.buffer((int) size);
        return file.read(0, (int) size, buffer).thenApply(count -> {
            byte[] bytes = new byte[count];
            buffer.readBytes(bytes);
            return bytes;
        });
    }

    private static @Nullable String data(List<String> names, List<String> files) {
        for (String name : names) {
            if (!NON_DATA_NAMES.contains(name)) {
                return name;
            }
        }
        for (String name : files) {
            if (!IDENTITY_FILES.contains(name) && !Layout.isUnfinished(name)) {
                return "current/" + name;
            }
        }
        return null;
    }

    private static Path parent(Path file) {
        Path parent = file.getParent();
        if (parent == null) {
            throw new IllegalArgumentException(file + " has no parent directory");
        }
        return parent;
    }

    private static String fileName(Path file) {
        return String.valueOf(file.getFileName());
    }
}
