package io.daybook.bookie.storage;

import io.daybook.base.error.Check;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.ReadOutcome;
import io.daybook.bookie.StoredLedger;
import io.daybook.bookie.UnverifiedRecords;
import io.daybook.bookie.entrylog.LedgerNote;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.Arrays;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The part of the entry store that belongs to one owner loop (a loop that owns ledgers): the active write cache, the
 * write cache being flushed, and the read cache. All methods must be called on that loop.
 *
 * <p>A write cache stays readable until its entries are in the entry logs and the index. A lookup that checks the
 * caches first and the index second therefore cannot miss an entry.
 */
final class CacheShard {
    private final Loop loop;
    private final Flusher flusher;
    private final BooleanSupplier suspect;
    private final LongFunction<EntryReader> readers;
    private final ByteBufAllocator buffers;
    private final ChunkPool pool;
    private final DiskReads reads;
    private final StorageMetrics.Caches metrics;

    private WriteCache active;
    private @Nullable WriteCache flushing;
    private boolean flushRequested;
    private boolean flushSpedUp;
    private boolean closed;
    // The number of write caches that have been flushed and dropped.
    private long epoch;

    CacheShard(
            Loop loop,
            Flusher flusher,
            BooleanSupplier suspect,
            LongFunction<EntryReader> readers,
            ByteBufAllocator buffers,
            long writeBytes,
            long readBytes,
            long readAhead,
            StorageMetrics.Caches metrics) {
        this.loop = loop;
        this.flusher = flusher;
        this.suspect = suspect;
        this.readers = readers;
        this.buffers = buffers;
        this.pool = new ChunkPool(writeBytes);
        this.active = new WriteCache(pool);
        this.metrics = metrics;
        this.reads = new DiskReads(this, loop, readers, buffers, readBytes, readAhead, metrics);
    }

    Loop loop() {
        return loop;
    }

    // ---- writing

    boolean put(long ledgerId, long entryId, ByteBuf body) {
        boolean first = active.isEmpty();
        if (!active.put(ledgerId, entryId, body)) {
            metrics.refused.increment();
            flusher.disablePacing();
            requestFlush();
            return false;
        }
        reads.cache().invalidateEntry(ledgerId, entryId);
        afterWrite(first);
        return true;
    }

    void note(LedgerNote update) {
        boolean first = active.isEmpty();
        active.note(update);
        if (update.deleted()) {
            reads.cache().invalidateLedger(update.ledgerId());
        }
        afterWrite(first);
    }

    /** Removes a ledger's entries from the read cache. */
    void evict(long ledgerId) {
        reads.cache().invalidateLedger(ledgerId);
    }

    private void afterWrite(boolean first) {
        metrics.writeBytes.set(pool.usedBytes());
        if (first) {
            flusher.scheduleFlush();
        }
        if (active.bytes() >= pool.bytesMax() / 2) {
            requestFlush();
        } else if (flushing != null && active.bytes() >= pool.bytesMax() / 4) {
            // Half of the free space is used up. A flush that pauses gets less of a saturated disk than the journal, so
            // the cache would fill up, and all appends would wait for the rest of the flush.
            flusher.disablePacing();
        } else if (!flushSpedUp && active.bytes() >= pool.bytesMax() / 8) {
            // The active cache has reached a quarter of the size that triggers a flush.
            flushSpedUp = true;
            flusher.speedUp();
        }
    }

    private void requestFlush() {
        if (!flushRequested) {
            flushRequested = true;
            flusher.onHalfFull();
        }
    }

    /**
     * Freezes the active cache for flushing and starts a new one. Returns the frozen cache, or null if it was empty.
     */
    @Nullable
    WriteCache rotate() {
        flushRequested = false;
        flushSpedUp = false;
        if (active.isEmpty()) {
            return null;
        }
        Check.state(flushing == null, "a write cache was rotated before the previous one was flushed");
        flushing = active;
        active = new WriteCache(pool);
        return flushing;
    }

    /** Drops the frozen cache, after its entries have been written to the entry logs and the index. */
    void flushed() {
        if (flushing != null) {
            flushing.recycle();
            flushing = null;
            epoch++;
            metrics.writeBytes.set(pool.usedBytes());
        }
    }

    // ---- reading

    /** Returns the reader for a ledger, which reads from the entry logs and bypasses all caches. */
    EntryReader reader(long ledgerId) {
        return readers.apply(ledgerId);
    }

    /** Returns a counter that changes whenever a write cache is dropped. */
    long epoch() {
        return epoch;
    }

    /** Returns the outcome for an entry that was not found: missing, or damaged if files may have been lost (R27). */
    ReadOutcome notFoundOutcome() {
        return suspect.getAsBoolean()
                ? new ReadOutcome.Damaged(
                        "entry-log files of this bookie are lost or damaged, and may have held the entry")
                : ReadOutcome.MISSING;
    }

