package io.daybook.bookie.server;

import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.Host;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.Transport;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.index.EntryIndex;
import io.netty.buffer.ByteBufAllocator;
import java.nio.file.Path;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The external dependencies of a bookie, which are real in production and simulated in the simulator. Their creator
 * owns them, and closes them after the bookie. Only the lock and the index are created and closed by the bookie.
 *
 * @param lock locks the bookie's directories against other processes
 * @param index opens the entry index in a directory; called on the flush loop. The index may start empty, because it is
 *     rebuilt from the entry logs
 * @param allocator allocates frames and the buffers that reads return
 * @param metrics the registry for the bookie's metrics
 */
public record BookieSeams(
        BookieLoops loops,
        Transport transport,
        Disk disk,
        MetaStore metaStore,
        Entropy entropy,
        Host host,
        LockMaker lock,
        Function<Path, EntryIndex> index,
        ByteBufAllocator allocator,
        Metrics metrics) {

    /** Creates dependencies with a new metrics registry. */
    public BookieSeams(
            BookieLoops loops,
            Transport transport,
            Disk disk,
            MetaStore metaStore,
            Entropy entropy,
            Host host,
            LockMaker lock,
            Function<Path, EntryIndex> index,
            ByteBufAllocator allocator) {
        this(loops, transport, disk, metaStore, entropy, host, lock, index, allocator, new Metrics());
    }

    /** Creates dependencies with an index that needs no directory, such as one in memory. */
    public BookieSeams(
            BookieLoops loops,
            Transport transport,
            Disk disk,
            MetaStore metaStore,
            Entropy entropy,
            Host host,
            LockMaker lock,
            Supplier<EntryIndex> index,
            ByteBufAllocator allocator) {
        this(loops, transport, disk, metaStore, entropy, host, lock, directory -> index.get(), allocator);
    }

    /** Returns a copy with another transport and disk, and a new metrics registry. */
    public BookieSeams with(Transport otherTransport, Disk otherDisk) {
        return new BookieSeams(loops, otherTransport, otherDisk, metaStore, entropy, host, lock, index, allocator);
    }

    /** Locks a bookie's directories. */
    @FunctionalInterface
    public interface LockMaker {

        /**
         * Acquires the lock.
         *
         * @throws io.daybook.bookie.BookieException.Refused if another process holds it, or the directories are
         *     unusable
         */
        Lock take(Layout layout);
    }

    /** A lock that is held until it is closed. */
    @FunctionalInterface
    public interface Lock {
        void close();
    }
}
