package io.daybook.ledger.recover;

import io.daybook.base.error.Check;
import io.daybook.ledger.Replication;
import io.daybook.ledger.session.SlotBits;
import io.netty.buffer.ByteBuf;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads entries on from the highest confirmed one, and counts what bookies say of each: the read step of a recovery (R48). Verdicts fall in id
 * order; what is known of later entries waits.
 *
 * <p>Where each bookie has each entry, they come in bulk from one bookie as far as a bookie has shown entries at the fence: a copy proves
 * that its entry exists, whoever has it. An absence is never concluded from that; an entry that does not come in bulk is asked for one by
 * one, with fencing reads, of its whole write set (R13, R50).
 *
 * <p><b>Buffers.</b> Owns the copies that came; hands one over with its entry, releases the others. Belongs to one attempt.
 */
final class RecoveryScan {
    /** Bytes of entries read ahead and being written back, judged by the largest one seen; one entry always fits. */
    private static final long WINDOW_BYTES = 16 << 20;

    /** Entries asked for one by one ahead of any that was found that way. */
    private static final int SINGLES_AT_FIRST = 4;

    /** Bytes of one bulk answer. */
    private static final int PIECE_BYTES = 256 << 10;

    private final int attempt;
    private final FenceQuorum fences;
    private final Replication replication;
    private final LedgerRecovery.Effects effects;

    // ---- votes, in a ring over the entries from undecided to nextRead
    private final @Nullable ByteBuf[] copies;
    private long undecided; // lowest entry without verdict
    private long nextRead; // lowest entry not asked for

    @SlotBits
    private final long[] answered;

    @SlotBits
    private final long[] negative;

    // ---- how much to ask for
    private final long lastShown; // up to here some bookie has entries
    private boolean bulk; // until a bookie cannot
    private int nextSlot; // to read the next piece from
    private int largest; // bytes
    private long single; // entries found one by one

