package io.daybook.bookie.storage;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Timer;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.DiskFullException;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.disk.WriteRateLimiter;
import io.daybook.bookie.entrylog.AlignedBuffer;
import io.daybook.bookie.entrylog.EntryLog;
import io.daybook.bookie.entrylog.EntryLogWriter;
import io.daybook.bookie.entrylog.FileContents;
import io.daybook.bookie.entrylog.ListedFile;
import io.daybook.bookie.index.EntryIndex;
import io.daybook.bookie.index.FileUse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves what the write caches hold to entry-log files: one flush at a time, of all caches together.
 *
 * <p>A flush takes note of the journal's position, rotates every cache, writes the entries sorted, syncs files and directories, lists the files, publishes
 * their runs in the index, drops the caches, and releases the journal up to the noted position (R37). In this order, so that at every
 * moment each entry is in the journal or in listed files.
 *
 * <p><b>Threads.</b> {@link #request}, {@link #halfFull}, {@link #somethingToFlush}, {@link #flushNow} and {@link #flush} are safe from any loop; all else belongs to
 * the flush loop.
 *
 * <p><b>Failure.</b> A failed write, sync or publication is final: the file is never listed, nothing is written any more (R38), and the bookie must
 * stop. What the caches hold stays readable and is still in the journal. A full disk is no failure: what was begun is deleted, whoever waits is told, and the
 * flush begins again, with new files, once there is room. Where only one of several disks fails, the flush begins again at once, with new files on the others.
 */
public final class Flusher {
    private static final Logger log = LoggerFactory.getLogger(Flusher.class);
    private static final long MANIFEST_BYTES = 1 << 20; // room for both copies, generously
    private static final long NEWS_WAIT = 1_000_000_000; // ns, at most
    private static final long ROOM_RETRY = 1_000_000_000; // ns between attempts on a full disk

    private final Loop loop;
    private final Disk disk;
    private final EntryLog entryLog;
    private final EntryIndex index;
    private final StorageConfig config;
    private final Consumer<BookieException.Stopped> onFailure;
    private final StorageMetrics metrics;
    private final AlignedBuffer buffer = new AlignedBuffer(EntryLogWriter.BUFFER_BYTES);

    private List<CacheShard> shards = List.of();
    private @Nullable CheckpointedLog journal; // null until replay is over
    private List<Promise<Void>> waiting = new ArrayList<>();
    private List<Promise<Void>> patient = new ArrayList<>(); // they wait for the next flush, whenever it comes
    private boolean running;
    private boolean again;
    private Loop.@Nullable Timer timer;
    private @Nullable Function<Loop, Promise<Void>> news; // heard before a flush
    private boolean listening;
    private BookieException.@Nullable Stopped failure; // or that it was closed
    private BookieException.@Nullable Overloaded full; // why the flush under way waits for room
    private volatile boolean hurried;
    private volatile boolean pressed;
    private long filling; // since when there is something to flush

    Flusher(
            Loop loop,
            Disk disk,
            EntryLog entryLog,
            EntryIndex index,
            StorageConfig config,
            Consumer<BookieException.Stopped> onFailure,
            StorageMetrics metrics) {
        this.loop = loop;
        this.disk = disk;
        this.entryLog = entryLog;
        this.index = index;
        this.config = config;
        this.onFailure = onFailure;
        this.metrics = metrics;
    }

    /** The caches to be flushed; before anything else. */
    void serve(List<CacheShard> all) {
        shards = List.copyOf(all);
    }

    /** From now on flushes release {@code log}. */
    void release(CheckpointedLog log) {
        journal = log;
    }

    /** Asks for a flush soon. */
    void request() {
        loop.execute(this::startInformed);
    }

    /** The same, since half of the memory is taken. Where that went fast, the other half would not last until news have come and the flush has ended. */
    void halfFull() {
        loop.execute(() -> {
            if (loop.clock().nanos() - filling < 2 * NEWS_WAIT) {
                start();
            } else {
                startInformed();
            }
        });
    }

    /** Before flushes that can wait a little, {@code source} is asked; what it finds deleted need not be written. */
    void ask(Function<Loop, Promise<Void>> source) {
        news = source;
    }

    /** Starts a flush once the news are heard, or after a while without. */
    private void startInformed() {
        Function<Loop, Promise<Void>> source = news;
        if (source == null || hurried || running) {
            start();
        } else if (!listening) {
            listening = true;
            Loop.Timer patience = loop.schedule(NEWS_WAIT, this::heard);
            Futures.whenDone(source.apply(loop), loop, (known, failure) -> {
                patience.cancel();
                heard();
            });
        }
    }

    private void heard() {
        if (listening) {
            start();
        }
    }

    /** The caches fill faster than the flush under way is paced for: it must pause no longer than it writes. */
    void speedUp() {
        pressed = true;
    }

    /** A write is waiting for room: the flush under way must not take its time. */
    void flushNow() {
        hurried = true;
    }

    /** Something is in a cache that was empty: it must be flushed within the interval. */
    void somethingToFlush() {
        loop.execute(() -> {
            if (timer == null && failure == null) {
                filling = loop.clock().nanos();
                timer = loop.schedule(config.flushInterval().toNanos(), () -> {
                    timer = null;
                    startInformed();
                });
            }
        });
    }

    /** Completes once all that was put before is in synced files; fails at once while the disk is full. */
    Promise<Void> flush(Loop caller) {
        Promise<Void> done = caller.promise();
        hurried = true;
        loop.execute(() -> {
            if (failure != null) {
                done.completeExceptionally(failure);
            } else if (full != null) {
                done.completeExceptionally(full);
            } else {
                hurried = true; // again: the end of the flush before may have come between
                waiting.add(done);
                start();
            }
        });
        return done;
    }

    /** As {@link #flush}, but does not make it come sooner. */
    Promise<Void> nextFlush(Loop caller) {
        Promise<Void> done = caller.promise();
        loop.execute(() -> {
            BookieException why = failure != null ? failure : full;
            if (why != null) {
                done.completeExceptionally(why);
            } else {
                patient.add(done);
                somethingToFlush(); // perhaps the flush before took it already
            }
        });
        return done;
    }

    /** Whether a flush is under way; called on the flush loop. */
    boolean isRunning() {
        return running;
    }

    /** Whether the flush under way cannot go on because a disk is full; called on the flush loop. */
    boolean waitsForRoom() {
        return full != null;
    }

    /** Writes and publishes nothing any more, also of a flush under way; called on the flush loop. */
    void close() {
        stopTimer();
        if (failure == null) {
            failure = new BookieException.Stopped("the store is closed; what was not flushed is in the journal");
        }
        failWaiters(List.of());
    }

    private void stopTimer() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }

    private void failWaiters(List<Promise<Void>> more) {
        BookieException why = failure != null ? failure : full;
        if (why != null) {
            List<Promise<Void>> all = takeWaiting();
            all.addAll(more);
            all.forEach(waiter -> waiter.completeExceptionally(why));
        }
    }

    private void start() {
        if (running || failure != null) {
            again = true;
            return;
        }
        running = true;
        listening = false;
        again = false;
        pressed = false;
        stopTimer();
        new Flush(takeWaiting(), journal == null ? null : journal.checkpoint()).rotate();
    }

    private List<Promise<Void>> takeWaiting() {
        List<Promise<Void>> all = new ArrayList<>(waiting);
        all.addAll(patient);
        waiting = new ArrayList<>();
        patient = new ArrayList<>();
        return all;
    }

    private void ended(Flush flush, @Nullable Throwable problem) {
        running = false;
        full = null;
        metrics.blocked.set(0);
        if (problem != null) {
            stop(problem, flush.waiters);
            return;
        }
        metrics.flush.record(loop.clock().nanos() - flush.begunNanos);
        measureFiles();
        if (again || !waiting.isEmpty()) {
            start();
        } else {
            hurried = false;
        }
        for (Promise<Void> waiter : flush.waiters) {
            waiter.complete(null);
        }
    }

    /** A disk is dead without which no flush can succeed; called on the flush loop. */
    void diskFailed(Throwable problem) {
        if (failure == null) {
            stopTimer();
            stop(problem, List.of());
        }
    }

    private void stop(Throwable problem, List<Promise<Void>> waiters) {
        failure = new BookieException.Stopped(
                "a write to the entry log failed: %s; see to the disk, then restart the bookie"
                        .formatted(problem.getMessage()),
                problem);
        failWaiters(waiters);
        onFailure.accept(failure);
    }

    private void measureFiles() {
        List<ListedFile> files = entryLog.files();
        metrics.files.set(files.size());
        metrics.fileBytes.set(files.stream().mapToLong(ListedFile::size).sum());
        metrics.liveBytes.set(index.uses().stream().mapToLong(FileUse::live).sum());
    }

    /** One flush, from the rotation to the release. */
    private final class Flush {
        private final List<Promise<Void>> waiters;
        private final CheckpointedLog.@Nullable Checkpoint checkpoint;
        private final List<WriteCache> caches = new ArrayList<>();
        private final List<ListedFile> files = new ArrayList<>();
        private final List<FileContents> contents = new ArrayList<>();

        private final long begunNanos = loop.clock().nanos();
        private final long filledNanos = begunNanos - filling;

        private int rotated;
        private @Nullable Runnable repeat; // does again what a full disk made fail; null where no room is needed
        private long needed; // bytes of room for that, at most
        private long writing; // number of the file under way, 0 if there is none
        private @Nullable EntryLogWriter writer;

        Flush(List<Promise<Void>> waiters, CheckpointedLog.@Nullable Checkpoint checkpoint) {
            this.waiters = waiters;
            this.checkpoint = checkpoint;
        }

        void rotate() {
            for (CacheShard shard : shards) {
                shard.loop().execute(() -> {
                    WriteCache cache = shard.rotate();
                    loop.execute(() -> rotated(cache));
                });
            }
        }

        private void rotated(@Nullable WriteCache cache) {
            if (isOver()) {
                return;
            }
            if (cache != null) {
                caches.add(cache);
            }
            if (++rotated == shards.size()) {
                begin(new WriteRateLimiter(loop.clock().nanos(), filledNanos / 4, bytes()));
            }
        }

        /** Writes everything to new files; those of an attempt before are worthless. */
        private void startOver() {
            files.forEach(file -> delete(file.number()));
            files.clear();
            contents.clear();
            writing = 0;
            begin(new WriteRateLimiter(loop.clock().nanos(), 0, bytes()));
        }

        private void begin(WriteRateLimiter rate) {
            try {
                SortedCaches entries = new SortedCaches(caches, ledger -> index.filesOf(ledger) != null);
                if (entries.isAtEnd()) {
                    conclude();
                } else {
                    nextFile(entries, rate);
                }
            } catch (BookieException.Damaged damaged) { // the index
                giveUp(damaged);
            }
        }

        private long bytes() {
            return caches.stream().mapToLong(WriteCache::bytes).sum();
        }

        private void delete(long number) {
            disk.delete(entryLog.path(number), loop).exceptionally(stays -> {
                log.debug("entry-log file {} stays until the next start", number, stays);
                return null;
            });
        }

        private void nextFile(SortedCaches from, WriteRateLimiter rate) {
            repeat = this::startOver;
            needed = bytes();
            long number = entryLog.takeNumber();
            writing = number;
            then(EntryLogWriter.create(disk, entryLog.path(number), number, buffer, loop), created -> {
                writer = created;
                fill(created, from, rate);
            });
        }

        private void fill(EntryLogWriter to, SortedCaches from, WriteRateLimiter rate) {
            if (isOver()) {
                return;
            }
            int piece = hurried || pressed ? WriteRateLimiter.PIECE_BYTES_MAX : rate.pieceBytes();
            while (to.waiting() < piece) {
                if (to.size() >= config.fileSizeMax().bytes() || from.isAtEnd()) {
                    long finishing = loop.clock().nanos();
                    then(to.finish(), finished -> {
                        measure(metrics.sync, finishing, to);
                        metrics.written.add(finished.listing().size());
                        writer = null;
                        writing = 0;
                        files.add(finished.listing());
                        contents.add(finished.contents());
                        if (from.isAtEnd()) {
                            list();
                        } else {
                            nextFile(from, rate);
                        }
                    });
                    return;
                }
                from.addTo(to);
            }
            long begun = loop.clock().nanos();
            then(to.write(), written -> {
                measure(metrics.write, begun, to);
                long pause = pause(rate, to.size(), begun);
                if (pause > 0) {
                    loop.schedule(pause, () -> fill(to, from, rate));
                } else {
                    loop.execute(() -> fill(to, from, rate));
                }
            });
        }

        private void measure(Timer timer, long begun, EntryLogWriter to) {
            long now = loop.clock().nanos();
            timer.record(now - begun);
            metrics.slow.took(
                    now - begun,
                    now,
                    () -> "one of entry-log file %d, which has %d bytes now".formatted(to.number(), to.size()));
        }

        /** As long a pause as the write took leaves the journal half of the disk, a longer one more; none if adds wait for room. */
        private long pause(WriteRateLimiter rate, long bytesOfFile, long writeBegun) {
            long now = loop.clock().nanos();
            long asLong = now - writeBegun;
            if (hurried) {
                return 0;
            } else if (pressed) {
                return asLong;
            }
            long moved =
                    bytesOfFile + files.stream().mapToLong(ListedFile::size).sum();
            return Math.max(asLong, rate.pauseNanos(now, moved));
        }

        private void list() {
            repeat = this::list;
            needed = MANIFEST_BYTES;
            then(entryLog.list(files), listed -> publish());
        }

        /** What is listed stays, whatever comes: where the index has no room, only this is done again. */
        private void publish() {
            repeat = null;
            long publishing = loop.clock().nanos();
            try {
                while (!contents.isEmpty()) {
                    index.publish(contents.get(0));
                    contents.remove(0);
                }
            } catch (BookieException.Damaged damaged) {
                if (damaged.getCause() instanceof DiskFullException) {
                    waitForRoom(null, this::publish);
                } else {
                    giveUp(damaged);
                }
                return;
            }
            metrics.publish.record(loop.clock().nanos() - publishing);
            conclude();
        }

        private void conclude() {
            for (CacheShard shard : shards) {
                shard.loop().execute(shard::flushed);
            }
            CompletionStage<Void> released =
                    checkpoint == null ? CompletableFuture.completedStage(null) : checkpoint.release(loop);
            then(released, done -> ended(this, null));
        }

        private <T> void then(CompletionStage<T> stage, Consumer<T> next) {
            Futures.whenDone(stage.toCompletableFuture(), loop, (value, problem) -> {
                if (isOver()) {
                    return;
                }
                if (problem != null) {
                    giveUp(problem);
                    return;
                }
                try {
                    next.accept(value);
                } catch (BookieException.Damaged damaged) { // the index
                    giveUp(damaged);
                }
            });
        }

        /** True once the store was closed under this flush, which then ends where it is, as in a crash. */
        private boolean isOver() {
            if (failure != null) {
                dropFile();
                failWaiters(waiters);
            }
            return failure != null;
        }

        private void giveUp(Throwable problem) {
            Runnable retry = repeat;
            if (retry == null) {
                dropFile();
                ended(this, problem);
                return;
            }
            Futures.whenDone(entryLog.room(), loop, (room, unknown) -> {
                if (isOver()) {
                    return;
                }
                if (writer != null) {
                    delete(writer.number()); // which leaves room for a restart, if it comes to that
                }
                dropFile();
                // The failure itself counts, since room may have come meanwhile; the room that is left where the disk
                // cannot tell.
                if (Futures.cause(problem) instanceof DiskFullException || (room != null && room < needed)) {
                    waitForRoom(room, retry);
                } else if (diskFailed(problem)) {
                    startOver();
                } else {
                    ended(this, problem);
                }
            });
        }

        /** Whether that is why, and the others go on without that disk. */
        private boolean diskFailed(Throwable problem) {
            return writing > 0
                    ? entryLog.giveUpDisk(writing, problem)
                    : files.stream().anyMatch(file -> entryLog.isOnFailedDisk(file.number()));
        }

        private void waitForRoom(@Nullable Long room, Runnable retry) {
            if (full == null) {
                full = new BookieException.Overloaded(
                        "the entry logs and the index have %s bytes of room on their fullest disk, and a flush needs up to %s; make room there, or raise its quota: until then entries stay in memory and in the journal"
                                .formatted(room == null ? "too few" : room, needed));
                metrics.blocked.set(1);
                log.warn("{}", full.getMessage());
            }
            failWaiters(waiters);
            waiters.clear();
            loop.schedule(
                    ROOM_RETRY,
                    () -> Futures.whenDone(entryLog.room(), loop, (now, unknown) -> {
                        if (isOver()) {
                            return;
                        }
                        if (now != null && now < needed) {
                            waitForRoom(now, retry);
                        } else {
                            retry.run();
                        }
                    }));
        }

        private void dropFile() {
            if (writer != null) {
                writer.abandon();
                writer = null;
            }
        }
    }
}
