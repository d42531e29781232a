package io.daybook.bookie.storage;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.DiskFullException;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.entrylog.EntryLog;
import io.daybook.bookie.entrylog.EntryRun;
import io.daybook.bookie.entrylog.FileContents;
import io.daybook.bookie.entrylog.LedgerNote;
import io.daybook.bookie.entrylog.ListedFile;
import io.daybook.bookie.index.EntryIndex;
import io.daybook.bookie.index.FileUse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reclaims the disk space of deleted ledgers by compacting entry logs that have little live data (R69). It selects
 * files without live entries and files that are mostly dead. To limit the number of files, it also merges
 * {@link SmallFiles}.
 *
 * <p>A file is compacted by copying its live entries into the write caches ({@link CopyForward}), from where the next
 * flush writes them to a new file. Once the index confirms that the old file has no current entries, its index rows are
 * removed, it is removed from the manifest, and it is deleted. With this order, every entry is in a listed file after a
 * crash at any step. Unreadable files are skipped. Files that were lost with their disk are removed from the manifest
 * once all of their ledgers are deleted.
 *
 * <p>On a full disk, the index and the manifest cannot be updated. Files that contain only deleted ledgers are then
 * deleted first, and the index and manifest are updated once there is space. After a crash in between, the manifest
 * lists a missing file, but none of that file's data is needed.
 *
 * <p>Thread safety: confined to the flush loop.
 */
final class Compaction {
    private static final Logger log = LoggerFactory.getLogger(Compaction.class);

    /**
     * A file is compacted if at most this percentage of it is live. At most one byte is then copied for every four
     * bytes freed.
     */
    private static final int LIVE_PERCENT_MAX = 20;

    // The threshold that applies when disk space is low.
    private static final int LIVE_PERCENT_MAX_URGENT = 80;
    // After this many ledgers, compaction yields to other tasks of the loop.
    private static final int LEDGERS_PER_TASK = 1000;
    // The maximum number of compacted files whose tables of contents are held in memory.
    private static final int COMPACTED_FILES_MAX = 16;
    // Caps the pause between files, because the measured work time may include waiting for a flush.
    private static final long PAUSE_MAX_NANOS = 250_000_000;

    private final Loop loop;
    private final EntryLog entryLog;
    private final EntryIndex index;
    private final Flusher flusher;
    private final List<CacheShard> shards;
    // Returns the shard of a ledger.
    private final LongFunction<CacheShard> shardOf;
    private final List<EntryReader> readers;
    private final StorageMetrics metrics;
    private final SmallFiles smallFiles = new SmallFiles();
    // Files for which a warning has already been logged.
    private final TreeSet<Long> warnedFiles = new TreeSet<>();

    // The notes of files that were deleted on a full disk, but are still in the manifest.
    private final Map<Long, FileContents> deleted = new TreeMap<>();

    private @Nullable Round running;
    // Whether a round has failed because the disk was full, and no later round has run to its end.
    private boolean diskFull;
    private boolean closed;

    Compaction(
            Loop loop,
            EntryLog entryLog,
            EntryIndex index,
            Flusher flusher,
            List<CacheShard> shards,
            LongFunction<CacheShard> shardOf,
            List<EntryReader> readers,
            StorageMetrics metrics) {
        this.loop = loop;
        this.entryLog = entryLog;
        this.index = index;
        this.flusher = flusher;
        this.shards = shards;
        this.shardOf = shardOf;
        this.readers = List.copyOf(readers);
        this.metrics = metrics;
    }

