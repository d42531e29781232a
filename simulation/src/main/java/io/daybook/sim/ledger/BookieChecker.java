package io.daybook.sim.ledger;

import io.daybook.bookie.memory.MemoryDurableLog;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.protocol.Status;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Tracks one bookie's responses and stored entries for the watched ledger, across restarts, and checks three
 * invariants. The bookie must not accept a normal add after it has confirmed a fence (I8), or after it has reported
 * that entry as absent to a fencing read (I9). It must never report an acknowledged entry as absent (I13).
 */
final class BookieChecker {
    private final BookieId id;
    private final LedgerChecker checker;
    // The entries that have ever been visible to reads.
    private final Set<Long> stored = new TreeSet<>();
    // The entries for which a recovery add, which bypasses the fence, has arrived.
    private final Set<Long> recovered = new TreeSet<>();
    // The entries that the bookie reported as absent to a fencing read.
    private final Set<Long> reportedAbsent = new TreeSet<>();
    // The entries that the bookie has acknowledged.
    private final Set<Long> acked = new TreeSet<>();
    // The acknowledged entries that the bookie later lost.
    private final Set<Long> lost = new TreeSet<>();
    // True once the bookie has given a definite response to a fencing request.
    private boolean fenced;
    private boolean lostData;
    private boolean corruptResponses;
    private MemoryDurableLog.@Nullable DurableRecords durableRecords;

    BookieChecker(BookieId id, LedgerChecker checker) {
        this.id = id;
        this.checker = checker;
    }

    /**
     * Records that the bookie lost synced data. The bookie then no longer has to hold its copies (I5). It still must
     * not report an acknowledged entry as absent (I13), provided that the metadata lists the bookie for that entry.
     * Entries that the metadata does not assign to the bookie, such as those from an unfinished recovery, are exempt:
     * the bookie cannot find out that it had them (R80).
     */
    void onDataLoss() {
        lostData = true;
        acked.removeIf(entryId -> !checker.isInEnsemble(id, entryId));
        lost.addAll(acked);
    }

    /**
     * Handles a change of the ledger's metadata. If the metadata no longer lists the bookie for a lost entry, the
     * bookie's acknowledgement stops counting, even if the bookie is listed again later (R42, R46 step 6). The bookie
     * then has no way to learn that it ever had the entry (R80).
     */
    void onMetadataChange() {
        acked.removeIf(entryId -> lost.contains(entryId) && !checker.isInEnsemble(id, entryId));
        lost.retainAll(acked);
    }

    /** Sets whether the entries in this bookie's responses are corrupted in transit. */
    void corruptResponses(boolean on) {
        corruptResponses = on;
    }

    boolean corruptResponses() {
        return corruptResponses;
    }

    boolean lostData() {
        return lostData;
    }

    void setDurableRecords(MemoryDurableLog.DurableRecords records) {
        durableRecords = records;
    }

    /** Returns whether {@link #durable} is available, which is the case only for a bookie with an in-memory journal. */
    boolean canInspectDisk() {
        return durableRecords != null;
    }

    boolean durable(long ledgerId, long entryId) {
        return durableRecords != null && durableRecords.holds(ledgerId, entryId);
    }

    /** Records that a recovery add has arrived. */
    void onRecoveryAdd(long ledgerId, long entryId) {
        if (checker.watches(ledgerId)) {
            recovered.add(entryId);
        }
    }

    /** Records the response to an add. */
    void onAddResponse(long ledgerId, long entryId, Status status) {
        if (checker.watches(ledgerId) && status == Status.OK) {
            acked.add(entryId);
            lost.remove(entryId);
        }
    }

    /** Returns whether the bookie has acknowledged this entry. */
    boolean acknowledged(long ledgerId, long entryId) {
        return checker.watches(ledgerId) && acked.contains(entryId);
    }

    /**
     * Returns whether a read can only have come from a recovery that is searching for the last entry. Such a read is
     * required to fence the ledger, so it is checked as a fencing read even if its fence flag is not set (R50).
     */
    boolean isRecoveryRead(String client, long ledgerId, long entryId) {
        return checker.watches(ledgerId) && checker.isRecoveryRead(client, entryId);
    }

    /**
     * Called when the bookie responds to a read. Checks that it does not report an acknowledged entry as absent.
     *
     * @param entryId the entry, or -1 for the last entry
     * @param fencing whether the client relies on the read to fence the ledger
     * @param wasAcknowledged whether the entry had been acknowledged when the request arrived; a later acknowledgement
     *     does not count, because the bookie may already have done the lookup
     */
    void onReadResponse(long ledgerId, long entryId, boolean fencing, boolean wasAcknowledged, Status status) {
        if (!checker.watches(ledgerId)) {
            return;
        }
        boolean absent = status.isDefinitelyAbsent();
        if (absent && wasAcknowledged) {
            checker.failInvariant("I13", "%s reported entry %d as absent although it had acknowledged it", id, entryId);
        }
        if (fencing && (absent || status == Status.OK)) {
            fenced = true;
        }
        if (fencing && absent && entryId >= 0) {
            reportedAbsent.add(entryId);
        }
    }

    /** Records an explicit LAC update from a client. */
    void onExplicitLac(long ledgerId, long lac) {
        if (checker.watches(ledgerId)) {
            checker.checkLac(lac, "the explicit LAC received by " + id);
        }
    }

    boolean watches(long ledgerId) {
        return checker.watches(ledgerId);
    }

    void onStep(ProtocolStep step, String client) {
        checker.onStep(step, id.toString(), client);
    }

    /** Called when an entry becomes visible to reads. Checks that the bookie was allowed to store it. */
    void onEntryStored(long ledgerId, long entryId, long lac) {
        if (!checker.watches(ledgerId)) {
            return;
        }
        checker.checkLac(lac, "an entry stored on " + id);
        boolean first = stored.add(entryId);
        if (lostData && !checker.isInOpenEnsemble(id)) {
            // The bookie lost its fence together with its data. It is no longer in the ensemble of an open ledger, so
            // it may accept the entry (R80).
            return;
        }
        if (reportedAbsent.contains(entryId) && !recovered.contains(entryId)) {
            checker.failInvariant(
                    "I9", "%s stored entry %d after reporting it as absent to a fencing read", id, entryId);
        }
        if (first && fenced && !recovered.contains(entryId)) {
            checker.failInvariant("I8", "%s accepted a normal add of entry %d after confirming its fence", id, entryId);
        }
    }
}
