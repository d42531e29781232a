package io.daybook.sim;

import io.daybook.base.error.Check;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Disk.Access;
import io.daybook.base.seam.DiskFile;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.util.ArrayDeque;

/** An open file of a {@link SimDisk}. It holds a copy of the data of each write in flight. */
final class SimFile implements DiskFile {
    private final SimDisk disk;
    private final Path path;
    private final SimInode inode;
    private final Access access;
    private final SimLoop owner;
    private final SimProcess process;
    // The first operation is in progress, and the others are queued behind it.
    private final ArrayDeque<Operation<?>> operations = new ArrayDeque<>();
    private boolean closed;

    SimFile(SimDisk disk, Path path, SimInode inode, Access access, SimLoop owner, SimProcess process) {
        this.disk = disk;
        this.path = path;
        this.inode = inode;
        this.access = access;
        this.owner = owner;
        this.process = process;
    }

    @Override
    public Path path() {
        return path;
    }

    @Override
    public int alignment() {
        return access == Access.DIRECT || access == Access.READ_DIRECT ? disk.alignment() : 1;
    }

    @Override
    public Promise<Void> write(long position, ByteBuf data) {
        byte[] bytes = new byte[data.readableBytes()];
        data.readBytes(bytes);
        data.release();
        return submit("write", disk.writeNanos(bytes.length), position, bytes.length, true, () -> {
            requireWritable();
            if (position % alignment() != 0 || bytes.length % alignment() != 0) {
                throw new IOException("%s: Invalid argument: %d bytes at %d are not aligned to %d"
                        .formatted(path, bytes.length, position, alignment()));
            }
            disk.write(this, inode, position, bytes);
            return null;
        });
    }

    @Override
    public Promise<Integer> read(long position, int length, ByteBuf into) {
        return submit("read", disk.readNanos(length), position, length, false, () -> {
            disk.failRead(this, inode, position, length);
            int available = (int) Math.max(0, Math.min(length, inode.size() - position));
            inode.live().read(position, available, into);
            return available;
        });
    }

    @Override
    public Promise<Void> sync() {
        return submit("sync", disk.syncNanos(), 0, 0, false, () -> {
            try {
                disk.failSync(path);
            } catch (IOException failed) {
                inode.failSync();
                throw failed;
            }
            inode.sync();
            return null;
        });
    }

    @Override
    public Promise<Void> truncate(long size) {
        return submit("truncate", disk.writeNanos(0), size, 0, true, () -> {
            requireWritable();
            if (size < inode.size()) {
                disk.resize(this, inode, size);
            }
            return null;
        });
    }

    @Override
    public Promise<Long> size() {
        return submit("size", disk.writeNanos(0), 0, 0, false, inode::size);
    }

    @Override
    public Promise<Void> preallocate(long size) {
        return submit("preallocate", disk.writeNanos((int) Math.min(size, 1 << 20)), size, 0, true, () -> {
            requireWritable();
            if (size > inode.size()) {
                disk.resize(this, inode, size);
            }
            return null;
        });
    }

    @Override
    public Promise<Void> close() {
        return submit("close", disk.writeNanos(0), 0, 0, false, () -> {
            closed = true;
            disk.closed(this);
            return null;
        });
    }

    /** Handles the death of the process. A random prefix of the queued modifications still takes effect. */
    void abandon() {
        for (Operation<?> operation : operations) {
            if (!operation.modifies || disk.random().flip()) {
                break;
            }
            operation.runWithoutResponse();
        }
        operations.forEach(disk.world()::remove);
        operations.clear();
    }

    /** Runs {@code action}, and completes {@code promise} on {@code loop} with its result or failure. */
    static <T> void runAndComplete(SimLoop loop, Promise<T> promise, SimDisk.Action<T> action) {
        T result;
        try {
            result = action.run();
        } catch (IOException failure) {
            loop.executeIfAlive(() -> promise.completeExceptionally(failure));
            return;
        }
        loop.executeIfAlive(() -> promise.complete(result));
    }

    private void requireWritable() throws IOException {
        if (access == Access.READ || access == Access.READ_DIRECT) {
            throw new IOException(path + ": opened for reading only");
        }
    }

    private <T> Promise<T> submit(
            String name, long nanos, long first, long second, boolean modifies, SimDisk.Action<T> action) {
        Check.argument(
                first >= 0 && second >= 0,
                "%s of %s at %d, %d bytes: neither may be negative",
                name,
                path,
                first,
                second);
        Promise<T> promise = owner.promise();
        Operation<T> operation = new Operation<>(name, nanos, first, second, modifies, promise, action);
        if (!process.alive()) {
            // The process is dead, so the promise never completes.
            return promise;
        }
        operations.add(operation);
        if (operations.size() == 1) {
            disk.world().add(operation, nanos);
        }
        return promise;
    }

    private final class Operation<T> extends SimEvent {
        private final String name;
        private final long nanos;
        private final long first;
        private final long second;
        private final boolean modifies;
        private final Promise<T> promise;
        private final SimDisk.Action<T> action;

        Operation(
                String name,
                long nanos,
                long first,
                long second,
                boolean modifies,
                Promise<T> promise,
                SimDisk.Action<T> action) {
            this.name = name;
            this.nanos = nanos;
            this.first = first;
            this.second = second;
            this.modifies = modifies;
            this.promise = promise;
            this.action = action;
        }

        @Override
        void fire() {
            disk.world().note(disk.node(), name, first, second);
            operations.poll();
            runAndComplete(owner, promise, closed ? SimFile::failAsClosed : action);
            Operation<?> next = operations.peek();
            if (next != null) {
                disk.world().add(next, next.nanos);
            }
        }

        void runWithoutResponse() {
            try {
                action.run();
            } catch (IOException unreported) {
                disk.world().note(disk.node(), "failed unheard", first, second);
            }
        }
    }

    private static <T> T failAsClosed() throws IOException {
        throw new ClosedChannelException();
    }
}