    @Nullable
    ByteBuf cached(long ledgerId, long entryId) {
        ByteBuf body = active.copy(ledgerId, entryId, buffers);
        if (body == null && !recordsDeletion(active, ledgerId) && flushing != null) {
            body = flushing.copy(ledgerId, entryId, buffers);
        }
        if (body != null) {
            metrics.writeCacheHits.increment();
            return body;
        }
        return hasDeletion(ledgerId) ? null : reads.cached(ledgerId, entryId);
    }

    /** Passes an entry to {@code read} if it is in a write cache, and returns whether it was. */
    boolean readFromWriteCache(long ledgerId, long entryId, RecordRead read) {
        boolean found = active.copyTo(ledgerId, entryId, read)
                || (!recordsDeletion(active, ledgerId) && flushing != null && flushing.copyTo(ledgerId, entryId, read));
        if (found) {
            metrics.writeCacheHits.increment();
        }
        return found;
    }

    /**
     * Returns the block in the read cache that contains an entry, or null. The block is valid only until the caller
     * returns. If a write cache also has an entry of the block, the write cache's copy takes precedence.
     */
    @Nullable
    FetchedBlock block(long ledgerId, long entryId, boolean readAheadEnabled) {
        return hasDeletion(ledgerId) ? null : reads.block(ledgerId, entryId, readAheadEnabled);
    }

    /** Reads records from disk, from {@code entryId}, which is in no cache, up to at most {@code lastWanted}. */
    void fetchRecords(
            long ledgerId,
            long entryId,
            long lastWanted,
            long bytesWanted,
            boolean readAheadEnabled,
            DiskReads.BlockReceiver receiver) {
        if (entryId < 0 || hasDeletion(ledgerId)) {
            receiver.accept(null, false, ReadOutcome.MISSING, null);
        } else {
            reads.fetchRecords(ledgerId, entryId, lastWanted, bytesWanted, readAheadEnabled, receiver);
        }
    }

    /** See {@link io.daybook.bookie.EntryStore#readUnverified}. */
    Promise<@Nullable UnverifiedRecords> readUnverified(UnverifiedRecords.Query query) {
        long ledgerId = query.ledgerId();
        long first = query.first();
        // Ignore the read cache: verified reads fetch ahead, so a reader that hit it once would keep hitting it.
        if (query.bytesMax() < UnverifiedRead.BYTES_MIN || hasDeletion(ledgerId) || holds(ledgerId, first)) {
            return loop.completed(null);
        }
        long last = first + Math.min(query.countMax() - 1, lastBeforeCached(ledgerId, first) - first);
        return readers.apply(ledgerId).readUnverified(query, last, loop);
    }

    /** Reads an entry. {@code result} is completed synchronously if the entry is cached. */
    void read(long ledgerId, long entryId, Promise<ReadOutcome> result) {
        ByteBuf body = cached(ledgerId, entryId);
        if (body != null) {
            result.complete(new ReadOutcome.Found(body));
        } else if (entryId < 0 || hasDeletion(ledgerId)) {
            result.complete(ReadOutcome.MISSING);
        } else {
            reads.read(ledgerId, entryId, result);
        }
    }

    /**
     * Returns the id just before the next entry, at or after {@code entryId}, that is in a write cache. Up to that id,
     * the copies on disk are current.
     */
    long lastBeforeCached(long ledgerId, long entryId) {
        long last = gapEnd(active, ledgerId, entryId);
        return flushing == null ? last : Math.min(last, gapEnd(flushing, ledgerId, entryId));
    }

    private static long gapEnd(WriteCache cache, long ledgerId, long entryId) {
        WriteCache.CachedLedger ledger = cache.find(ledgerId);
        return ledger == null ? Long.MAX_VALUE : ledger.gapEnd(entryId);
    }

    /** Returns whether an entry is in a write cache. */
    boolean holds(long ledgerId, long entryId) {
        return holds(active, ledgerId, entryId) || (flushing != null && holds(flushing, ledgerId, entryId));
    }

    private static boolean holds(WriteCache cache, long ledgerId, long entryId) {
        WriteCache.CachedLedger ledger = cache.find(ledgerId);
        return ledger != null && ledger.find(entryId) >= 0;
    }

    /** Returns whether a write cache has entries or state of a ledger. */
    boolean hasLedger(long ledgerId) {
        return active.find(ledgerId) != null || (flushing != null && flushing.find(ledgerId) != null);
    }

    /** Returns whether the active cache is so full that background work should not add to it. */
    boolean isUnderPressure() {
        return active.bytes() >= pool.bytesMax() / 4;
    }

