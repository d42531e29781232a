package io.daybook.ledger.recover;

import io.daybook.base.error.Check;
import io.daybook.ledger.Replication;
import io.daybook.ledger.session.SlotBits;
import io.netty.buffer.ByteBuf;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The read step of a recovery (R48). It reads forward from the highest LAC and tallies the bookies' responses for each
 * entry. Entries are decided in id order; responses for later entries are buffered.
 *
 * <p>If the ledger is not striped, entries up to the highest one that the fence step returned are read in bulk from one
 * bookie, because any valid copy proves that an entry exists. A bulk read never proves absence. An entry that it does
 * not return is read individually from its whole write set, with fencing reads (R13, R50).
 *
 * <p>This object owns the received copies, and hands one copy of each entry to the caller. One instance serves one
 * recovery attempt.
 */
final class RecoveryScan {
    /**
     * The maximum bytes that are being read ahead or written back, estimated from the largest entry seen. One entry
     * always fits.
     */
    private static final long WINDOW_BYTES = 16 << 20;

    /** The initial read-ahead for individual reads. It grows as those reads find entries. */
    private static final int INITIAL_SINGLE_READS = 4;

    /** The size limit of one bulk response. */
    private static final int BULK_READ_BYTES = 256 << 10;

    private final int attempt;
    private final FenceQuorum fences;
    private final Replication replication;
    private final LedgerRecovery.Effects effects;

    // ---- responses, in a ring buffer over the entries from undecided to nextRead
    private final @Nullable ByteBuf[] copies;
    // The lowest entry id without a verdict.
    private long undecided;
    // The lowest entry id that has not been requested.
    private long nextRead;

    @SlotBits
    private final long[] responded;

    @SlotBits
    private final long[] negative;

    // The highest entry id that any bookie returned in the fence step. This field and the following ones control the
    // read-ahead.
    private final long highestKnownEntry;
    // Whether to use bulk reads. Cleared when they turn out to be unavailable.
    private boolean bulk;
    // The slot to try first for the next bulk read.
    private int nextSlot;
    // The size of the largest entry seen, in bytes.
    private int largestEntryBytes;
    // The number of copies that individual reads have returned.
    private long singleReadHits;

    /** Creates a scan that starts at {@code first} and reads at most {@code windowEntries} ahead. */
    RecoveryScan(
            int attempt,
            FenceQuorum fences,
            Replication replication,
            long first,
            int windowEntries,
            LedgerRecovery.Effects effects) {
        this.attempt = attempt;
        this.fences = fences;
        this.replication = replication;
        this.effects = effects;
        this.copies = new ByteBuf[windowEntries];
        this.responded = new long[windowEntries];
        this.negative = new long[windowEntries];
        this.undecided = first;
        this.nextRead = first;
        this.highestKnownEntry = fences.highestEntry();
        this.largestEntryBytes = fences.largestEntryBytes();
        this.bulk = replication.ensemble() == replication.writeQuorum();
    }

    // ---- reads

    /** Sends as many reads as the window allows. {@code finished} is the last entry whose write-back is complete. */
    void readAhead(long finished) {
        while (nextRead - undecided < copies.length) {
            long entry = nextRead;
            long freeEntries = windowEntries() - (entry - finished - 1);
            long bulkCount = Math.min(Math.min(freeEntries, entriesPerBulkRead()), highestKnownEntry - entry + 1);
            if (freeEntries <= 0) {
                return;
            } else if (bulk && bulkCount > 1) {
                for (int i = 0; i < bulkCount; i++) {
                    trackNextEntry();
                }
                readBulk(entry, entry + bulkCount - 1, slotFor(entry), 0);
            } else if (entry <= highestKnownEntry
                    || entry - firstUnknown() < Math.max(INITIAL_SINGLE_READS, 2 * singleReadHits)) {
                trackNextEntry();
                readSingle(entry);
            } else {
                return;
            }
        }
    }

    /** Returns the lowest undecided entry that is not known to exist from the fence step. */
    private long firstUnknown() {
        return Math.max(undecided, highestKnownEntry + 1);
    }

    private long windowEntries() {
        return largestEntryBytes == 0
                ? INITIAL_SINGLE_READS
                : Math.max(1, Math.min(copies.length, WINDOW_BYTES / largestEntryBytes));
    }

    private long entriesPerBulkRead() {
        return largestEntryBytes == 0 ? 1 : BULK_READ_BYTES / largestEntryBytes;
    }

    private void readSingles(long first, long last) {
        for (long entry = first; entry <= last; entry++) {
            readSingle(entry);
        }
    }

    private void readSingle(long entry) {
        for (int i = 0; i < replication.writeQuorum(); i++) {
            int slot = replication.slot(entry, i);
            effects.fencingRead(attempt, fences.bookie(slot), slot, entry);
        }
    }

    private void readBulk(long first, long last, int slot, long tried) {
        int count = (int) (last - first + 1);
        if (!effects.bulkRead(attempt, fences.bookie(slot), slot, first, count, BULK_READ_BYTES, tried)) {
            bulk = false;
            readSingles(first, last);
        }
    }

