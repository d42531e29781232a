package io.daybook.bookie.storage;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.ReadOutcome;
import io.daybook.bookie.storage.EntryReader.Fetched;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Serves the reads of one owner loop that miss the write caches. It manages the read cache, the disk fetches in flight,
 * and read-ahead for sequential readers.
 *
 * <p>A read waits for a fetch in flight if that is likely to include its entry, so that many small reads share one
 * fetch. Must be used only on its loop.
 */
final class DiskReads {
    /** The initial read-ahead window, which is one entry log block. */
    private static final long WINDOW_BYTES_MIN = 64 << 10;

    /** The maximum size of a fetch for a large request, unless the read-ahead window is larger. */
    private static final long FETCH_BYTES_MAX = 2 << 20;

    /** The maximum number of reads that wait for the disk. */
    private static final int WAITING_MAX = 20_000;

    /** The maximum number of ledgers for which read-ahead state is kept. */
    private static final int TRACKED_LEDGERS_MAX = 4096;

    private static final int ENTRY_BYTES_GUESS = 256;

    private final CacheShard shard;
    private final Loop loop;
    private final LongFunction<EntryReader> readers;
    private final ByteBufAllocator buffers;
    private final ReadCache cache;
    private final long windowMax;
    private final long inFlightMax;
    private final StorageMetrics.Caches metrics;

    private Map<Long, LedgerReadState> readStates = new LinkedHashMap<>();
    private final ArrayDeque<Fetch> queue = new ArrayDeque<>();
    // The total size of the fetches in flight.
    private long inFlightBytes;
    private int waiting;

    /** The read-ahead state and the pending fetches of one ledger. */
    private static final class LedgerReadState {
        private final long ledgerId;
        private final List<Fetch> fetches = new ArrayList<>();
        // The entry id that a sequential reader would request next.
        private long expected = -1;
        private long window = WINDOW_BYTES_MIN;

        LedgerReadState(long ledgerId) {
            this.ledgerId = ledgerId;
        }
    }

    /** One disk read. Each of {@code waiters} wants a single entry, and each of {@code receivers} the whole block. */
    private record Fetch(
            LedgerReadState readState,
            long entryId,
            long lastWanted,
            long bytesMax,
            List<Waiter> waiters,
            List<BlockReceiver> receivers) {
        Fetch(LedgerReadState readState, long entryId, long lastWanted, long bytesMax) {
            this(readState, entryId, lastWanted, bytesMax, new ArrayList<>(1), new ArrayList<>(1));
        }
    }

    private record Waiter(long entryId, Promise<ReadOutcome> result) {}

    /** Receives the result of a fetch. */
    interface BlockReceiver {
        /**
         * Called with exactly one of {@code block}, {@code outcome} and {@code failure}.
         *
         * @param block a block that contains the requested entry, which is valid only during this call
         * @param current whether the block's other entries may be served too, unless a write cache has newer copies
         * @param outcome says that the entry is missing or damaged
         * @param failure the reason why the fetch was not attempted
         */
        void accept(
                @Nullable FetchedBlock block,
                boolean current,
                @Nullable ReadOutcome outcome,
                @Nullable BookieException failure);
    }

    DiskReads(
            CacheShard shard,
            Loop loop,
            LongFunction<EntryReader> readers,
            ByteBufAllocator buffers,
            long cacheBytes,
            long windowMax,
            StorageMetrics.Caches metrics) {
        this.shard = shard;
        this.loop = loop;
        this.readers = readers;
        this.buffers = buffers;
        this.cache = new ReadCache(cacheBytes);
        this.windowMax = Math.max(WINDOW_BYTES_MIN, windowMax);
        this.inFlightMax = Math.max(cacheBytes, this.windowMax);
        this.metrics = metrics;
    }

    ReadCache cache() {
        return cache;
    }

    /** Returns a copy of an entry from the read cache, or null. A sequential read may trigger read-ahead. */
    @Nullable
    ByteBuf cached(long ledgerId, long entryId) {
        FetchedBlock block = cache.find(ledgerId, entryId);
        if (block == null) {
            return null;
        }
        metrics.readCacheHits.increment();
        if (entryId == block.middle()) {
            fetchAhead(ledgerId, block);
        }
        return block.copy(entryId, buffers);
    }

