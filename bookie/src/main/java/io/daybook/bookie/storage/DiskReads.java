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
    private static final long WINDOW_MIN = 64 << 10;

    /** The maximum size of a fetch for a large request, unless the read-ahead window is larger. */
    private static final long ASKED_MAX = 2 << 20;

    /** The maximum number of reads that wait for the disk. */
    private static final int WAITING_MAX = 20_000;

    /** The maximum number of ledgers for which read-ahead state is kept. */
    private static final int TRACKS_MAX = 4096;

    private static final int ENTRY_BYTES_GUESS = 256;

    private final CacheShard shard;
    private final Loop loop;
    private final LongFunction<EntryReader> readers;
    private final ByteBufAllocator buffers;
    private final ReadCache cache;
    private final long windowMax;
    private final long inFlightMax;
    private final StorageMetrics.Caches metrics;

    private Map<Long, Track> tracks = new LinkedHashMap<>();
    private final ArrayDeque<Fetch> queue = new ArrayDeque<>();
    // The total size of the fetches in flight.
    private long inFlight;
    private int waiting;

    /** The read-ahead state and the pending fetches of one ledger. */
    private static final class Track {
        private final long ledgerId;
        private final List<Fetch> fetches = new ArrayList<>();
        // The entry id that a sequential reader would request next.
        private long expected = -1;
        private long window = WINDOW_MIN;

        Track(long ledgerId) {
            this.ledgerId = ledgerId;
        }
    }

    /** One disk read. Each of {@code waiters} wants a single entry, and each of {@code receivers} the whole block. */
    private record Fetch(
            Track track,
            long entryId,
            long lastWanted,
            long bytesMax,
            List<Waiter> waiters,
            List<BlockReceiver> whole) {
        Fetch(Track track, long entryId, long lastWanted, long bytesMax) {
            this(track, entryId, lastWanted, bytesMax, new ArrayList<>(1), new ArrayList<>(1));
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
        this.windowMax = Math.max(WINDOW_MIN, windowMax);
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
        metrics.foundRead.increment();
        if (entryId == block.middle()) {
            fetchAhead(ledgerId, block);
        }
        return block.copy(entryId, buffers);
    }

    private void fetchAhead(long ledgerId, FetchedBlock block) {
        Track track = tracks.get(ledgerId);
        if (track != null
                && track.window > WINDOW_MIN
                && track.fetches.isEmpty()
                && block.last() + 1 == track.expected
                && !shard.holds(ledgerId, track.expected)) {
            track.window = Math.min(windowMax, track.window * 2);
            start(new Fetch(track, track.expected, Long.MAX_VALUE, track.window));
        }
    }

    /**
     * Returns the cached block that contains an entry, or null. If {@code ahead} is set, this may trigger read-ahead.
     */
    @Nullable
    FetchedBlock block(long ledgerId, long entryId, boolean ahead) {
        FetchedBlock block = cache.find(ledgerId, entryId);
        if (block != null) {
            metrics.foundRead.increment();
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
        metrics.notFound.increment();
        if (waiting >= WAITING_MAX) {
            receiver.accept(null, false, null, overloaded(ledgerId, entryId));
            return;
        }
        waiting++;
        Track track = track(ledgerId);
        long most = Math.max(windowMax, ASKED_MAX);
        // Allow for partial blocks at both ends.
        long bytes = Math.min(Math.max(bytesWanted, WINDOW_MIN), most)
                + 2 * WINDOW_MIN;
        for (Fetch fetch : track.fetches) {
            if (fetch.entryId == entryId && fetch.bytesMax >= bytes && fetch.lastWanted >= lastWanted) {
                // Share a fetch that another reader has started for the same range.
                fetch.whole.add(receiver);
                return;
            }
        }
        long last = lastWanted;
        if (ahead) {
            track.window = entryId == track.expected ? Math.min(windowMax, track.window * 2) : WINDOW_MIN;
            bytes = Math.max(bytes, track.window);
            last = Long.MAX_VALUE;
        }
        Fetch fetch = new Fetch(track, entryId, last, bytes);
        fetch.whole.add(receiver);
        start(fetch);
    }

    private BookieException.Overloaded overloaded(long ledgerId, long entryId) {
        return new BookieException.Overloaded(
                "read of entry %d of ledger %d rejected: %d reads are waiting for the disk; retry later"
                        .formatted(entryId, ledgerId, waiting));
    }

    /** Reads one entry from disk. */
    void read(long ledgerId, long entryId, Promise<ReadOutcome> result) {
        metrics.notFound.increment();
        read(ledgerId, true, new Waiter(entryId, result));
    }

    private void read(long ledgerId, boolean mayJoin, Waiter waiter) {
        if (waiting >= WAITING_MAX) {
            waiter.result.completeExceptionally(overloaded(ledgerId, waiter.entryId));
            return;
        }
        waiting++;
        Track track = track(ledgerId);
        if (mayJoin) {
            for (Fetch fetch : track.fetches) {
                if (waiter.entryId >= fetch.entryId
                        && waiter.entryId <= fetch.lastWanted
                        && waiter.entryId - fetch.entryId < fetch.bytesMax / ENTRY_BYTES_GUESS) {
                    fetch.waiters.add(waiter);
                    return;
                }
            }
        }
        boolean inOrder = waiter.entryId == track.expected;
        track.window = inOrder ? Math.min(windowMax, track.window * 2) : WINDOW_MIN;
        Fetch fetch = new Fetch(track, waiter.entryId, Long.MAX_VALUE, track.window);
        fetch.waiters.add(waiter);
        start(fetch);
    }

    private Track track(long ledgerId) {
        Track track = tracks.get(ledgerId);
        if (track == null) {
            if (tracks.size() >= TRACKS_MAX) {
                // Fetches in flight keep a reference to their own state.
                tracks = new LinkedHashMap<>();
            }
            track = new Track(ledgerId);
            tracks.put(ledgerId, track);
        }
        return track;
    }

    private void start(Fetch fetch) {
        fetch.track.fetches.add(fetch);
        if (inFlight > 0 && inFlight + fetch.bytesMax > inFlightMax) {
            // The queue is bounded by the limit on waiting reads.
            queue.add(fetch);
        } else {
            send(fetch);
        }
    }

    private void send(Fetch fetch) {
        inFlight += fetch.bytesMax;
        long epoch = shard.epoch();
        long ledgerId = fetch.track.ledgerId;
        readers.apply(ledgerId)
                .fetch(
                        ledgerId,
                        fetch.entryId,
                        fetch.lastWanted,
                        fetch.bytesMax,
                        loop,
                        fetched -> arrived(fetch, fetched, epoch));
    }

    private void arrived(Fetch fetch, Fetched fetched, long epoch) {
        inFlight -= fetch.bytesMax;
        Track track = fetch.track;
        track.fetches.remove(fetch);
        if (shard.isClosed()) {
            if (fetched.block() != null) {
                fetched.block().release();
            }
            return;
        }
        List<Waiter> unanswered = new ArrayList<>();
        FetchedBlock block = fetched.block();
        if (block != null) {
            track.expected = block.last() + 1;
        }
        waiting -= fetch.waiters.size() + fetch.whole.size();
        ReadOutcome none = block != null
                ? null
                : fetched.damage() == null ? shard.absence() : new ReadOutcome.Damaged(fetched.damage());
        boolean current = block != null && isCurrent(block, epoch);
        for (BlockReceiver receiver : fetch.whole) {
            receiver.accept(block, current, none, null);
        }
        for (Waiter waiter : fetch.waiters) {
            ByteBuf body = block == null ? null : block.copy(waiter.entryId, buffers);
            if (body != null) {
                waiter.result.complete(new ReadOutcome.Found(body));
            } else if (waiter.entryId == fetch.entryId) {
                waiter.result.complete(none);
            } else {
                unanswered.add(waiter);
            }
        }
        if (block != null) {
            keep(block, epoch);
        }
        for (Waiter waiter : unanswered) {
            readAgain(track.ledgerId, block != null, waiter);
        }
        while (!queue.isEmpty() && (inFlight == 0 || inFlight + queue.peek().bytesMax <= inFlightMax)) {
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
        return epoch == shard.epoch() && !shard.forgotten(block.ledgerId());
    }

    /** Adds a block to the read cache, unless one of its entries may have been rewritten since the fetch began. */
    private void keep(FetchedBlock block, long epoch) {
        if (isCurrent(block, epoch) && shard.lastUnwritten(block.ledgerId(), block.first()) >= block.last()) {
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
