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
 * The two files that say whose a directory is. Belongs to its loop.
 *
 * <p>Each file is written beside its place, synced, renamed and the directory synced, so that after a crash it is there whole or not at all.
 */
final class DirectoryFiles {
    private static final int FILE_BYTES_MAX = 1 << 20;
    private static final Set<String> NOT_DATA = Set.of("LOCK", "current", "lost+found");
    private static final Set<String> OF_IDENTITY = Set.of("VERSION", "IDENTITY", "NO-PLAINTEXT", "HEARTBEAT");

    private final Disk disk;
    private final Path directory;
    private final Loop loop;

    /**
     * What was found in a directory.
     *
     * @param cookie content of VERSION, null if there is none
     * @param identity content of IDENTITY, null if there is none
     * @param data name of something else that lies there, null if nothing does
     */
    record Found(
            Path directory,
            byte @Nullable [] cookie,
            byte @Nullable [] identity,
            @Nullable String data) {

        /** Whether nobody's data was ever here; a name may be reserved for the bookie that is to be made of it. */
        boolean untouched() {
            return cookie == null && data == null && (identity == null || reserved() != null);
        }

        /** What was written here before the bookie was made: its name. Null if it has been made, or nothing can be read. */
        @Nullable
        BookieIdentity reserved() {
            BookieIdentity own = identity == null ? null : read(identity, BookieIdentity::decode);
            return own == null || own.formatted() ? null : own;
        }

        /** Whose directory it is, null if it is nobody's, or nothing can be read. */
        @Nullable
        BookieId owner() {
            BookieIdentity own = identity == null ? null : read(identity, BookieIdentity::decode);
            if (own != null && own.formatted()) {
                return own.bookie();
            }
            Cookie known = cookie == null ? null : read(cookie, Cookie::decode);
            return known == null ? null : known.bookie();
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

    /** Those of each directory. */
    static List<DirectoryFiles> of(Layout layout, Identity.Places places) {
        return layout.all().stream()
                .map(directory -> new DirectoryFiles(places.disk(), directory, places.loop()))
                .toList();
    }

    /** The name under which it stands in the metadata store, whatever folder the process runs in. */
    String name() {
        return name(directory);
    }

    static String name(Path directory) {
        return directory.toAbsolutePath().normalize().toString();
    }

    /** What is in each of {@code all}, in their order. */
    static Promise<List<Found>> look(List<DirectoryFiles> all, Loop loop) {
        return Async.map(loop, all, 1, DirectoryFiles::look);
    }

    /** Looks without changing anything; a directory that does not exist is empty. */
    Promise<Found> look() {
        Path cookie = Layout.cookie(directory);
        Path identity = Layout.identity(directory);
        Path current = parent(cookie);
        return disk.list(directory, loop)
                .thenCompose(names -> disk.list(current, loop)
                        .thenCompose(files -> read(cookie, files)
                                .thenCompose(version -> read(identity, files)
                                        .thenApply(id -> new Found(directory, version, id, data(names, files))))));
    }

    /** Writes both files and makes them durable, over what is there. */
    Promise<Void> write(byte[] cookie, byte[] identity) {
        return make().thenCompose(made -> rewrite(cookie, identity));
    }

    /** Writes the name of the bookie that is to be made here, and nothing else. */
    Promise<Void> reserve(byte[] identity) {
        return make().thenCompose(made -> replace(Layout.identity(directory), identity));
    }

    private Promise<Void> make() {
        Path above = directory.toAbsolutePath().getParent();
        return disk.createDirectories(parent(Layout.cookie(directory)), loop)
                .thenCompose(made -> above == null ? loop.completed(null) : disk.syncDirectory(above, loop))
                .thenCompose(synced -> disk.syncDirectory(directory, loop));
    }

    /** The same where they are already; makes no directory, so that it fails on the empty one that an unmounted disk leaves. */
    Promise<Void> rewrite(byte[] cookie, byte[] identity) {
        return replace(Layout.identity(directory), identity)
                .thenCompose(written -> replace(Layout.cookie(directory), cookie));
    }

    private Promise<Void> replace(Path file, byte[] content) {
        Path unfinished = Layout.unfinished(file);
        return disk.list(parent(file), loop)
                .thenCompose(files ->
                        files.contains(last(unfinished)) ? disk.delete(unfinished, loop) : loop.completed(null))
                .thenCompose(deleted ->
                        new DurableFiles(disk, loop).replace(file, unfinished, Unpooled.wrappedBuffer(content)));
    }

    private Promise<byte @Nullable []> read(Path file, List<String> there) {
        if (!there.contains(last(file))) {
            return loop.completed(null);
        }
        return DurableFiles.with(
                disk.open(file, Access.READ, loop), open -> open.size().thenCompose(size -> content(open, size)));
    }

    private static Promise<byte[]> content(DiskFile file, long size) {
        if (size > FILE_BYTES_MAX) {
            throw new CompletionException(
                    new IOException("%s holds %d bytes, more than such a file ever has".formatted(file.path(), size)));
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
            if (!NOT_DATA.contains(name)) {
                return name;
            }
        }
        for (String name : files) {
            if (!OF_IDENTITY.contains(name) && !Layout.isUnfinished(name)) {
                return "current/" + name;
            }
        }
        return null;
    }

    private static Path parent(Path file) {
        Path parent = file.getParent();
        if (parent == null) {
            throw new IllegalArgumentException(file + " lies in no directory");
        }
        return parent;
    }

    private static String last(Path file) {
        return String.valueOf(file.getFileName());
    }
}