    /**
     * Runs a round of compaction, and completes with the number of bytes freed. If a round is running, joins that
     * round.
     *
     * @param urgent whether disk space is low; compaction then includes files with more live data, and does not yield
     *     to other work
     */
    Promise<Long> run(boolean urgent) {
        Round round = running;
        if (round == null) {
            Round started = new Round(urgent);
            running = started;
            Futures.whenDone(started.freed, loop, (freed, failure) -> {
                running = null;
                diskFull = failure == null
                        ? diskFull && started.suspended
                        : (flusher.isBlockedByFullDisk()
                                || failure instanceof DiskFullException
                                || failure.getCause() instanceof DiskFullException);
                if (diskFull || started.urgent || started.expedited) {
                    entryLog.spares().clear();
                }
            });
            started.guarded(started::start);
            return started.freed;
        }
        if (urgent && !round.urgent) {
            round.urgent = true;
            // The round may be waiting for a flush.
            flusher.request();
        }
        return round.freed;
    }

    /** Makes the current round start the flushes that it needs, and frees the spare files. Unlike an urgent round, it selects no more files. */
    void expedite() {
        entryLog.spares().clear();
        if (running != null && !running.expedited) {
            running.expedited = true;
            // The round may be waiting for a flush.
            flusher.request();
        }
    }

    /** Makes the current round finish without copying or deleting another file. */
    void suspend() {
        if (running != null) {
            running.suspended = true;
            running.files.clear();
            smallFiles.stop();
        }
    }

    /** Stops the current round before its next step, so that the index can be closed. */
    void close() {
        closed = true;
    }

    /** Deletes the files that were retired in the index but not yet removed, for example because of a crash. */
    static CompletionStage<Void> dropRetired(EntryLog entryLog, EntryIndex index) {
        TreeSet<Long> retired = new TreeSet<>();
        Arrays.stream(index.retired()).forEach(retired::add);
        return entryLog.drop(retired).thenRun(() -> retired.forEach(file -> index.dropped(file, List.of())));
    }

    /** A file that is being compacted, with its runs grouped by ledger. */
    private record SourceFile(FileContents contents, List<LedgerNote> notes, Map<Long, List<EntryRun>> runs) {
        static SourceFile of(FileContents contents) {
            Map<Long, List<EntryRun>> runs = new TreeMap<>();
            contents.runs()
                    .forEach(run -> runs.computeIfAbsent(run.ledgerId(), id -> new ArrayList<>())
                            .add(run));
            Map<Long, LedgerNote> notes = new TreeMap<>();
            contents.notes().forEach(note -> notes.put(note.ledgerId(), note));
            // If a flush split a ledger across files, its note is only in the first one.
            runs.keySet().forEach(ledger -> notes.putIfAbsent(ledger, LedgerNote.empty(ledger)));
            return new SourceFile(contents, List.copyOf(notes.values()), runs);
        }

        long file() {
            return contents.file();
        }
    }

    /** One round of compaction, over the files that were selected when it started. */
    private final class Round {
        private final Promise<Long> freed = loop.promise();
        private final ArrayDeque<ListedFile> files = new ArrayDeque<>();
        // Files whose live entries have been copied, but perhaps not yet flushed.
        private final List<FileContents> compacted = new ArrayList<>();

        private boolean urgent;
        private boolean expedited;
        private boolean suspended;
        // Whether the current copy was ended in favor of other files.
        private boolean interrupted;
        // The files on which this round has started, each with the index of the ledger at which it continues.
        private final Map<Long, Integer> started = new TreeMap<>();
        // Whether anything was copied since the last flush.
        private boolean copied;
        private long bytes;
        // When work on the current file started.
        private long fileStartNanos = loop.clock().nanos();

        Round(boolean urgent) {
            this.urgent = urgent;
        }

        void start() {
            if (diskFull) {
                freeSpaceOnFullDisk();
                return;
            }
            List<FileContents> lost = index.uses().stream()
                    .filter(use -> use.live() == 0 && entryLog.isLost(use.file()))
                    .map(use -> FileContents.lost(use.file()))
                    .toList();
            if (!lost.isEmpty()) {
                index.retire(lost);
            }
            then(dropRetired(entryLog, index), dropped -> {
                if (!suspended) {
                    files.addAll(candidates());
                }
                next();
            });
        }

