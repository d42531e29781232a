package io.daybook.stream.archive;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Counter;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.time.Deadline;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.proto.ArchiveIndex;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Downloads and caches the indexes and blocks of copies within one memory budget. Downloads belong to the cache, so
 * they outlive the read that has started them, and a sequential read is recognized even if each step comes from a new
 * reader.
 *
 * <p>A block is <em>loading</em>, then <em>prefetched</em> if no read waits for it, and then <em>used</em>. Read-ahead
 * takes at most half of the budget. If downloads take most of it, further reads wait for their turn. A caller that
 * passes a block to another loop must charge it to a {@link Loan}.
 *
 * <p>Thread safety: confined to the archive's loop, except for loans.
 */
public final class BlockCache {
    private static final Logger LOG = LoggerFactory.getLogger(BlockCache.class);

    private static final long RANGE_BYTES_MAX = 8 << 20;
    private static final int PARALLEL_RANGES = 4;
    private static final int INDEX_BUDGET_DIVISOR = 8;

    /** The approximate heap size of a parsed index entry, and of the bookkeeping for a cached object. */
    private static final int INDEX_ENTRY_BYTES = 112;

    private static final int OVERHEAD_BYTES = 512;

    /** After this time, a prefetched block no longer keeps other readers from reading ahead. */
    private static final Duration PREFETCH_LIFETIME = Duration.ofSeconds(30);

    private record Key(String copy, int block) {}

    private record Prefetched(byte[] content, Deadline expiry) {}

    /** @param streak how many blocks were read in sequence before this one */
    private record Used(byte[] content, int streak) {}

    private final long blockBudget;
    private final long indexBudget;
    private final BiFunction<StreamId, String, Promise<ArchiveIndex>> indexLoader;
    private final Function<BlockRange, Promise<byte[]>> rangeLoader;
    private final Loop loop;
    private final Counter hits;
    private final Counter misses;

    private final Map<String, ArchiveIndex> indexes = new LinkedHashMap<>(16, 0.75f, true);
    private final Map<String, Promise<ArchiveIndex>> loadingIndexes = new LinkedHashMap<>();
    private final Map<Key, Promise<byte[]>> loading = new LinkedHashMap<>();
    private final Map<Key, Prefetched> prefetched = new LinkedHashMap<>();
    private final Map<Key, Used> used = new LinkedHashMap<>(16, 0.75f, true);
    private final ArrayDeque<BlockRange> waiting = new ArrayDeque<>();
    private long indexBytes;
    private long loadingBytes;
    private long prefetchedBytes;
    private long usedBytes;
    // The number of open loans of each block, by its identity. Guarded by itself.
    private final Map<byte[], Integer> loans = new LinkedHashMap<>();
    private final AtomicLong lentBytes = new AtomicLong();
    private volatile boolean awaitsLoans;

    BlockCache(
            long budget,
            BiFunction<StreamId, String, Promise<ArchiveIndex>> indexLoader,
            Function<BlockRange, Promise<byte[]>> rangeLoader,
            Metrics metrics,
            Loop loop) {
        this.indexBudget = budget / INDEX_BUDGET_DIVISOR;
        this.blockBudget = budget - indexBudget;
        this.indexLoader = indexLoader;
        this.rangeLoader = rangeLoader;
        this.loop = loop;
        this.hits = metrics.counter("daybook.archive.cache.reads", "outcome", "hit");
        this.misses = metrics.counter("daybook.archive.cache.reads", "outcome", "miss");
    }

    /** Returns the memory of the cached objects and of the downloads in flight, without loans. */
    public long bytes() {
        return indexBytes + loadingBytes + prefetchedBytes + usedBytes;
    }

    /**
     * A block that is on its way to a reader. It counts as a download, so that the cache cannot run ahead of a busy
     * loop. A block counts once, however many readers it goes to. Thread-safe.
     */
    public final class Loan implements AutoCloseable {
        private byte @Nullable [] block;
        private boolean closed;

