package io.daybook.ledger.recover;

import io.daybook.base.error.BrokenInvariantException;
import io.daybook.base.error.Check;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.CloseReason;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerState;
import io.daybook.ledger.Replication;
import io.daybook.ledger.placement.Choice;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.session.DecisionTrace;
import io.daybook.ledger.session.RecoveryLimits;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of ledger recovery (R48). It marks the ledger IN_RECOVERY, fences the bookies of the last fragment,
 * reads forward from the highest LAC, writes each entry that it finds back to its write set, and closes the ledger. It
 * receives events and requests {@link Effects}, and has no I/O, clock or threads of its own (R95).
 *
 * <p>The phases, in the order of the methods below:
 *
 * <ul>
 *   <li>CLAIMING: IN_RECOVERY is being written to the metadata. Moves to FENCING when this or another recovery has
 *       written it. Repeats if the metadata changed but the ledger is still open.
 *   <li>FENCING: the bookies of the last fragment are being fenced. Moves to READING when enough are fenced, and the
 *       others have responded or their grace period has expired.
 *   <li>READING: entries are read and written back. Moves to FINISHING at the first entry that is definitely absent;
 *       the ledger ends before that entry.
 *   <li>FINISHING: the last write-backs are in flight, or the ledger's length is being read. Moves to CLOSING when both
 *       are done.
 *   <li>CLOSING: the last entry is being written to the metadata. Repeats if a repair changed only an earlier fragment.
 *       Starts a new attempt at FENCING if the last fragment changed.
 *   <li>DONE: reached from any phase, when any client has closed the ledger or this recovery has failed.
 * </ul>
 *
 * <p>This or another recovery may repeat any step, because only the final metadata write decides the result (R54, R55).
 * Responses from an earlier attempt are dropped. Entries are always read from the fragment that was fenced, and
 * replacement bookies are not published until the ledger is closed (R52).
 */
final class LedgerRecovery {
    // The limit on attempts. An attempt is repeated only if another recovery or a repair has changed the last fragment.
    private static final int ATTEMPTS_MAX = 16;

    private final LedgerId ledger;
    private final RecoveryLimits limits;
    private final Effects effects;
    private final DecisionTrace trace;

    private Phase phase = Phase.CLAIMING;
    // The metadata as it was last read or written.
    private @Nullable LedgerMetadata metadata;
    // The version of that metadata.
    private int version;
    // The metadata that is being written.
    private @Nullable LedgerMetadata proposal;

    // The number of the current attempt, counted from 1. This field and the following ones are the state of that
    // attempt.
    private int attempt;
    // Set from FENCING on.
    private @Nullable FenceQuorum fences;
    // Set while READING.
    private @Nullable RecoveryScan scan;
    // Set from READING on.
    private @Nullable WriteBack writeBack;
    // The last entry that needs no write-back.
    private long start;
    // The entry for which the absence grace period was last started.
    private long absenceGraceFor;
    // The ledger's last entry, or -1 if it is empty. Set from FINISHING on.
    private long last;
    // The ledger's total payload bytes, or -1 while unknown. Set from FINISHING on.
    private long length;
    // The number of length reads in flight.
    private int lengthReads;

    LedgerRecovery(LedgerId ledger, RecoveryLimits limits, Effects effects, DecisionTrace trace) {
        this.ledger = ledger;
        this.limits = limits;
        this.effects = effects;
        this.trace = trace;
    }

    // ---- claim

    /** Starts or restarts the recovery from the ledger's current metadata. */
    void onMetadata(LedgerMetadata found, int foundVersion) {
        if (phase == Phase.DONE) {
            return;
        }
        metadata = found;
        version = foundVersion;
        switch (found.state()) {
            case OPEN -> claim(found);
            // Another recovery has claimed the ledger. Either of the two may finish.
            case IN_RECOVERY -> fence(found);
            // The last entry that another client chose is final (R55).
            case CLOSED -> finish(found);
        }
    }

    private void claim(LedgerMetadata found) {
        phase = Phase.CLAIMING;
        trace.note(
                "claiming version %s, last fragment from entry %s on %s",
                version, found.lastFragment().firstEntry(), found.lastFragment().bookies());
        compareAndSet(found.withState(LedgerState.IN_RECOVERY));
    }