    /** Returns the next slot, round-robin, whose last entry is {@code entry} or later. */
    private int slotFor(long entry) {
        for (int i = 0; i < replication.ensemble(); i++) {
            int slot = nextSlot++ % replication.ensemble();
            if (fences.lastEntryOf(slot) >= entry) {
                return slot;
            }
        }
        return 0;
    }

    /**
     * Handles a response to {@link LedgerRecovery.Effects#bulkRead}. Takes ownership of the valid copies, which start
     * at {@code first}.
     */
    void onBulkReply(int slot, long first, int count, long tried, List<ByteBuf> delivered) {
        long last = first + count - 1;
        long next = first;
        for (ByteBuf copy : delivered) {
            vote(next++, slot, Evidence.POSITIVE, copy);
        }
        if (next > last) {
            return;
        }
        if (next > first) {
            // Either the response was full or the bookie lacks the next entry. Another read will show which.
            readBulk(next, last, slot, tried);
        } else {
            tryAnotherSlot(first, last, tried | 1L << slot);
        }
    }

    private void tryAnotherSlot(long first, long last, long tried) {
        for (int slot = 0; slot < replication.ensemble(); slot++) {
            if ((tried & 1L << slot) == 0 && fences.lastEntryOf(slot) >= first) {
                readBulk(first, last, slot, tried);
                return;
            }
        }
        readSingles(first, last);
    }

    /**
     * Handles a response to {@link LedgerRecovery.Effects#fencingRead}. Takes ownership of {@code copy}, which is null
     * unless the evidence is POSITIVE.
     */
    void onReply(int slot, long entry, Evidence evidence, @Nullable ByteBuf copy) {
        singleReadHits += copy != null ? 1 : 0;
        vote(entry, slot, evidence, copy);
    }

    // ---- verdicts

    private void trackNextEntry() {
        int at = indexOf(nextRead);
        copies[at] = null;
        responded[at] = 0;
        negative[at] = 0;
        nextRead++;
    }

    private void vote(long entry, int slot, Evidence evidence, @Nullable ByteBuf copy) {
        int at = indexOf(entry);
        if (copy != null) {
            largestEntryBytes = Math.max(largestEntryBytes, copy.readableBytes());
        }
        boolean counts = entry >= undecided && entry < nextRead && (responded[at] & 1L << slot) == 0;
        if (counts) {
            responded[at] |= 1L << slot;
            negative[at] |= evidence == Evidence.NEGATIVE ? 1L << slot : 0;
        }
        if (counts && copies[at] == null) {
            copies[at] = copy;
        } else if (copy != null) {
            copy.release();
        }
    }

    /** Returns the lowest entry id without a verdict. */
    long undecided() {
        return undecided;
    }

    /** Returns whether {@code slot} has yet to respond for entry {@link #undecided()}. */
    boolean awaits(int slot) {
        return replication.holds(slot, undecided) && (responded[indexOf(undecided)] & 1L << slot) == 0;
    }

    /** Returns the current verdict for entry {@link #undecided()}. */
    Verdict verdict() {
        if (undecided == nextRead) {
            return Verdict.OPEN;
        }
        int at = indexOf(undecided);
        boolean allResponded = Long.bitCount(responded[at]) == replication.writeQuorum();
        if (copies[at] != null) {
            return Verdict.PRESENT;
        }
        if (Long.bitCount(negative[at]) >= replication.absenceQuorum()) {
            return allResponded ? Verdict.ABSENT : Verdict.ABSENT_SO_FAR;
        }
        return allResponded ? Verdict.UNDECIDABLE : Verdict.OPEN;
    }

    /**
     * Returns the copy of entry {@link #undecided()}, which must be PRESENT, and advances to the next entry. The caller
     * owns the copy.
     */
    ByteBuf takePresent() {
        int at = indexOf(undecided);
        ByteBuf copy = copies[at];
        Check.state(copy != null, "no copy of entry %s was found", undecided);
        copies[at] = null;
        undecided++;
        return copy;
    }

    /** Summarizes the responses for entry {@link #undecided()}, for messages. */
    String describe() {
        int absent = Long.bitCount(negative[indexOf(undecided)]);
        int all = Long.bitCount(responded[indexOf(undecided)]);
        return "%d of %d bookies lack it, %d gave no definite response"
                .formatted(absent, replication.writeQuorum(), all - absent);
    }

    /** Releases all buffered copies. */
    void discard() {
        for (long entry = undecided; entry < nextRead; entry++) {
            ByteBuf copy = copies[indexOf(entry)];
            copies[indexOf(entry)] = null;
            if (copy != null) {
                copy.release();
            }
        }
        nextRead = undecided;
    }

    private int indexOf(long entry) {
        return (int) (entry % copies.length);
    }

    /** What the responses for an entry prove. */
    enum Verdict {
        /** More responses are needed. */
        OPEN,
        /** A valid copy exists. */
        PRESENT,
        /** The entry was never acknowledged, and every slot has responded or failed. */
        ABSENT,
        /** The entry was never acknowledged, but a slot that has not responded yet may still have a copy (R53). */
        ABSENT_SO_FAR,
        /** Every slot has responded or failed, but neither presence nor absence is proved. */
        UNDECIDABLE
    }
}