        private Loan() {}

        /** May be called at most once. */
        void lend(byte[] content) {
            synchronized (loans) {
                if (!closed) {
                    block = content;
                    if (loans.merge(content, 1, Integer::sum) == 1) {
                        lentBytes.addAndGet(content.length);
                    }
                }
            }
        }

        @Override
        public void close() {
            synchronized (loans) {
                closed = true;
                byte[] content = block;
                block = null;
                if (content == null || loans.merge(content, -1, Integer::sum) > 0) {
                    return;
                }
                loans.remove(content);
                lentBytes.addAndGet(-content.length);
            }
            if (awaitsLoans) {
                awaitsLoans = false;
                try {
                    loop.execute(BlockCache.this::startDownloads);
                } catch (RejectedExecutionException stopped) {
                    LOG.debug("no download starts, because {} has stopped", loop.name());
                }
            }
        }
    }

    public Loan newLoan() {
        return new Loan();
    }

    // ---- indexes

    public Promise<ArchiveIndex> index(StreamId stream, String copy) {
        ArchiveIndex cached = indexes.get(copy);
        if (cached != null) {
            return loop.completed(cached);
        }
        Promise<ArchiveIndex> running = loadingIndexes.get(copy);
        if (running != null) {
            return running.copy();
        }
        Promise<ArchiveIndex> load = loop.promise();
        loadingIndexes.put(copy, load);
        load.follow(indexLoader.apply(stream, copy).whenComplete((index, failure) -> {
            loadingIndexes.remove(copy);
            if (index != null) {
                addIndex(index);
            }
        }));
        return load.copy();
    }

    private void addIndex(ArchiveIndex index) {
        indexBytes += weight(index);
        while (indexBytes > indexBudget && !indexes.isEmpty()) {
            indexBytes -= weight(removeOldest(indexes));
        }
        indexes.put(index.getCopy(), index);
    }

    // ---- blocks

    /** Returns a verified block, and reads ahead if the previous block was read too. */
    public Promise<byte[]> block(ArchiveIndex index, int block) {
        Key key = new Key(index.getCopy(), block);
        Used cached = used.get(key);
        if (cached != null) {
            hits.increment();
            return loop.completed(cached.content());
        }
        Used previous = used.get(new Key(index.getCopy(), block - 1));
        int streak = previous == null ? 0 : previous.streak() + 1;
        Prefetched ready = prefetched.get(key);
        (ready == null ? misses : hits).increment();
        if (!isKnown(key)) {
            enqueue(new BlockRange(index, block, block + 1));
        }
        Promise<byte[]> result = (ready == null
                        ? Objects.requireNonNull(loading.get(key))
                        : loop.<byte[]>completed(ready.content()))
                .thenApply(content -> {
                    markUsed(key, streak);
                    return content;
                });
        startDownloads();
        if (streak > 0) {
            readAhead(index, block, streak);
        }
        return result;
    }

    private boolean isKnown(Key key) {
        return used.containsKey(key) || prefetched.containsKey(key) || loading.containsKey(key);
    }

    private void markUsed(Key key, int streak) {
        Prefetched block = prefetched.remove(key);
        if (block != null) {
            prefetchedBytes -= weight(block.content());
            usedBytes += weight(block.content());
            used.put(key, new Used(block.content(), streak));
        }
    }

