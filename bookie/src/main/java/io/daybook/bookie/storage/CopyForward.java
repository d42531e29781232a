package io.daybook.bookie.storage;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.StoredLedger;
import io.daybook.bookie.entrylog.LedgerNote;
import org.jspecify.annotations.Nullable;

/**
 * Copies one ledger's live entries from an old entry log into the write cache, so that the next flush writes them to a
 * new file. The old file remains valid until then.
 *
 * <p>Unless disk space is low, the copy yields to client traffic: it waits while the write cache is under pressure, and
 * pauses after each read for as long as that read took. Belongs to the ledger's loop.
 */
final class CopyForward {
    /** The number of bytes read and copied at a time. Other tasks of the loop wait during the copy. */
    private static final long PIECE_BYTES = 256 << 10;

    private final CacheShard shard;
    private final Flusher flusher;
    private final boolean urgent;
    private final long ledgerId;
    private final long[] ids;
    private final Promise<Boolean> done;

    // The index in ids of the next entry to copy.
    private int position;
    // Whether all entries so far were readable.
    private boolean allReadable = true;
    // When the current read started.
    private long readStartNanos;

    private CopyForward(
            CacheShard shard, Flusher flusher, boolean urgent, long ledgerId, long[] ids, Promise<Boolean> done) {
        this.shard = shard;
        this.flusher = flusher;
        this.urgent = urgent;
        this.ledgerId = ledgerId;
        this.ids = ids;
        this.done = done;
    }

    /**
     * Copies the ledger's state and the entries {@code ids}. Completes on {@code caller} with true if everything was
     * copied, or if the ledger has been deleted.
     */
    static Promise<Boolean> run(
            CacheShard shard, Flusher flusher, boolean urgent, long ledgerId, long[] ids, Loop caller) {
        Promise<Boolean> done = caller.promise();
        shard.loop().execute(() -> new CopyForward(shard, flusher, urgent, ledgerId, ids, done).copyState());
        return done;
    }

    private void copyState() {
        Promise<@Nullable StoredLedger> known = shard.loop().promise();
        shard.load(ledgerId, known);
        Futures.whenDone(known, shard.loop(), (state, failure) -> {
            if (failure != null) {
                done.complete(false);
            } else if (state == null) {
                done.complete(true);
            } else {
                shard.note(LedgerNote.of(ledgerId, state));
                copyEntries();
            }
        });
    }

    private void copyEntries() {
        while (position < ids.length && shard.holds(ledgerId, ids[position])) {
            // The write cache already has a newer copy.
            position++;
        }
        if (shard.isClosed()) {
            done.complete(false);
        } else if (position == ids.length || shard.hasDeletion(ledgerId)) {
            done.complete(allReadable);
        } else if (!urgent && shard.isUnderPressure()) {
            afterFlush(flusher.nextFlush(shard.loop()));
        } else {
            readStartNanos = shard.loop().clock().nanos();
            long epoch = shard.epoch();
            shard.reader(ledgerId)
                    .fetch(ledgerId, ids[position], ids[ids.length - 1], PIECE_BYTES, shard.loop(), fetched -> {
                        if (fetched.block() != null) {
                            put(fetched.block(), epoch);
                            fetched.block().release();
                        } else {
                            // An entry that is missing but not damaged has been deleted in the meantime.
                            allReadable &= fetched.damage() == null;
                            position++;
                            copyEntries();
                        }
                    });
        }
    }

    /** Copies the wanted entries of a block. If a flush or deletion may have made the block stale, reads it again. */
    private void put(FetchedBlock block, long epoch) {
        if (epoch != shard.epoch() || shard.hasDeletion(ledgerId) || shard.isClosed()) {
            shard.loop().execute(this::copyEntries);
            return;
        }
        while (position < ids.length && ids[position] <= block.last()) {
            int index = block.indexOf(ids[position]);
            if (index >= 0 && !shard.holds(ledgerId, ids[position])) {
                int start = block.recordEnd(index) - block.length(index);
                if (!shard.put(ledgerId, ids[position], block.bytes().slice(start, block.length(index)))) {
                    afterFlush(flusher.flush(shard.loop()));
                    return;
                }
                shard.copied(block.length(index));
            }
            position++;
        }
        long pause = urgent ? 0 : shard.loop().clock().nanos() - readStartNanos;
        shard.loop().schedule(pause, this::copyEntries);
    }

    private void afterFlush(Promise<Void> flushed) {
        Futures.whenDone(flushed, shard.loop(), (ignored, failure) -> {
            if (failure != null) {
                // The disk is full, or the store has been closed.
                done.complete(false);
            } else {
                copyEntries();
            }
        });
    }
}
