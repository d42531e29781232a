package io.daybook.sim;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.DiskFile;
import io.daybook.base.seam.DiskFullException;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory file system of a node. Writes, size changes and directory entries are pending until the file or its
 * directory is synced. {@link CrashOutcome} determines which pending changes survive a power failure.
 *
 * <p>All operations are asynchronous, and those on one file complete in order. An operation takes effect when it
 * completes. An operation that was in flight when the process died may or may not have taken effect.
 */
public final class SimDisk implements Disk {
    private final SimWorld world;
    private final String node;
    private final SimRandom random;
    private final SimTree tree = new SimTree();
    private final List<SimFile> open = new ArrayList<>();
    private final int alignment;
    private SimProcess process;

    private long budgetBytes = Long.MAX_VALUE;
    private long quotaBytes = Long.MAX_VALUE;
    private boolean outOfInodes;
    private boolean outOfDescriptors;
    private long usedBytes;
    private long writeNanos = 10_000;
    private long syncNanos = 100_000;
    private @Nullable String nextSyncFailure;
    private @Nullable String nextWriteFailure;
    private @Nullable String nextReadFailure;
    private boolean fullNext;
    private boolean shortWriteNext;
    private boolean loseWriteNext;
    private long misdirectNext;
    private @Nullable CrashOutcome nextCrashOutcome;
    // Maps the directory of each failed device to whether the device is still readable.
    private final Map<Path, Boolean> failed = new TreeMap<>();
    // Maps the directory of each separate file system to its capacity in bytes.
    private final Map<Path, Long> partitions = new TreeMap<>();

    /** Which unsynced changes survive a power failure. */
    public enum CrashOutcome {
        /** All changes. */
        ALL,
        /** No changes. */
        NONE,
        /** A random prefix of the writes to each file. */
        PREFIX,
        /** A random subset of the writes. */
        WRITES,
        /** A random subset of the sectors of each write. */
        SECTORS,
        /** A random prefix of the writes, and the first sectors of the next write. */
        TORN
    }

    SimDisk(SimWorld world, String node, SimProcess process, SimRandom random) {
        this.process = process;
        this.world = world;
        this.node = node;
        this.random = random;
        this.alignment = world.isExploring() && random.flip() ? 512 : 4096;
    }

    // ---- fault injection and inspection

    /**
     * Fails the next sync of any file or directory. A file's unsynced data then never becomes durable, although reads
     * still return it.
     */
    public void failNextSync(String reason) {
        nextSyncFailure = reason;
    }

    /** Fails the next write without storing anything. */
    public void failNextWrite(String reason) {
        nextWriteFailure = reason;
    }

    /** Fails the next write or file extension with a full disk, although {@link #space} reports free space. */
    public void fullForNextWrite() {
        fullNext = true;
    }

    /** Fails the next read. */
    public void failNextRead(String reason) {
        nextReadFailure = reason;
    }

    /** Makes the next write store only part of its bytes, and then fail. */
    public void shortNextWrite() {
        shortWriteNext = true;
    }

    /** Silently loses the next write: the write and later syncs succeed, but the data never becomes durable. */
    public void loseNextWrite() {
        loseWriteNext = true;
    }

    /** Silently stores the next write {@code bytes} after its intended position. */
    public void misdirectNextWrite(long bytes) {
        misdirectNext = bytes;
    }

    /** Sets the capacity of the disk. A write that exceeds it fails with a full disk. */
    public void budget(long bytes) {
        budgetBytes = bytes;
    }

    /** Makes {@code directory} a separate file system with a capacity of {@code bytes}. */
    public void partition(Path directory, long bytes) {
        partitions.put(directory, bytes);
    }

    /** Sets a user quota: writes beyond it fail with a full disk, but the reported free space does not reflect it. */
    public void quota(long bytes) {
        quotaBytes = bytes;
    }

    /** Sets whether creating a file fails even though there is free space. */
    public void outOfInodes(boolean yes) {
        outOfInodes = yes;
    }