    private void compareAndSet(LedgerMetadata next) {
        proposal = next;
        effects.compareAndSet(next, version);
    }

    /** Handles the success of the write requested by {@link Effects#compareAndSet}. */
    void onCommitted(int newVersion) {
        LedgerMetadata committed = proposal;
        if (phase == Phase.DONE || committed == null) {
            return;
        }
        proposal = null;
        metadata = committed;
        version = newVersion;
        if (phase == Phase.CLAIMING) {
            // Use the metadata that this write produced, not the version that was read before it.
            fence(committed);
        } else {
            trace.note("closed at entry %s, %s bytes", committed.lastEntry(), committed.length());
            finish(committed);
        }
    }

    /** Handles a compare-and-set that failed because the stored metadata is {@code found}. */
    void onConflict(LedgerMetadata found, int foundVersion) {
        if (phase == Phase.DONE || proposal == null) {
            return;
        }
        proposal = null;
        if (phase == Phase.CLAIMING || found.closed()) {
            onMetadata(found, foundVersion);
        } else {
            onCloseConflict(found, foundVersion);
        }
    }

    /** Handles a compare-and-set that failed because the ledger was deleted. */
    void onDeleted() {
        fail(new LedgerException.NoSuchLedger("ledger %s was deleted while it was being recovered".formatted(ledger)));
    }

    // ---- fence

    private void fence(LedgerMetadata claimed) {
        discard();
        attempt++;
        phase = Phase.FENCING;
        Fragment snapshot = claimed.lastFragment();
        fences = new FenceQuorum(claimed.replication(), snapshot);
        trace.note("attempt %s: fencing %s, entries from %s", attempt, snapshot.bookies(), snapshot.firstEntry());
        for (int slot = 0; slot < snapshot.bookies().size(); slot++) {
            effects.fence(attempt, snapshot.bookies().get(slot), slot);
        }
    }

    /**
     * Handles a response to {@link Effects#fence}.
     *
     * @param copy the bookie's last entry if it has a valid one; this method takes ownership
     */
    void onFenceReply(int replyAttempt, int slot, Status status, @Nullable ByteBuf copy) {
        try {
            if (phase == Phase.DONE || replyAttempt != attempt || fences().responded(slot)) {
                return;
            }
            Evidence evidence = copy != null ? Evidence.POSITIVE : Evidence.withoutCopy(status);
            if (evidence == Evidence.FATAL) {
                fail(Evidence.refusal(status, ledger, fences().bookie(slot)));
                return;
            }
            boolean covered = fences().covers();
            fences().count(slot, evidence, copy);
            if (phase == Phase.FENCING) {
                // Responses that arrive after the FENCING phase are not acted on, because the first entry to read is
                // already fixed.
                onFenced(covered);
            }
        } finally {
            if (copy != null) {
                copy.release();
            }
        }
    }

    private void onFenced(boolean coveredBefore) {
        if (!fences().allResponded()) {
            if (fences().covers()) {
                startGrace(TimerKind.FENCE, 0, limits.fenceGrace(), coveredBefore, slot -> !fences().responded(slot));
            }
        } else if (fences().covers()) {
            read();
        } else {
            fail(new LedgerException.RecoveryUndecided(
                    "ledger %s cannot be recovered now: too few of %s could be fenced (slots %s); try again when more are up"
                            .formatted(ledger, fences().snapshot().bookies(), fences()),
                    null));
        }
    }

    /**
     * Starts a grace period, which counts from when the last of the {@code awaited} slots stopped responding (R53).
     *
     * @param running whether the period has been started for more slots, in which case it may now end earlier
     */
    private void startGrace(TimerKind kind, long number, Duration grace, boolean running, IntPredicate awaited) {
        long silentNanos = IntStream.range(0, metadata().replication().ensemble())
                .filter(awaited)
                .mapToLong(slot -> effects.silentNanos(fences().bookie(slot)))
                .min()
                .orElse(0);
        if (!running || silentNanos > 0) {
            effects.startTimer(attempt, kind, number, Math.max(0, grace.toNanos() - silentNanos));
        }
    }

