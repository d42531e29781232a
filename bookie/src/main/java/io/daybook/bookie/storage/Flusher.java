package io.daybook.bookie.storage;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Timer;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.DiskFullException;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.disk.DurableFiles;
import io.daybook.bookie.disk.WriteRateLimiter;
import io.daybook.bookie.entrylog.AlignedBuffer;
import io.daybook.bookie.entrylog.EntryLog;
import io.daybook.bookie.entrylog.EntryLogWriter;
import io.daybook.bookie.entrylog.FileContents;
import io.daybook.bookie.entrylog.ListedFile;
import io.daybook.bookie.index.EntryIndex;
import io.daybook.bookie.index.FileUse;
import io.daybook.bookie.journal.BulkFile;
import io.daybook.bookie.storage.AdoptionPlan.AdoptedFile;
import java.nio.file.Path;
import java.util.ArrayDeque;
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
 * <p>Under bulk load, the checkpoint comes with journal files that the flush adopts as entry logs, by giving them a
 * second name. Only the entries that {@link AdoptionPlan} does not select are written, after the journal's data in the
 * last of those files.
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
    private static final long DELETION_CHECK_TIMEOUT_NANOS = 1_000_000_000;
    // The interval between attempts on a full disk.
    private static final long DISK_FULL_RETRY_NANOS = 1_000_000_000;
    // If the caches fill more slowly, freeing space matters more than reusing files.
    private static final long HEAVY_LOAD_FILL_NANOS = 10_000_000_000L;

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
    private List<Promise<Void>> passiveWaiters = new ArrayList<>();
    private boolean running;
    private boolean rerunRequested;
    private Loop.@Nullable Timer timer;
    // Finds deleted ledgers before a flush, so that their entries need not be written.
    private @Nullable Function<Loop, Promise<Void>> deletionCheck;
    private boolean deletionCheckRunning;
    // Set after a permanent failure, and on close.
    private BookieException.@Nullable Stopped failure;
    // Set while the current flush is waiting for disk space.
    private BookieException.@Nullable Overloaded diskFull;
    private volatile boolean urgent;
    private volatile boolean spedUp;
    // When the first write after the last flush arrived.
    private long fillStartNanos;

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
    void setShards(List<CacheShard> all) {
        shards = List.copyOf(all);
    }

    /** Sets the journal that later flushes checkpoint and release. */
    void setJournal(CheckpointedLog log) {
        journal = log;
    }

    /** Requests a flush, which starts after the check for deleted ledgers. */
    void request() {
        loop.execute(this::startAfterDeletionCheck);
    }

    /**
     * Requests a flush because a write cache is half full. If the cache filled quickly, the check for deleted ledgers
     * is skipped. At that write rate, the cache would be full before the check and the flush have finished.
     */
    void onHalfFull() {
        loop.execute(() -> {
            if (loop.clock().nanos() - fillStartNanos < 2 * DELETION_CHECK_TIMEOUT_NANOS) {
                start();
            } else {
                startAfterDeletionCheck();
            }
        });
    }

    /** Sets the check for deleted ledgers that runs before each flush that is not urgent. */
    void setDeletionCheck(Function<Loop, Promise<Void>> check) {
        deletionCheck = check;
    }

    /** Starts a flush after the check for deleted ledgers has finished or timed out. */
    private void startAfterDeletionCheck() {
        Function<Loop, Promise<Void>> check = deletionCheck;
        if (check == null || urgent || running) {
            start();
        } else if (!deletionCheckRunning) {
            deletionCheckRunning = true;
            Loop.Timer timeout = loop.schedule(DELETION_CHECK_TIMEOUT_NANOS, this::onDeletionCheckDone);
            Futures.whenDone(check.apply(loop), loop, (known, failure) -> {
                timeout.cancel();
                onDeletionCheckDone();
            });
        }
    }

    private void onDeletionCheckDone() {
        if (deletionCheckRunning) {
            start();
        }
    }

    /**
     * Speeds up the current flush because the caches are filling quickly. Each pause then lasts only as long as the
     * preceding write.
     */
    void speedUp() {
        spedUp = true;
    }

    /** Makes the current flush run at full speed, because an add is waiting for cache space. */
    void disablePacing() {
        urgent = true;
    }

    /** Ensures that a flush starts within the flush interval. Called on the first write to an empty cache. */
    void scheduleFlush() {
        loop.execute(() -> {
            if (timer == null && failure == null) {
                fillStartNanos = loop.clock().nanos();
                timer = loop.schedule(config.flushInterval().toNanos(), () -> {
                    timer = null;
                    startAfterDeletionCheck();
                });
            }
        });
    }

    /**
     * Flushes now. Completes once all earlier puts are in synced files, and fails immediately while the disk is full.
     */
    Promise<Void> flush(Loop caller) {
        Promise<Void> done = caller.promise();
        urgent = true;
        loop.execute(() -> {
            if (failure != null) {
                done.completeExceptionally(failure);
            } else if (diskFull != null) {
                done.completeExceptionally(diskFull);
            } else {
                // Set the flag again, because the end of the previous flush may have cleared it.
                urgent = true;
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
            BookieException reason = failure != null ? failure : diskFull;
            if (reason != null) {
                done.completeExceptionally(reason);
            } else {
                passiveWaiters.add(done);
                // The previous flush may have emptied the caches, in which case no flush is scheduled.
                scheduleFlush();
            }
        });
        return done;
    }

    /** Returns whether a flush is running. Must be called on the flush loop. */
    boolean isRunning() {
        return running;
    }

    /** Returns whether the current flush is blocked by a full disk. Must be called on the flush loop. */
    boolean isBlockedByFullDisk() {
        return diskFull != null;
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
        BookieException reason = failure != null ? failure : diskFull;
        if (reason != null) {
            List<Promise<Void>> all = takeWaiting();
            all.addAll(more);
            all.forEach(waiter -> waiter.completeExceptionally(reason));
        }
    }

    private void start() {
        if (running || failure != null) {
            rerunRequested = true;
            return;
        }
        running = true;
        deletionCheckRunning = false;
        rerunRequested = false;
        spedUp = false;
        stopTimer();
        List<Promise<Void>> waiters = takeWaiting();
        if (journal == null) {
            new Flush(waiters, null).rotate();
            return;
        }
        Futures.whenDone(journal.checkpoint(loop).toCompletableFuture(), loop, (checkpoint, problem) -> {
            Flush flush = new Flush(waiters, checkpoint);
            if (problem != null) {
                onFlushEnded(flush, problem);
            } else if (!flush.abortIfStopped()) {
                flush.rotate();
            }
        });
    }

    private List<Promise<Void>> takeWaiting() {
        List<Promise<Void>> all = new ArrayList<>(waiting);
        all.addAll(passiveWaiters);
        waiting = new ArrayList<>();
        passiveWaiters = new ArrayList<>();
        return all;
    }

    private void onFlushEnded(Flush flush, @Nullable Throwable problem) {
        running = false;
        diskFull = null;
        metrics.blocked.set(0);
        if (problem != null) {
            stop(problem, flush.waiters);
            return;
        }
        metrics.flush.record(loop.clock().nanos() - flush.startNanos);
        updateFileMetrics();
        if (rerunRequested || !waiting.isEmpty()) {
            start();
        } else {
            urgent = false;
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

    private void updateFileMetrics() {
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

        private final long startNanos = loop.clock().nanos();
        private final long fillDurationNanos = startNanos - fillStartNanos;

        private List<BulkFile> bulkFiles;
        // The files that the current attempt has yet to adopt.
        private final ArrayDeque<AdoptedFile> toAdopt = new ArrayDeque<>();
        // The journal data in the files that the current attempt has finished.
        private long adoptedBytes;
        private int rotated;
        // Retries the current step when a full disk has space again. Null during steps that need no disk space.
        private @Nullable Runnable retryStep;
        // An upper bound for the disk space that the current step needs.
        private long bytesNeeded;
        // The number of the file being written, or 0 if there is none.
        private long currentFile;
        private @Nullable EntryLogWriter writer;

        Flush(List<Promise<Void>> waiters, CheckpointedLog.@Nullable Checkpoint checkpoint) {
            this.waiters = waiters;
            this.checkpoint = checkpoint;
            this.bulkFiles = checkpoint == null ? List.of() : checkpoint.bulkFiles();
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
            if (abortIfStopped()) {
                return;
            }
            if (cache != null) {
                caches.add(cache);
            }
            if (++rotated == shards.size()) {
                if (checkpoint != null) {
                    checkpoint.onCachesRotated();
                }
                begin(new WriteRateLimiter(loop.clock().nanos(), fillDurationNanos / 4, bytes()));
            }
        }

        /** Deletes the files of the failed attempt, and writes all entries again to new files. */
        private void startOver() {
            files.forEach(file -> delete(file.number()));
            files.clear();
            contents.clear();
            adoptedBytes = 0;
            currentFile = 0;
            begin(new WriteRateLimiter(loop.clock().nanos(), 0, bytes()));
        }

        private void begin(WriteRateLimiter rate) {
            try {
                var plan = new AdoptionPlan(bulkFiles, caches, index);
                toAdopt.clear();
                toAdopt.addAll(plan.files());
                SortedCaches entries = new SortedCaches(caches, plan, ledger -> index.filesOf(ledger) != null);
                if (entries.isAtEnd()) {
                    releaseCachesAndJournal();
                } else {
                    nextFile(entries, rate);
                }
            } catch (BookieException.Damaged damaged) {
                // The index is damaged.
                handleFailure(damaged);
            }
        }

        private long bytes() {
            return caches.stream().mapToLong(WriteCache::bytes).sum();
        }

        private void delete(long number) {
            disk.delete(entryLog.path(number), loop).exceptionally(deleteFailure -> {
                log.debug(
                        "cannot delete entry-log file {}; it will be deleted at the next start", number, deleteFailure);
                return null;
            });
        }

        private void nextFile(SortedCaches from, WriteRateLimiter rate) {
            retryStep = this::startOver;
            bytesNeeded = bytes();
            long number = entryLog.allocateNumber();
            currentFile = number;
            Consumer<EntryLogWriter> fill = opened -> {
                writer = opened;
                fill(opened, from, rate);
            };
            AdoptedFile adopted = toAdopt.poll();
            if (adopted == null) {
                then(createOrReuse(number), fill);
            } else {
                adopt(adopted, number, fill);
            }
        }

        private CompletionStage<EntryLogWriter> createOrReuse(long number) {
            Path path = entryLog.path(number);
            boolean heavyLoad = fillDurationNanos < HEAVY_LOAD_FILL_NANOS
                    && bytes() >= config.writeCache().bytes() / 4;
            Path spare = heavyLoad && config.directories().size() == 1
                    ? entryLog.spares().take(config.fileSizeMax().bytes())
                    : null;
            return new DurableFiles(disk, loop)
                    .reuseOrCreate(
                            spare,
                            path,
                            old -> EntryLogWriter.reuse(disk, old, path, number, buffer, loop),
                            () -> EntryLogWriter.create(disk, path, number, buffer, loop));
        }

        /** Turns a journal file into the entry log {@code number}. If that fails, the flush copies all entries. */
        private void adopt(AdoptedFile file, long number, Consumer<EntryLogWriter> next) {
            Path path = entryLog.path(number);
            Promise<@Nullable EntryLogWriter> opening = entryLog.link(file.path(), number)
                    .thenCompose(linked ->
                            EntryLogWriter.adopt(disk, path, number, file.end(), file.runs(number), buffer, loop))
                    .handle((opened, problem) -> {
                        if (problem != null) {
                            log.warn(
                                    "cannot turn {} into an entry log, so its entries are copied instead: {}",
                                    file.path(),
                                    Futures.cause(problem).toString());
                        }
                        return opened;
                    });
            then(opening, opened -> {
                if (opened != null) {
                    next.accept(opened);
                } else {
                    delete(number);
                    bulkFiles = List.of();
                    startOver();
                }
            });
        }

        private void fill(EntryLogWriter to, SortedCaches from, WriteRateLimiter rate) {
            if (abortIfStopped()) {
                return;
            }
            int piece = urgent || spedUp ? WriteRateLimiter.PIECE_BYTES_MAX : rate.pieceBytes();
            while (to.bufferedBytes() < piece) {
                if (to.size() >= config.fileSizeMax().bytes() || from.isAtEnd() || !toAdopt.isEmpty()) {
                    long finishStartNanos = loop.clock().nanos();
                    then(to.finish(), finished -> {
                        measure(metrics.sync, finishStartNanos, to);
                        metrics.written.add(finished.listing().size() - to.adoptedBytes());
                        adoptedBytes += to.adoptedBytes();
                        writer = null;
                        currentFile = 0;
                        files.add(finished.listing());
                        contents.add(finished.contents());
                        if (from.isAtEnd()) {
                            addToManifest();
                        } else {
                            nextFile(from, rate);
                        }
                    });
                    return;
                }
                from.addTo(to);
            }
            long writeStartNanos = loop.clock().nanos();
            then(to.write(), written -> {
                measure(metrics.write, writeStartNanos, to);
                long pause = pause(rate, to.size(), writeStartNanos);
                if (pause > 0) {
                    loop.schedule(pause, () -> fill(to, from, rate));
                } else {
                    loop.execute(() -> fill(to, from, rate));
                }
            });
        }

        private void measure(Timer timer, long writeStartNanos, EntryLogWriter to) {
            long now = loop.clock().nanos();
            timer.record(now - writeStartNanos);
            metrics.slow.took(
                    now - writeStartNanos,
                    now,
                    () -> "a write to entry-log file %d, which now has %d bytes".formatted(to.number(), to.size()));
        }

        /**
         * Returns how long to pause after a write. The pause is at least as long as the write, so that the disk is
         * available to the journal at least half of the time. There is no pause if the flush is urgent.
         */
        private long pause(WriteRateLimiter rate, long bytesOfFile, long writeStart) {
            long now = loop.clock().nanos();
            long writeNanos = now - writeStart;
            if (urgent) {
                return 0;
            } else if (spedUp) {
                return writeNanos;
            }
            long bytesWritten =
                    bytesOfFile + files.stream().mapToLong(ListedFile::size).sum();
            return Math.max(writeNanos, rate.pauseNanos(now, bytesWritten));
        }

        private void addToManifest() {
            retryStep = this::addToManifest;
            bytesNeeded = MANIFEST_BYTES;
            then(entryLog.addToManifest(files), listed -> publish());
        }

        /**
         * Adds the files to the index. They are already in the manifest, so only this step is retried on a full disk.
         */
        private void publish() {
            retryStep = null;
            long publishStartNanos = loop.clock().nanos();
            try {
                while (!contents.isEmpty()) {
                    index.publish(contents.get(0));
                    contents.remove(0);
                }
            } catch (BookieException.Damaged damaged) {
                if (damaged.getCause() instanceof DiskFullException) {
                    waitForSpace(null, this::publish);
                } else {
                    handleFailure(damaged);
                }
                return;
            }
            metrics.adopted.add(adoptedBytes);
            metrics.publish.record(loop.clock().nanos() - publishStartNanos);
            releaseCachesAndJournal();
        }

        private void releaseCachesAndJournal() {
            for (CacheShard shard : shards) {
                shard.loop().execute(shard::flushed);
            }
            CompletionStage<Void> released =
                    checkpoint == null ? CompletableFuture.completedStage(null) : checkpoint.release(loop);
            then(released, done -> onFlushEnded(this, null));
        }

        private <T> void then(CompletionStage<T> stage, Consumer<T> next) {
            Futures.whenDone(stage.toCompletableFuture(), loop, (value, problem) -> {
                if (abortIfStopped()) {
                    return;
                }
                if (problem != null) {
                    handleFailure(problem);
                    return;
                }
                try {
                    next.accept(value);
                } catch (BookieException.Damaged damaged) {
                    // The index is damaged.
                    handleFailure(damaged);
                }
            });
        }

        /**
         * Abandons this flush if the flusher has been closed or has failed, and returns whether it has. As after a
         * crash, the next start cleans up.
         */
        private boolean abortIfStopped() {
            if (failure != null) {
                abandonFile();
                failWaiters(waiters);
            }
            return failure != null;
        }

        private void handleFailure(Throwable problem) {
            Runnable retry = retryStep;
            if (retry == null) {
                abandonFile();
                onFlushEnded(this, problem);
                return;
            }
            Futures.whenDone(entryLog.freeSpace(), loop, (freeBytes, unknown) -> {
                if (abortIfStopped()) {
                    return;
                }
                if (writer != null) {
                    // Deleting the partial file frees space, which a restart may need.
                    delete(writer.number());
                }
                abandonFile();
                // Check the exception type first, because space may have been freed since. The free space is the
                // fallback for errors that are not recognized as a full disk.
                if (Futures.cause(problem) instanceof DiskFullException
                        || (freeBytes != null && freeBytes < bytesNeeded)) {
                    waitForSpace(freeBytes, retry);
                } else if (canContinueOnOtherDisks(problem)) {
                    startOver();
                } else {
                    onFlushEnded(this, problem);
                }
            });
        }

        /** Returns whether the failure was caused by a disk that the bookie can continue without. */
        private boolean canContinueOnOtherDisks(Throwable problem) {
            return currentFile > 0
                    ? entryLog.markDiskFailed(currentFile, problem)
                    : files.stream().anyMatch(file -> entryLog.isOnFailedDisk(file.number()));
        }

        private void waitForSpace(@Nullable Long freeBytes, Runnable retry) {
            // The free space that limits the spare files does not reflect quotas.
            entryLog.spares().clear();
            if (diskFull == null) {
                diskFull = new BookieException.Overloaded(
                        "the fullest disk of the entry logs and the index has %s bytes free, but a flush needs up to %s; free up space there, or raise its quota: until then entries stay in memory and in the journal"
                                .formatted(freeBytes == null ? "too few" : freeBytes, bytesNeeded));
                metrics.blocked.set(1);
                log.warn("{}", diskFull.getMessage());
            }
            failWaiters(waiters);
            waiters.clear();
            loop.schedule(
                    DISK_FULL_RETRY_NANOS,
                    () -> Futures.whenDone(entryLog.freeSpace(), loop, (now, unknown) -> {
                        if (abortIfStopped()) {
                            return;
                        }
                        if (now != null && now < bytesNeeded) {
                            waitForSpace(now, retry);
                        } else {
                            retry.run();
                        }
                    }));
        }

        private void abandonFile() {
            if (writer != null) {
                writer.abandon();
                writer = null;
            }
        }
    }
}