        /** Frees space on a full disk by deleting dead files before the index and manifest are updated. */
        private void freeSpaceOnFullDisk() {
            then(findUnflushedDeletions(), ledgers -> {
                files.addAll(deadFiles(ledgers));
                deleteDeadFiles(ledgers);
            });
        }

        /** Collects the ledgers whose deletion is recorded only in the write caches so far. */
        private CompletionStage<Set<Long>> findUnflushedDeletions() {
            Set<Long> all = new TreeSet<>();
            CompletionStage<Void> done = loop.completed(null);
            for (CacheShard shard : shards) {
                done = done.thenCompose(before -> {
                            Promise<long[]> ids = loop.promise();
                            shard.loop().execute(() -> ids.complete(shard.deletedLedgers()));
                            return ids;
                        })
                        .thenAccept(ids -> Arrays.stream(ids).forEach(all::add));
            }
            return done.thenApply(collected -> all);
        }

        /**
         * Returns the files whose entries all belong to deleted ledgers, including those in {@code unflushedDeletions}.
         */
        private List<ListedFile> deadFiles(Set<Long> unflushedDeletions) {
            Map<Long, Long> deletedBytes = new TreeMap<>();
            unflushedDeletions.forEach(ledgerId -> index.addUses(ledgerId, deletedBytes));
            Set<Long> deadFiles = new TreeSet<>();
            for (FileUse use : index.uses()) {
                if (use.state() == FileUse.State.COMPLETE && use.live() <= deletedBytes.getOrDefault(use.file(), 0L)) {
                    deadFiles.add(use.file());
                }
            }
            return entryLog.files().stream()
                    .filter(file -> deadFiles.contains(file.number())
                            && !deleted.containsKey(file.number())
                            && !entryLog.isMissing(file.number())
                            && !entryLog.isOnFailedDisk(file.number()))
                    .toList();
        }

        private void deleteDeadFiles(Set<Long> unflushedDeletions) {
            ListedFile file = suspended ? null : files.poll();
            if (file == null) {
                flusher.request();
                // The deleted files are counted later, when they are removed from the manifest.
                freed.complete(bytes);
                return;
            }
            // Continue in a new task: disk operations complete synchronously, and thousands of files would overflow the
            // stack.
            Runnable next = () -> loop.execute(() -> guarded(() -> deleteDeadFiles(unflushedDeletions)));
            then(contents(file), contents -> {
                if (!suspended
                        && contents.complete()
                        && contents.notes().stream().allMatch(note -> isObsolete(note, file, unflushedDeletions))) {
                    then(deleteWithoutManifest(contents), tried -> next.run());
                } else {
                    next.run();
                }
            });
        }

        /**
         * Deletes a file without updating the manifest. A failure is only logged, so that it does not block other
         * files.
         */
        private CompletionStage<Void> deleteWithoutManifest(FileContents contents) {
            long file = contents.file();
            return entryLog.deleteListed(file).handle((removed, failure) -> {
                if (failure != null) {
                    warnSkipped(file, String.valueOf(Futures.cause(failure).getMessage()));
                } else {
                    log.info(
                            "deleted entry-log file {} because a disk is full; it contained only deleted ledgers",
                            file);
                    deleted.put(file, new FileContents(file, true, contents.notes(), List.of()));
                    readers.forEach(reader -> reader.closeDeletedFile(file));
                }
                return null;
            });
        }

        /**
         * Reads a file's table of contents. If the file cannot be opened, for example because of permissions or a lack
         * of file descriptors, it is treated as incomplete and tried again in a later round.
         */
        private CompletionStage<FileContents> contents(ListedFile file) {
            return entryLog.contents(file).exceptionally(failure -> FileContents.lost(file.number()));
        }

        /**
         * Returns whether a note is obsolete: its ledger is deleted, and the note is not needed as a tombstone for data
         * in older files.
         */
        private boolean isObsolete(LedgerNote note, ListedFile file, Set<Long> unflushedDeletions) {
            long ledgerId = note.ledgerId();
            return (unflushedDeletions.contains(ledgerId) || index.ledger(ledgerId) == null)
                    && !(note.deleted() && isListed(index.filesOf(ledgerId), file.number() - 1));
        }

