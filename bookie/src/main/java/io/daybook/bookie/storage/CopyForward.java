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

    private static final int STALE_READS_MAX = 3;

    private final CacheShard shard;
    private final Flusher flusher;
    private final boolean urgent;
    private final Pause pause;
    private final long ledgerId;
    private final long[] ids;
    private final Promise<Boolean> done;

    // The index in ids of the next entry to copy.
    private int position;
    // Whether all entries so far were readable.
    private boolean allReadable = true;
    // When the current read started.
    private long readStartNanos;
    // The number of consecutive reads that a flush has overtaken.
    private int staleReads;

    /** The wait of a copy that yields to clients. */
    interface Pause {
        /** Completes on the ledger's loop after the next flush, which it can also request. A failure ends the copy. */
        Promise<Void> untilFlush(boolean request);
    }

    private CopyForward(
            CacheShard shard,
            Flusher flusher,
            boolean urgent,
            Pause pause,
            long ledgerId,
            long[] ids,
            Promise<Boolean> done) {
        this.pause = pause;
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
            CacheShard shard, Flusher flusher, boolean urgent, Pause pause, long ledgerId, long[] ids, Loop caller) {
        Promise<Boolean> done = caller.promise();
        shard.loop().execute(() -> new CopyForward(shard, flusher, urgent, pause, ledgerId, ids, done).copyState());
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
            afterFlush(pause.untilFlush(false));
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
            if (++staleReads % STALE_READS_MAX == 0) {
                flushAndContinue();
            } else {
                shard.loop().execute(this::copyEntries);
            }
            return;
        }
        staleReads = 0;
        while (position < ids.length && ids[position] <= block.last()) {
            int index = block.indexOf(ids[position]);
            if (index >= 0 && !shard.holds(ledgerId, ids[position])) {
                int start = block.recordEnd(index) - block.length(index);
                if (!shard.put(ledgerId, ids[position], block.bytes().slice(start, block.length(index)))) {
                    flushAndContinue();
                    return;
                }
                shard.copied(block.length(index));
            }
            position++;
        }
        long pauseNanos = urgent ? 0 : shard.loop().clock().nanos() - readStartNanos;
        shard.loop().schedule(pauseNanos, this::copyEntries);
    }

    private void flushAndContinue() {
        if (urgent) {
            afterFlush(flusher.flush(shard.loop()));
        } else {
            afterFlush(pause.untilFlush(true));
        }
    }

    private void afterFlush(Promise<Void> flushed) {
        Futures.whenDone(flushed, shard.loop(), (ignored, failure) -> {
            if (failure != null) {
                // The disk is full, the store has been closed, or other files go first.
                done.complete(false);
            } else {
                copyEntries();
            }
        });
    }
}
