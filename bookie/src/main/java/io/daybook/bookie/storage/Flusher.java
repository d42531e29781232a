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
 * Writes the contents of the write caches to entry logs. One flush runs at a time, and it covers all caches.
 *
 * <p>A flush takes a journal checkpoint, rotates every cache, and writes the entries in sorted order. It then syncs the
 * files and directories, adds the files to the manifest and the index, drops the caches, and releases the journal up to
 * the checkpoint (R37). With this order, every entry is always in the journal or in a file of the manifest.
 *
 * <p><b>Threads.</b> {@link #request}, {@link #onHalfFull}, {@link #scheduleFlush}, {@link #speedUp},
 * {@link #disablePacing}, {@link #flush} and {@link #nextFlush} may be called from any loop. Everything else belongs to
 * the flush loop.
 *
 * <p><b>Failure.</b> A failed write, sync or index update is permanent: an incomplete file is never added to the
 * manifest, nothing more is written (R38), and the bookie must stop. Cached entries stay readable and are still in the
 * journal. There are two exceptions. On a full disk, the partial files are deleted, waiting callers fail, and the flush
 * restarts with new files once there is space. If one of several disks fails, the flush restarts immediately on the
 * others.
 */
public final class Flusher {
    private static final Logger log = LoggerFactory.getLogger(Flusher.class);
    // A generous estimate of the space needed for both copies of the manifest.
    private static final long MANIFEST_BYTES = 1 << 20;
    // The maximum time that a flush waits for the check for deleted ledgers.
    private static final long NEWS_WAIT = 1_000_000_000;
    // The interval between attempts on a full disk.
    private static final long ROOM_RETRY = 1_000_000_000;

    private final Loop loop;
    private final Disk disk;
    private final EntryLog entryLog;
    private final EntryIndex index;
    private final StorageConfig config;
    private final Consumer<BookieException.Stopped> onFailure;
    private final StorageMetrics metrics;
    private final AlignedBuffer buffer = new AlignedBuffer(EntryLogWriter.BUFFER_BYTES);

    private List<CacheShard> shards = List.of();
    // Null until journal replay has finished.
    private @Nullable CheckpointedLog journal;
    private List<Promise<Void>> waiting = new ArrayList<>();
    // Callers that wait for the next flush without triggering it.
    private List<Promise<Void>> patient = new ArrayList<>();
    private boolean running;
    private boolean again;
    private Loop.@Nullable Timer timer;
    // Finds deleted ledgers before a flush, so that their entries need not be written.
    private @Nullable Function<Loop, Promise<Void>> news;
    private boolean listening;
    // Set after a permanent failure, and on close.
    private BookieException.@Nullable Stopped failure;
    // Set while the current flush is waiting for disk space.
    private BookieException.@Nullable Overloaded full;
    private volatile boolean hurried;
    private volatile boolean pressed;
    // When the first write after the last flush arrived.
    private long filling;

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

    /** Sets the caches to flush. Must be called before any other method. */
    void serve(List<CacheShard> all) {
        shards = List.copyOf(all);
    }

    /** Sets the journal that later flushes checkpoint and release. */
    void setJournal(CheckpointedLog log) {
        journal = log;
    }

    /** Requests a flush, which starts after the check for deleted ledgers. */
    void request() {
        loop.execute(this::startInformed);
    }

    /**
     * Requests a flush because a write cache is half full. If the cache filled quickly, the check for deleted ledgers
     * is skipped, because the other half would fill up before the check and the flush have finished.
     */
    void halfFull() {
        loop.execute(() -> {
            if (loop.clock().nanos() - filling < 2 * NEWS_WAIT) {
                start();
            } else {
                startInformed();
            }
        });
    }

    /** Sets the check for deleted ledgers that runs before each flush that is not urgent. */
    void ask(Function<Loop, Promise<Void>> source) {
        news = source;
    }

    /** Starts a flush after the check for deleted ledgers has finished or timed out. */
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

    /** Speeds up the current flush because the caches are filling quickly: it then pauses only as long as it writes. */
    void speedUp() {
        pressed = true;
    }

    /** Makes the current flush run at full speed, because an add is waiting for cache space. */
    void flushNow() {
        hurried = true;
    }

    /** Ensures that a flush starts within the flush interval. Called on the first write to an empty cache. */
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

    /**
     * Flushes now. Completes once all earlier puts are in synced files, and fails immediately while the disk is full.
     */
    Promise<Void> flush(Loop caller) {
        Promise<Void> done = caller.promise();
        hurried = true;
        loop.execute(() -> {
            if (failure != null) {
                done.completeExceptionally(failure);
            } else if (full != null) {
                done.completeExceptionally(full);
            } else {
                // Set the flag again, because the end of the previous flush may have cleared it.
                hurried = true;
                waiting.add(done);
                start();
            }
        });
        return done;
    }

    /** Waits for the next flush like {@link #flush}, but does not make it start earlier. */
    Promise<Void> nextFlush(Loop caller) {
        Promise<Void> done = caller.promise();
        loop.execute(() -> {
            BookieException why = failure != null ? failure : full;
            if (why != null) {
                done.completeExceptionally(why);
            } else {
                patient.add(done);
                // The previous flush may have emptied the caches, in which case no flush is scheduled.
                somethingToFlush();
            }
        });
        return done;
    }

    /** Returns whether a flush is running. Must be called on the flush loop. */
    boolean isRunning() {
        return running;
    }

    /** Returns whether the current flush is blocked by a full disk. Must be called on the flush loop. */
    boolean waitsForRoom() {
        return full != null;
    }

    /** Stops all writing, including that of a running flush. Must be called on the flush loop. */
    void close() {
        stopTimer();
        if (failure == null) {
            failure = new BookieException.Stopped("the store is closed; unflushed entries are in the journal");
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

    /** Stops flushing permanently, because a required disk has failed. Must be called on the flush loop. */
    void diskFailed(Throwable problem) {
        if (failure == null) {
            stopTimer();
            stop(problem, List.of());
        }
    }

    private void stop(Throwable problem, List<Promise<Void>> waiters) {
        failure = new BookieException.Stopped(
                "a write to the entry log failed: %s; check the disk, then restart the bookie"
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

    /** The state of one flush, from the rotation of the caches to the release of the journal. */
    private final class Flush {
        private final List<Promise<Void>> waiters;
        private final CheckpointedLog.@Nullable Checkpoint checkpoint;
        private final List<WriteCache> caches = new ArrayList<>();
        private final List<ListedFile> files = new ArrayList<>();
        private final List<FileContents> contents = new ArrayList<>();

        private final long begunNanos = loop.clock().nanos();
        private final long filledNanos = begunNanos - filling;

        private int rotated;
        // Repeats the current step after a full disk. Null during steps that need no disk space.
        private @Nullable Runnable repeat;
        // An upper bound for the disk space that the current step needs.
        private long needed;
        // The number of the file being written, or 0 if there is none.
        private long writing;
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

        /** Deletes the files of the failed attempt, and writes all entries again to new files. */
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
            } catch (BookieException.Damaged damaged) {
                // The index is damaged.
                giveUp(damaged);
            }
        }

        private long bytes() {
            return caches.stream().mapToLong(WriteCache::bytes).sum();
        }

        private void delete(long number) {
            disk.delete(entryLog.path(number), loop).exceptionally(stays -> {
                log.debug("cannot delete entry-log file {}; it will be deleted at the next start", number, stays);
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
                    () -> "a write to entry-log file %d, which now has %d bytes".formatted(to.number(), to.size()));
        }

        /**
         * Returns how long to pause after a write. The pause is at least as long as the write, which leaves the journal
         * at least half of the disk's time. There is no pause if the flush is urgent.
         */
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

        /**
         * Adds the files to the index. They are already in the manifest, so only this step is retried on a full disk.
         */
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
                } catch (BookieException.Damaged damaged) {
                    // The index is damaged.
                    giveUp(damaged);
                }
            });
        }

        /**
         * Abandons this flush if the flusher has been closed or has failed, and returns whether it has. As after a
         * crash, the next start cleans up.
         */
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
                    // Deleting the partial file frees space, which a restart may need.
                    delete(writer.number());
                }
                dropFile();
                // Check the exception type first, because space may have been freed since. The free space is the
                // fallback for errors that are not recognized as a full disk.
                if (Futures.cause(problem) instanceof DiskFullException || (room != null && room < needed)) {
                    waitForRoom(room, retry);
                } else if (canContinueOnOtherDisks(problem)) {
                    startOver();
                } else {
                    ended(this, problem);
                }
            });
        }

        /** Returns whether the failure was caused by a disk that the bookie can continue without. */
        private boolean canContinueOnOtherDisks(Throwable problem) {
            return writing > 0
                    ? entryLog.giveUpDisk(writing, problem)
                    : files.stream().anyMatch(file -> entryLog.isOnFailedDisk(file.number()));
        }

        private void waitForRoom(@Nullable Long room, Runnable retry) {
            if (full == null) {
                full = new BookieException.Overloaded(
                        "the fullest disk of the entry logs and the index has %s bytes free, but a flush needs up to %s; free up space there, or raise its quota: until then entries stay in memory and in the journal"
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
