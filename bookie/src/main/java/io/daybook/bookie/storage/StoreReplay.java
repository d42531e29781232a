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
    private static final long UNDER_WAY_MAX = 8 << 20;

    // The number of records passed to an owner loop in one task.
    private static final int TOGETHER = 256;

    private final TieredEntryStore store;
    private final Flusher flusher;
    private final Loop loop;
    private final List<Feed> feeds = new ArrayList<>();

    private long underWay;
    // Completes when enough of the bytes in flight have been applied.
    private @Nullable Promise<Void> room;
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
            feeds.add(new Feed(shard));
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
        underWay += item.bytes();
        Feed feed = feeds.get(store.shardIndex(ledgerId));
        feed.next.add(item);
        if (feed.next.size() == TOGETHER) {
            feed.send();
        }
        if (failure == null && underWay <= UNDER_WAY_MAX) {
            return null;
        }
        feeds.forEach(Feed::send);
        return whenLessThan();
    }

    private Promise<Void> whenLessThan() {
        Promise<Void> asked = room == null ? loop.promise() : room;
        if (failure != null) {
            asked.completeExceptionally(failure);
        }
        room = asked;
        return asked;
    }

    /**
     * Flushes all replayed records to synced files (R33), and completes on the replay loop. This flush releases the
     * replayed part of {@code journal}, and later flushes keep releasing it.
     */
    public Promise<Void> finish(CheckpointedLog journal) {
        Promise<Void> done = loop.promise();
        drained(journal, done);
        return done;
    }

    private void drained(CheckpointedLog journal, Promise<Void> done) {
        if (failure != null) {
            done.completeExceptionally(failure);
        } else if (underWay > 0) {
            feeds.forEach(Feed::send);
            room = loop.promise();
            Futures.whenDone(room, loop, (less, problem) -> drained(journal, done));
        } else {
            store.setJournal(journal);
            done.follow(flusher.flush(loop));
        }
    }

    private void taken(long bytes, @Nullable Throwable problem) {
        underWay -= bytes;
        failure = failure == null ? problem : failure;
        Promise<Void> waiter = room;
        if (waiter != null && (failure != null || underWay <= UNDER_WAY_MAX / 2)) {
            room = null;
            if (failure != null) {
                waiter.completeExceptionally(failure);
            } else {
                waiter.complete(null);
            }
        }
    }

    /** The ordered queue of records for one owner loop. It belongs to that loop, except for the unsent batch. */
    private final class Feed {
        private final CacheShard shard;
        // The unsent batch, which belongs to the replay loop.
        private List<Item> next = new ArrayList<>(TOGETHER);
        private final ArrayDeque<Item> items = new ArrayDeque<>();
        private boolean waits;
        private @Nullable Throwable problem;

        Feed(CacheShard shard) {
            this.shard = shard;
        }

        /** Sends the current batch to the owner loop. Called on the replay loop. */
        void send() {
            if (!next.isEmpty()) {
                List<Item> sent = next;
                next = new ArrayList<>(TOGETHER);
                shard.loop().execute(() -> add(sent));
            }
        }

        private void add(List<Item> sent) {
            items.addAll(sent);
            if (!waits) {
                drain();
            }
        }

        private void drain() {
            long bytes = 0;
            while (!items.isEmpty()) {
                Item item = items.peek();
                if (problem == null && !take(item)) {
                    waits = true;
                    Futures.whenDone(flusher.flush(shard.loop()), shard.loop(), (flushed, failed) -> {
                        problem = failed;
                        waits = false;
                        drain();
                    });
                    break;
                }
                items.remove();
                item.payload().release();
                bytes += item.bytes();
            }
            long done = bytes;
            Throwable met = problem;
            loop.execute(() -> taken(done, met));
        }

        private boolean take(Item item) {
            switch (item.kind()) {
                case ENTRY -> {
                    return shard.put(item.ledgerId(), item.entryId(), item.payload());
                }
                case KEY -> {
                    byte[] key = ByteBufUtil.getBytes(item.payload());
                    if (StoredLedger.isTombstone(key)) {
                        shard.note(LedgerNote.forget(item.ledgerId()));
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