    /** Handles the expiry of a timer that was requested by {@link Effects#startTimer}. */
    void onTimer(int replyAttempt, TimerKind kind, long number) {
        if (phase == Phase.DONE || replyAttempt != attempt) {
            return;
        }
        switch (kind) {
            case FENCE -> {
                if (phase == Phase.FENCING) {
                    read();
                }
            }
            case ABSENCE -> {
                if (phase == Phase.READING
                        && number == scan().undecided()
                        && scan().verdict() == RecoveryScan.Verdict.ABSENT_SO_FAR) {
                    end(number - 1);
                }
            }
            case BUSY -> {
                if (writesBack()) {
                    writeBack().onBackoffOver((int) number);
                }
            }
        }
    }

    // ---- read forward and write back

    private void read() {
        phase = Phase.READING;
        Fragment snapshot = fences().snapshot();
        Replication replication = metadata().replication();
        // All entries of earlier fragments are confirmed (I14).
        start = Math.max(fences().highestLac(), snapshot.firstEntry() - 1);
        absenceGraceFor = start;
        trace.note("slots %s, reading forward from entry %s", fences(), start + 1);
        writeBack = new WriteBack(attempt, ledger, snapshot, replication, start + 1, effects, trace);
        scan = new RecoveryScan(attempt, fences(), replication, start + 1, limits.windowEntries(), effects);
        scan.readAhead(start);
    }

    /**
     * Handles a response to {@link Effects#fencingRead}.
     *
     * @param copy the entry if the bookie returned a valid one; this method takes ownership
     */
    void onReadReply(int replyAttempt, int slot, long entry, Status status, @Nullable ByteBuf copy) {
        if (phase != Phase.READING || replyAttempt != attempt) {
            if (copy != null) {
                copy.release();
            }
            return;
        }
        Evidence evidence = copy != null ? Evidence.POSITIVE : Evidence.withoutCopy(status);
        if (evidence == Evidence.FATAL) {
            fail(Evidence.refusal(status, ledger, fences().bookie(slot)));
            return;
        }
        scan().onReply(slot, entry, evidence, copy);
        decide(entry);
    }

    /**
     * Handles a response to {@link Effects#bulkRead}.
     *
     * @param copies valid consecutive entries starting at {@code first}; this method takes ownership
     */
    void onBulkReply(
            int replyAttempt, int slot, long first, int count, long tried, Status status, List<ByteBuf> copies) {
        if (phase != Phase.READING || replyAttempt != attempt) {
            copies.forEach(ByteBuf::release);
            return;
        }
        if (copies.isEmpty() && Evidence.withoutCopy(status) == Evidence.FATAL) {
            fail(Evidence.refusal(status, ledger, fences().bookie(slot)));
            return;
        }
        scan().onBulkReply(slot, first, count, tried, copies);
        decide(first);
    }

    /**
     * Writes back the entries that are known to exist, in order, and acts on the verdict for the next entry. Then reads
     * further ahead.
     *
     * @param respondedFor the entry for which a response has just arrived
     */
    private void decide(long respondedFor) {
        long before = scan().undecided();
        while (scan().verdict() == RecoveryScan.Verdict.PRESENT) {
            writeBack().add(scan().undecided(), scan().takePresent());
        }
        long entry = scan().undecided();
        switch (scan().verdict()) {
            case ABSENT -> end(entry - 1);
            case UNDECIDABLE -> failUndecided(entry);
            case ABSENT_SO_FAR -> {
                boolean running = absenceGraceFor == entry;
                if (!running || respondedFor == entry) {
                    absenceGraceFor = entry;
                    startGrace(TimerKind.ABSENCE, entry, limits.absenceGrace(), running, scan()::awaits);
                }
            }
            // More responses are needed.
            default -> {}
        }
        if (phase == Phase.READING && entry > before) {
            scan().readAhead(writeBack().finished());
        }
    }

    private void failUndecided(long entry) {
        traceRecovered();
        String votes = scan().describe();
        trace.note("entry %s undecided: %s", entry, votes);
        fail(new LedgerException.RecoveryUndecided(
                "ledger %s cannot be recovered now: whether entry %s exists is unknown, %s; try again when more bookies are up"
                        .formatted(ledger, entry, votes),
                null));
    }

