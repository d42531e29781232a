package io.daybook.benchmarks.micro;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.DiskFile;
import io.netty.buffer.ByteBuf;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A disk that completes every operation immediately, and stores file names and sizes but no data. A benchmark that uses
 * it measures only the code above the disk.
 */
final class DiscardingDisk implements Disk {
    private static final long CAPACITY_BYTES = 1L << 50;

    private final TreeMap<Path, File> files = new TreeMap<>();

    @Override
    public Promise<DiskFile> create(Path file, Access access, Loop owner) {
        File created = new File(file, owner);
        files.put(file, created);
        return completed(owner, created);
    }

    @Override
    public Promise<DiskFile> open(Path file, Access access, Loop owner) {
        File found = files.get(file);
        if (found == null) {
            Promise<DiskFile> none = owner.promise();
            none.completeExceptionally(new NoSuchFileException(file.toString()));
            return none;
        }
        return completed(owner, found);
    }

    @Override
    public Promise<Void> rename(Path from, Path to, Loop caller) {
        File moved = files.remove(from);
        if (moved != null) {
            files.put(to, moved);
        }
        return completed(caller, null);
    }

    @Override
    public Promise<Void> link(Path existing, Path link, Loop caller) {
        File linked = files.get(existing);
        if (linked != null) {
            files.put(link, linked);
        }
        return completed(caller, null);
    }

    @Override
    public Promise<Void> delete(Path file, Loop caller) {
        files.remove(file);
        return completed(caller, null);
    }

    @Override
    public Promise<Void> createDirectories(Path directory, Loop caller) {
        return completed(caller, null);
    }

    @Override
    public Promise<List<String>> list(Path directory, Loop caller) {
        List<String> names = files.keySet().stream()
                .filter(path -> directory.equals(path.getParent()))
                .map(path -> path.getFileName().toString())
                .sorted()
                .toList();
        return completed(caller, names);
    }

    @Override
    public Promise<Void> syncDirectory(Path directory, Loop caller) {
        return completed(caller, null);
    }

    @Override
    public Promise<Space> space(Path directory, Loop caller) {
        return completed(caller, new Space(CAPACITY_BYTES, CAPACITY_BYTES));
    }

    private static <T> Promise<T> completed(Loop loop, @Nullable T value) {
        Promise<T> promise = loop.promise();
        promise.complete(value);
        return promise;
    }

    private static final class File implements DiskFile {
        private final Path path;
        private final Loop owner;
        private long size;

        File(Path path, Loop owner) {
            this.path = path;
            this.owner = owner;
        }

        @Override
        public Path path() {
            return path;
        }

        @Override
        public int alignment() {
            return 4096;
        }

        @Override
        public Promise<Void> write(long position, ByteBuf data) {
            size = Math.max(size, position + data.readableBytes());
            data.release();
            return completed(owner, null);
        }

        @Override
        public Promise<Integer> read(long position, int length, ByteBuf into) {
            int bytes = (int) Math.max(0, Math.min(length, size - position));
            into.writeZero(bytes);
            return completed(owner, bytes);
        }

        @Override
        public Promise<Void> sync() {
            return completed(owner, null);
        }

        @Override
        public Promise<Void> truncate(long to) {
            size = to;
            return completed(owner, null);
        }

        @Override
        public Promise<Long> size() {
            return completed(owner, size);
        }

        @Override
        public Promise<Void> preallocate(long to) {
            size = Math.max(size, to);
            return completed(owner, null);
        }

        @Override
        public Promise<Void> close() {
            return completed(owner, null);
        }
    }
}
