package io.daybook.bookie.server;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.DiskFile;
import io.daybook.base.seam.FileRanges;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A disk that counts the operations that change it, and fails those that a test selects. */
final class InterceptedDisk implements Disk {
    enum Operation {
        CREATE,
        RENAME,
        LINK,
        DELETE,
        SYNC_DIRECTORY,
        WRITE,
        PREALLOCATE,
        TRUNCATE,
        SYNC
    }

    /** Selects the operations that fail. */
    interface Fault {
        Fault NONE = (operation, path) -> null;

        /** Returns the failure of an operation that is about to start, or null to perform the operation. */
        @Nullable
        IOException of(Operation operation, Path path);
    }

    private final Disk real;

    Fault fault = Fault.NONE;
    int injectedFaults;
    // The start and the end of an operation count as one step each.
    int steps;
    // Includes the zeros with which files are filled.
    long writtenBytes;

    private @Nullable Promise<Void> readGate;

    InterceptedDisk(Disk real) {
        this.real = real;
    }

    /** Delays the next read until the result is completed. */
    Promise<Void> holdNextRead(Loop loop) {
        readGate = loop.promise();
        return readGate;
    }

    private <T> Promise<T> perform(Operation operation, Path path, Loop loop, Supplier<Promise<T>> action) {
        IOException failure = fault.of(operation, path);
        return failure == null ? counted(action.get()) : failed(failure, loop);
    }

    private <T> Promise<T> counted(Promise<T> started) {
        steps++;
        started.whenComplete((result, failure) -> steps++);
        return started;
    }

    private <T> Promise<T> failed(IOException failure, Loop loop) {
        injectedFaults++;
        Promise<T> result = loop.promise();
        loop.execute(() -> result.completeExceptionally(failure));
        return result;
    }

    @Override
    public Promise<DiskFile> create(Path file, Access access, Loop owner) {
        return perform(Operation.CREATE, file, owner, () -> real.create(file, access, owner))
                .thenApply(created -> new InterceptedFile(created, owner));
    }

    @Override
    public Promise<DiskFile> open(Path file, Access access, Loop owner) {
        return real.open(file, access, owner).thenApply(opened -> new InterceptedFile(opened, owner));
    }

    @Override
    public Promise<Void> rename(Path from, Path to, Loop caller) {
        return perform(Operation.RENAME, to, caller, () -> real.rename(from, to, caller));
    }

    @Override
    public Promise<Void> link(Path existing, Path link, Loop caller) {
        return perform(Operation.LINK, link, caller, () -> real.link(existing, link, caller));
    }

    @Override
    public Promise<Boolean> hasSingleName(Path file, Loop caller) {
        return real.hasSingleName(file, caller);
    }

    @Override
    public Promise<Void> delete(Path file, Loop caller) {
        return perform(Operation.DELETE, file, caller, () -> real.delete(file, caller));
    }

    @Override
    public Promise<Void> createDirectories(Path directory, Loop caller) {
        return real.createDirectories(directory, caller);
    }

    @Override
    public Promise<List<String>> list(Path directory, Loop caller) {
        return real.list(directory, caller);
    }

    @Override
    public Promise<Void> syncDirectory(Path directory, Loop caller) {
        return perform(Operation.SYNC_DIRECTORY, directory, caller, () -> real.syncDirectory(directory, caller));
    }

    @Override
    public Promise<Space> space(Path directory, Loop caller) {
        return real.space(directory, caller);
    }

    private final class InterceptedFile implements DiskFile {
        private static final int BLOCK_BYTES = 4096;

        private final DiskFile file;
        private @Nullable Promise<Integer> heldRead;
        private final Loop owner;
        // The size to which the file has been preallocated through this handle.
        private long preallocated;

        InterceptedFile(DiskFile file, Loop owner) {
            this.file = file;
            this.owner = owner;
        }

        /** A write that fails stores about half of its blocks first. */
        @Override
        public Promise<Void> write(long position, ByteBuf data) {
            IOException failure = fault.of(Operation.WRITE, path());
            if (failure == null) {
                writtenBytes += data.readableBytes();
                return counted(file.write(position, data));
            }
            ByteBuf part = data.slice(data.readerIndex(), data.readableBytes() / 2 / BLOCK_BYTES * BLOCK_BYTES);
            return counted(file.write(position, part)).thenCompose(written -> failed(failure, owner));
        }

        @Override
        public Promise<Void> sync() {
            return perform(Operation.SYNC, path(), owner, file::sync);
        }

        @Override
        public Promise<Void> truncate(long size) {
            return perform(Operation.TRUNCATE, path(), owner, () -> file.truncate(size));
        }

        @Override
        public Promise<Void> preallocate(long size) {
            writtenBytes += size - preallocated;
            preallocated = size;
            return perform(Operation.PREALLOCATE, path(), owner, () -> file.preallocate(size));
        }

        @Override
        public Path path() {
            return file.path();
        }

        @Override
        public int alignment() {
            return file.alignment();
        }

        @Override
        public Promise<Integer> read(long position, int length, ByteBuf into) {
            Promise<Void> gate = readGate;
            readGate = null;
            if (gate == null) {
                return file.read(position, length, into);
            }
            heldRead = owner.adopt(gate).thenCompose(open -> file.read(position, length, into));
            return heldRead;
        }

        @Override
        public boolean canLend() {
            return true;
        }

        /** A simulated file has no channel, so the ranges cannot be sent. */
        @Override
        public Promise<FileRanges> lend(List<FileRanges.Range> ranges) {
            return owner.completed(new FileRanges(null, ranges, () -> {}));
        }

        @Override
        public Promise<Long> size() {
            return file.size();
        }

        @Override
        public Promise<Void> close() {
            return heldRead == null ? file.close() : heldRead.thenCompose(read -> file.close());
        }
    }
}