    /**
     * Sets whether opening a file for reading fails with "too many open files". Opening for writing still succeeds,
     * because the real disk waits for a descriptor in that case.
     */
    public void outOfDescriptors(boolean yes) {
        outOfDescriptors = yes;
    }

    /**
     * Fails the device mounted at {@code directory}. The failure survives restarts. It ends when the device is replaced
     * with {@link #wipe}, or when {@link SimWorld#heal} is called. After {@code heal}, the old content is accessible
     * again.
     *
     * @param readable true if reads still succeed and only writes fail
     */
    public void fail(Path directory, boolean readable) {
        world.note(node, "disk fails", readable ? 1 : 0, 0);
        failed.put(directory, readable);
    }

    /** Sets the approximate latency of writes and syncs. */
    public void latency(Duration write, Duration sync) {
        writeNanos = Math.max(1, write.toNanos());
        syncNanos = Math.max(1, sync.toNanos());
    }

    /** Sets the outcome of the next power failure, which is otherwise random. */
    public void nextCrash(CrashOutcome outcome) {
        nextCrashOutcome = outcome;
    }

    /** Flips a random bit of the byte at {@code position}, on disk and in the page cache. */
    public void flipBit(Path file, long position) {
        flipBit(file, position, random.below(8));
    }

    /** Flips bit {@code bit}, 0 to 7, of the byte at {@code position}. */
    public void flipBit(Path file, long position, int bit) {
        inode(file).flipBit(position, bit);
    }

    /** Makes the sector at {@code position} unreadable until it is written again. */
    public void makeUnreadable(Path file, long position) {
        inode(file).makeUnreadable(position);
    }

    /** Drops the page cache, so that reads reveal the data lost by failed syncs and lost writes. */
    public void evict() {
        tree.inodes().forEach(SimInode::evict);
    }

    /** Returns the content that a read of the file would return now. Fails if the file does not exist. */
    public byte[] content(Path file) {
        return inode(file).live().toArray();
    }

    /** Returns the synced content of the file. */
    public byte[] durableContent(Path file) {
        return inode(file).durable().toArray();
    }

    /** Returns whether a file or directory with this path is visible. */
    public boolean exists(Path file) {
        return tree.find(file) != null;
    }

    /** Returns the number of open files. */
    public int openFiles() {
        return open.size();
    }

    /** Returns the total size of all files. */
    public long usedBytes() {
        return usedBytes;
    }

    // ---- the Disk interface

    @Override
    public Promise<DiskFile> create(Path file, Access access, Loop owner) {
        return perform(owner, "create", writeNanos, () -> {
            requireDevice(file, false);
            SimDirectory parent = tree.parent(file);
            if (parent.get(SimTree.name(file)) != null) {
                throw new FileAlreadyExistsException(file.toString());
            }
            if (outOfInodes) {
                throw new DiskFullException(file + ": No space left on device");
            }
            SimInode inode = new SimInode();
            parent.put(SimTree.name(file), inode);
            return opened(file, inode, access, owner);
        });
    }

    @Override
    public Promise<DiskFile> open(Path file, Access access, Loop owner) {
        return perform(owner, "open", writeNanos, () -> {
            boolean reading = access == Access.READ || access == Access.READ_DIRECT;
            requireDevice(file, reading);
            if (reading && outOfDescriptors) {
                throw new FileSystemException(file.toString(), null, "Too many open files");
            }
            if (!(tree.find(file) instanceof SimInode inode)) {
                throw new NoSuchFileException(file.toString());
            }
            return opened(file, inode, access, owner);
        });
    }