    private void traceRecovered() {
        long found = scan().undecided() - 1;
        if (found > start) {
            trace.note(
                    found == start + 1 ? "entry %s is recovered" : "entries %s to %s are recovered", start + 1, found);
        }
    }

    /**
     * Handles the result of {@link Effects#writeBack}.
     *
     * @param generation the value that was passed to {@link Effects#writeBack}
     * @param requestError why no response arrived, or null if one did
     */
    void onWriteBackReply(
            int replyAttempt,
            BookieId bookie,
            int slot,
            int generation,
            long entry,
            Status status,
            @Nullable String requestError) {
        if (!writesBack() || replyAttempt != attempt) {
            return;
        }
        LedgerException refusal = writeBack().onReply(bookie, slot, generation, entry, status, requestError);
        if (refusal != null) {
            fail(refusal);
            return;
        }
        if (phase == Phase.READING) {
            scan().readAhead(writeBack().finished());
        }
        closeIfFinished();
    }

    private boolean writesBack() {
        return phase == Phase.READING || phase == Phase.FINISHING;
    }

    // ---- close

    /**
     * Moves to FINISHING with {@code found} as the last entry. The ledger's length is known if that entry was written
     * back or returned by the fence step; otherwise it is read.
     */
    private void end(long found) {
        traceRecovered();
        trace.note("entry %s is certainly absent (%s), the end is %s", found + 1, scan().describe(), found);
        scan().discard();
        scan = null;
        phase = Phase.FINISHING;
        last = found;
        lengthReads = 0;
        length = found < 0 ? 0 : found > start ? writeBack().length(found) : fences().lengthOf(found);
        if (length < 0) {
            readLength();
        }
        closeIfFinished();
    }

    private void readLength() {
        Replication replication = metadata().replication();
        List<BookieId> bookies = metadata().fragmentOf(last).bookies();
        lengthReads = replication.writeQuorum();
        for (int i = 0; i < replication.writeQuorum(); i++) {
            effects.lengthRead(attempt, bookies.get(replication.slot(last, i)), last);
        }
    }

    /**
     * Handles a response to {@link Effects#lengthRead}. {@code found} is the cumulative length in a valid copy, or -1.
     */
    void onLengthReply(int replyAttempt, long found) {
        if (phase != Phase.FINISHING || replyAttempt != attempt || length >= 0) {
            return;
        }
        lengthReads--;
        length = found;
        if (found >= 0) {
            closeIfFinished();
        } else if (lengthReads == 0) {
            fail(new LedgerException.RecoveryUndecided(
                    "ledger %s cannot be recovered now: no bookie returned its last entry, %s; try again when more bookies are up"
                            .formatted(ledger, last),
                    null));
        }
    }

    private void closeIfFinished() {
        if (phase != Phase.FINISHING) {
            return;
        }
        long finished = writeBack().finished();
        Check.state(finished <= last, "entries up to %s were written back, but the end is %s", finished, last);
        if (length >= 0 && finished == last) {
            phase = Phase.CLOSING;
            close();
        }
    }

    private void close() {
        compareAndSet(metadata()
                .withFragments(writeBack().merged(metadata().fragments()))
                .withClosed(last, length, CloseReason.RECOVERED));
    }

    private void onCloseConflict(LedgerMetadata found, int foundVersion) {
        boolean claimed = found.state() == LedgerState.IN_RECOVERY;
        if (claimed && found.lastFragment().equals(fences().snapshot())) {
            // A repair changed only an earlier fragment.
            metadata = found;
            version = foundVersion;
            close();
        } else if (claimed && attempt < ATTEMPTS_MAX) {
            trace.note("the last fragment became %s: starting over", found.lastFragment());
            onMetadata(found, foundVersion);
        } else {
            fail(new LedgerException.RecoveryUndecided(
                    "recovery of ledger %s stopped: its state became %s with last fragment %s; try again"
                            .formatted(ledger, found.state(), found.lastFragment()),
                    null));
        }
    }

    private void finish(LedgerMetadata closed) {
        phase = Phase.DONE;
        discard();
        effects.recovered(closed, version);
    }

