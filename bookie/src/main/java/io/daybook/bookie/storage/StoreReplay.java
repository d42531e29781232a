package io.daybook.bookie.storage;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.DurableLog.Kind;
import io.daybook.bookie.StoredLedger;
import io.daybook.bookie.entrylog.LedgerNote;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Applies replayed journal records to the entry store, in order. If the records exceed the write caches, the caches are
 * flushed during the replay. The journal is not released before {@link #finish}.
 *
 * <p>Thread safety: belongs to the loop that created it, the replay loop. Records are passed to their ledgers' loops in
 * batches.
 */
public final class StoreReplay {
    /** The number of bytes in flight to the owner loops above which the replay has to wait. */
    private static final long IN_FLIGHT_BYTES_MAX = 8 << 20;

    // The number of records passed to an owner loop in one task.
    private static final int BATCH_RECORDS = 256;

    private final TieredEntryStore store;
    private final Flusher flusher;
    private final Loop loop;
    private final List<ShardQueue> queues = new ArrayList<>();

    private long inFlightBytes;
    // Completes when enough of the bytes in flight have been applied.
    private @Nullable Promise<Void> capacityAvailable;
    private @Nullable Throwable failure;

    private record Item(Kind kind, long ledgerId, long entryId, ByteBuf payload) {
        long bytes() {
            return payload.readableBytes() + 64L;
        }
    }

    StoreReplay(TieredEntryStore store, Flusher flusher, List<CacheShard> shards, Loop loop) {
        this.store = store;
        this.flusher = flusher;
        this.loop = loop;
        for (CacheShard shard : shards) {
            queues.add(new ShardQueue(shard));
        }
    }

    /**
     * Applies one record, and takes ownership of {@code payload}.
     *
     * @return null to continue immediately, or a promise that the caller must wait for; it fails if the store cannot
     *     write
     */
    public @Nullable Promise<Void> record(Kind kind, long ledgerId, long entryId, ByteBuf payload) {
        Item item = new Item(kind, ledgerId, entryId, payload);
        inFlightBytes += item.bytes();
        ShardQueue queue = queues.get(store.shardIndex(ledgerId));
        queue.batch.add(item);
        if (queue.batch.size() == BATCH_RECORDS) {
            queue.send();
        }
        if (failure == null && inFlightBytes <= IN_FLIGHT_BYTES_MAX) {
            return null;
        }
        queues.forEach(ShardQueue::send);
        return awaitCapacity();
    }

    private Promise<Void> awaitCapacity() {
        Promise<Void> promise = capacityAvailable == null ? loop.promise() : capacityAvailable;
        if (failure != null) {
            promise.completeExceptionally(failure);
        }
        capacityAvailable = promise;
        return promise;
    }

    /**
     * Flushes all replayed records to synced files (R33), and completes on the replay loop. This flush releases the
     * replayed part of {@code journal}, and later flushes keep releasing it.
     */
    public Promise<Void> finish(CheckpointedLog journal) {
        Promise<Void> done = loop.promise();
        finishWhenDrained(journal, done);
        return done;
    }

    private void finishWhenDrained(CheckpointedLog journal, Promise<Void> done) {
        if (failure != null) {
            done.completeExceptionally(failure);
        } else if (inFlightBytes > 0) {
            queues.forEach(ShardQueue::send);
            capacityAvailable = loop.promise();
            Futures.whenDone(capacityAvailable, loop, (ignored, problem) -> finishWhenDrained(journal, done));
        } else {
            store.setJournal(journal);
            done.follow(flusher.flush(loop));
        }
    }

    private void onApplied(long bytes, @Nullable Throwable problem) {
        inFlightBytes -= bytes;
        failure = failure == null ? problem : failure;
        Promise<Void> waiter = capacityAvailable;
        if (waiter != null && (failure != null || inFlightBytes <= IN_FLIGHT_BYTES_MAX / 2)) {
            capacityAvailable = null;
            if (failure != null) {
                waiter.completeExceptionally(failure);
            } else {
                waiter.complete(null);
            }
        }
    }

    /** The ordered queue of records for one owner loop. It belongs to that loop, except for the unsent batch. */
    private final class ShardQueue {
        private final CacheShard shard;
        // The unsent batch, which belongs to the replay loop.
        private List<Item> batch = new ArrayList<>(BATCH_RECORDS);
        private final ArrayDeque<Item> items = new ArrayDeque<>();
        private boolean awaitingFlush;
        private @Nullable Throwable problem;

        ShardQueue(CacheShard shard) {
            this.shard = shard;
        }

        /** Sends the current batch to the owner loop. Called on the replay loop. */
        void send() {
            if (!batch.isEmpty()) {
                List<Item> sent = batch;
                batch = new ArrayList<>(BATCH_RECORDS);
                shard.loop().execute(() -> add(sent));
            }
        }

        private void add(List<Item> sent) {
            items.addAll(sent);
            if (!awaitingFlush) {
                drain();
            }
        }

        private void drain() {
            long bytes = 0;
            while (!items.isEmpty()) {
                Item item = items.peek();
                if (problem == null && !apply(item)) {
                    awaitingFlush = true;
                    Futures.whenDone(flusher.flush(shard.loop()), shard.loop(), (flushed, failed) -> {
                        problem = failed;
                        awaitingFlush = false;
                        drain();
                    });
                    break;
                }
                items.remove();
                item.payload().release();
                bytes += item.bytes();
            }
            long done = bytes;
            Throwable failureSoFar = problem;
            loop.execute(() -> onApplied(done, failureSoFar));
        }

        private boolean apply(Item item) {
            switch (item.kind()) {
                case ENTRY -> {
                    return shard.put(item.ledgerId(), item.entryId(), item.payload());
                }
                case KEY -> {
                    byte[] key = ByteBufUtil.getBytes(item.payload());
                    if (StoredLedger.isTombstone(key)) {
                        shard.note(LedgerNote.deletion(item.ledgerId()));
                    }
                    shard.note(LedgerNote.key(item.ledgerId(), key));
                }
                case FENCE -> shard.note(LedgerNote.fence(item.ledgerId()));
                case SUSPECT -> shard.note(LedgerNote.suspect(item.ledgerId()));
                case LAC -> shard.note(LedgerNote.lac(item.ledgerId(), ByteBufUtil.getBytes(item.payload())));
            }
            return true;
        }
    }
}
