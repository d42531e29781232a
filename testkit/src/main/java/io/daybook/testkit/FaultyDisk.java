package io.daybook.testkit;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.DiskFile;
import io.netty.buffer.ByteBuf;
import java.nio.file.Path;
import java.util.List;

/** Wraps a bookie's disk to delay its reads and syncs, or to report that it has no free space. */
record FaultyDisk(Disk real, Faults faults) implements Disk {

    @Override
    public Promise<DiskFile> create(Path file, Access access, Loop owner) {
        return real.create(file, access, owner).<DiskFile>thenApply(opened -> new SlowFile(opened, owner, faults));
    }

    @Override
    public Promise<DiskFile> open(Path file, Access access, Loop owner) {
        return real.open(file, access, owner).<DiskFile>thenApply(opened -> new SlowFile(opened, owner, faults));
    }

    @Override
    public Promise<Void> rename(Path from, Path to, Loop caller) {
        return real.rename(from, to, caller);
    }

    @Override
    public Promise<Void> link(Path existing, Path link, Loop caller) {
        return real.link(existing, link, caller);
    }

    @Override
    public Promise<Boolean> hasSingleName(Path file, Loop caller) {
        return real.hasSingleName(file, caller);
    }

    @Override
    public Promise<Void> delete(Path file, Loop caller) {
        return real.delete(file, caller);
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
        return real.syncDirectory(directory, caller);
    }

    @Override
    public Promise<Space> space(Path directory, Loop caller) {
        return real.space(directory, caller).thenApply(space -> faults.isFull() ? new Space(space.total(), 0) : space);
    }

    /** A file that delays the completion of its reads and syncs. */
    private record SlowFile(DiskFile real, Loop owner, Faults faults) implements DiskFile {

        private <T> Promise<T> withDelay(Promise<T> done) {
            long delay = faults.diskDelay().toNanos();
            if (delay == 0) {
                return done;
            }
            Promise<T> delayed = owner.promise();
            done.whenComplete((value, failure) -> owner.schedule(delay, () -> {
                if (failure == null) {
                    delayed.complete(value);
                } else {
                    delayed.completeExceptionally(failure);
                }
            }));
            return delayed;
        }

        @Override
        public Promise<Integer> read(long position, int length, ByteBuf into) {
            return withDelay(real.read(position, length, into));
        }

        @Override
        public Promise<Void> sync() {
            return withDelay(real.sync());
        }

        @Override
        public Path path() {
            return real.path();
        }

        @Override
        public int alignment() {
            return real.alignment();
        }

        @Override
        public Promise<Void> write(long position, ByteBuf data) {
            return real.write(position, data);
        }

        @Override
        public Promise<Void> truncate(long size) {
            return real.truncate(size);
        }

        @Override
        public Promise<Long> size() {
            return real.size();
        }

        @Override
        public Promise<Void> preallocate(long size) {
            return real.preallocate(size);
        }

        @Override
        public Promise<Void> close() {
            return real.close();
        }
    }
}