    private void fetchAhead(long ledgerId, FetchedBlock block) {
        LedgerReadState readState = readStates.get(ledgerId);
        if (readState != null
                && readState.window > WINDOW_BYTES_MIN
                && readState.fetches.isEmpty()
                && block.last() + 1 == readState.expected
                && !shard.holds(ledgerId, readState.expected)) {
            readState.window = Math.min(windowMax, readState.window * 2);
            start(new Fetch(readState, readState.expected, Long.MAX_VALUE, readState.window));
        }
    }

    /**
     * Returns the cached block that contains an entry, or null. If {@code ahead} is set, this may trigger read-ahead.
     */
    @Nullable
    FetchedBlock block(long ledgerId, long entryId, boolean ahead) {
        FetchedBlock block = cache.find(ledgerId, entryId);
        if (block != null) {
            metrics.readCacheHits.increment();
            block.markUsed();
            if (ahead) {
                fetchAhead(ledgerId, block);
            }
        }
        return block;
    }

    /**
     * Reads entries from disk, starting at {@code entryId}, which is in no cache. The read ends at {@code lastWanted}
     * or after about {@code bytesWanted}, whichever comes first.
     *
     * @param ahead whether a sequential read may be extended to the read-ahead window
     */
    void fetchRecords(
            long ledgerId, long entryId, long lastWanted, long bytesWanted, boolean ahead, BlockReceiver receiver) {
        metrics.misses.increment();
        if (waiting >= WAITING_MAX) {
            receiver.accept(null, false, null, overloaded(ledgerId, entryId));
            return;
        }
        waiting++;
        LedgerReadState readState = readState(ledgerId);
        long bytesLimit = Math.max(windowMax, FETCH_BYTES_MAX);
        // Allow for partial blocks at both ends.
        long bytes = Math.min(Math.max(bytesWanted, WINDOW_BYTES_MIN), bytesLimit) + 2 * WINDOW_BYTES_MIN;
        for (Fetch fetch : readState.fetches) {
            if (fetch.entryId == entryId && fetch.bytesMax >= bytes && fetch.lastWanted >= lastWanted) {
                // Share a fetch that another reader has started for the same range.
                fetch.receivers.add(receiver);
                return;
            }
        }
        long last = lastWanted;
        if (ahead) {
            readState.window =
                    entryId == readState.expected ? Math.min(windowMax, readState.window * 2) : WINDOW_BYTES_MIN;
            bytes = Math.max(bytes, readState.window);
            last = Long.MAX_VALUE;
        }
        Fetch fetch = new Fetch(readState, entryId, last, bytes);
        fetch.receivers.add(receiver);
        start(fetch);
    }

    private BookieException.Overloaded overloaded(long ledgerId, long entryId) {
        return new BookieException.Overloaded(
                "read of entry %d of ledger %d rejected: %d reads are waiting for the disk; retry later"
                        .formatted(entryId, ledgerId, waiting));
    }

    /** Reads one entry from disk. */
    void read(long ledgerId, long entryId, Promise<ReadOutcome> result) {
        metrics.misses.increment();
        read(ledgerId, true, new Waiter(entryId, result));
    }

    private void read(long ledgerId, boolean mayJoin, Waiter waiter) {
        if (waiting >= WAITING_MAX) {
            waiter.result.completeExceptionally(overloaded(ledgerId, waiter.entryId));
            return;
        }
        waiting++;
        LedgerReadState readState = readState(ledgerId);
        if (mayJoin) {
            for (Fetch fetch : readState.fetches) {
                if (waiter.entryId >= fetch.entryId
                        && waiter.entryId <= fetch.lastWanted
                        && waiter.entryId - fetch.entryId < fetch.bytesMax / ENTRY_BYTES_GUESS) {
                    fetch.waiters.add(waiter);
                    return;
                }
            }
        }
        boolean inOrder = waiter.entryId == readState.expected;
        readState.window = inOrder ? Math.min(windowMax, readState.window * 2) : WINDOW_BYTES_MIN;
        Fetch fetch = new Fetch(readState, waiter.entryId, Long.MAX_VALUE, readState.window);
        fetch.waiters.add(waiter);
        start(fetch);
    }