    @Override
    public Promise<Void> rename(Path from, Path to, Loop caller) {
        return perform(caller, "rename", writeNanos, () -> {
            requireDevice(from, false);
            requireDevice(to, false);
            SimDirectory source = tree.parent(from);
            SimDirectory target = tree.parent(to);
            Object moved = source.get(SimTree.name(from));
            if (moved == null) {
                throw new NoSuchFileException(from.toString());
            }
            Object replaced = target.get(SimTree.name(to));
            if (replaced == moved) {
                return null;
            }
            if (replaced instanceof SimDirectory directory && !directory.isEmpty()) {
                throw new DirectoryNotEmptyException(to.toString());
            }
            free(replaced);
            source.rename(SimTree.name(from), target, SimTree.name(to));
            return null;
        });
    }

    @Override
    public Promise<Void> link(Path existing, Path link, Loop caller) {
        return perform(caller, "link", writeNanos, () -> {
            requireDevice(existing, false);
            requireDevice(link, false);
            if (!(tree.find(existing) instanceof SimInode inode)) {
                throw new NoSuchFileException(existing.toString());
            }
            SimDirectory parent = tree.parent(link);
            if (parent.get(SimTree.name(link)) != null) {
                throw new FileAlreadyExistsException(link.toString());
            }
            if (partitions.keySet().stream().anyMatch(root -> existing.startsWith(root) != link.startsWith(root))) {
                throw new FileSystemException(link.toString(), existing.toString(), "Invalid cross-device link");
            }
            parent.put(SimTree.name(link), inode);
            return null;
        });
    }

    @Override
    public Promise<Boolean> hasSingleName(Path file, Loop caller) {
        return perform(
                caller,
                "stat",
                writeNanos,
                () -> tree.find(file) instanceof SimInode inode && tree.linkCount(inode) == 1);
    }

    @Override
    public Promise<Void> delete(Path file, Loop caller) {
        return perform(caller, "delete", writeNanos, () -> {
            requireDevice(file, false);
            SimDirectory parent = tree.parent(file);
            Object entry = parent.get(SimTree.name(file));
            if (entry == null) {
                throw new NoSuchFileException(file.toString());
            }
            if (entry instanceof SimDirectory directory && !directory.isEmpty()) {
                throw new DirectoryNotEmptyException(file.toString());
            }
            free(entry);
            parent.remove(SimTree.name(file));
            return null;
        });
    }

    @Override
    public Promise<Void> createDirectories(Path directory, Loop caller) {
        return perform(caller, "mkdir", writeNanos, () -> {
            requireDevice(directory, false);
            tree.makeDirectories(directory);
            return null;
        });
    }

    @Override
    public Promise<List<String>> list(Path directory, Loop caller) {
        return perform(caller, "list", writeNanos, () -> {
            requireDevice(directory, true);
            Object found = tree.find(directory);
            if (found instanceof SimInode) {
                throw new NotDirectoryException(directory.toString());
            }
            return found instanceof SimDirectory existing ? existing.names() : List.of();
        });
    }

    @Override
    public Promise<Void> syncDirectory(Path directory, Loop caller) {
        return perform(caller, "sync-directory", syncNanos, () -> {
            requireDevice(directory, false);
            if (!(tree.find(directory) instanceof SimDirectory existing)) {
                throw new NoSuchFileException(directory.toString());
            }
            failSync(directory);
            existing.sync();
            return null;
        });
    }

    @Override
    public Promise<Space> space(Path directory, Loop caller) {
        return perform(caller, "space", writeNanos, () -> {
            requireDevice(directory, true);
            for (var partition : partitions.entrySet()) {
                if (directory.startsWith(partition.getKey())) {
                    long used = bytesBelow(partition.getKey());
                    return new Space(partition.getValue(), Math.max(0, partition.getValue() - used));
                }
            }
            long total = budgetBytes == Long.MAX_VALUE ? 1L << 40 : budgetBytes;
            return new Space(total, Math.max(0, total - usedBytes));
        });
    }

    /**
     * Simulates replacing the device mounted at {@code directory}: deletes its content permanently. Call this only
     * while the node's process is down.
     */
    public void wipe(Path directory) {
        failed.keySet().removeIf(device -> device.startsWith(directory));
        if (tree.find(directory) instanceof SimDirectory existing) {
            world.note(node, "disk replaced", 0, 0);
            for (String name : existing.names()) {
                wipe(directory.resolve(name));
                free(existing.get(name));
                existing.remove(name);
            }
            existing.sync();
        }
    }