    private void readAhead(ArchiveIndex index, int current, int streak) {
        long aheadMax = (blockBudget + indexBudget) / 2;
        boolean hasOwnBlocks = isKnown(new Key(index.getCopy(), current + 1));
        while (!hasOwnBlocks
                && loadingBytes + prefetchedBytes > aheadMax / 2
                && !prefetched.isEmpty()
                && prefetched.values().iterator().next().expiry().expired(loop.clock())) {
            dropPrefetched();
        }

        long rangeBytes =
                Math.min(Math.min(RANGE_BYTES_MAX, aheadMax / PARALLEL_RANGES), (long) streak * CopyWriter.BLOCK_BYTES);
        long windowEnd = index.getBlocks(current).getLedgerLength() + PARALLEL_RANGES * rangeBytes;
        IntPredicate missing = block -> !isKnown(new Key(index.getCopy(), block));
        for (int next = current + 1;
                next < index.getBlocksCount() && index.getBlocks(next).getLedgerLength() <= windowEnd;
                next++) {
            if (missing.test(next)) {
                BlockRange range = BlockRange.from(index, next, rangeBytes, missing);
                if (!waiting.isEmpty() || loadingBytes + prefetchedBytes + range.length() > aheadMax) {
                    return;
                }
                enqueue(range);
                startDownloads();
            }
        }
    }

    private void enqueue(BlockRange range) {
        for (int block = range.first(); block < range.end(); block++) {
            loading.put(new Key(range.index().getCopy(), block), loop.promise());
        }
        waiting.add(range);
    }

    private void startDownloads() {
        while (!waiting.isEmpty() && mayStart(waiting.element())) {
            BlockRange range = waiting.remove();
            loadingBytes += range.length();
            while (loadingBytes + lentBytes.get() + prefetchedBytes + usedBytes > blockBudget
                    && !(used.isEmpty() && prefetched.isEmpty())) {
                if (used.isEmpty()) {
                    dropPrefetched();
                } else {
                    usedBytes -= weight(removeOldest(used).content());
                }
            }
            // A new task, because a closed store fails every waiting download at once.
            loop.execute(() -> rangeLoader
                    .apply(range)
                    .onComplete(content -> onLoaded(range, content), failure -> onFailed(range, failure)));
        }
    }

    private boolean mayStart(BlockRange range) {
        if (!fits(range, 0)) {
            return false;
        }
        if (fits(range, lentBytes.get())) {
            return true;
        }
        awaitsLoans = true;
        // A loan may have ended before the flag was set.
        return fits(range, lentBytes.get());
    }

    private boolean fits(BlockRange range, long lent) {
        return loadingBytes + lent == 0 || loadingBytes + lent + range.length() <= blockBudget * 3 / 4;
    }

    private void onLoaded(BlockRange range, byte[] content) {
        for (int block = range.first(); block < range.end(); block++) {
            int position = range.positionOf(block);
            int length = range.index().getBlocks(block).getLength();
            byte[] part = length == content.length ? content : Arrays.copyOfRange(content, position, position + length);
            Key key = new Key(range.index().getCopy(), block);
            loadingBytes -= length;
            prefetchedBytes += weight(part);
            prefetched.put(key, new Prefetched(part, Deadline.after(loop.clock(), PREFETCH_LIFETIME)));
            Objects.requireNonNull(loading.remove(key)).complete(part);
        }
        startDownloads();
    }

    private void onFailed(BlockRange range, Throwable failure) {
        loadingBytes -= range.length();
        for (int block = range.first(); block < range.end(); block++) {
            if (failure instanceof StreamException.Corrupt && range.end() - range.first() > 1) {
                // The other blocks of the range may be intact.
                waiting.add(new BlockRange(range.index(), block, block + 1));
            } else {
                Objects.requireNonNull(loading.remove(new Key(range.index().getCopy(), block)))
                        .completeExceptionally(failure);
            }
        }
        startDownloads();
    }

    private void dropPrefetched() {
        prefetchedBytes -= weight(removeOldest(prefetched).content());
    }

    private static long weight(byte[] block) {
        return (long) OVERHEAD_BYTES + block.length;
    }

    private static long weight(ArchiveIndex index) {
        return OVERHEAD_BYTES + (long) INDEX_ENTRY_BYTES * index.getBlocksCount();
    }

    private static <V> V removeOldest(Map<?, V> map) {
        Iterator<V> values = map.values().iterator();
        V oldest = values.next();
        values.remove();
        return oldest;
    }
}