        /**
         * Selects the files to compact, with the least live data first. The remaining files are offered to
         * {@link SmallFiles}.
         */
        private List<ListedFile> candidates() {
            Map<Long, ListedFile> listed = new TreeMap<>();
            entryLog.files().forEach(file -> listed.put(file.number(), file));
            List<FileUse> candidates = new ArrayList<>();
            List<ListedFile> liveFiles = new ArrayList<>();
            boolean canCopy = !flusher.isBlockedByFullDisk();
            for (FileUse use : index.uses()) {
                ListedFile file = listed.get(use.file());
                if (file == null
                        || use.state() != FileUse.State.COMPLETE
                        || entryLog.isMissing(use.file())
                        || (deleted.containsKey(use.file()) && use.live() > 0)) {
                    continue;
                }
                long liveMax = canCopy ? file.size() / 100 * (urgent ? LIVE_PERCENT_MAX_URGENT : LIVE_PERCENT_MAX) : 0;
                if (use.live() < use.bytes() && use.live() <= liveMax) {
                    candidates.add(use);
                } else if (canCopy) {
                    liveFiles.add(file);
                }
            }
            candidates.sort(Comparator.comparingLong(FileUse::live));
            smallFiles.begin(liveFiles);
            return candidates.stream()
                    .map(use -> Objects.requireNonNull(listed.get(use.file())))
                    .toList();
        }

        /**
         * Continues with the next file. If a flush is running, first pauses for as long as the last file took, so that
         * the flush gets half of the loop's time. Simply alternating tasks would starve the flush, and with it the adds
         * that wait for it: a flush task does one write, whereas a compaction task processes a whole file.
         */
        private void next() {
            if (flusher.isRunning() && !urgent) {
                long worked = loop.clock().nanos() - fileStartNanos;
                loop.schedule(Math.min(worked, PAUSE_MAX_NANOS), () -> guarded(this::nextFile));
            } else {
                nextFile();
            }
        }

        private void nextFile() {
            fileStartNanos = loop.clock().nanos();
            ListedFile file = files.isEmpty() ? smallFiles.next(entryLog.files()) : files.poll();
            if (file == null || compacted.size() >= COMPACTED_FILES_MAX) {
                if (file != null) {
                    files.push(file);
                }
                finishCompacted();
                return;
            }
            int firstLedger = started.computeIfAbsent(file.number(), number -> 0);
            if (!entryLog.has(file.number()) || compacted.stream().anyMatch(done -> done.file() == file.number())) {
                // The file had an earlier turn.
                loop.execute(() -> guarded(this::nextFile));
                return;
            }
            if (entryLog.isOnFailedDisk(file.number())) {
                skip(file.number(), "its disk has failed");
                return;
            }
            FileContents known = deleted.get(file.number());
            then(known != null ? loop.completed(known) : contents(file), contents -> {
                if (contents.complete()) {
                    copyLedgers(SourceFile.of(contents), firstLedger);
                } else {
                    skip(file.number(), "parts of it cannot be read");
                }
            });
        }

        /** Skips a file. Continues in a new task, so that thousands of skipped files cannot overflow the stack. */
        private void skip(long file, String reason) {
            warnSkipped(file, reason);
            loop.execute(() -> guarded(this::next));
        }

        private void warnSkipped(long file, String reason) {
            if (warnedFiles.add(file)) {
                log.warn("cannot compact entry-log file {}, so its space is not reclaimed: {}", file, reason);
            }
        }