    private LedgerReadState readState(long ledgerId) {
        LedgerReadState readState = readStates.get(ledgerId);
        if (readState == null) {
            if (readStates.size() >= TRACKED_LEDGERS_MAX) {
                // Fetches in flight keep a reference to their own state.
                readStates = new LinkedHashMap<>();
            }
            readState = new LedgerReadState(ledgerId);
            readStates.put(ledgerId, readState);
        }
        return readState;
    }

    private void start(Fetch fetch) {
        fetch.readState.fetches.add(fetch);
        if (inFlightBytes > 0 && inFlightBytes + fetch.bytesMax > inFlightMax) {
            // The queue is bounded by the limit on waiting reads.
            queue.add(fetch);
        } else {
            send(fetch);
        }
    }

    private void send(Fetch fetch) {
        inFlightBytes += fetch.bytesMax;
        long epoch = shard.epoch();
        long ledgerId = fetch.readState.ledgerId;
        readers.apply(ledgerId)
                .fetch(
                        ledgerId,
                        fetch.entryId,
                        fetch.lastWanted,
                        fetch.bytesMax,
                        loop,
                        fetched -> onFetched(fetch, fetched, epoch));
    }

    private void onFetched(Fetch fetch, Fetched fetched, long epoch) {
        inFlightBytes -= fetch.bytesMax;
        LedgerReadState readState = fetch.readState;
        readState.fetches.remove(fetch);
        if (shard.isClosed()) {
            if (fetched.block() != null) {
                fetched.block().release();
            }
            return;
        }
        List<Waiter> unserved = new ArrayList<>();
        FetchedBlock block = fetched.block();
        if (block != null) {
            readState.expected = block.last() + 1;
        }
        waiting -= fetch.waiters.size() + fetch.receivers.size();
        ReadOutcome notFound = block != null
                ? null
                : fetched.damage() == null ? shard.notFoundOutcome() : new ReadOutcome.Damaged(fetched.damage());
        boolean current = block != null && isCurrent(block, epoch);
        for (BlockReceiver receiver : fetch.receivers) {
            receiver.accept(block, current, notFound, null);
        }
        for (Waiter waiter : fetch.waiters) {
            ByteBuf body = block == null ? null : block.copy(waiter.entryId, buffers);
            if (body != null) {
                waiter.result.complete(new ReadOutcome.Found(body));
            } else if (waiter.entryId == fetch.entryId) {
                waiter.result.complete(notFound);
            } else {
                unserved.add(waiter);
            }
        }
        if (block != null) {
            cacheIfCurrent(block, epoch);
        }
        for (Waiter waiter : unserved) {
            readAgain(readState.ledgerId, block != null, waiter);
        }
        while (!queue.isEmpty() && (inFlightBytes == 0 || inFlightBytes + queue.peek().bytesMax <= inFlightMax)) {
            send(queue.remove());
        }
    }

    private void readAgain(long ledgerId, boolean mayJoin, Waiter waiter) {
        ByteBuf body = shard.cached(ledgerId, waiter.entryId);
        if (body != null) {
            waiter.result.complete(new ReadOutcome.Found(body));
        } else {
            read(ledgerId, mayJoin, waiter);
        }
    }

    /**
     * Returns whether the block's ledger was not deleted, and all writes since the fetch began are still in a write
     * cache.
     */
    private boolean isCurrent(FetchedBlock block, long epoch) {
        return epoch == shard.epoch() && !shard.hasDeletion(block.ledgerId());
    }

    /** Adds a block to the read cache, unless one of its entries may have been rewritten since the fetch began. */
    private void cacheIfCurrent(FetchedBlock block, long epoch) {
        if (isCurrent(block, epoch) && shard.lastBeforeCached(block.ledgerId(), block.first()) >= block.last()) {
            cache.add(block);
            metrics.readBytes.set(cache.bytes());
        } else {
            block.release();
        }
    }

    void close() {
        cache.clear();
    }
}