    // ---- process life cycle

    void attach(SimProcess next) {
        process = next;
    }

    /** Handles the death of the process. Operations in flight may or may not take effect. */
    void detach() {
        for (SimFile file : List.copyOf(open)) {
            file.abandon();
        }
        open.clear();
    }

    /** Handles a power failure. */
    void crash() {
        detach();
        CrashOutcome outcome = nextCrashOutcome != null ? nextCrashOutcome : draw();
        nextCrashOutcome = null;
        world.note(node, "disk crash", outcome.ordinal(), 0);
        for (SimInode inode : tree.inodes()) {
            if (inode.dirty()) {
                inode.crash(outcome, random);
            }
        }
        tree.crash(outcome, random);
        usedBytes = 0;
        tree.inodes().forEach(inode -> usedBytes += inode.size());
    }

    void heal() {
        nextSyncFailure = null;
        nextWriteFailure = null;
        nextReadFailure = null;
        fullNext = false;
        shortWriteNext = false;
        loseWriteNext = false;
        misdirectNext = 0;
        budgetBytes = Long.MAX_VALUE;
        quotaBytes = Long.MAX_VALUE;
        outOfInodes = false;
        outOfDescriptors = false;
        failed.clear();
    }

    private CrashOutcome draw() {
        return CrashOutcome.values()[random.below(CrashOutcome.values().length)];
    }

    // ---- for SimFile

    /** One disk operation. */
    interface Action<T> {
        @Nullable
        T run() throws IOException;
    }

    SimWorld world() {
        return world;
    }

    String node() {
        return node;
    }

    int alignment() {
        return alignment;
    }

    void closed(SimFile file) {
        open.remove(file);
    }

    long writeNanos(int bytes) {
        return withDelayFault(writeNanos / 2 + random.below((int) writeNanos) + bytes / 2);
    }

    long syncNanos() {
        return withDelayFault(syncNanos / 2 + random.below((int) syncNanos));
    }

    long readNanos(int bytes) {
        return withDelayFault(writeNanos / 2 + random.below((int) writeNanos) + bytes);
    }

    SimRandom random() {
        return random;
    }

    /** Performs a write and applies any injected fault. A write that fails may have stored part of {@code data}. */
    void write(SimFile file, SimInode inode, long position, byte[] data) throws IOException {
        requireDevice(file.path(), false);
        SimFaults faults = world.faults();
        if (nextWriteFailure != null) {
            String reason = nextWriteFailure;
            nextWriteFailure = null;
            throw new IOException("%s: %s".formatted(file.path(), reason));
        }
        long growth = Math.max(0, position + data.length - inode.size());
        if (isFull(file.path(), growth) || world.injects(SimFault.DISK_FULL, faults.diskFull)) {
            long freeBytes =
                    Math.max(0, Math.min(budgetBytes, quotaBytes) - usedBytes - Math.max(0, position - inode.size()));
            store(inode, position, data, random.flip() ? 0 : (int) Math.min(freeBytes, data.length / 2));
            throw new DiskFullException(file.path() + ": No space left on device");
        }
        if (shortWriteNext || world.injects(SimFault.DISK_SHORT_WRITE, faults.diskShortWrite)) {
            shortWriteNext = false;
            store(inode, position, data, random.below(Math.max(1, data.length)));
            throw new IOException(file.path() + ": Input/output error after a part was written");
        }
        if (loseWriteNext) {
            loseWriteNext = false;
            inode.lose(position, data);
            usedBytes += growth;
        } else if (misdirectNext != 0) {
            inode.misdirect(position, position + misdirectNext, data);
            misdirectNext = 0;
            usedBytes += growth;
        } else {
            store(inode, position, data, data.length);
        }
    }

