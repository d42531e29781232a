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
 * The files of one journal: makes the next one ready before it is needed, moves the mark, and recycles what lies below it.
 *
 * <p>A file is written full of zeros once; after its release it becomes a later file: new header, sync, new name, sync of the directory. So
 * writing to a journal file never changes what the file system knows of it, and a file with the number of a journal file always has
 * a durable header. A file that was made ready and got no group is used first after a start, so that a start takes no room.
 *
 * <p>Files that nobody needs yet must not be what fills the disk: each takes at most a quarter of the room, and while room is short none is kept for later use.
 *
 * <p><b>Threads.</b> All of it belongs to the loop for files, except {@link #prepare}, {@link #speedUp}, {@link #stopPreparing}, {@link #release} and {@link
 * #roomIsShort}, which any loop may call.
 */
final class JournalDirectory {
    private static final Logger log = LoggerFactory.getLogger(JournalDirectory.class);

    /** Size of the first file; each later one is twice as large, up to the configured size. */
    static final long FIRST_FILE = 64 << 20;

    /** Least size of the file that a start on a nearly full disk makes. */
    private static final long SMALLEST_FILE = 1 << 20;

    /** Least size of a further file, unless less is configured: what it reserves for fences must last while the disk is full. */
    private static final long SMALLEST_FURTHER = 16 << 20;

    private static final long ROOM_RETRY = 1_000_000_000; // ns between looks for room on a full disk
    private static final long FILL_RETRY_MAX = 64 * ROOM_RETRY;

    private static final int SPARES_MAX = 16; // files; what is beyond is deleted

    private final JournalConfig config;
    private final Disk disk;
    private final Loop loop;
    private final MarkFile mark;
    private final int salt;

    private final TreeSet<Long> inUse = new TreeSet<>(); // at or above the mark; the loop's, as is all below
    private final TreeSet<Long> damaged; // kept for salvage
    private final ArrayDeque<Long> spares = new ArrayDeque<>();
    private final ArrayDeque<Ready> unused = new ArrayDeque<>(); // in use by number, yet without a group
    private boolean begun; // a file was given out since the start
    private boolean roomIsShort; // then no file is spare
    private CompletableFuture<Void> releases; // the latest: one at a time
    private long highest; // number of the latest file made
    // After a file found less room than there seemed to be: most that the next one may have, and ns until it is tried
    private long affordable = Long.MAX_VALUE;
    private long fillRetry = ROOM_RETRY;
    private volatile boolean pressed; // what is being made ready must not take its time
    private volatile boolean stopped; // nothing is made ready any more

    private JournalDirectory(
            JournalConfig config, Disk disk, Loop loop, MarkFile mark, int salt, TreeSet<Long> damaged) {
        this.config = config;
        this.disk = disk;
        this.loop = loop;
        this.mark = mark;
        this.salt = salt;
        this.damaged = damaged;
        this.releases = CompletableFuture.completedFuture(null);
    }

    /** There is no room for a further file. */
    static final class NoRoomException extends IOException {
        private static final long serialVersionUID = 1;

        final long retryNanos; // until it is worth to ask again

        NoRoomException(String message, long retryNanos) {
            super(message);
            this.retryNanos = retryNanos;
        }
    }

    /** A file that is ready for its first group. */
    private record Ready(long number, long capacity) {}

    /** Takes stock after replay. Completes on {@code loop}. */
    static CompletableFuture<JournalDirectory> open(
            JournalConfig config, Disk disk, Entropy entropy, Loop loop, Replayed replayed) {
        Path directory = config.directory();
        Path parent = directory.toAbsolutePath().getParent();
        return disk.createDirectories(directory, loop)
                .thenCompose(made -> parent == null
                        ? CompletableFuture.<Void>completedFuture(null)
                        : disk.syncDirectory(parent, loop))
                .thenCompose(made -> JournalContents.look(disk, directory, loop))
                .thenCompose(contents ->
                        deleteAll(contents.unfinished(), disk, directory, loop).thenApply(gone -> contents))
                .thenCompose(contents -> {
                    var markFile = new MarkFile(disk, directory, loop, contents.mark());
                    int salt = replayed.salt() != 0 ? replayed.salt() : (int) entropy.nextLong() | 1;
                    var damaged = new TreeSet<Long>(replayed.damagedFiles());
                    var opened = new JournalDirectory(config, disk, loop, markFile, salt, damaged);
                    opened.sort(contents);
                    return (contents.isNew()
                                    ? markFile.create(new JournalPosition(1, 0), 0, salt)
                                    : opened.findUnused(contents, replayed.tail())
                                            .thenCompose(found -> opened.releaseWhatIsEmpty(replayed)))
                            .thenApply(done -> opened);
                });
    }

    /** The files after the last group: what a crash left of a group in one of them was never acknowledged, and is written over. */
    private CompletableFuture<Void> findUnused(JournalContents contents, JournalPosition tail) {
        boolean tailIsEmpty = tail.offset() <= JournalFormat.FILE_HEADER;
        CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
        for (long number : contents.files().tailSet(tail.file(), tailIsEmpty)) {
            if (!damaged.contains(number)) {
                done = done.thenCompose(before -> readHead(number)).thenAccept(header -> {
                    if (header != null
                            && JournalFormat.isReadable(header)
                            && header.number() == number
                            && header.salt() == salt) {
                        unused.add(new Ready(number, header.capacity()));
                    }
                });
            }
        }
        return done;
    }

    /** Where no file waits and nothing had to be replayed, every file can be recycled: so a start after an orderly stop needs no room at all. */
    private CompletableFuture<Void> releaseWhatIsEmpty(Replayed replayed) {
        Mark current = mark.latest();
        if (current == null
                || !unused.isEmpty()
                || replayed.records() > 0
                || !replayed.damagedFiles().isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return mark.advance(current, new JournalPosition(highest + 1, 0), highest)
                .thenCompose(moved -> retire());
    }

    private CompletableFuture<@Nullable FileHeader> readHead(long number) {
        ByteBuf head = Unpooled.buffer(JournalFormat.BLOCK, JournalFormat.BLOCK);
        return DurableFiles.with(
                disk.open(Layout.journalFile(config.directory(), number), Access.READ, loop),
                file -> file.read(0, JournalFormat.BLOCK, head)
                        .thenApply(count -> JournalFormat.readFileHeader(head.nioBuffer(), 0)));
    }

    /** What lies below the mark is spare. Without a readable mark everything is in use. */
    private void sort(JournalContents contents) {
        Mark current = contents.mark();
        for (long number : contents.files()) {
            if (current != null
                    && number < current.position().file()
                    && spares.size() < SPARES_MAX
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
     * Makes the next file, and opens it for {@code caller}, on which this completes; fails with {@link NoRoomException} where that may change.
     *
     * @param nanos that it may take, unless {@link #speedUp} says otherwise; 0 if it is needed at once
     */
    Promise<JournalFile> prepare(long nanos, Loop caller) {
        Promise<Ready> promise = caller.promise();
        pressed = false;
        loop.execute(() -> promise.follow(prepareNext(nanos)));
        return promise.thenCompose(ready -> open(ready, caller));
    }

    private CompletableFuture<JournalFile> open(Ready ready, Loop owner) {
        return disk.open(Layout.journalFile(config.directory(), ready.number()), access(), owner)
                .thenApply(opened -> {
                    Check.state(
                            JournalFormat.BLOCK % opened.alignment() == 0,
                            "the disk of %s wants writes aligned to %s, more than the journal's blocks of %s; set direct to false",
                            opened.path(),
                            opened.alignment(),
                            JournalFormat.BLOCK);
                    return new JournalFile(opened, ready.number(), ready.capacity());
                });
    }

    /** The file being made ready will be needed soon. Safe from any loop. */
    void speedUp() {
        pressed = true;
    }

    /** The file being made ready is not needed any more: making it fails with CancellationException. Safe from any loop. */
    void stopPreparing() {
        stopped = true;
    }

    private CompletableFuture<Ready> prepareNext(long nanos) {
        boolean first = !begun;
        begun = true;
        Ready waiting = unused.poll();
        if (waiting != null) {
            return CompletableFuture.completedFuture(waiting);
        }
        long number = highest + 1;
        long size = Math.min(config.fileSizeMax().bytes(), FIRST_FILE << Math.min(20, inUse.size()));
        long wanted = Math.min(size, affordable) / JournalFormat.BLOCK * JournalFormat.BLOCK;
        Long spare = spares.poll();
        Path path = spare == null
                ? Layout.unfinished(Layout.journalFile(config.directory(), number))
                : Layout.journalFile(config.directory(), spare);
        CompletableFuture<Long> filled =
                spare == null ? createFull(path, wanted, nanos, first) : growSpare(path, wanted, nanos);
        return filled.thenCompose(capacity -> begin(path, number, capacity));
    }

    /** @param first whether the journal cannot begin without it: then it may take more than a quarter of the room */
    private CompletableFuture<Long> createFull(Path path, long wanted, long nanos, boolean first) {
        return disk.space(config.directory(), loop).thenCompose(space -> {
            long least = Math.min(wanted, first ? SMALLEST_FILE : SMALLEST_FURTHER);
            long needed = first ? least : 4 * least;
            return space.usable() < needed
                    ? CompletableFuture.<Long>failedFuture(noRoom(needed, space.usable(), ROOM_RETRY))
                    : createFull(path, Math.min(wanted, Math.max(least, quarter(space.usable()))), nanos);
        });
    }

    private static long quarter(long room) {
        return room / 4 / JournalFormat.BLOCK * JournalFormat.BLOCK;
    }

    private CompletableFuture<Long> createFull(Path path, long size, long nanos) {
        return disk.create(path, access(), loop)
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        Futures.cause(failure) instanceof DiskFullException full ? noRoom(full) : failure))
                .thenCompose(file -> fill(file, 0, size, nanos)
                        .handle((filled, failure) -> failure == null ? null : Futures.cause(failure))
                        .thenCompose(failure -> file.close().thenApply(closed -> failure)))
                .thenCompose(failure ->
                        failure == null ? CompletableFuture.completedFuture(size) : abandon(path, size, failure));
    }

    /**
     * Removes a file that could not be filled. If room ran out, that may change, and a smaller file may fit already: the free space does not tell of a quota. So that a
     * full disk is not written to all the time, the pauses grow. Anything else is an error of the disk.
     */
    private CompletableFuture<Long> abandon(Path path, long size, Throwable failure) {
        long pause = fillRetry;
        fillRetry = Math.min(2 * pause, FILL_RETRY_MAX);
        affordable = Math.max(SMALLEST_FURTHER, size / 2);
        return disk.space(config.directory(), loop)
                .thenCompose(space -> disk.delete(path, loop).thenApply(gone -> space))
                .thenCompose(space -> CompletableFuture.failedFuture(
                        ranOut(failure, space, size) ? noRoom(size, space.usable(), pause) : failure));
    }

    /** A spare keeps its size if there is no room to grow, or little beyond: flushes need that more. */
    private CompletableFuture<Long> growSpare(Path path, long wanted, long nanos) {
        return DurableFiles.with(
                disk.open(path, access(), loop),
                file -> file.size()
                        .thenCompose(
                                size -> grow(file, size / JournalFormat.BLOCK * JournalFormat.BLOCK, wanted, nanos)));
    }

    private CompletableFuture<Long> grow(DiskFile file, long whole, long most, long nanos) {
        if (whole >= most) {
            return CompletableFuture.completedFuture(whole);
        }
        return disk.space(config.directory(), loop).thenCompose(space -> {
            long wanted = Math.min(most, quarter(whole + space.usable()));
            if (whole >= wanted
                    || space.usable() < wanted - whole + config.fileSizeMax().bytes()) {
                return CompletableFuture.completedFuture(whole);
            }
            return fill(file, whole, wanted, nanos)
                    .handle((filled, failure) -> failure == null
                            ? CompletableFuture.completedFuture(wanted)
                            : keepSize(whole, wanted, Futures.cause(failure)))
                    .thenCompose(capacity -> capacity);
        });
    }

    /** If room ran out while a spare grew, its first {@code whole} bytes are as good as before; anything else is an error of the disk. */
    private CompletableFuture<Long> keepSize(long whole, long wanted, Throwable failure) {
        return disk.space(config.directory(), loop)
                .thenCompose(space -> ranOut(failure, space, wanted - whole)
                        ? CompletableFuture.completedFuture(whole)
                        : CompletableFuture.failedFuture(failure));
    }

    /** By the failure itself, since room may have come meanwhile; by the room that is left where the disk cannot tell. */
    private static boolean ranOut(Throwable failure, Disk.Space space, long wanted) {
        return failure instanceof DiskFullException
                || (space.usable() < wanted && !(failure instanceof CancellationException));
    }

    private CompletableFuture<Void> fill(DiskFile file, long from, long to, long nanos) {
        Promise<Void> filled = loop.promise();
        fillOn(file, from, from, to, new WriteRateLimiter(loop.clock().nanos(), nanos, to - from), filled);
        return filled.thenCompose(done -> file.sync());
    }

    /** Writes zeros from {@code at}, piece by piece: at the speed of the disk they would keep its journals waiting. */
    private void fillOn(DiskFile file, long from, long at, long to, WriteRateLimiter rate, Promise<Void> filled) {
        long end = Math.min(to, at + (pressed ? WriteRateLimiter.PIECE_BYTES_MAX : rate.pieceBytes()));
        Futures.whenDone(file.preallocate(end), loop, (done, failure) -> {
            if (failure != null) {
                filled.completeExceptionally(failure);
            } else if (stopped) {
                filled.completeExceptionally(new CancellationException("the journal is being closed"));
            } else if (end == to) {
                filled.complete(null);
            } else {
                Runnable next = () -> fillOn(file, from, end, to, rate, filled);
                long pause = pressed ? 0 : rate.pauseNanos(loop.clock().nanos(), end - from);
                if (pause > 0) {
                    loop.schedule(pause, next);
                } else {
                    loop.execute(next);
                }
            }
        });
    }

    /** Gives a full file its header and its name. */
    private CompletableFuture<Ready> begin(Path path, long number, long capacity) {
        Path finished = Layout.journalFile(config.directory(), number);
        ByteBuffer header = ByteBuffer.allocateDirect(2 * JournalFormat.BLOCK)
                .alignedSlice(JournalFormat.BLOCK)
                .limit(JournalFormat.BLOCK)
                .slice();
        JournalFormat.putFileHeader(header, JournalFormat.fileHeader(number, capacity, salt));
        return DurableFiles.with(
                        disk.open(path, access(), loop),
                        file -> file.write(0, Unpooled.wrappedBuffer(header.flip()))
                                .thenCompose(written -> file.sync()))
                .thenCompose(closed -> disk.rename(path, finished, loop))
                .thenCompose(renamed -> disk.syncDirectory(config.directory(), loop))
                .thenApply(durable -> {
                    highest = number;
                    affordable = Long.MAX_VALUE;
                    fillRetry = ROOM_RETRY;
                    inUse.add(number);
                    return new Ready(number, capacity);
                });
    }

    private NoRoomException noRoom(long wanted, long usable, long retryNanos) {
        return new NoRoomException(
                "a further journal file in %s needs %s bytes and %s are free; make room on that disk, or raise its quota"
                        .formatted(config.directory(), wanted, usable),
                retryNanos);
    }

    /** There may be room, but no inode. */
    private NoRoomException noRoom(DiskFullException full) {
        return new NoRoomException(
                "a further journal file in %s cannot be made: %s".formatted(config.directory(), full.getMessage()),
                ROOM_RETRY);
    }

    private Access access() {
        return config.direct() ? Access.DIRECT : Access.READ_WRITE;
    }

    // ---- the mark

    /** Moves the mark to {@code position}, unless it is further already, and recycles the files below. Completes on {@code caller}. */
    Promise<Void> release(JournalPosition position, long currentFile, Loop caller) {
        Promise<Void> promise = caller.promise();
        loop.execute(() -> {
            releases = releases.thenCompose(before -> advance(position, currentFile))
                    .thenCompose(moved -> retire());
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
            return CompletableFuture.completedFuture(null); // never backwards (R37)
        }
        return mark.advance(current, position, currentFile);
    }

    private CompletableFuture<Void> retire() {
        Mark current = mark.latest();
        if (current == null) {
            return CompletableFuture.completedFuture(null);
        }
        List<Long> below = new ArrayList<>(inUse.headSet(current.position().file()));
        CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
        for (long number : below) {
            inUse.remove(number);
            Path path = Layout.journalFile(config.directory(), number);
            if (damaged.remove(number)) {
                Path kept = Layout.damagedJournalFile(config.directory(), number);
                done = done.thenCompose(before -> disk.rename(path, kept, loop))
                        .thenCompose(
                                renamed -> disk.syncDirectory(config.directory(), loop)); // else a crash makes it spare
            } else if (spares.size() < SPARES_MAX && !roomIsShort) {
                spares.add(number);
            } else {
                done = done.thenCompose(before -> disk.delete(path, loop));
            }
        }
        return done;
    }

    /** While room is short, files are deleted when they are released. Safe from any loop. */
    void roomIsShort(boolean on) {
        loop.execute(() -> {
            roomIsShort = on;
            for (Long spare = on ? spares.poll() : null; spare != null; spare = spares.poll()) {
                Path path = Layout.journalFile(config.directory(), spare);
                disk.delete(path, loop).exceptionally(stays -> {
                    log.warn("{} is not needed any more but could not be deleted; the next start uses it", path, stays);
                    return null;
                });
            }
        });
    }

    private static CompletableFuture<Void> deleteAll(List<String> names, Disk disk, Path directory, Loop loop) {
        CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
        for (String name : names) {
            done = done.thenCompose(before -> disk.delete(directory.resolve(name), loop));
        }
        return done;
    }
}
