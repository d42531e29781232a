package io.daybook.bookie.ledger;

import io.daybook.base.error.Check;
import io.daybook.base.exec.Loop;
import io.daybook.ledger.protocol.Status;
import io.netty.buffer.ByteBuf;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Holds the {@link HostedLedger} objects of one loop, at most one per ledger id (R15). An object is loaded from the
 * store on first use, and evicted when idle. Requests that need resources shared by the loop's ledgers, such as adds
 * and long polls, enter through this class. Other requests use {@link #ledger}.
 *
 * <p>A ledger is evicted only when no operation is in flight and all of its state is stored, so that reloading it
 * yields the same state. A general-purpose cache could not enforce this condition.
 *
 * <p>Must be used only on its loop.
 */
public final class LedgerRegistry {
    // A power of two.
    private static final int RECENT_SLOTS = 1 << 14;

    private final Loop loop;
    private final LedgerServices services;
    private final int residentMax;

    // A chained hash table is faster here than open addressing: consecutive ids get adjacent buckets, and a removal
    // moves no other entries.
    private final Map<Long, HostedLedger> ledgers = new LinkedHashMap<>();
    // A direct-mapped cache of the map. A lookup here boxes no id, and causes two fewer CPU cache misses.
    private final @Nullable HostedLedger[] recent = new HostedLedger[RECENT_SLOTS];
    private final LongPolls polls;
    private final ExplicitLac.Queue explicitLacs;
    private final Adds adds;
    private final Reads reads;
    private int sweepThreshold;
    private byte[] lastKey = new byte[0];

    /**
     * Creates a registry.
     *
     * @param loop the loop that owns all ledgers in this registry
     * @param residentMax the number of ledgers kept in memory before idle ones are evicted
     * @param pollsMax the maximum number of concurrent long polls (R63a)
     */
    public LedgerRegistry(Loop loop, LedgerServices services, int residentMax, int pollsMax) {
        this.loop = loop;
        this.services = services;
        this.residentMax = residentMax;
        this.polls = new LongPolls(loop, pollsMax);
        this.explicitLacs = new ExplicitLac.Queue(loop);
        this.adds = new Adds(loop, services, explicitLacs);
        this.reads = new Reads(loop, services.store());
        this.sweepThreshold = residentMax;
    }

    /** Returns the object for a ledger, creating it if necessary. It may be used only within the current task. */
    public HostedLedger ledger(long ledgerId) {
        HostedLedger ledger = recent[slotOf(ledgerId)];
        if (ledger == null || ledger.id() != ledgerId) {
            ledger = findOrLoad(ledgerId);
        }
        ledger.getAndSetUsed(true);
        return ledger;
    }

    private HostedLedger findOrLoad(long ledgerId) {
        HostedLedger ledger = ledgers.get(ledgerId);
        if (ledger != null) {
            recent[slotOf(ledgerId)] = ledger;
            return ledger;
        }
        if (ledgers.size() >= sweepThreshold) {
            sweep();
        }
        ledger = new HostedLedger(ledgerId, loop, services, this);
        ledgers.put(ledgerId, ledger);
        ledger.load();
        return ledger;
    }

    private static int slotOf(long ledgerId) {
        return (int) ledgerId & RECENT_SLOTS - 1;
    }

    /** Adds entries to a ledger (R14 to R22). */
    public void add(long ledgerId, AddGroup group) {
        HostedLedger ledger = ledger(ledgerId);
        if (ledger.loaded()) {
            // Fast path: the same as whenLoaded, but without allocating lambdas.
            adds.begin(ledger, group);
            ledger.dropIfUnknown();
        } else {
            ledger.whenLoaded(() -> adds.begin(ledger, group), group::refuse);
        }
    }

    /** Returns the read path for this loop's ledgers. */
    public Reads reads() {
        return reads;
    }

    /**
     * Returns an object that combines the add groups of {@code frame} into shared journal appends. The caller keeps
     * ownership of the frame, and must call {@link FrameAppend#append} after the last group.
     */
    public FrameAppend share(ByteBuf frame) {
        return new FrameAppend(frame, loop, services.log(), explicitLacs);
    }

    /**
     * Responds OK once everything that this loop has appended so far is durable. As in Apache BookKeeper, the ledger
     * need not exist.
     */
    public void force(StatusCallback callback) {
        services.log()
                .barrier(loop, failure -> callback.done(failure == null ? Status.OK : HostedLedger.status(failure)));
    }

    /**
     * Stores an explicit LAC (R63b). {@code packet} is returned to readers as it is, and must not be modified.
     *
     * @param connection the identity of the request's connection, or null if there is none; see {@link LedgerGuard}
     */
    public void writeLac(
            long ledgerId,
            byte[] requestKey,
            long lac,
            byte[] packet,
            @Nullable Object connection,
            StatusCallback callback) {
        ledger(ledgerId).writeLac(requestKey, lac, packet, connection, callback, explicitLacs);
    }

    /**
     * Starts a long poll, which waits until the LAC exceeds {@code previousLac}, the ledger is fenced, or the timeout
     * expires (R63a).
     *
     * @param timeoutMillis the maximum time to wait; 0 or less responds immediately
     * @param requester identifies the connection, for {@link #abandon}
     */
    public void poll(long ledgerId, long previousLac, long timeoutMillis, Object requester, PollCallback callback) {
        ledger(ledgerId).poll(previousLac, timeoutMillis, requester, callback, polls);
    }

    /** Cancels all long polls of {@code requester}, whose connection has closed (R63a). */
    public void abandon(Object requester) {
        polls.abandon(requester);
    }

    /** Clears the suspect flag of a ledger that is complete again; see {@link HostedLedger#clearSuspect}. */
    public void clearSuspect(long ledgerId) {
        ledger(ledgerId).clearSuspect();
    }

    /** Marks a ledger with damaged entries as suspect; see {@link HostedLedger#markSuspect}. */
    public void markSuspect(long ledgerId) {
        ledger(ledgerId).markSuspect();
    }

    /** Fails the adds that wait for space, so that their buffers are released. Called before the loop stops. */
    public void stop() {
        adds.stop();
    }

    /**
     * Evicts the idle ledgers that were not used since the last sweep, and sets the size that triggers the next one.
     */
    void sweep() {
        ledgers.values().removeIf(ledger -> !ledger.getAndSetUsed(false) && ledger.idle());
        Arrays.fill(recent, null);
        sweepThreshold = Math.max(residentMax, ledgers.size() + Math.max(1, residentMax / 4));
    }

    void drop(HostedLedger ledger) {
        HostedLedger dropped = ledgers.remove(ledger.id());
        recent[slotOf(ledger.id())] = null;
        Check.state(
                dropped == null || dropped == ledger, "two HostedLedger objects existed for ledger %s", ledger.id());
    }

    /**
     * Returns the previous key array if it equals {@code key}, and otherwise {@code key}. Most ledgers have the same
     * key, and sharing one array saves CPU cache misses.
     */
    byte[] internKey(byte[] key) {
        if (!MessageDigest.isEqual(lastKey, key)) {
            lastKey = key;
        }
        return lastKey;
    }
}