    void resize(SimFile file, SimInode inode, long size) throws IOException {
        requireDevice(file.path(), false);
        long growth = size - inode.size();
        if (growth > 0 && isFull(file.path(), growth)) {
            throw new DiskFullException(file.path() + ": No space left on device");
        }
        usedBytes += growth;
        inode.resize(size);
    }

    void failRead(SimFile file, SimInode inode, long position, int length) throws IOException {
        requireDevice(file.path(), true);
        if (inode.isUnreadable(position, length)) {
            throw new IOException(file.path() + ": Input/output error");
        }
        if (nextReadFailure != null || world.injects(SimFault.DISK_READ_ERROR, world.faults().diskReadError)) {
            String reason = nextReadFailure == null ? "Input/output error" : nextReadFailure;
            nextReadFailure = null;
            throw new IOException("%s: %s".formatted(file.path(), reason));
        }
        if (world.isExploring() && random.below(4) == 0) {
            inode.evict();
        }
    }

    void failSync(Path file) throws IOException {
        requireDevice(file, false);
        if (nextSyncFailure != null || world.injects(SimFault.DISK_SYNC_ERROR, world.faults().diskSyncError)) {
            String reason = nextSyncFailure == null ? "Input/output error" : nextSyncFailure;
            nextSyncFailure = null;
            world.note(node, "sync fails", 0, 0);
            throw new IOException("%s: %s".formatted(file, reason));
        }
    }

    // ---- helpers

    private void requireDevice(Path file, boolean reading) throws IOException {
        for (var device : failed.entrySet()) {
            if (file.startsWith(device.getKey()) && !(reading && device.getValue())) {
                throw new IOException(
                        "%s: %s".formatted(file, device.getValue() ? "Read-only file system" : "Input/output error"));
            }
        }
    }

    private long bytesBelow(Path path) {
        return tree.visibleInodes(path).stream().mapToLong(SimInode::size).sum();
    }

    private boolean isFull(Path file, long growth) {
        boolean full = fullNext
                || usedBytes + growth > Math.min(budgetBytes, quotaBytes)
                || partitions.entrySet().stream()
                        .anyMatch(partition -> file.startsWith(partition.getKey())
                                && bytesBelow(partition.getKey()) + growth > partition.getValue());
        fullNext = false;
        return full;
    }

    private void store(SimInode inode, long position, byte[] data, int length) {
        if (length > 0) {
            byte[] stored = length == data.length ? data : java.util.Arrays.copyOf(data, length);
            long before = inode.size();
            inode.write(position, stored);
            usedBytes += inode.size() - before;
        }
    }

    /** Accounts for the removal of one name of {@code entry}. Must be called while the name still exists. */
    private void free(@Nullable Object entry) {
        if (entry instanceof SimInode inode && tree.linkCount(inode) == 1) {
            usedBytes -= inode.size();
        }
    }

    private DiskFile opened(Path path, SimInode inode, Access access, Loop owner) {
        SimFile file = new SimFile(this, path, inode, access, (SimLoop) owner, process);
        open.add(file);
        return file;
    }

    /** Runs {@code action} after a simulated latency, and completes the promise on {@code caller}. */
    private <T> Promise<T> perform(Loop caller, String operation, long nanos, Action<T> action) {
        Promise<T> promise = caller.promise();
        SimProcess callingProcess = process;
        world.after(withDelayFault(nanos / 2 + random.below((int) nanos)), false, () -> {
            if (callingProcess.alive()) {
                world.note(node, operation, 0, 0);
                SimFile.runAndComplete((SimLoop) caller, promise, action);
            }
        });
        return promise;
    }

    private long withDelayFault(long nanos) {
        return world.injects(SimFault.DISK_DELAY, world.faults().diskDelay)
                ? nanos * world.chaos().between(2, 1000)
                : nanos;
    }

    private SimInode inode(Path file) {
        if (tree.find(file) instanceof SimInode inode) {
            return inode;
        }
        throw new IllegalArgumentException("node " + node + " has no file " + file);
    }
}