    /** Reads from {@code first} on, at most {@code windowEntries} ahead. */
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
        this.answered = new long[windowEntries];
        this.negative = new long[windowEntries];
        this.undecided = first;
        this.nextRead = first;
        this.lastShown = fences.lastShown();
        this.largest = fences.largest();
        this.bulk = replication.ensemble() == replication.writeQuorum();
    }

    // ---- reads

    /** Asks for as much more as fits; {@code finished} is the last entry that is written back. */
    void readAhead(long finished) {
        while (nextRead - undecided < copies.length) {
            long entry = nextRead;
            long room = windowEntries() - (entry - finished - 1);
            long piece = Math.min(Math.min(room, pieceEntries()), lastShown - entry + 1);
            if (room <= 0) {
                return;
            } else if (bulk && piece > 1) {
                for (int i = 0; i < piece; i++) {
                    open();
                }
                readPiece(entry, entry + piece - 1, slotFor(entry), 0);
            } else if (entry <= lastShown || entry - edge() < Math.max(SINGLES_AT_FIRST, 2 * single)) {
                open();
                readSingle(entry);
            } else {
                return;
            }
        }
    }

    /** The lowest entry of which nothing is known. */
    private long edge() {
        return Math.max(undecided, lastShown + 1);
    }

    private long windowEntries() {
        return largest == 0 ? SINGLES_AT_FIRST : Math.max(1, Math.min(copies.length, WINDOW_BYTES / largest));
    }

    private long pieceEntries() {
        return largest == 0 ? 1 : PIECE_BYTES / largest;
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

    private void readPiece(long first, long last, int slot, long tried) {
        int count = (int) (last - first + 1);
        if (!effects.bulkRead(attempt, fences.bookie(slot), slot, first, count, PIECE_BYTES, tried)) {
            bulk = false;
            readSingles(first, last);
        }
    }

    /** The next slot, in turn, that has shown {@code entry} or a later one. */
    private int slotFor(long entry) {
        for (int i = 0; i < replication.ensemble(); i++) {
            int slot = nextSlot++ % replication.ensemble();
            if (fences.shown(slot) >= entry) {
                return slot;
            }
        }
        return 0;
    }

    /** Answer to {@link LedgerRecovery.Effects#bulkRead}: the valid copies from {@code first} on, which are taken over. */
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
            readPiece(next, last, slot, tried); // the answer was full, or there is a hole: the next one tells
        } else {
            askAnother(first, last, tried | 1L << slot);
        }
    }

    private void askAnother(long first, long last, long tried) {
        for (int slot = 0; slot < replication.ensemble(); slot++) {
            if ((tried & 1L << slot) == 0 && fences.shown(slot) >= first) {
                readPiece(first, last, slot, tried);
                return;
            }
        }
        readSingles(first, last);
    }

    /** Answer to {@link LedgerRecovery.Effects#fencingRead}. Takes {@code copy} over; it is present with POSITIVE only. */
    void onReply(int slot, long entry, Evidence evidence, @Nullable ByteBuf copy) {
        single += copy != null ? 1 : 0;
        vote(entry, slot, evidence, copy);
    }

    // ---- votes

    private void open() {
        int at = place(nextRead);
        copies[at] = null;
        answered[at] = 0;
        negative[at] = 0;
        nextRead++;
    }

    private void vote(long entry, int slot, Evidence evidence, @Nullable ByteBuf copy) {
        int at = place(entry);
        if (copy != null) {
            largest = Math.max(largest, copy.readableBytes());
        }
        boolean counts = entry >= undecided && entry < nextRead && (answered[at] & 1L << slot) == 0;
        if (counts) {
            answered[at] |= 1L << slot;
            negative[at] |= evidence == Evidence.NEGATIVE ? 1L << slot : 0;
        }
        if (counts && copies[at] == null) {
            copies[at] = copy;
        } else if (copy != null) {
            copy.release();
        }
    }

    /** The lowest entry without verdict. */
    long undecided() {
        return undecided;
    }

    /** What is known of {@link #undecided()}. */
    Verdict verdict() {
        if (undecided == nextRead) {
            return Verdict.OPEN;
        }
        int at = place(undecided);
        boolean allIn = Long.bitCount(answered[at]) == replication.writeQuorum();
        if (copies[at] != null) {
            return Verdict.PRESENT;
        }
        if (Long.bitCount(negative[at]) >= replication.absenceQuorum()) {
            return allIn ? Verdict.ABSENT : Verdict.ABSENT_SO_FAR;
        }
        return allIn ? Verdict.UNDECIDABLE : Verdict.OPEN;
    }

    /** Takes the copy of {@link #undecided()}, which is present, and moves on; the copy is the caller's. */
    ByteBuf takePresent() {
        int at = place(undecided);
        ByteBuf copy = copies[at];
        Check.state(copy != null, "no copy of entry %s was found", undecided);
        copies[at] = null;
        undecided++;
        return copy;
    }

    /** Votes on {@link #undecided()} for messages: {@code 1 of 3 bookies said no, 2 gave no certain answer}. */
    String explained() {
        int no = Long.bitCount(negative[place(undecided)]);
        int all = Long.bitCount(answered[place(undecided)]);
        return "%d of %d bookies said no, %d gave no certain answer".formatted(no, replication.writeQuorum(), all - no);
    }

    /** Releases the copies. */
    void discard() {
        for (long entry = undecided; entry < nextRead; entry++) {
            ByteBuf copy = copies[place(entry)];
            copies[place(entry)] = null;
            if (copy != null) {
                copy.release();
            }
        }
        nextRead = undecided;
    }

    private int place(long entry) {
        return (int) (entry % copies.length);
    }

    /** What the votes on an entry come to. */
    enum Verdict {
        /** More answers are needed. */
        OPEN,
        /** A valid copy exists. */
        PRESENT,
        /** Certainly never acknowledged; every slot has answered or failed. */
        ABSENT,
        /** Certainly never acknowledged, but a slot that has not answered yet may still have a copy (R53). */
        ABSENT_SO_FAR,
        /** All have answered or failed, and nothing is certain. */
        UNDECIDABLE
    }
}
