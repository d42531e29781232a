package io.daybook.bookie.storage;

import io.daybook.base.error.Check;
import io.daybook.base.error.FileReason;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.Disk;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.EntryStore;
import io.daybook.bookie.ReadOutcome;
import io.daybook.bookie.StoredLedger;
import io.daybook.bookie.StoredRecords;
import io.daybook.bookie.UnverifiedRecords;
import io.daybook.bookie.entrylog.EntryLog;
import io.daybook.bookie.entrylog.FileContents;
import io.daybook.bookie.entrylog.LedgerNote;
import io.daybook.bookie.entrylog.ListedFile;
import io.daybook.bookie.index.EntryIndex;
import io.daybook.bookie.journal.AdoptionTarget;
import io.daybook.ledger.protocol.Records;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The bookie's {@link EntryStore}. Entries go into a write cache first, and are later flushed in sorted order to entry
 * logs, which an index covers.
 *
 * <p>To start, call {@link #open}, pass the journal's records to {@link #replay}, open the journal for writing, and
 * call {@link StoreReplay#finish}. Only then may the bookie register (R33, R39). The same sequence recovers from a
 * crash. To stop gracefully, call {@link #close}.
 *
 * <p><b>Threads.</b> See {@link EntryStore}. Each owner loop has its own caches, with an equal share of the memory.
 *
 * <p><b>Failure.</b> If a flush fails, {@code onFailure} is called once, on the flush loop. Stored entries remain
 * readable, and puts are rejected once the caches are full.
 */
public final class TieredEntryStore implements EntryStore {
    private static final Logger log = LoggerFactory.getLogger(TieredEntryStore.class);

    private final StoreLoops loops;
    private final EntryLog entryLog;
    private final EntryIndex index;
    private final Flusher flusher;
    private final List<EntryReader> readers;
    private final List<CacheShard> shards;
    private final ByteBufAllocator buffers;
    private final Compaction compaction;
    private final @Nullable AdoptionTarget adoptionTarget;
    // Returns the reader for a ledger.
    private final LongFunction<EntryReader> readerOf;
    // Used only on the flush loop.
    private @Nullable Scrub scrub;
    // Used only on the flush loop.
    private @Nullable LossSearch losses;
    // Whether data of unknown ledgers may have been lost, so that no entry may be reported as absent.
    private volatile boolean suspect;

    private TieredEntryStore(
            StorageConfig config,
            Disk disk,
            StoreLoops loops,
            EntryIndex index,
            ByteBufAllocator buffers,
            EntryLog entryLog,
            Consumer<BookieException.Stopped> onFailure,
            StorageMetrics metrics) {
        this.loops = loops;
        this.entryLog = entryLog;
        this.index = index;
        this.buffers = buffers;
        List<Path> directories = config.entryDirectories();
        this.adoptionTarget = directories.size() == 1
                ? new AdoptionTarget(
                        directories.get(0),
                        config.fileSizeMax().bytes(),
                        () -> entryLog.spares().take(config.fileSizeMax().bytes()),
                        () -> loops.flush().execute(entryLog.spares()::clear))
                : null;
        this.flusher = new Flusher(loops.flush(), disk, entryLog, index, config, onFailure, metrics);
        long incomplete = index.lastIncomplete();
        this.suspect = entryLog.suspect() || (incomplete > 0 && incomplete >= entryLog.settledBelow());
        this.readers = loops.readers().all().stream()
                .map(loop ->
                        new EntryReader(loop, disk, entryLog, index, buffers, config.openFiles(), metrics.diskReads()))
                .toList();
        List<Loop> readLoops = loops.readers().all();
        this.readerOf =
                ledgerId -> readers.get(readLoops.indexOf(loops.readers().of(ledgerId)));
        int owners = loops.owners().all().size();
        long readAhead = Math.min(config.readAhead().bytes(), config.readCache().bytes() / owners);
        this.shards = loops.owners().all().stream()
                .map(loop -> new CacheShard(
                        loop,
                        flusher,
                        () -> suspect,
                        readerOf,
                        buffers,
                        config.writeCache().bytes() / owners,
                        config.readCache().bytes() / owners,
                        readAhead,
                        metrics.caches(config.writeCache().bytes() / owners)))
                .toList();
        flusher.setShards(shards);
        metrics.reportSpareBytes(entryLog.spares()::bytes);
        entryLog.onRequiredDiskFailure(flusher::diskFailed);
        this.compaction = new Compaction(
                loops.flush(), entryLog, index, flusher, shards, id -> shards.get(shardIndex(id)), readers, metrics);
    }

    /**
     * Opens the store, cleans up after a crash, and brings {@code index} up to date. The index is rebuilt if it does
     * not match the entry logs.
     *
     * @param index the index, which the caller must close after the store
     * @param buffers allocates the buffers that reads return
     * @param onFailure called when the store can no longer write, so that the bookie must stop
     * @param metrics the registry for the metrics of caches, flushes and disk reads
     * @return a promise that completes on {@code caller}, or fails with {@link BookieException.Refused} if the
     *     directories cannot be used
     */
    public static Promise<TieredEntryStore> open(
            StorageConfig config,
            Disk disk,
            StoreLoops loops,
            EntryIndex index,
            ByteBufAllocator buffers,
            Consumer<BookieException.Stopped> onFailure,
            Loop caller,
            Metrics metrics) {
        Promise<TieredEntryStore> opened = caller.promise();
        Loop flush = loops.flush();
        flush.execute(() -> {
            CompletionStage<TieredEntryStore> opening = EntryLog.open(config.entryDirectories(), disk, flush)
                    .thenCompose(entryLog -> bringUpToDate(index, entryLog)
                            .thenApply(done -> new TieredEntryStore(
                                    config,
                                    disk,
                                    loops,
                                    index,
                                    buffers,
                                    entryLog,
                                    onFailure,
                                    new StorageMetrics(metrics))));
            Futures.whenDone(opening.toCompletableFuture(), flush, (store, failure) -> {
                if (store != null) {
                    opened.complete(store);
                } else if (failure instanceof BookieException.Refused) {
                    opened.completeExceptionally(failure);
                } else if (failure != null) {
                    opened.completeExceptionally(new BookieException.Refused(
                            "the entry logs in %s cannot be opened: %s; check the disk, then start again"
                                    .formatted(
                                            config.directories(),
                                            failure instanceof IOException io
                                                    ? FileReason.of(io)
                                                    : failure.getMessage()),
                            failure));
                }
            });
        });
        return opened;
    }

    private static CompletionStage<Void> bringUpToDate(EntryIndex index, EntryLog entryLog) {
        return index.outdated()
                ? publishNewFiles(index, entryLog)
                : Compaction.dropRetired(entryLog, index).thenCompose(dropped -> publishNewFiles(index, entryLog));
    }

    private static CompletionStage<Void> publishNewFiles(EntryIndex index, EntryLog entryLog) {
        List<ListedFile> listed = entryLog.files();
        long[] known = index.outdated() ? new long[0] : index.files();
        boolean matches = known.length <= listed.size() && !entryLog.renamed() && !index.outdated();
        for (int i = 0; i < known.length && matches; i++) {
            matches = listed.get(i).number() == known[i];
        }
        if (!matches) {
            log.warn("the index does not match the entry logs; rebuilding it from {} files", listed.size());
            index.clear();
        }
        return publish(index, entryLog, listed.subList(matches ? known.length : 0, listed.size()));
    }

    private static CompletionStage<Void> publish(EntryIndex index, EntryLog entryLog, List<ListedFile> files) {
        CompletionStage<Void> done = CompletableFuture.completedStage(null);
        for (ListedFile file : files) {
            done = done.thenCompose(before -> entryLog.contents(file))
                    .thenCompose(contents ->
                            markSuspectIfIncomplete(contents, entryLog).thenRun(() -> index.publish(contents)));
        }
        return done;
    }

    /**
     * Marks the store as suspect if a file is incomplete. This applies even to a file from before the last handled
     * loss. The damage may be newer than that loss, and the affected ledgers are unknown because the index is being
     * rebuilt.
     */
    private static CompletionStage<Void> markSuspectIfIncomplete(FileContents contents, EntryLog entryLog) {
        if (contents.complete()) {
            return CompletableFuture.completedStage(null);
        }
        log.error("entry-log file {} is partly lost; entries that are not found may have been in it", contents.file());
        return entryLog.suspect() ? CompletableFuture.completedStage(null) : entryLog.markSuspect();
    }

    /** Starts a journal replay. Must be called on {@code caller}, to which the result belongs. */
    public StoreReplay replay(Loop caller) {
        return new StoreReplay(this, flusher, shards, caller);
    }

    /**
     * Returns where the store adopts the journal's bulk files. Returns null if there are several data directories,
     * because all adopted files would end up on the journal's disk.
     */
    public @Nullable AdoptionTarget adoptionTarget() {
        return adoptionTarget;
    }

    void setJournal(CheckpointedLog journal) {
        loops.flush().execute(() -> flusher.setJournal(journal));
    }

    /**
     * Flushes the write caches. Completes on {@code caller} once all earlier puts are in synced files. Fails with
     * {@link BookieException.Stopped}, or with {@link BookieException.Overloaded} while a disk is full. May be called
     * from any loop.
     */
    public Promise<Void> flush(Loop caller) {
        return flusher.flush(caller);
    }

    /**
     * Records that this bookie may have lost entries or fences. Until {@link #clearSuspect} is called, even across
     * restarts, entries that are not found are reported as damaged, and every ledger is loaded as suspect (R79, R81).
     * Completes on {@code caller} when the flag is durable.
     */
    public Promise<Void> markSuspect(Loop caller) {
        suspect = true;
        return onFlushLoop(entryLog::markSuspect, caller);
    }

    /**
     * Clears the store-wide suspect flag, so that new ledgers work normally (R80). Every affected ledger must already
     * be durably marked as suspect. Completes on {@code caller} when the change is durable.
     */
    public Promise<Void> clearSuspect(Loop caller) {
        Promise<Void> cleared = onFlushLoop(
                () -> {
                    syncIndex();
                    return entryLog.clearSuspect();
                },
                caller);
        return cleared.thenRun(() -> suspect = false);
    }

    /**
     * Syncs the index, so that its record of damaged files survives a crash. Otherwise the next start would treat those
     * files as a new loss.
     */
    private void syncIndex() {
        try {
            index.sync();
        } catch (BookieException.Damaged unsaved) {
            log.warn(
                    "cannot sync the index, so a crash may make this bookie scan for lost ledgers again: {}",
                    unsaved.getMessage());
        }
    }

    private Promise<Void> onFlushLoop(Supplier<CompletionStage<Void>> step, Loop caller) {
        Promise<Void> done = caller.promise();
        loops.flush().execute(() -> done.follow(step.get()));
        return done;
    }

    /**
     * Returns whether data may have been lost, so that no entry may be reported as absent. May be called from any loop.
     */
    public boolean suspect() {
        return suspect;
    }

    int shardIndex(long ledgerId) {
        return loops.owners().all().indexOf(loops.owners().of(ledgerId));
    }

    private CacheShard shard(Loop owner) {
        for (int i = 0; i < shards.size(); i++) {
            if (shards.get(i).loop() == owner) {
                return shards.get(i);
            }
        }
        throw new IllegalArgumentException("loop %s owns no ledgers of this store".formatted(owner.name()));
    }

    // ---- EntryStore

    @Override
    public Promise<@Nullable StoredLedger> load(long ledgerId, Loop owner) {
        Promise<@Nullable StoredLedger> result = owner.promise();
        shard(owner).load(ledgerId, result);
        return result;
    }

    @Override
    public void putState(long ledgerId, StoredLedger state, Loop owner) {
        shard(owner).note(LedgerNote.of(ledgerId, state));
    }

    @Override
    public boolean put(long ledgerId, long entryId, ByteBuf body, Loop owner) {
        Check.argument(
                ledgerId >= 0 && entryId >= 0, "entry %s of ledger %s: ids must not be negative", entryId, ledgerId);
        return shard(owner).put(ledgerId, entryId, body);
    }

    @Override
    public @Nullable ByteBuf cached(long ledgerId, long entryId, Loop owner) {
        return shard(owner).cached(ledgerId, entryId);
    }

    @Override
    public Promise<ReadOutcome> read(long ledgerId, long entryId, Loop owner) {
        Promise<ReadOutcome> result = owner.promise();
        shard(owner).read(ledgerId, entryId, result);
        return result;
    }

    @Override
    public Promise<List<ByteBuf>> readBatch(long ledgerId, long firstEntry, int countMax, long bytesMax, Loop owner) {
        Promise<StoredRecords> records = owner.promise();
        var wanted = new RecordRead.Request(ledgerId, firstEntry, 1, countMax, bytesMax, 0, true);
        new RecordRead(shard(owner), buffers, wanted, records).resume();
        return records.thenApply(StoredRecords::bodies);
    }

    @Override
    public Promise<StoredRecords> readRecords(
            long ledgerId, long firstEntry, int stride, int countMax, long bytesMax, Loop owner) {
        Promise<StoredRecords> result = owner.promise();
        var wanted =
                new RecordRead.Request(ledgerId, firstEntry, stride, countMax, bytesMax, Records.HEADER_BYTES, false);
        new RecordRead(shard(owner), buffers, wanted, result).resume();
        return result;
    }

    @Override
    public Promise<@Nullable UnverifiedRecords> readUnverified(UnverifiedRecords.Query query, Loop owner) {
        return shard(owner).readUnverified(query);
    }

    @Override
    public Promise<long @Nullable []> entries(long ledgerId, Loop owner) {
        return entries(ledgerId, 0, Long.MAX_VALUE, owner);
    }

    @Override
    public Promise<long @Nullable []> entries(long ledgerId, long first, long last, Loop owner) {
        Promise<long @Nullable []> result = owner.promise();
        if (suspect) {
            result.completeExceptionally(new BookieException.Damaged(
                    "the entries of ledger %d cannot be listed: entry-log files of this bookie are lost"
                            .formatted(ledgerId),
                    null));
            return result;
        }
        shard(owner).entries(ledgerId, first, last, result);
        return result;
    }

    @Override
    public void remove(long ledgerId, Loop owner) {
        shard(owner).note(LedgerNote.deletion(ledgerId));
    }

    /**
     * Runs a round of compaction to reclaim the space of deleted ledgers, and completes with the number of bytes freed.
     * Fails if compaction cannot proceed, for example on a full or failed disk.
     *
     * @param urgent whether disk space is low, which makes compaction more aggressive
     */
    public Promise<Long> compact(boolean urgent, Loop caller) {
        Promise<Long> freed = caller.promise();
        if (suspect) {
            // After a loss, delete nothing: the remaining files may hold the only copies.
            freed.complete(0L);
        } else {
            loops.flush().execute(() -> freed.follow(compaction.run(urgent)));
        }
        return freed;
    }

    /** Reports the free space of a directory beyond what the bookie needs to be writable. May be called from any loop. */
    public void onSpaceChecked(Path directory, long surplusBytes) {
        if (directories().contains(directory)) {
            entryLog.spares().onSpaceChecked(surplusBytes);
        }
    }

    /**
     * Sets a check for deleted ledgers, whose entries then need not be written. It is called on the flush loop before
     * each flush that is not urgent.
     */
    public void beforeFlush(Function<Loop, Promise<Void>> deletionCheck) {
        loops.flush().execute(() -> flusher.setDeletionCheck(deletionCheck));
    }

    /**
     * Starts to search for damage (R84): by rereading all entry logs in the background, by checking the files of a disk
     * that fails, and by repeating any read that fails.
     *
     * @param damaged called on the flush loop for each ledger with unreadable entries, possibly several times
     */
    public void scrub(LongConsumer damaged) {
        LongConsumer evictAndReport = ledgerId -> {
            evict(ledgerId);
            damaged.accept(ledgerId);
        };
        loops.flush().execute(() -> {
            losses = new LossSearch(loops.flush(), entryLog, readers.get(0), evictAndReport);
            entryLog.onFailedDisk(losses::checkFailedDisks);
            losses.checkFailedDisks();
            Scrub started = new Scrub(loops.flush(), entryLog, index, readerOf, evictAndReport, losses);
            scrub = started;
            readers.forEach(reader -> reader.onDamage((ledgerId, entryId) -> loops.flush()
                    .execute(() -> started.recheck(
                            ledgerId, entryId, damage -> reportIfNew(ledgerId, entryId, damage, evictAndReport)))));
            started.start();
        });
    }

    /** Reports a damaged entry, unless a repair has replaced it in the write cache or its ledger is already suspect. */
    private void reportIfNew(long ledgerId, long entryId, String damage, LongConsumer damaged) {
        CacheShard shard = shards.get(shardIndex(ledgerId));
        Async.on(shard.loop(), () -> load(ledgerId, shard.loop()))
                .onComplete(
                        stored -> {
                            if (stored != null && !stored.suspect() && !shard.holds(ledgerId, entryId)) {
                                log.error("ledger={} entry={} is damaged on disk: {}", ledgerId, entryId, damage);
                                loops.flush().execute(() -> damaged.accept(ledgerId));
                            }
                        },
                        failure ->
                                log.warn("ledger={} entry={} cannot be read: {}", ledgerId, entryId, damage, failure));
    }

    /**
     * Verifies the flushed entries of a ledger on disk; see {@link LedgerVerifier}.
     *
     * @return a promise that completes on {@code caller} with a description of the first damage, or with null
     */
    public Promise<@Nullable String> verify(long ledgerId, LedgerVerifier.Listener listener, Loop caller) {
        return LedgerVerifier.run(readerOf.apply(ledgerId), ledgerId, listener, caller)
                .whenComplete((damage, failure) -> {
                    if (damage != null) {
                        evict(ledgerId);
                    }
                });
    }

    /** Drops a ledger from the read cache, where an intact copy would hide damage on disk. */
    private void evict(long ledgerId) {
        CacheShard shard = shards.get(shardIndex(ledgerId));
        shard.loop().execute(() -> shard.evict(ledgerId));
    }

    /** Returns the data directories, except those whose disks have failed. May be called from any loop. */
    public List<Path> directories() {
        return entryLog.directories().stream()
                .map(entries -> Objects.requireNonNull(entries.getParent()))
                .toList();
    }

    /** Tests each disk with a small write, to detect failed ones. May be called from any loop. */
    public void probeDisks() {
        entryLog.probeDisks();
    }

    /** Makes a running {@link #compact} flush the entries that it copies, instead of waiting for a periodic flush. */
    public void expediteCompaction() {
        loops.flush().execute(compaction::expedite);
    }

    /** Makes a running {@link #compact} finish without copying or deleting another file. */
    public void endCompaction() {
        loops.flush().execute(compaction::suspend);
    }

    /**
     * Completes with up to {@code countMax} ids above {@code after} of ledgers that have flushed data, in ascending
     * order.
     */
    public Promise<long[]> ledgers(long after, int countMax, Loop caller) {
        return readers.get(0).ledgers(after, countMax, note -> true, caller);
    }

    /** Like {@link #ledgers}, but lists only suspect ledgers, of which this bookie may have lost data (R81). */
    public Promise<long[]> suspects(long after, int countMax, Loop caller) {
        return readers.get(0).ledgers(after, countMax, note -> note.suspect() == LedgerNote.Suspicion.YES, caller);
    }

    /** Returns the memory used by an owner loop's caches in bytes. Must be called on that loop. */
    public long cacheBytes(Loop owner) {
        return shard(owner).bytes();
    }

    /**
     * Flushes and closes the store. No other method may be called from now on. Completes on {@code caller} when the
     * loops may be closed, even if the flush failed, because the journal still has the unflushed entries.
     */
    public Promise<Void> close(Loop caller) {
        Promise<Void> closed = caller.promise();
        Futures.whenDone(flusher.flush(caller), caller, (flushed, failure) -> {
            Futures.whenDone(abandon(caller), caller, (done, problem) -> closed.complete(null));
        });
        return closed;
    }

    /**
     * Closes the store like {@link #close}, but without flushing. The next start replays the journal, as after a crash.
     */
    public Promise<Void> abandon(Loop caller) {
        Promise<Void> closed = caller.promise();
        List<CompletableFuture<Void>> steps = new ArrayList<>();
        steps.add(on(
                loops.flush(),
                () -> {
                    flusher.close();
                    compaction.close();
                    if (scrub != null && losses != null) {
                        scrub.close();
                        losses.close();
                    }
                },
                caller));
        Promise<Void> manifestUpdated = caller.promise();
        loops.flush()
                .execute(() -> manifestUpdated.follow(entryLog.awaitManifestUpdates()
                        .thenCompose(updated -> entryLog.spares().clear())));
        steps.add(manifestUpdated);
        for (CacheShard shard : shards) {
            steps.add(on(shard.loop(), shard::close, caller));
        }
        for (int i = 0; i < readers.size(); i++) {
            steps.add(on(loops.readers().all().get(i), readers.get(i)::close, caller));
        }
        CompletableFuture<Void> all = CompletableFuture.allOf(steps.toArray(CompletableFuture[]::new));
        Futures.whenDone(all, caller, (done, problem) -> closed.complete(null));
        return closed;
    }

    private static CompletableFuture<Void> on(Loop loop, Runnable step, Loop caller) {
        Promise<Void> done = caller.promise();
        loop.execute(() -> {
            step.run();
            done.complete(null);
        });
        return done;
    }
}
