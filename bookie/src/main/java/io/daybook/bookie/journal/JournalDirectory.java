package io.daybook.bookie.journal;

import io.daybook.base.error.Check;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.Disk.Access;
import io.daybook.base.seam.DiskFile;
import io.daybook.base.seam.DiskFullException;
import io.daybook.base.seam.Entropy;
import io.daybook.bookie.disk.DurableFiles;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.disk.WriteRateLimiter;
import io.daybook.bookie.journal.JournalFormat.FileHeader;
import io.daybook.bookie.journal.JournalFormat.Mark;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the files of one journal. It prepares the next file ahead of time, advances the mark (the position at which
 * replay starts), and recycles the files below the mark.
 *
 * <p>A new file is filled with zeros once. A released file becomes a <em>spare</em>, and is recycled by writing and
 * syncing a new header, renaming the file, and syncing the directory. As a result, journal writes never change file
 * system metadata, and every numbered file has a durable header. After a restart, the journal first uses any file that
 * was prepared but never written to, so that starting needs no disk space.
 *
 * <p>Under bulk load, the journal uses <em>bulk files</em> instead, which are not filled in advance. They are deleted on
 * release, because a flush may have adopted them as entry logs. A write to a bulk file can find the disk full, so one
 * zero-filled <em>standby</em> file is kept for as long as the newest file is a bulk file (R31).
 *
 * <p>To keep preallocation from filling the disk, each file takes at most a quarter of the free space, and no spares
 * are kept while space is low.
 *
 * <p>Thread safety: all state is confined to the loop passed to {@link #open}. {@link #prepare}, {@link #replace}, {@link #speedUp},
 * {@link #stopPreparing}, {@link #release} and {@link #setLowOnSpace} may be called from any loop.
 */
final class JournalDirectory {
    private static final Logger log = LoggerFactory.getLogger(JournalDirectory.class);

    /** The minimum size of the file that is created when the bookie starts on a nearly full disk. */
    private static final long STARTUP_FILE_BYTES_MIN = 1 << 20;

    /**
     * The minimum size of later files, unless a smaller size is configured. A fraction of each file is reserved for
     * fences, and this reserve must be large enough to last while the disk is full.
     */
    private static final long LATER_FILE_BYTES_MIN = 16 << 20;

    // The interval between checks for free space on a full disk.
    private static final long DISK_FULL_RETRY_NANOS = 1_000_000_000;
    private static final long FILL_BACKOFF_MAX_NANOS = 64 * DISK_FULL_RETRY_NANOS;

    // Released files beyond this number are deleted.
    private static final int SPARES_MAX = 16;

    private final JournalConfig config;
    private final Disk disk;
    private final Loop loop;
    private final MarkFile mark;
    private final int salt;
    private final BulkFileFactory bulkFiles;

    // The numbers of the files at or above the mark.
    private final TreeSet<Long> inUse = new TreeSet<>();
    // Damaged files, which are kept for salvage instead of being recycled.
    private final TreeSet<Long> damaged;
    // Bulk files, and files of unknown kind. Their data may be shared with an entry log.
    private final TreeSet<Long> notRecyclable = new TreeSet<>();
    private final ArrayDeque<Long> spares = new ArrayDeque<>();
    // Files that were prepared before the restart and contain no group yet.
    private final ArrayDeque<PreparedFile> unused = new ArrayDeque<>();
    // The size of the standby file, or 0 if there is none.
    private long standbyCapacity;
    // The format version of new files.
    private int version = JournalFormat.VERSION;
    // Whether a file has been requested since startup.
    private boolean fileRequested;
    // While this is set, no spares are kept.
    private boolean lowOnSpace;
    // The most recent release. Releases run one at a time.
    private CompletableFuture<Void> releases;
    // The number of the most recently prepared file.
    private long highest;
    // The size limit and the backoff for the next attempt, after zero-filling a file ran out of space.
    private long sizeLimit = Long.MAX_VALUE;
    private long fillBackoffNanos = DISK_FULL_RETRY_NANOS;
    // Whether the file being prepared is needed soon, so that zero-filling must not be paced.
    private volatile boolean urgent;
    // Whether preparation has been cancelled because the journal is closing.
    private volatile boolean stopped;

    private JournalDirectory(
            JournalConfig config,
            @Nullable AdoptionTarget target,
            Disk disk,
            Loop loop,
            MarkFile mark,
            int salt,
            TreeSet<Long> damaged) {
        this.config = config;
        this.disk = disk;
        this.loop = loop;
        this.mark = mark;
        this.salt = salt;
        this.damaged = damaged;
        this.bulkFiles = new BulkFileFactory(config, target, disk, loop, salt);
        this.releases = CompletableFuture.completedFuture(null);
    }

    /** Signals that the disk has no space for another journal file. */
    static final class NoSpaceException extends IOException {
        private static final long serialVersionUID = 1;

        // How long the caller should wait before it retries.
        final long retryNanos;

        NoSpaceException(String message, long retryNanos) {
            super(message);
            this.retryNanos = retryNanos;
        }
    }

    /** A file that is ready for its first group. */
    private record PreparedFile(long number, long capacity, boolean bulk) {}

    /** Opens the directory after replay, and deletes temporary files. Completes on {@code loop}. */
    static CompletableFuture<JournalDirectory> open(
            JournalConfig config,
            @Nullable AdoptionTarget target,
            Disk disk,
            Entropy entropy,
            Loop loop,
            Replayed replayed) {
        Path directory = config.directory();
        Path parent = directory.toAbsolutePath().getParent();
        return disk.createDirectories(directory, loop)
                .thenCompose(created -> parent == null
                        ? CompletableFuture.<Void>completedFuture(null)
                        : disk.syncDirectory(parent, loop))
                .thenCompose(created -> JournalContents.read(disk, directory, loop))
                .thenCompose(contents -> {
                    var markFile = new MarkFile(disk, directory, loop, contents.mark());
                    int salt = replayed.salt() != 0 ? replayed.salt() : (int) entropy.nextLong() | 1;
                    var damaged = new TreeSet<Long>(replayed.damagedFiles());
                    var opened = new JournalDirectory(config, target, disk, loop, markFile, salt, damaged);

                    return opened.deleteTemporaryFiles(contents)
                            .thenCompose(deleted -> contents.isNew()
                                    ? markFile.create(new JournalPosition(1, 0), 0, salt)
                                    : opened.syncFoundState(contents)
                                            .thenCompose(synced -> opened.readHeaders(contents, replayed.tail()))
                                            .thenRun(() -> opened.classifyFiles(contents))
                                            .thenCompose(found -> opened.releaseAllIfIdle(replayed)))
                            .thenApply(done -> opened);
                });
    }

    /** Deletes all temporary files except an intact standby file, with which the journal can start on a full disk. */
    private CompletableFuture<Void> deleteTemporaryFiles(JournalContents contents) {
        CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
        for (String name : contents.unfinished()) {
            Path path = config.directory().resolve(name);
            done = done.thenCompose(before -> path.equals(Layout.standbyJournalFile(config.directory()))
                    ? keepStandbyIfIntact(path)
                    : disk.delete(path, loop));
        }
        return done;
    }

    private CompletableFuture<Void> keepStandbyIfIntact(Path path) {
        return readFileHeader(path).thenCompose(header -> {
            if (header == null || !JournalFormat.isReadable(header) || header.bulk() || header.salt() != salt) {
                return disk.delete(path, loop);
            }
            return DurableFiles.with(disk.open(path, Access.READ, loop), DiskFile::size)
                    .thenCompose(size -> {
                        if (size < header.capacity()) {
                            return disk.delete(path, loop);
                        }
                        standbyCapacity = header.capacity();
                        return loop.completed(null);
                    });
        });
    }

    /**
     * Determines the kind of each file, and finds the prepared files after the last valid group. A partial group in
     * such a file was never acknowledged, so it can be overwritten.
     */
    private CompletableFuture<Void> readHeaders(JournalContents contents, JournalPosition tail) {
        long firstUnused = tail.offset() <= JournalFormat.FILE_HEADER ? tail.file() : tail.file() + 1;
        CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
        for (long number : contents.files()) {
            Path path = Layout.journalFile(config.directory(), number);
            done = done.thenCompose(before -> readFileHeader(path)).thenAccept(header -> {
                if (header == null || !JournalFormat.isReadable(header)) {
                    notRecyclable.add(number);
                    return;
                }
                version = Math.max(version, header.version());
                if (header.bulk()) {
                    notRecyclable.add(number);
                } else if (number >= firstUnused
                        && !damaged.contains(number)
                        && header.number() == number
                        && header.salt() == salt) {
                    unused.add(new PreparedFile(number, header.capacity(), false));
                }
            });
        }
        return done;
    }

    /**
     * Syncs the mark and the renames that a killed process may have left in the page cache. A power failure would otherwise
     * undo them after this process has recycled the files below the mark, or has written to a renamed file.
     */
    private CompletableFuture<Void> syncFoundState(JournalContents contents) {
        CompletableFuture<Void> markSynced = contents.mark() == null
                ? loop.completed(null)
                : DurableFiles.with(
                        disk.open(Layout.journalMark(config.directory()), Access.READ_WRITE, loop), DiskFile::sync);
        return markSynced.thenCompose(synced -> disk.syncDirectory(config.directory(), loop));
    }

    /**
     * Releases all files if there is no prepared file and nothing was replayed. A start after a graceful shutdown can
     * then recycle a file, and needs no free space.
     */
    private CompletableFuture<Void> releaseAllIfIdle(Replayed replayed) {
        Mark current = mark.latest();
        if (current == null
                || !unused.isEmpty()
                || replayed.records() > 0
                || !replayed.damagedFiles().isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return mark.advance(current, new JournalPosition(highest + 1, 0), highest)
                .thenCompose(moved -> recycleReleasedFiles());
    }

    /** Completes with the header of a file, or with null if the header is invalid or cannot be read. */
    private CompletableFuture<@Nullable FileHeader> readFileHeader(Path path) {
        ByteBuf head = Unpooled.buffer(JournalFormat.BLOCK, JournalFormat.BLOCK);
        return DurableFiles.with(disk.open(path, Access.READ, loop), file -> file.read(0, JournalFormat.BLOCK, head))
                .handle((count, failure) -> {
                    if (failure != null) {
                        log.warn("cannot read the header of {}, so the file is not reused", path, failure);
                        return null;
                    }
                    return JournalFormat.readFileHeader(head.nioBuffer(), 0);
                });
    }

    /**
     * Classifies the files below the mark as spares, and the others as in use. Without a valid mark, all are in use.
     */
    private void classifyFiles(JournalContents contents) {
        Mark current = contents.mark();
        for (long number : contents.files()) {
            if (current != null
                    && number < current.position().file()
                    && spares.size() < SPARES_MAX
                    && !notRecyclable.contains(number)
                    && !damaged.contains(number)) {
                spares.add(number);
            } else {
                inUse.add(number);
            }
        }
        highest = contents.highest();
    }

    int salt() {
        return salt;
    }

    // ---- the next file

    /**
     * Prepares the next file and opens it for {@code caller}.
     *
     * @param bytes the wanted size of a zero-filled file, which the configured maximum and the free space limit
     * @param nanos the duration over which to spread the writes until {@link #speedUp} is called, or 0 for full speed
     * @param bulk whether to prepare a bulk file if that is possible
     * @return a promise that completes on {@code caller}, or fails with {@link NoSpaceException} if a retry may succeed
     */
    Promise<JournalFile> prepare(long bytes, long nanos, boolean bulk, Loop caller) {
        Promise<PreparedFile> promise = caller.promise();
        urgent = false;
        loop.execute(() -> promise.follow(prepareNext(bytes, nanos, bulk)));
        return promise.thenCompose(ready -> open(ready, caller));
    }

    /**
     * Replaces the most recently prepared file, which must be empty, with a file of the other kind. A bulk file can
     * always be replaced. A zero-filled file is returned again if no bulk file is available.
     *
     * @return a promise that completes on {@code caller}, which owns both files
     */
    Promise<JournalFile> replace(JournalFile file, Loop caller) {
        var old = new PreparedFile(file.number(), file.capacity(), file.isBulk());
        return file.close()
                .thenCompose(closed -> {
                    Promise<PreparedFile> replaced = caller.promise();
                    loop.execute(() -> replaced.follow(canReplace(old)
                            .thenCompose(possible -> possible
                                    ? withdraw(old)
                                            .thenCompose(withdrawn -> prepareNext(old.capacity(), 0, !old.bulk()))
                                    : CompletableFuture.completedFuture(old))));
                    return replaced;
                })
                .thenCompose(ready -> open(ready, caller));
    }

    private CompletableFuture<Boolean> canReplace(PreparedFile file) {
        if (file.bulk()) {
            return CompletableFuture.completedFuture(true);
        }
        // Replay would take the absence of any other file for a loss.
        Mark current = mark.latest();
        boolean dispensable = file.number() == highest && current != null && file.number() > current.lastFile();
        return dispensable ? isBulkFileAvailable() : CompletableFuture.completedFuture(false);
    }

    private CompletableFuture<Boolean> isBulkFileAvailable() {
        return lowOnSpace ? CompletableFuture.completedFuture(false) : bulkFiles.isAvailable();
    }

    /** Frees the number of an empty file. A zero-filled file becomes the standby file. */
    private CompletableFuture<Void> withdraw(PreparedFile file) {
        Path path = Layout.journalFile(config.directory(), file.number());
        inUse.remove(file.number());
        notRecyclable.remove(file.number());
        highest = file.number() - 1;
        if (!file.bulk()) {
            standbyCapacity = file.capacity();
        }
        return (file.bulk()
                        ? disk.delete(path, loop)
                        : disk.rename(path, Layout.standbyJournalFile(config.directory()), loop))
                .thenCompose(gone -> disk.syncDirectory(config.directory(), loop));
    }

    private CompletableFuture<JournalFile> open(PreparedFile ready, Loop owner) {
        return disk.open(Layout.journalFile(config.directory(), ready.number()), access(), owner)
                .thenApply(opened -> {
                    Check.state(
                            JournalFormat.BLOCK % opened.alignment() == 0,
                            "the disk of %s requires writes aligned to %s bytes, but journal blocks have %s; set bookie.journal.direct to false",
                            opened.path(),
                            opened.alignment(),
                            JournalFormat.BLOCK);
                    return new JournalFile(opened, ready.number(), ready.capacity(), ready.bulk());
                });
    }

    /** Stops pacing the current preparation, because the file will be needed soon. */
    void speedUp() {
        urgent = true;
    }

    /** Cancels preparation. A file that is being zero-filled fails with {@link CancellationException}. */
    void stopPreparing() {
        stopped = true;
    }

    private CompletableFuture<PreparedFile> prepareNext(long bytes, long nanos, boolean bulk) {
        boolean first = !fileRequested;
        fileRequested = true;
        PreparedFile waiting = unused.poll();
        if (waiting != null) {
            return CompletableFuture.completedFuture(waiting);
        }
        long number = highest + 1;
        if (standbyCapacity > 0) {
            return bulk ? prepareBulkFile(number) : activateStandby(number);
        }
        long size = Math.min(config.fileSizeMax().bytes(), bytes);
        long wanted = Math.min(size, sizeLimit) / JournalFormat.BLOCK * JournalFormat.BLOCK;
        Long spare = spares.poll();
        Path path = spare == null
                ? Layout.unfinished(Layout.journalFile(config.directory(), number))
                : Layout.journalFile(config.directory(), spare);
        CompletableFuture<Long> filled =
                spare == null ? createZeroFilled(path, wanted, nanos, first) : growSpare(path, wanted, nanos);
        return filled.thenCompose(capacity -> activate(path, new PreparedFile(number, capacity, false)));
    }

    /** Prepares a bulk file, or the standby file if space is short. */
    private CompletableFuture<PreparedFile> prepareBulkFile(long number) {
        Path path = Layout.unfinished(Layout.journalFile(config.directory(), number));
        return isBulkFileAvailable()
                .thenCompose(available -> available ? bulkFiles.create(path) : CompletableFuture.completedFuture(false))
                .thenCompose(created -> created
                        ? activate(path, new PreparedFile(number, bulkFiles.capacity(), true))
                        : activateStandby(number));
    }

    private CompletableFuture<PreparedFile> activateStandby(long number) {
        var standby = new PreparedFile(number, standbyCapacity, false);
        standbyCapacity = 0;
        return activate(Layout.standbyJournalFile(config.directory()), standby);
    }

    /**
     * Creates a zero-filled file whose size is limited by the free space, and completes with that size.
     *
     * @param first whether the journal needs this file to start, in which case it may take more than a quarter of the
     *     free space
     */
    private CompletableFuture<Long> createZeroFilled(Path path, long wanted, long nanos, boolean first) {
        return disk.space(config.directory(), loop).thenCompose(space -> {
            long sizeMin = Math.min(wanted, first ? STARTUP_FILE_BYTES_MIN : LATER_FILE_BYTES_MIN);
            long needed = first ? sizeMin : 4 * sizeMin;
            return space.usable() < needed
                    ? CompletableFuture.<Long>failedFuture(noSpace(needed, space.usable(), DISK_FULL_RETRY_NANOS))
                    : createZeroFilled(path, Math.min(wanted, Math.max(sizeMin, quarter(space.usable()))), nanos);
        });
    }

    private static long quarter(long freeBytes) {
        return freeBytes / 4 / JournalFormat.BLOCK * JournalFormat.BLOCK;
    }

    private CompletableFuture<Long> createZeroFilled(Path path, long size, long nanos) {
        return disk.create(path, access(), loop)
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        Futures.cause(failure) instanceof DiskFullException full ? noSpace(full) : failure))
                .thenCompose(file -> fill(file, 0, size, nanos)
                        .handle((filled, failure) -> failure == null ? null : Futures.cause(failure))
                        .thenCompose(failure -> file.close().thenApply(closed -> failure)))
                .thenCompose(failure ->
                        failure == null ? CompletableFuture.completedFuture(size) : abandon(path, size, failure));
    }

    /**
     * Deletes a file that could not be filled, and fails. If space ran out, the next attempt uses a smaller file,
     * because the reported free space does not reflect quotas. The backoff grows, so that a full disk is not written to
     * continuously. Any other failure is passed on as a disk error.
     */
    private CompletableFuture<Long> abandon(Path path, long size, Throwable failure) {
        long backoffNanos = fillBackoffNanos;
        fillBackoffNanos = Math.min(2 * backoffNanos, FILL_BACKOFF_MAX_NANOS);
        sizeLimit = Math.max(LATER_FILE_BYTES_MIN, size / 2);
        return disk.space(config.directory(), loop)
                .thenCompose(space -> disk.delete(path, loop).thenApply(deleted -> space))
                .thenCompose(space -> CompletableFuture.failedFuture(
                        isOutOfSpace(failure, space, size) ? noSpace(size, space.usable(), backoffNanos) : failure));
    }

    /**
     * Grows a spare to the wanted size. The spare is not grown if little free space would remain, because flushes need
     * the space more urgently.
     */
    private CompletableFuture<Long> growSpare(Path path, long wanted, long nanos) {
        return DurableFiles.with(
                disk.open(path, access(), loop),
                file -> file.size()
                        .thenCompose(
                                size -> grow(file, size / JournalFormat.BLOCK * JournalFormat.BLOCK, wanted, nanos)));
    }

    private CompletableFuture<Long> grow(DiskFile file, long currentSize, long sizeMax, long nanos) {
        if (currentSize >= sizeMax) {
            return CompletableFuture.completedFuture(currentSize);
        }
        return disk.space(config.directory(), loop).thenCompose(space -> {
            long wanted = Math.min(sizeMax, quarter(currentSize + space.usable()));
            if (currentSize >= wanted
                    || space.usable()
                            < wanted - currentSize + config.fileSizeMax().bytes()) {
                return CompletableFuture.completedFuture(currentSize);
            }
            return fill(file, currentSize, wanted, nanos)
                    .handle((filled, failure) -> failure == null
                            ? CompletableFuture.completedFuture(wanted)
                            : keepSize(currentSize, wanted, Futures.cause(failure)))
                    .thenCompose(capacity -> capacity);
        });
    }

    /**
     * Handles a failure to grow a spare. If space ran out, the file is still usable at its old size. Any other failure
     * is passed on as a disk error.
     */
    private CompletableFuture<Long> keepSize(long currentSize, long wanted, Throwable failure) {
        return disk.space(config.directory(), loop)
                .thenCompose(space -> isOutOfSpace(failure, space, wanted - currentSize)
                        ? CompletableFuture.completedFuture(currentSize)
                        : CompletableFuture.failedFuture(failure));
    }

    /**
     * Returns whether a write failed for lack of space. The exception type is checked first, because space may have
     * been freed since. The free space is the fallback for errors that are not recognized as a full disk.
     */
    private static boolean isOutOfSpace(Throwable failure, Disk.Space space, long wanted) {
        return failure instanceof DiskFullException
                || (space.usable() < wanted && !(failure instanceof CancellationException));
    }

    private CompletableFuture<Void> fill(DiskFile file, long from, long to, long nanos) {
        Promise<Void> filled = loop.promise();
        fillFrom(file, from, from, to, new WriteRateLimiter(loop.clock().nanos(), nanos, to - from), filled);
        return filled.thenCompose(done -> file.sync());
    }

    /** Writes zeros from {@code at} in paced pieces. Writing at full speed would delay journal syncs on this disk. */
    private void fillFrom(DiskFile file, long from, long at, long to, WriteRateLimiter rate, Promise<Void> filled) {
        long end = Math.min(to, at + (urgent ? WriteRateLimiter.PIECE_BYTES_MAX : rate.pieceBytes()));
        Futures.whenDone(file.preallocate(end), loop, (done, failure) -> {
            if (failure != null) {
                filled.completeExceptionally(failure);
            } else if (stopped) {
                filled.completeExceptionally(new CancellationException("the journal is being closed"));
            } else if (end == to) {
                filled.complete(null);
            } else {
                Runnable next = () -> fillFrom(file, from, end, to, rate, filled);
                long backoffNanos = urgent ? 0 : rate.pauseNanos(loop.clock().nanos(), end - from);
                if (backoffNanos > 0) {
                    loop.schedule(backoffNanos, next);
                } else {
                    loop.execute(next);
                }
            }
        });
    }

    /** Writes the header of a new or recycled file, and renames the file to its final name. */
    private CompletableFuture<PreparedFile> activate(Path path, PreparedFile prepared) {
        long number = prepared.number();
        if (prepared.bulk()) {
            version = JournalFormat.BULK_VERSION;
            notRecyclable.add(number);
        }
        Path finished = Layout.journalFile(config.directory(), number);
        ByteBuffer header = ByteBuffer.allocateDirect(2 * JournalFormat.BLOCK)
                .alignedSlice(JournalFormat.BLOCK)
                .limit(JournalFormat.BLOCK)
                .slice();
        JournalFormat.putFileHeader(
                header, new FileHeader(version, number, prepared.capacity(), salt, prepared.bulk()));
        return DurableFiles.with(
                        disk.open(path, access(), loop),
                        file -> file.write(0, Unpooled.wrappedBuffer(header.flip()))
                                .thenCompose(written -> file.sync()))
                .thenCompose(closed -> disk.rename(path, finished, loop))
                .thenCompose(renamed -> disk.syncDirectory(config.directory(), loop))
                .thenApply(durable -> {
                    highest = number;
                    sizeLimit = Long.MAX_VALUE;
                    fillBackoffNanos = DISK_FULL_RETRY_NANOS;
                    inUse.add(number);
                    return prepared;
                });
    }

    private NoSpaceException noSpace(long wanted, long usable, long retryNanos) {
        return new NoSpaceException(
                "another journal file in %s needs %s bytes, but only %s are free; free up space on that disk, or raise its quota"
                        .formatted(config.directory(), wanted, usable),
                retryNanos);
    }

    /** Reports that a file could not be created at all, for example because the disk has no free inodes. */
    private NoSpaceException noSpace(DiskFullException full) {
        return new NoSpaceException(
                "cannot create another journal file in %s: %s".formatted(config.directory(), full.getMessage()),
                DISK_FULL_RETRY_NANOS);
    }

    private Access access() {
        return config.direct() ? Access.DIRECT : Access.READ_WRITE;
    }

    // ---- the mark

    /**
     * Advances the mark to {@code position}, unless it is already further, and recycles the files below it. Completes
     * on {@code caller}.
     */
    Promise<Void> release(JournalPosition position, long currentFile, Loop caller) {
        Promise<Void> promise = caller.promise();
        loop.execute(() -> {
            releases = releases.thenCompose(before -> advance(position, currentFile))
                    .thenCompose(moved -> recycleReleasedFiles());
            promise.follow(releases);
        });
        return promise;
    }

    private CompletableFuture<Void> advance(JournalPosition position, long currentFile) {
        Mark current = mark.latest();
        if (current == null) {
            return mark.create(position, currentFile, salt);
        }
        if (position.compareTo(current.position()) <= 0) {
            // The mark never moves backwards (R37).
            return CompletableFuture.completedFuture(null);
        }
        return mark.advance(current, position, currentFile);
    }

    private CompletableFuture<Void> recycleReleasedFiles() {
        Mark current = mark.latest();
        if (current == null) {
            return CompletableFuture.completedFuture(null);
        }
        List<Long> below = new ArrayList<>(inUse.headSet(current.position().file()));
        CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
        for (long number : below) {
            inUse.remove(number);
            boolean recyclable = !notRecyclable.remove(number);
            Path path = Layout.journalFile(config.directory(), number);
            if (damaged.remove(number)) {
                Path salvagePath = Layout.damagedJournalFile(config.directory(), number);
                // Without this sync, a crash could undo the rename, and the file would be recycled.
                done = done.thenCompose(before -> disk.rename(path, salvagePath, loop))
                        .thenCompose(renamed -> disk.syncDirectory(config.directory(), loop));
            } else if (recyclable && spares.size() < SPARES_MAX && !lowOnSpace) {
                spares.add(number);
            } else {
                done = done.thenCompose(before -> disk.delete(path, loop));
            }
        }
        return done;
    }

    /** Sets whether disk space is low. If so, spares are deleted, and so is each file when it is released. */
    void setLowOnSpace(boolean on) {
        loop.execute(() -> {
            lowOnSpace = on;
            for (Long spare = on ? spares.poll() : null; spare != null; spare = spares.poll()) {
                Path path = Layout.journalFile(config.directory(), spare);
                disk.delete(path, loop).exceptionally(deleteFailure -> {
                    log.warn(
                            "cannot delete spare journal file {}; it will be reused after the next start",
                            path,
                            deleteFailure);
                    return null;
                });
            }
        });
    }
}