    /** Fails the recovery and leaves the ledger in its current state, from which another recovery can start (R54). */
    void fail(LedgerException why) {
        if (phase == Phase.DONE) {
            return;
        }
        trace.note("stopped: %s", why.getMessage());
        phase = Phase.DONE;
        discard();
        effects.failed(why);
    }

    /** Releases the buffers of the current attempt. */
    private void discard() {
        if (scan != null) {
            scan.discard();
            scan = null;
        }
        if (writeBack != null) {
            writeBack.discard();
            writeBack = null;
        }
    }

    Phase phase() {
        return phase;
    }

    private LedgerMetadata metadata() {
        return required(metadata);
    }

    private FenceQuorum fences() {
        return required(fences);
    }

    private RecoveryScan scan() {
        return required(scan);
    }

    private WriteBack writeBack() {
        return required(writeBack);
    }

    private <T> T required(@Nullable T part) {
        if (part == null) {
            throw new BrokenInvariantException(
                    "ledger %s: phase %s was reached before its state was set up".formatted(ledger, phase));
        }
        return part;
    }

    /** The phases of a recovery; see the class comment for the transitions. */
    enum Phase {
        CLAIMING,
        FENCING,
        READING,
        FINISHING,
        CLOSING,
        DONE
    }

    /** The purpose of a timer. */
    enum TimerKind {
        /** The grace period for slow bookies to respond to the fence. */
        FENCE,
        /** The grace period for slow bookies to return an entry that enough others lack. */
        ABSENCE,
        /** The backoff after a bookie responded BUSY to a write-back. */
        BUSY
    }

    /**
     * The actions that a recovery asks its driver to perform. An implementation must report results as later events,
     * not from inside the call, except for return values.
     */
    interface Effects {

        /** Writes {@code next} if the ledger's metadata is still at {@code version}. */
        void compareAndSet(LedgerMetadata next, int version);

        /** Fences a bookie and reads its last entry. */
        void fence(int attempt, BookieId bookie, int slot);

        /** Fences a bookie and reads {@code entry}. */
        void fencingRead(int attempt, BookieId bookie, int slot, long entry);

        /**
         * Reads up to {@code count} entries from {@code first}, in one response of about {@code bytesMax} bytes. The
         * read also fences if the bookie supports that.
         *
         * @param tried a bit mask of the slots already tried, which is passed back with the response
         * @return false, without sending anything, if bulk reads are unavailable
         */
        boolean bulkRead(int attempt, BookieId bookie, int slot, long first, int count, int bytesMax, long tried);

        /** Reads {@code entry} to learn the ledger's cumulative length. */
        void lengthRead(int attempt, BookieId bookie, long entry);

        /**
         * Sends a recovery add. Borrows {@code body}.
         *
         * @param generation identifies the assignment of {@code bookie} to {@code slot}, so that a late response
         *     from a replaced bookie can be recognized
         */
        void writeBack(int attempt, BookieId bookie, int slot, int generation, long entry, ByteBuf body);

        /** Chooses replacement bookies for {@code slots} of {@code members}, in the order of the slots. */
        Choice pick(Replication replication, List<BookieId> members, List<Integer> slots);

        /** Chooses replacements like {@link #pick}, but accepts quarantined bookies that may have recovered (R46j). */
        default Choice pickQuarantined(Replication replication, List<BookieId> members, List<Integer> slots) {
            return new Choice(List.of(), slots.size(), Map.of());
        }

        /** Chooses up to a write quorum of {@code bookies}, or none if the placement policy forbids that. */
        List<BookieId> writeSetAmong(Replication replication, List<BookieId> bookies);

        /** Returns for how long {@code bookie} has sent nothing although a response was due. */
        default long silentNanos(BookieId bookie) {
            return 0;
        }

        /** Reports that {@code bookie} failed, so that other operations can avoid it. */
        void bookieFailed(BookieId bookie, String why);

        /** Schedules a call of {@link #onTimer} with the same arguments after {@code nanos}. */
        void startTimer(int attempt, TimerKind kind, long number, long nanos);

        /** Reports that the ledger is closed with the given metadata. No effect follows. */
        void recovered(LedgerMetadata metadata, int version);

        /** Reports that the recovery failed. The ledger may or may not be closed. No effect follows. */
        void failed(LedgerException why);
    }
}
