package io.daybook.bookie.storage;

import io.daybook.base.error.Check;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.ReadOutcome;
import io.daybook.bookie.StoredLedger;
import io.daybook.bookie.entrylog.LedgerNote;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.Arrays;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * All that one owner loop has of the store: the write cache in use, the one being flushed, and reads. All calls come from the owner loop.
 *
 * <p>A cache that a flush rotates out stays readable until its entries are in files and index; so an entry is always somewhere, and a
 * look-up in this order (caches, then index) cannot miss it.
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
    private boolean flushAsked;
    private boolean flushPressed;
    private boolean closed;
    private long epoch; // caches dropped so far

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
            flusher.flushNow();
            askForFlush();
            return false;
        }
        reads.cache().rewritten(ledgerId, entryId);
        written(first);
        return true;
    }

    void note(LedgerNote news) {
        boolean first = active.isEmpty();
        active.note(news);
        if (news.forgotten()) {
            reads.cache().forget(news.ledgerId());
        }
        written(first);
    }

    /** Drops what the read cache has of a ledger. */
    void evict(long ledgerId) {
        reads.cache().forget(ledgerId);
    }

    private void written(boolean first) {
        metrics.writeBytes.set(pool.taken());
        if (first) {
            flusher.somethingToFlush();
        }
        if (active.bytes() >= pool.bytesMax() / 2) {
            askForFlush();
        } else if (!flushPressed
                && active.bytes() >= pool.bytesMax() / 8) { // a quarter of what the one being flushed had
            flushPressed = true;
            flusher.speedUp();
        }
    }

    private void askForFlush() {
        if (!flushAsked) {
            flushAsked = true;
            flusher.halfFull();
        }
    }

    /** Freezes the cache in use and starts another; null if it is empty. */
    @Nullable
    WriteCache rotate() {
        flushAsked = false;
        flushPressed = false;
        if (active.isEmpty()) {
            return null;
        }
        Check.state(flushing == null, "a write cache was to be flushed before the other one was done");
        flushing = active;
        active = new WriteCache(pool);
        return flushing;
    }

    /** What was rotated out is in files and index. */
    void flushed() {
        if (flushing != null) {
            flushing.recycle();
            flushing = null;
            epoch++;
            metrics.writeBytes.set(pool.taken());
        }
    }

    // ---- reading

    /** Reads a ledger's entries from files, past all caches. */
    EntryReader reader(long ledgerId) {
        return readers.apply(ledgerId);
    }

    /** Changes whenever a write cache is dropped. */
    long epoch() {
        return epoch;
    }

    /** The answer where no trace of an entry is found: absence, unless files were lost (R27). */
    ReadOutcome absence() {
        return suspect.getAsBoolean()
                ? new ReadOutcome.Damaged("entry-log files of this bookie are lost or damaged, so that nobody knows")
                : ReadOutcome.MISSING;
    }

    @Nullable
    ByteBuf cached(long ledgerId, long entryId) {
        ByteBuf body = active.copy(ledgerId, entryId, buffers);
        if (body == null && !forgets(active, ledgerId) && flushing != null) {
            body = flushing.copy(ledgerId, entryId, buffers);
        }
        if (body != null) {
            metrics.foundWritten.increment();
            return body;
        }
        return forgotten(ledgerId) ? null : reads.cached(ledgerId, entryId);
    }

    /** Gives an entry to {@code read} if a write cache has it. */
    boolean giveWritten(long ledgerId, long entryId, RecordRead read) {
        boolean given = active.give(ledgerId, entryId, read)
                || (!forgets(active, ledgerId) && flushing != null && flushing.give(ledgerId, entryId, read));
        if (given) {
            metrics.foundWritten.increment();
        }
        return given;
    }

    /** What was fetched with an entry in it, or null; valid until the caller returns. Entries of it that a write cache has too count there. */
    @Nullable
    FetchedBlock block(long ledgerId, long entryId, boolean ahead) {
        return forgotten(ledgerId) ? null : reads.block(ledgerId, entryId, ahead);
    }

    /** Fetches records from {@code entryId} to at most {@code lastWanted}, of which no memory has the first. */
    void fetchRecords(
            long ledgerId,
            long entryId,
            long lastWanted,
            long bytesWanted,
            boolean ahead,
            DiskReads.BlockReceiver receiver) {
        if (entryId < 0 || forgotten(ledgerId)) {
            receiver.accept(null, false, ReadOutcome.MISSING, null);
        } else {
            reads.fetchRecords(ledgerId, entryId, lastWanted, bytesWanted, ahead, receiver);
        }
    }

    /** Reads an entry; {@code result} is complete at once if it is in memory. */
    void read(long ledgerId, long entryId, Promise<ReadOutcome> result) {
        ByteBuf body = cached(ledgerId, entryId);
        if (body != null) {
            result.complete(new ReadOutcome.Found(body));
        } else if (entryId < 0 || forgotten(ledgerId)) {
            result.complete(ReadOutcome.MISSING);
        } else {
            reads.read(ledgerId, entryId, result);
        }
    }

    /** The last id up to which no write cache has an entry from {@code entryId} on: so far the files have the newest copies. */
    long lastUnwritten(long ledgerId, long entryId) {
        long last = gapEnd(active, ledgerId, entryId);
        return flushing == null ? last : Math.min(last, gapEnd(flushing, ledgerId, entryId));
    }

    private static long gapEnd(WriteCache cache, long ledgerId, long entryId) {
        WriteCache.CachedLedger ledger = cache.find(ledgerId);
        return ledger == null ? Long.MAX_VALUE : ledger.gapEnd(entryId);
    }

    /** True if an entry is in a write cache. */
    boolean holds(long ledgerId, long entryId) {
        return holds(active, ledgerId, entryId) || (flushing != null && holds(flushing, ledgerId, entryId));
    }

    private static boolean holds(WriteCache cache, long ledgerId, long entryId) {
        WriteCache.CachedLedger ledger = cache.find(ledgerId);
        return ledger != null && ledger.find(entryId) >= 0;
    }

    /** True if a write cache has anything to say of a ledger. */
    boolean mentions(long ledgerId) {
        return active.find(ledgerId) != null || (flushing != null && flushing.find(ledgerId) != null);
    }

    /** True when so much waits to be flushed that nothing should be added which can wait. */
    boolean crowded() {
        return active.bytes() >= pool.bytesMax() / 4;
    }

    /** True if a write cache says that the ledger was deleted. */
    boolean forgotten(long ledgerId) {
        return forgets(active, ledgerId) || (flushing != null && forgets(flushing, ledgerId));
    }

    /** Ids of all ledgers for which {@link #forgotten} is true. */
    long[] forgottenLedgers() {
        return Arrays.stream(flushing == null ? new WriteCache[] {active} : new WriteCache[] {flushing, active})
                .flatMapToLong(cache -> Arrays.stream(cache.ledgerIds()).filter(ledgerId -> forgets(cache, ledgerId)))
                .toArray();
    }

    private static boolean forgets(WriteCache cache, long ledgerId) {
        WriteCache.CachedLedger ledger = cache.find(ledgerId);
        return ledger != null && ledger.forgotten();
    }

    // ---- ledgers

    /** Completes {@code result} with what is known of a ledger, null if nothing is. */
    void load(long ledgerId, Promise<@Nullable StoredLedger> result) {
        if (forgotten(ledgerId)) {
            result.complete(state(ledgerId, null));
            return;
        }
        long asked = epoch;
        Futures.whenDone(readers.apply(ledgerId).ledger(ledgerId, loop), loop, (stored, failure) -> {
            if (asked != epoch) {
                load(ledgerId, result); // the answer may lack what was in a cache then, and the cache is gone
            } else if (failure != null) {
                result.completeExceptionally(failure);
            } else {
                result.complete(state(ledgerId, stored));
            }
        });
    }

    private @Nullable StoredLedger state(long ledgerId, @Nullable LedgerNote stored) {
        LedgerNote all = stored == null ? LedgerNote.nothing(ledgerId) : stored;
        for (WriteCache cache : Arrays.asList(flushing, active)) {
            WriteCache.CachedLedger ledger = cache == null ? null : cache.find(ledgerId);
            all = ledger == null ? all : all.then(ledger.note());
        }
        all = all.withoutForgotten();
        if (suspect.getAsBoolean()) {
            all = all.then(LedgerNote.suspect(ledgerId)); // absence proves nothing here (R81)
        }
        return all.isEmpty() ? null : all.state();
    }

    /** Completes {@code result} with the ids of all entries from {@code first} to {@code last}, null if nothing is known of the ledger. */
    void entries(long ledgerId, long first, long last, Promise<long @Nullable []> result) {
        long asked = epoch;
        Futures.whenDone(readers.apply(ledgerId).entries(ledgerId, first, last, loop), loop, (stored, failure) -> {
            if (asked != epoch) {
                entries(ledgerId, first, last, result);
                return;
            }
            if (failure != null) {
                result.completeExceptionally(failure);
                return;
            }
            long[] all = union(ledgerId, first, last, stored == null || forgotten(ledgerId) ? new long[0] : stored);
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
                if (cache == active && ledger.forgotten()) {
                    count = 0;
                }
                all = Arrays.copyOf(all, count + ledger.size());
                EntryTable.Walk walk = ledger.new Walk();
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

    // ---- the end

    /** {@code bytes} were put here by compaction. */
    void copied(long bytes) {
        metrics.copied.add(bytes);
    }

    boolean isClosed() {
        return closed;
    }

    /** Memory that caches take: what the configuration bounds. */
    long bytes() {
        return pool.taken() + reads.cache().bytes();
    }

    void close() {
        closed = true;
        reads.close();
    }
}