        /** Copies the live data of a file one ledger at a time, starting with the ledger at index {@code from}. */
        private void copyLedgers(SourceFile file, int from) {
            List<LedgerNote> notes = file.notes();
            int to = Math.min(notes.size(), from + LEDGERS_PER_TASK);
            for (int i = from; i < to; i++) {
                long ledgerId = notes.get(i).ledgerId();
                Promise<Boolean> copying = copy(file, notes.get(i));
                if (copying != null) {
                    copied = true;
                    int following = i + 1;
                    then(copying, all -> {
                        if (all) {
                            copyLedgers(file, following);
                        } else if (interrupted) {
                            started.put(file.file(), following - 1);
                            postpone(file.file());
                        } else {
                            skip(file.file(), "not all of ledger %s can be copied".formatted(ledgerId));
                        }
                    });
                    return;
                }
            }
            if (to < notes.size()) {
                loop.execute(() -> guarded(() -> copyLedgers(file, to)));
                return;
            }
            compacted.add(file.contents());
            if (copied) {
                next();
            } else {
                // Nothing needs a flush, so delete the file now. Writers may be waiting for the space.
                finishCompacted();
            }
        }

        /** Copies a ledger's live entries and state out of the file. Returns null if there is nothing to copy. */
        private @Nullable Promise<Boolean> copy(SourceFile file, LedgerNote note) {
            long ledgerId = note.ledgerId();
            CacheShard shard = shardOf.apply(ledgerId);
            boolean tombstoneNeeded = note.deleted() && isListed(index.filesOf(ledgerId), file.file() - 1);
            if (index.ledger(ledgerId) == null) {
                return tombstoneNeeded ? rewriteTombstone(shard, ledgerId) : null;
            }
            if (tombstoneNeeded) {
                // The id was reused after a deletion. This tombstone must stay until the older files with the deleted
                // data are gone.
                return loop.completed(false);
            }
            long[] live = file.runs().getOrDefault(ledgerId, List.of()).stream()
                    .flatMapToLong(run -> Arrays.stream(index.current(run)))
                    .toArray();
            return CopyForward.run(
                    shard,
                    flusher,
                    urgent,
                    request -> shard.loop().adopt(Async.on(loop, () -> pauseCopy(request))),
                    ledgerId,
                    live,
                    loop);
        }

        /** Clients can keep a copy waiting indefinitely, so it is interrupted for files that need none. */
        private Promise<Void> pauseCopy(boolean requestFlush) {
            Promise<Void> flushed = flusher.nextFlush(loop);
            if (requestFlush || expedited || urgent) {
                flusher.request();
            }
            return flushed.thenRun(() -> {
                // If the check fails, the round ends with that failure.
                interrupted = true;
                guarded(() -> interrupted = suspended
                        || urgent
                        || !compacted.isEmpty()
                        || !newDeadFiles().isEmpty());
                if (interrupted) {
                    throw new CancellationException("other files go first");
                }
            });
        }

        /** Excludes files that hold only notes, because the copies themselves can keep creating those. */
        private List<ListedFile> newDeadFiles() {
            Set<Long> withEntries = index.uses().stream()
                    .filter(use -> use.bytes() > 0)
                    .map(FileUse::file)
                    .collect(Collectors.toSet());
            return deadFiles(Set.of()).stream()
                    .filter(file -> withEntries.contains(file.number()) && !started.containsKey(file.number()))
                    .toList();
        }

        /** Deletes the files that are ready, and then continues with {@code current}. */
        private void postpone(long current) {
            interrupted = false;
            if (!suspended) {
                entryLog.files().stream()
                        .filter(file -> file.number() == current)
                        .forEach(files::push);
                List<ListedFile> dead = newDeadFiles();
                for (int i = dead.size() - 1; i >= 0; i--) {
                    files.push(dead.get(i));
                }
            }
            // The flush that has just ended included all copies.
            copied = false;
            verify(new ArrayList<>());
        }

        /** Writes a ledger's tombstone again, because older files still hold data of the ledger. */
        private Promise<Boolean> rewriteTombstone(CacheShard shard, long ledgerId) {
            Promise<Boolean> written = loop.promise();
            shard.loop().execute(() -> {
                // If a write cache has the ledger, its id is being reused, and a tombstone would delete the new data.
                boolean free = !shard.hasLedger(ledgerId);
                if (free) {
                    shard.note(LedgerNote.deletion(ledgerId));
                }
                written.complete(free);
            });
            return written;
        }

