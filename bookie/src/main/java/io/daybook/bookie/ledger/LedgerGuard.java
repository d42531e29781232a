package io.daybook.bookie.ledger;

import io.daybook.base.seam.MetaStore;
import java.util.List;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Distinguishes a stored ledger from a later ledger with the same id, which can exist after the metadata was restored
 * from a backup. The two have different creation tokens.
 *
 * <p>Before a connection may add to or fence a stored ledger, the ledger's metadata is looked up once. If the id now
 * belongs to another ledger, the id is <em>reused</em>. The bookie then keeps the old entries, rejects adds, and
 * responds to reads as if it had no entries, which is true for the new ledger.
 *
 * <p>Thread safety: shared by all loops of a bookie.
 */
public final class LedgerGuard {
    /**
     * Ids from this value on are chosen by applications. The id generator never reaches them, so they are not tracked.
     */
    private static final long GENERATED_ID_MAX = 1L << 59;

    private final Runnable onNewLedger;
    private final Runnable onReuse;
    private final AtomicLong highestLedger = new AtomicLong(-1);
    private final AtomicLong epoch = new AtomicLong();

    /** Maps each reused id to the creation token of the stored ledger. */
    private final ConcurrentMap<Long, Long> reused = new ConcurrentSkipListMap<>();

    private volatile boolean anyReused;
    private volatile boolean metadataSuspended;

    /**
     * Creates a guard. Both callbacks run on any loop.
     *
     * @param onNewLedger called when the bookie starts to store a ledger
     * @param onReuse called when an id is found to be reused
     */
    public LedgerGuard(Runnable onNewLedger, Runnable onReuse) {
        this.onNewLedger = onNewLedger;
        this.onReuse = onReuse;
    }

    /** Returns the highest ledger id that the bookie has stored, or -1. */
    public long highestLedger() {
        return highestLedger.get();
    }

    /** Records that the bookie stores or has stored a ledger. */
    public void noteLedger(long ledgerId) {
        if (ledgerId < GENERATED_ID_MAX) {
            highestLedger.accumulateAndGet(ledgerId, Math::max);
        }
    }

    /** Invalidates all lookups, so that writers of ledgers that the metadata has lost are rejected. */
    public void invalidateLookups() {
        epoch.incrementAndGet();
    }

    /** Records the state of the bookie's metadata session. */
    public void onSession(MetaStore.Session state) {
        metadataSuspended = state == MetaStore.Session.SUSPENDED;
    }

    boolean isMetadataSuspended() {
        return metadataSuspended;
    }

    /** Compares the creation tokens of a stored ledger and of its metadata, and returns whether the id is reused. */
    public boolean compare(long ledgerId, long storedToken, long metadataToken) {
        if (storedToken == metadataToken || storedToken == 0 || metadataToken == 0) {
            // The id is no longer reused if a newer backup has restored the stored ledger's metadata.
            reused.remove(ledgerId);
            return false;
        }
        boolean first = reused.put(ledgerId, storedToken) == null;
        anyReused = true;
        if (first) {
            onReuse.run();
        }
        return true;
    }

    /** Returns the reused ids in ascending order. */
    public List<Long> reusedIds() {
        return List.copyOf(reused.keySet());
    }

    /** Records that the stored ledger of a reused id has been deleted. */
    public void forget(long ledgerId) {
        reused.remove(ledgerId);
    }

    boolean isReused(long ledgerId, long storedToken) {
        return anyReused && Long.valueOf(storedToken).equals(reused.get(ledgerId));
    }

    long epoch() {
        return epoch.get();
    }

    void adopted(long ledgerId) {
        noteLedger(ledgerId);
        onNewLedger.run();
    }
}
