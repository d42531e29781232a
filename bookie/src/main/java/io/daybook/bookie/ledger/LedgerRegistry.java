package io.daybook.bookie.ledger;

import io.daybook.base.error.Check;
import io.daybook.base.exec.Loop;
import io.daybook.ledger.protocol.Status;
import io.netty.buffer.ByteBuf;
import java.security.MessageDigest;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The ledgers of one loop: at most one {@link HostedLedger} per id (R15), made at first use from what the store knows, forgotten when
 * idle. Requests that need more than their ledger, such as room that all share, begin here; the others with {@link #ledger}.
 *
 * <p>A ledger is forgotten only when nothing is under way on it and nothing about it is known to memory alone, so that the object made
 * next is in the same state. Used only on its loop.
 */
public final class LedgerRegistry {
    private final Loop loop;
    private final LedgerServices services;
    private final int residentMax;

    // Chained, so that ids that follow each other lie side by side and yet one is removed without moving the others.
    private final Map<Long, HostedLedger> ledgers = new LinkedHashMap<>();
    private final LongPolls polls;
    private final ExplicitLac.Queue explicitLacs;
    private final Adds adds;
    private final Reads reads;
    private int sweepAt;
    private byte[] lastKey = new byte[0];

    /**
     * @param loop owner of all ledgers asked for here
     * @param residentMax ledgers kept in memory before idle ones are forgotten
     * @param pollsMax waits held at a time (R63a)
     */
    public LedgerRegistry(Loop loop, LedgerServices services, int residentMax, int pollsMax) {
        this.loop = loop;
        this.services = services;
        this.residentMax = residentMax;
        this.polls = new LongPolls(loop, pollsMax);
        this.explicitLacs = new ExplicitLac.Queue(loop);
        this.adds = new Adds(loop, services, explicitLacs);
        this.reads = new Reads(loop, services.store());
        this.sweepAt = residentMax;
    }

    /** The one object of this ledger; good for the running task, not to be kept. */
    public HostedLedger ledger(long ledgerId) {
        HostedLedger ledger = ledgers.get(ledgerId);
        if (ledger == null) {
            if (ledgers.size() >= sweepAt) {
                sweep();
            }
            ledger = new HostedLedger(ledgerId, loop, services, this);
            ledgers.put(ledgerId, ledger);
            ledger.load();
        }
        ledger.wasUsed(true);
        return ledger;
    }

    /** Stores entries of a ledger (R14 to R22). */
    public void add(long ledgerId, AddGroup group) {
        HostedLedger ledger = ledger(ledgerId);
        if (ledger.loaded()) { // else as whenLoaded does, which makes objects that most adds can do without
            adds.begin(ledger, group);
            ledger.dropIfUnknown();
        } else {
            ledger.whenLoaded(() -> adds.begin(ledger, group), group::refuse);
        }
    }

    /** Looks into ledgers. */
    public Reads reads() {
        return reads;
    }

    /** Lets groups that are added while {@code frame} is given out share an append; the caller keeps the frame and ends with {@link FrameAppend#append}. */
    public FrameAppend share(ByteBuf frame) {
        return new FrameAppend(frame, loop, services.log(), explicitLacs);
    }

    /** Answers OK once everything appended from this loop so far is durable; needs no ledger, as with stock bookies. */
    public void force(StatusAnswer answer) {
        services.log()
                .barrier(loop, failure -> answer.done(failure == null ? Status.OK : HostedLedger.status(failure)));
    }

    /** Makes {@code lac} known without an entry (R63b). {@code packet} is what readers will be given, not to be changed. */
    public void writeLac(long ledgerId, byte[] askersKey, long lac, byte[] packet, StatusAnswer answer) {
        ledger(ledgerId).writeLac(askersKey, lac, packet, answer, explicitLacs);
    }

    /**
     * Waits until an id above {@code previousLac} is confirmed, the ledger becomes fenced, or the time has passed (R63a).
     *
     * @param timeoutMillis 0 or less: no waiting
     * @param asker whose wait it is, for {@link #abandon}
     */
    public void poll(long ledgerId, long previousLac, long timeoutMillis, Object asker, PollAnswer answer) {
        ledger(ledgerId).poll(previousLac, timeoutMillis, asker, answer, polls);
    }

    /** Forgets all waits of {@code asker}, whose connection is gone (R63a). */
    public void abandon(Object asker) {
        polls.abandon(asker);
    }

    /** A suspect ledger turned out to be whole; see {@link HostedLedger#trust}. */
    public void trust(long ledgerId) {
        ledger(ledgerId).trust();
    }

    /** Entries of a ledger are damaged on disk; see {@link HostedLedger#distrust}. */
    public void distrust(long ledgerId) {
        ledger(ledgerId).distrust();
    }

    /** Ends what waits for room, so that its buffers are released; called when the loop is about to stop. */
    public void stop() {
        adds.stop();
    }

    /** Forgets idle ledgers that were not asked for since the last sweep; the next sweep comes after as many again. */
    void sweep() {
        ledgers.values().removeIf(ledger -> !ledger.wasUsed(false) && ledger.idle());
        sweepAt = Math.max(residentMax, ledgers.size() + Math.max(1, residentMax / 4));
    }

    void drop(HostedLedger ledger) {
        HostedLedger dropped = ledgers.remove(ledger.id());
        Check.state(
                dropped == null || dropped == ledger, "two objects were in charge of ledger %s at once", ledger.id());
    }

    /** {@code key} itself or one that equals it: most ledgers of a process have the same, and it need be in the processor's caches once only. */
    byte[] shared(byte[] key) {
        if (!MessageDigest.isEqual(lastKey, key)) {
            lastKey = key;
        }
        return lastKey;
    }
}