        /** Returns whether the manifest lists a file whose number is within {@code range} and at most {@code last}. */
        private boolean isListed(long @Nullable [] range, long last) {
            if (range == null) {
                return false;
            }
            List<ListedFile> listed = entryLog.files();
            int low = 0;
            for (int high = listed.size(); low < high; ) {
                int middle = (low + high) >>> 1;
                if (listed.get(middle).number() < range[0]) {
                    low = middle + 1;
                } else {
                    high = middle;
                }
            }
            return low < listed.size() && listed.get(low).number() <= Math.min(last, range[1]);
        }

        private void finishCompacted() {
            if (compacted.isEmpty() && flusher.isBlockedByFullDisk()) {
                freeSpaceOnFullDisk();
            } else if (compacted.isEmpty()) {
                freed.complete(bytes);
            } else if (copied) {
                copied = false;
                Promise<Void> flush = urgent || expedited ? flusher.flush(loop) : flusher.nextFlush(loop);
                then(flush, flushed -> verify(new ArrayList<>()));
            } else {
                verify(new ArrayList<>());
            }
        }

        /**
         * Checks in the index that each compacted file has no current entries left, one file per task, and then deletes
         * those files. The others are left for a later round.
         */
        private void verify(List<FileContents> empty) {
            if (compacted.isEmpty()) {
                delete(empty);
                return;
            }
            FileContents contents = compacted.remove(0);
            if (isEmpty(contents)) {
                empty.add(contents);
            }
            loop.execute(() -> guarded(() -> verify(empty)));
        }

        private void delete(List<FileContents> empty) {
            // An operator may be copying the files, so a suspended round leaves them to a later one.
            if (empty.isEmpty() || suspended) {
                next();
                return;
            }
            index.retire(empty);
            Map<Long, Long> sizes = new TreeMap<>();
            entryLog.files().forEach(file -> sizes.put(file.number(), file.size()));
            TreeSet<Long> numbers = new TreeSet<>();
            empty.forEach(contents -> numbers.add(contents.file()));
            then(entryLog.drop(numbers), dropped -> {
                for (FileContents contents : empty) {
                    long file = contents.file();
                    bytes += sizes.getOrDefault(file, 0L);
                    metrics.freed.add(sizes.getOrDefault(file, 0L));
                    index.dropped(file, expiredTombstones(contents));
                    deleted.remove(file);
                    readers.forEach(reader -> reader.closeDeletedFile(file));
                }
                next();
            });
        }

        /**
         * Returns the deleted ledgers whose tombstones can be dropped, because no remaining file can hold their data.
         */
        private List<Long> expiredTombstones(FileContents contents) {
            return contents.notes().stream()
                    .map(LedgerNote::ledgerId)
                    .filter(ledgerId -> index.ledger(ledgerId) == null)
                    .filter(ledgerId -> !isListed(index.filesOf(ledgerId), Long.MAX_VALUE))
                    .toList();
        }

        private boolean isEmpty(FileContents contents) {
            return contents.runs().stream().allMatch(run -> index.current(run).length == 0);
        }

        private <T> void then(CompletionStage<T> stage, Consumer<T> next) {
            Futures.whenDone(stage.toCompletableFuture(), loop, (value, failure) -> {
                if (failure != null) {
                    freed.completeExceptionally(failure);
                } else {
                    guarded(() -> next.accept(value));
                }
            });
        }

        private void guarded(Runnable step) {
            if (freed.isDone()) {
                return;
            }
            if (closed) {
                freed.completeExceptionally(new BookieException.Stopped("the store is closed"));
                return;
            }
            try {
                step.run();
            } catch (BookieException.Damaged damaged) {
                // The index is damaged.
                freed.completeExceptionally(damaged);
            }
        }
    }
}
