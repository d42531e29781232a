package io.daybook.ledger.write;

import io.daybook.base.error.Check;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.CloseReason;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerState;
import io.daybook.ledger.RepairHint;
import io.daybook.ledger.Replication;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.session.DecisionTrace;
import io.daybook.ledger.session.Ensemble;
import io.netty.buffer.ByteBuf;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The writer of one ledger as a state machine: events in, {@link AppendEffects} out; no I/O, no clock, no threads (R95).
 *
 * <p>It decides what counts as acknowledged (R42, R43), replaces bookies that fail (R46) and seals the ledger (R57). Its states, and which may follow:
 *
 * <ul>
 *   <li>{@link Mode#RUN}: entries are sent, and confirmed in order. To CHANGING when a bookie has failed and others can take its place; to CLOSING when
 *       close was asked for and nothing is pending any more, or when the bookies have changed too often; to DEAD when a bookie was fenced, too few are left, or
 *       the writer is abandoned.
 *   <li>{@link Mode#CHANGING}: entries are sent, none is confirmed (R43). To RUN when the new list is committed, or has to wait; to DEAD when there is another owner.
 *   <li>{@link Mode#CLOSING}: nothing is sent or confirmed. To DEAD when the end is committed, be it ours or another.
 *   <li>{@link Mode#DEAD}: answers only tell which copies are missing (R45).
 * </ul>
 *
 * <p>Whoever drives it calls one event at a time; effects that complete an append may lead to another {@link #append} inside the call.
 * A {@link io.daybook.base.error.BrokenInvariantException} means that the driver must {@link #onBroken end} the handle (R96).
 *
 * @param <T> what the driver wants back when an append has ended
 */
public final class AppendProtocol<T> {
    private final LedgerId ledger;
    private final Replication replication;
    private final int changesMax;
    private final AppendEffects<T> effects;
    private final DecisionTrace trace;
    private final WrittenRecord record;
    private final Ensemble ensemble;
    private final EnsembleChange change;
    private final ChangeRetries retries;
    final AppendWindow<T> window;
    final BusySlots busy;
    private final LagWatch lag;
    private final MissingCopies copies;

    private Mode mode = Mode.RUN;
    private boolean closing; // close was asked for; pending entries may still drain
    private boolean draining = true; // unless close was asked for at once
    private @Nullable WriterFailure sealBecause; // sealing by ourselves, because the ledger has changed too often
    private int changes;
    private long lastAddConfirmed = -1;
    private long length; // payload bytes handed in
    private long confirmedLength; // payload bytes up to lastAddConfirmed
    private long largestConfirmed; // payload bytes
    private @Nullable WriterFailure failure;

    public AppendProtocol(
            LedgerId ledger,
            LedgerMetadata created,
            int version,
            int changesMax,
            long bookieBudgetBytes,
            AppendEffects<T> effects,
            DecisionTrace trace) {
        Check.argument(
                created.state() == LedgerState.OPEN, "ledger %s cannot be written: it is %s", ledger, created.state());
        this.ledger = ledger;
        this.replication = created.replication();
        this.changesMax = changesMax;
        this.effects = effects;
        this.trace = trace;
        this.record = new WrittenRecord(ledger, created, version, effects::compareAndSet, trace);
        this.ensemble = new Ensemble(replication, created.lastFragment().bookies());
        this.change = new EnsembleChange(ensemble);
        this.retries = new ChangeRetries(effects::retryChange);
        this.busy = new BusySlots(replication.ensemble());
        this.lag = new LagWatch(replication, bookieBudgetBytes);
        this.copies = new MissingCopies(ensemble, record::committed);
        this.window = new AppendWindow<>(replication, 0, copies);
    }

    /** Whether {@link #append} may be called; once false, false for good. */
    public boolean accepts() {
        return failure == null && !closing && sealBecause == null;
    }

    public Mode mode() {
        return mode;
    }

    LedgerMetadata metadata() {
        return record.committed();
    }

    Ensemble ensemble() {
        return ensemble;
    }

    /** Whether {@code slot} has failed and waits for another bookie. */
    boolean failed(int slot) {
        return change.failed(slot);
    }

    public long nextEntry() {
        return window.next();
    }

    public long lastAddConfirmed() {
        return lastAddConfirmed;
    }

    /** Payload bytes of all entries handed in. */
    public long length() {
        return length;
    }

    /** Whether each entry handed in was acknowledged. */
    boolean idle() {
        return lastAddConfirmed == window.next() - 1;
    }

    int pendingEntries() {
        return window.size();
    }

    long pendingBytes() {
        return window.bytes();
    }

    /** Confirmed entries that lack a copy, as far as that is certain (R45). */
    List<RepairHint> repairHints() {
        return copies.hints();
    }

    /** Whether a bookie that works again lacks confirmed entries of the last fragment. */
    boolean lastFragmentIsRepairable() {
        return copies.hints().stream()
                .anyMatch(hint ->
                        hint.fragment() == record.committed().lastFragment().firstEntry()
                                && !change.failed(hint.slot()));
    }

    /** Whether a bookie is failed, or an add to one that has failed is still in flight. */
    boolean mayMissMoreCopies() {
        return change.anyFailed() || !copies.settled();
    }

    /** Whether {@link #repairHints()} will not change any more: the writer has ended, and so has each of its adds. */
    boolean copiesSettled() {
        return mode == Mode.DEAD && copies.settled();
    }

    /** Counts copies of confirmed entries whose adds have not ended as missing. */
    void giveUpCopies() {
        copies.giveUp();
    }

    /** Why the writer ended otherwise than by close or abandon; null as long as it has not. */
    @Nullable
    WriterFailure failure() {
        return failure;
    }

    // ---- events

    /**
     * Sends entry {@link #nextEntry()}; only while {@link #accepts()}. Takes {@code body} over: the packaged entry, made with {@link
     * #lastAddConfirmed()} and {@link #length()} plus {@code payloadBytes}.
     */
    public void append(ByteBuf body, int payloadBytes, T waiter) {
        Check.state(accepts(), "ledger %s takes no more entries", ledger);
        long entry = window.next();
        length += payloadBytes;
        window.push(body, length, waiter);
        for (int i = 0; i < replication.writeQuorum(); i++) {
            int slot = replication.slot(entry, i);
            if (!change.failed(slot)) { // a failed one gets it after its replacement, or a repair hint
                send(slot, entry);
            }
        }
        if (lag.due(body.readableBytes())) {
            replaceLaggard();
        }
    }

    /**
     * Adds of {@code entries}, from index {@code from} to before {@code to}, were answered with {@code status}, or failed without an answer because of {@code
     * unanswered}.
     */
    public void onAddReplies(
            BookieId bookie,
            int slot,
            int tenure,
            long[] entries,
            int from,
            int to,
            Status status,
            @Nullable String unanswered) {
        boolean stored = unanswered == null && status == Status.OK;
        if (stored && mode != Mode.DEAD && ensemble.serves(slot, bookie, tenure)) {
            busy.accepted(slot);
            for (int i = from; i < to; i++) {
                window.acknowledge(entries[i], slot);
            }
            advance(); // not before all are counted, since an effect may come between
            return;
        }
        for (int i = from; i < to; i++) {
            if (mode == Mode.DEAD || ensemble.tenure(slot) != tenure) {
                copies.ended(slot, tenure, entries[i], stored); // counts in the fragment that is sealed only (R42)
            } else {
                window.ended(entries[i], slot);
            }
            if (mode != Mode.DEAD && !stored && ensemble.member(slot).equals(bookie)) {
                onRefused(bookie, slot, tenure, entries[i], status, unanswered);
            }
        }
    }

    private void onRefused(
            BookieId bookie, int slot, int tenure, long entry, Status status, @Nullable String unanswered) {
        if (unanswered == null && WriterFailure.isFatal(status)) {
            if (mode != Mode.CLOSING) { // then the metadata decides, all entries are settled
                trace.note("%s answered %s for entry %s: stopped at entry %s", bookie, status, entry, lastAddConfirmed);
                die(WriterFailure.refused(ledger, status, bookie, entry));
            }
        } else if (ensemble.tenure(slot) == tenure) {
            if (unanswered == null && status == Status.BUSY) {
                onBusy(slot, entry);
            } else {
                onSlotFailed(slot, unanswered != null ? unanswered : "answered " + status);
            }
        }
    }

    /** The pause asked for by {@link AppendEffects#retrySlot} is over. */
    void onSlotRetry(int slot, int tenure) {
        if (mode == Mode.DEAD || ensemble.tenure(slot) != tenure || change.failed(slot)) {
            return;
        }
        busy.pauseOver(slot);
        for (long entry = window.first(); entry < window.next(); entry++) {
            if (replication.holds(slot, entry) && window.takeRefusal(entry, slot)) {
                send(slot, entry);
            }
        }
    }

    /** The pause asked for by {@link AppendEffects#retryChange} is over. */
    public void onChangeRetry() {
        retries.over();
        maybeChange();
    }

    /** Bookies that have failed may be there again: those that are get their slots back, and what is pending (R46f). */
    public void onBookiesBack() {
        long back = mode == Mode.RUN ? change.back(effects::isBack) : 0;
        if (back != 0) {
            trace.note("there again: %s", change.explained(back));
            window.settle(back);
            change.restore(back);
            busy.resetAll(back);
            window.withdrawAll(back, this::send);
        }
    }

    /**
     * {@code bookie} has been unregistered for a long time. While nothing is in flight that counts as a failure (R46e),
     * unless the failure would end the writer: the bookie may be back before the next append.
     */
    void onMemberGone(BookieId bookie) {
        int slot = ensemble.members().indexOf(bookie);
        if (slot >= 0
                && idle()
                && mode != Mode.DEAD
                && (ensemble.keepsAckQuorum(change.failed() | 1L << slot) || canReplace(slot))) {
            onSlotFailed(slot, "is not registered any more");
        }
    }

    /** {@code bookie} would refuse the next add. Replaces it now if another bookie is available (R46g). */
    void onMemberRefusing(BookieId bookie, String why) {
        int slot = ensemble.members().indexOf(bookie);
        if (slot >= 0 && mode == Mode.RUN && accepts() && canReplace(slot) && change.fail(slot, why)) {
            trace.note("slot %s: %s %s", slot, bookie, why);
            maybeChange();
        }
    }

    /** Starts a new fragment on the same bookies, so that repair may copy the entries confirmed so far (R46g, R70). */
    void sealFragment() {
        if (mode == Mode.RUN && accepts() && changes < changesMax && !lastFragmentEmpty()) {
            mode = Mode.CHANGING;
            propose(List.copyOf(ensemble.members()));
        }
    }

    /** Whether no entry of the last fragment has been confirmed. */
    boolean lastFragmentEmpty() {
        return lastAddConfirmed < record.lastFragmentFrom();
    }

    private boolean canReplace(int slot) {
        return effects.pick(ensemble.members(), List.of(slot)).complete();
    }

    /** The conditional write asked for by {@link AppendEffects#compareAndSet} happened; {@code newVersion} is its version. */
    public void onCommitted(int newVersion) {
        if (!record.writing() || mode == Mode.DEAD) {
            return;
        }
        record.applied(newVersion);
        LedgerMetadata committed = record.committed();
        if (committed.closed()) {
            trace.note("closed at entry %s, %s bytes", committed.lastEntry(), committed.length());
            sealed();
        } else {
            changed();
        }
    }

    /** The conditional write did not happen: the ledger's record is {@code found}. Also tells of a write of ours whose reply was lost. */
    public void onConflict(LedgerMetadata found, int foundVersion) {
        if (!record.writing() || mode == Mode.DEAD) {
            return;
        }
        switch (record.conflict(found, foundVersion)) {
            case ATTEMPTED_AGAIN -> {} // its outcome is told as well
            case APPLIED_EARLIER -> changed();
            case SEALED -> adopt(found);
            case IN_RECOVERY -> stopForRecovery();
            case FOREIGN -> die(WriterFailure.foreignFragment(ledger, found.lastFragment()));
        }
    }

    /** The conditional write did not happen: the ledger's record is gone. */
    void onDeleted() {
        if (record.writing()) {
            trace.note("the ledger was deleted");
            copies.forget();
            die(WriterFailure.deleted(ledger));
        }
    }

    /** The metadata store cannot be reached, and nothing was written. A change of bookies can wait: it goes on with those that are left (R46c). */
    void onMetadataAway(String why, @Nullable Throwable cause) {
        if (mode == Mode.CHANGING) {
            trace.note("the change has to wait: %s", why);
            record.stop();
            mode = Mode.RUN;
            retries.ask();
            advance();
        } else {
            onMetadataRefused(why, cause);
        }
    }

    /** The metadata store refused for good to write; {@code why} is a sentence. */
    void onMetadataRefused(String why, @Nullable Throwable cause) {
        if (record.writing()) {
            die(WriterFailure.metadataRefused(ledger, why, cause));
        }
    }

    /** Seals the ledger once nothing is pending any more; nothing can be appended from now on. */
    public void close() {
        if (accepts()) {
            closing = true;
            maybeSeal();
        }
    }

    /** Seals the ledger at {@link #lastAddConfirmed()} without waiting: what is pending fails. */
    void closeNow() {
        if (failure == null && sealBecause == null) {
            closing = true;
            draining = false;
            maybeSeal();
        }
    }

    /** Ends without sealing: what is pending may or may not survive. */
    void abandon(WriterFailure why) {
        if (mode != Mode.DEAD) {
            trace.note("abandoned at entry %s", lastAddConfirmed);
            die(why);
        }
    }

    /** As above, since somebody wants it so. */
    void abandon(String why) {
        abandon(WriterFailure.abandoned(why));
    }

    /** Payload bytes of a pending entry. */
    int payloadBytes(long entry) {
        long before = entry == window.first() ? confirmedLength : window.length(entry - 1);
        return (int) (window.length(entry) - before);
    }

    /** Whether {@code entry} is pending, takes at least {@code bytesMin} bytes, and has a larger payload than any that was confirmed. */
    boolean outgrows(long entry, int bytesMin) {
        return window.pending(entry)
                && window.body(entry).readableBytes() >= bytesMin
                && payloadBytes(entry) > largestConfirmed;
    }

    /** Repeats an add that failed and of which {@link #onAddReplies} was not told: it is told of this one instead. Returns false if the entry is not pending. */
    boolean sendAgain(BookieId bookie, int slot, int tenure, long entry) {
        if (!window.pending(entry)) {
            return false;
        }
        effects.send(bookie, slot, tenure, entry, window.body(entry));
        return true;
    }

    /** An invariant does not hold: ends the handle (R96). */
    void onBroken(RuntimeException broken) {
        if (mode != Mode.DEAD) {
            trace.note("broken: %s", broken.getMessage());
            die(WriterFailure.broken(ledger, broken));
        }
    }

    // ---- acknowledgements

    /** Confirms what is complete, from the lowest pending entry on: no gap is jumped, and only in {@link Mode#RUN} (R43). */
    private void advance() {
        while (mode == Mode.RUN && window.headComplete()) {
            confirmHead(); // its effect may change anything
        }
        maybeSeal();
    }

    private void confirmHead() {
        long entry = window.first();
        Check.state(entry == lastAddConfirmed + 1, "entry %s would follow %s", entry, lastAddConfirmed);
        Check.state(
                entry >= record.lastFragmentFrom(),
                "entry %s is in a sealed fragment, the last one starts at %s",
                entry,
                record.lastFragmentFrom());
        lastAddConfirmed = entry;
        largestConfirmed = Math.max(largestConfirmed, window.length(entry) - confirmedLength);
        confirmedLength = window.length(entry);
        effects.acknowledged(window.take(), entry);
    }

    private void onBusy(int slot, long entry) {
        if (!window.pending(entry) || change.failed(slot)) {
            return;
        }
        window.refuse(entry, slot);
        if (busy.pausing(slot)) {
            return; // one pause serves all entries the slot refused
        }
        if (busy.outOfPatience(slot)) {
            onSlotFailed(slot, "stayed too busy");
        } else {
            effects.retrySlot(slot, ensemble.tenure(slot), busy.pauseNanos(slot));
        }
    }

    private void onSlotFailed(int slot, String why) {
        if (change.fail(slot, why)) {
            trace.note("slot %s: %s %s", slot, ensemble.member(slot), why);
            effects.suspected(ensemble.member(slot), why);
            maybeChange();
        }
    }

    /** Treats a bookie that is too far behind as failed, unless some write set cannot do without it. */
    private void replaceLaggard() {
        int slot = lag.laggard(ensemble, change.failed(), effects::outstandingBytes, effects::ownOutstandingBytes);
        if (slot >= 0 && ensemble.keepsAckQuorum(change.failed() | 1L << slot)) {
            onSlotFailed(slot, "is too far behind");
        }
    }

    // ---- ensemble change (R46)

    private void maybeChange() {
        if (mode != Mode.RUN || record.writing() || !change.anyFailed()) {
            return;
        }
        if (changes >= changesMax) {
            sealForTooManyChanges();
            return;
        }
        EnsembleChange.Plan plan = change.plan(effects::pick);
        String replacements = plan.replacements().explained();
        switch (plan.verdict()) {
            case TOO_FEW -> {
                trace.note("too few bookies: %s failed, %s", change.explained(), replacements);
                die(WriterFailure.tooFew(ledger, lastAddConfirmed, change.explained(), replacements));
            }
            case DEGRADED -> {
                if (retries.ask()) {
                    trace.note("degraded: %s failed, %s", change.explained(), replacements);
                }
            }
            case CHANGE -> {
                mode = Mode.CHANGING; // the last confirmed id stands still until the new list is committed (R43)
                propose(plan.members());
            }
        }
    }

    private void propose(List<BookieId> members) {
        long from = lastAddConfirmed + 1;
        Check.state(
                from >= record.committed().lastFragment().firstEntry(),
                "a fragment at %s would start below the last one, at %s",
                from,
                record.committed().lastFragment().firstEntry());
        trace.note("change from entry %s: %s to %s", from, ensemble.members(), members);
        // used when that is certain (R46a)
        attempt(record.committed().withLastFragment(new Fragment(from, members)));
    }

    /** Writes {@code next}, if the record as it is known permits that (R8, R9). */
    private void attempt(LedgerMetadata next) {
        if (!record.attempt(next)) {
            stopForRecovery();
        }
    }

    private void stopForRecovery() {
        trace.note("a newer owner recovers the ledger: stopped at entry %s (R9)", lastAddConfirmed);
        die(WriterFailure.recovered(ledger));
    }

    /** The list of the last fragment is committed: uses it and goes on. */
    private void changed() {
        install(record.committed().lastFragment());
        effects.changed(record.committed());
        advance();
        maybeChange();
    }

    private void install(Fragment committed) {
        Check.state(
                committed.firstEntry() == lastAddConfirmed + 1,
                "the last confirmed id moved from %s to %s during a change",
                committed.firstEntry() - 1,
                lastAddConfirmed);
        changes++;
        retries.reset();
        long replaced = ensemble.differing(committed.bookies());
        window.settle(replaced);
        change.install(committed.bookies());
        trace.note("committed %s from entry %s", ensemble, committed.firstEntry());
        mode = Mode.RUN;
        busy.resetAll(replaced);
        window.withdrawAll(replaced, this::send); // what these slots had said does not count any more (R46 step 6)
    }

    // ---- the end

    private void sealForTooManyChanges() {
        trace.note("changed bookies %s times: ends at entry %s (R46d)", changes, lastAddConfirmed);
        sealBecause = WriterFailure.tooManyChanges(ledger, lastAddConfirmed, changes);
        seal();
    }

    private void maybeSeal() {
        if (closing && mode == Mode.RUN && !record.writing() && (window.size() == 0 || !draining)) {
            seal();
        }
    }

    private void seal() {
        mode = Mode.CLOSING; // the last confirmed id stands still
        attempt(record.committed().withClosed(lastAddConfirmed, confirmedLength, CloseReason.CLEAN));
    }

    private void adopt(LedgerMetadata found) {
        Check.state(
                found.lastEntry() >= lastAddConfirmed,
                "the ledger was sealed at entry %s although %s was acknowledged",
                found.lastEntry(),
                lastAddConfirmed);
        boolean same = found.lastEntry() == lastAddConfirmed && found.length() == confirmedLength;
        trace.note("found closed at entry %s, %s bytes", found.lastEntry(), found.length());
        if (mode == Mode.CLOSING && same) {
            sealed();
            return;
        }
        die(WriterFailure.sealedByOther(ledger, found.lastEntry(), lastAddConfirmed));
    }

    private void sealed() {
        WriterFailure because = sealBecause;
        if (because != null) {
            die(because);
            return;
        }
        mode = Mode.DEAD;
        window.settle(~0L);
        if (window.size() > 0) {
            failPending(WriterFailure.closedAtOnce(ledger, record.committed().lastEntry()));
        }
        effects.closed(record.committed());
    }

    private void die(WriterFailure because) {
        mode = Mode.DEAD;
        failure = because;
        record.stop();
        window.settle(~0L);
        failPending(because);
        effects.ended(because);
    }

    private void failPending(WriterFailure because) {
        while (window.size() > 0) {
            LedgerException why = because.with(record.outcome(window.first()));
            effects.failed(window.take(), why);
        }
    }

    private void send(int slot, long entry) {
        window.sent(entry, slot);
        effects.send(ensemble.member(slot), slot, ensemble.tenure(slot), entry, window.body(entry));
    }

    /** Where a writer is in its life. */
    public enum Mode {
        RUN,
        /** A new list of bookies is being committed; the last confirmed id stands still. */
        CHANGING,
        /** The end is being committed. */
        CLOSING,
        /** Over; every event is ignored. */
        DEAD
    }
}