    /** Returns whether a write cache records a deletion of the ledger. */
    boolean hasDeletion(long ledgerId) {
        return recordsDeletion(active, ledgerId) || (flushing != null && recordsDeletion(flushing, ledgerId));
    }

    /** Returns the ids of all ledgers for which {@link #hasDeletion} is true. */
    long[] deletedLedgers() {
        return Arrays.stream(flushing == null ? new WriteCache[] {active} : new WriteCache[] {flushing, active})
                .flatMapToLong(
                        cache -> Arrays.stream(cache.ledgerIds()).filter(ledgerId -> recordsDeletion(cache, ledgerId)))
                .toArray();
    }

    private static boolean recordsDeletion(WriteCache cache, long ledgerId) {
        WriteCache.CachedLedger ledger = cache.find(ledgerId);
        return ledger != null && ledger.hasDeletion();
    }

    // ---- ledgers

    /**
     * Completes {@code result} with the ledger's state from the index and the write caches, or with null if it has
     * none.
     */
    void load(long ledgerId, Promise<@Nullable StoredLedger> result) {
        if (hasDeletion(ledgerId)) {
            result.complete(state(ledgerId, null));
            return;
        }
        long startEpoch = epoch;
        Futures.whenDone(readers.apply(ledgerId).ledger(ledgerId, loop), loop, (stored, failure) -> {
            if (startEpoch != epoch) {
                // A write cache was dropped during the lookup, and the index may have been read before it had that
                // state.
                load(ledgerId, result);
            } else if (failure != null) {
                result.completeExceptionally(failure);
            } else {
                result.complete(state(ledgerId, stored));
            }
        });
    }

    private @Nullable StoredLedger state(long ledgerId, @Nullable LedgerNote stored) {
        LedgerNote all = stored == null ? LedgerNote.empty(ledgerId) : stored;
        for (WriteCache cache : Arrays.asList(flushing, active)) {
            WriteCache.CachedLedger ledger = cache == null ? null : cache.find(ledgerId);
            all = ledger == null ? all : all.merge(ledger.note());
        }
        all = all.withoutDeletion();
        if (suspect.getAsBoolean()) {
            // Files may have been lost, so every ledger is suspect (R81).
            all = all.merge(LedgerNote.suspect(ledgerId));
        }
        return all.isEmpty() ? null : all.state();
    }

    /**
     * Completes {@code result} with the ids of the entries from {@code first} to {@code last}, or with null if the
     * ledger is unknown.
     */
    void entries(long ledgerId, long first, long last, Promise<long @Nullable []> result) {
        long startEpoch = epoch;
        Futures.whenDone(readers.apply(ledgerId).entries(ledgerId, first, last, loop), loop, (stored, failure) -> {
            if (startEpoch != epoch) {
                entries(ledgerId, first, last, result);
                return;
            }
            if (failure != null) {
                result.completeExceptionally(failure);
                return;
            }
            long[] all = union(ledgerId, first, last, stored == null || hasDeletion(ledgerId) ? new long[0] : stored);
            if (all.length > 0) {
                result.complete(all);
                return;
            }
            Promise<@Nullable StoredLedger> known = loop.promise();
            load(ledgerId, known);
            Futures.whenDone(known, loop, (state, unreadable) -> {
                if (unreadable != null) {
                    result.completeExceptionally(unreadable);
                } else {
                    result.complete(state == null ? null : all);
                }
            });
        });
    }

    private long[] union(long ledgerId, long first, long last, long[] stored) {
        long[] all = stored;
        int count = stored.length;
        boolean ascending = true;
        for (WriteCache cache : Arrays.asList(flushing, active)) {
            WriteCache.CachedLedger ledger = cache == null ? null : cache.find(ledgerId);
            if (ledger != null) {
                if (cache == active && ledger.hasDeletion()) {
                    count = 0;
                }
                all = Arrays.copyOf(all, count + ledger.size());
                EntryTable.Cursor walk = ledger.new Cursor();
                while (walk.next()) {
                    if (walk.id() >= first && walk.id() <= last) {
                        ascending &= count == 0 || walk.id() > all[count - 1];
                        all[count++] = walk.id();
                    }
                }
            }
        }
        all = Arrays.copyOf(all, count);
        return ascending ? all : Arrays.stream(all).sorted().distinct().toArray();
    }

    // ---- metrics and life cycle

    /** Records that compaction has copied {@code bytes} into the write cache. */
    void copied(long bytes) {
        metrics.copied.add(bytes);
    }

    boolean isClosed() {
        return closed;
    }

    /** Returns the memory used by the caches in bytes, which the configuration limits. */
    long bytes() {
        return pool.usedBytes() + reads.cache().bytes();
    }

    void close() {
        closed = true;
        reads.close();
    }
}
