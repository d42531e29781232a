package io.daybook.ledger.recover;

import io.daybook.base.error.Check;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.Replication;
import io.daybook.ledger.StripedRecovery;
import io.daybook.ledger.digest.EntryHeader;
import io.daybook.ledger.placement.Choice;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.session.DecisionTrace;
import io.daybook.ledger.session.Ensemble;
import io.daybook.ledger.write.AppendWindow;
import io.daybook.ledger.write.BusySlots;
import io.daybook.ledger.write.EnsembleChange;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The write-back step of a recovery (R48, R49). It writes each recovered entry to its whole write set. Bookies that
 * fail are replaced locally; the new fragments reach the metadata only when the ledger is closed (R52). Without
 * replacements, the bookies of a striped ensemble change their slots so that each entry has an ack quorum (R52a).
 *
 * <p>This object owns each entry until an ack quorum has stored it. One instance serves one recovery attempt.
 */
final class WriteBack {
    // A failed bookie is chosen again if there is no other. Without a limit, two bookies that both fail immediately
    // would replace each other in a busy loop.
    private static final int ENSEMBLE_CHANGES_MAX = 32;

    private final int attempt;
    private final LedgerId ledger;
    private final Fragment snapshot;
    private final Replication replication;
    private final LedgerRecovery.Effects effects;
    private final DecisionTrace trace;
    private final Ensemble ensemble;
    private final EnsembleChange change;
    private final BusySlots busy;
    private final AppendWindow<Long> window;
    // The ensembles of the fragments that are not yet in the metadata, by first entry (R52).
    private final TreeMap<Long, List<BookieId>> localFragments = new TreeMap<>();
    private int ensembleChanges;
    // If not empty, these bookies move to the write set of each entry in turn, and only the first pending entry is
    // sent.
    private List<BookieId> targets = List.of();

    /** Creates a write-back whose first entry will be {@code first}. */
    WriteBack(
            int attempt,
            LedgerId ledger,
            Fragment snapshot,
            Replication replication,
            long first,
            LedgerRecovery.Effects effects,
            DecisionTrace trace) {
        this.attempt = attempt;
        this.ledger = ledger;
        this.snapshot = snapshot;
        this.replication = replication;
        this.effects = effects;
        this.trace = trace;
        this.ensemble = new Ensemble(replication, snapshot.bookies());
        this.change = new EnsembleChange(ensemble);
        this.busy = new BusySlots(replication.ensemble());
        this.window = new AppendWindow<>(replication, first, (entry, slots) -> {});
    }

    /** Returns the last entry whose write-back is complete. */
    long finished() {
        return window.first() - 1;
    }

    /** Returns the ledger's cumulative length at an entry that was recently {@linkplain #add added}. */
    long length(long entry) {
        return window.length(entry);
    }

    /**
     * Writes the next entry, with exactly the bytes that were read (X14). The entry goes to the whole write set. That
     * includes the bookie that returned the copy, because its copy may not be on disk yet (X13). Takes ownership of
     * {@code copy}.
     */
    void add(long entry, ByteBuf copy) {
        Check.state(entry == window.next(), "entry %s decided, but %s is next to be written", entry, window.next());
        window.push(copy, EntryHeader.length(copy), entry);
        sendToWriteSet(entry);
    }

    private void sendToWriteSet(long entry) {
        if (isReordering() && entry == window.first()) {
            List<BookieId> members = new ArrayList<>(ensemble.members());
            members.removeAll(targets);
            members.addAll(0, targets);
            Collections.rotate(members, replication.slot(entry, 0));
            startFragment(change.reorder(members), (slot, withdrawn) -> {});
        }
        for (int i = 0; i < replication.writeQuorum(); i++) {
            int slot = replication.slot(entry, i);
            if (!change.failed(slot)) {
                send(slot, entry);
            }
        }
    }

    /**
     * Handles the result of a recovery add.
     *
     * @param requestError why no response arrived, or null if one did
     * @return why the recovery cannot continue, or null if it can
     */
    @Nullable
    LedgerException onReply(
            BookieId bookie, int slot, int generation, long entry, Status status, @Nullable String requestError) {
        if (!ensemble.serves(slot, bookie, generation)) {
            return null;
        }
        if (requestError != null) {
            return fail(slot, requestError);
        }
        if (status == Status.OK) {
            busy.accepted(slot);
            window.acknowledge(entry, slot);
            boolean advances = window.headComplete();
            while (window.headComplete()) {
                window.take();
            }
            return isReordering() && advances ? continueReordering() : null;
        }
        if (Evidence.withoutCopy(status) == Evidence.FATAL) {
            return Evidence.refusal(status, ledger, bookie);
        }
        if (status != Status.BUSY) {
            return fail(slot, "responded with " + status);
        }
        return window.pending(entry) && !change.failed(slot) ? onBusy(slot, entry) : null;
    }

    private @Nullable LedgerException onBusy(int slot, long entry) {
        window.refuse(entry, slot);
        if (busy.backingOff(slot)) {
            return null;
        }
        if (busy.retriesExhausted(slot)) {
            return fail(slot, "stayed too busy");
        }
        effects.startTimer(attempt, LedgerRecovery.TimerKind.BUSY, slot, busy.startBackoff(slot));
        return null;
    }

    void onBackoffOver(int slot) {
        if (change.failed(slot)) {
            return;
        }
        busy.endBackoff(slot);
        for (long entry = window.first(); entry < window.next(); entry++) {
            if (replication.holds(slot, entry) && window.takeRefusal(entry, slot)) {
                send(slot, entry);
            }
        }
    }

    private @Nullable LedgerException fail(int slot, String why) {
        if (!change.fail(slot, why)) {
            return null;
        }
        trace.note("slot %s: %s %s", slot, ensemble.member(slot), why);
        effects.bookieFailed(ensemble.member(slot), why);
        EnsembleChange.Plan plan = change.plan((members, slots) -> effects.pick(replication, members, slots));
        plan = change.orLastResort(plan, (members, slots) -> effects.pickQuarantined(replication, members, slots));
        if (plan.verdict() == EnsembleChange.Verdict.CHANGE && ++ensembleChanges > ENSEMBLE_CHANGES_MAX) {
            return new LedgerException.RecoveryUndecided(
                    "ledger %s cannot be recovered now: bookies were replaced %d times while entries were written back, and then %s failed; try again when more bookies are up"
                            .formatted(ledger, ENSEMBLE_CHANGES_MAX, change.describe()),
                    null);
        }
        Choice replacements = plan.replacements();
        switch (plan.verdict()) {
            case CHANGE -> startFragment(change.install(plan.members()), this::send);
            case DEGRADED -> trace.note("degraded: %s failed, %s", change.describe(), replacements.explained());
            case TOO_FEW -> {
                return chooseTargets(replacements);
            }
        }
        return isReordering() ? chooseTargets(replacements) : null;
    }

    private @Nullable LedgerException chooseTargets(Choice replacements) {
        // A bookie that hangs may not have timed out yet.
        Map<BookieId, Long> silence =
                change.healthy().stream().collect(Collectors.toMap(bookie -> bookie, effects::silentNanos));
        List<BookieId> responsiveFirst = change.healthy().stream()
                .sorted(Comparator.comparing(silence::get))
                .toList();
        List<BookieId> chosen = effects.writeSetAmong(replication, responsiveFirst);
        if (chosen.size() < replication.ackQuorum()) {
            return new LedgerException.RecoveryUndecided(
                    "ledger %s cannot be recovered now: %s failed while entries were written back, and as for replacements, %s; try again when more bookies are up"
                            .formatted(ledger, change.describe(), replacements.explained()),
                    null);
        }
        trace.note("reordering the ensemble to write back to %s", chosen);
        targets = chosen;
        return continueReordering();
    }

    private boolean isReordering() {
        return !targets.isEmpty();
    }

    private @Nullable LedgerException continueReordering() {
        if ((localFragments.size() + window.size()) * ensemble.size() > StripedRecovery.ADDED_SLOTS_MAX) {
            return new LedgerException.RecoveryUndecided(
                    "ledger %s cannot be recovered now: %s failed, and too many entries must be written back without a replacement; try again when more bookies are up"
                            .formatted(ledger, change.describe()),
                    null);
        }
        if (window.size() > 0) {
            sendToWriteSet(window.first());
        }
        return null;
    }

    /** Starts a fragment at the first pending entry, and withdraws the copies of the slots in a bit mask. */
    private void startFragment(long replaced, BiConsumer<Integer, Long> onWithdrawn) {
        long from = window.first();
        Check.state(
                from >= snapshot.firstEntry(), "a fragment at %s would start below %s", from, snapshot.firstEntry());
        localFragments.put(from, ensemble.members());
        if (!isReordering()) {
            trace.note("writing back from entry %s to %s", from, ensemble);
        }
        for (int slot = 0; slot < ensemble.size(); slot++) {
            if ((replaced & 1L << slot) == 0) {
                continue;
            }
            busy.reset(slot);
            for (long entry = from; entry < window.next(); entry++) {
                if (replication.holds(slot, entry)) {
                    window.withdraw(entry, slot);
                    onWithdrawn.accept(slot, entry);
                }
            }
        }
    }

    private void send(int slot, long entry) {
        if (isReordering() && entry != window.first()) {
            return;
        }
        effects.writeBack(attempt, ensemble.member(slot), slot, ensemble.generation(slot), entry, window.body(entry));
    }

    /**
     * Returns {@code committed} followed by the local fragments. A local fragment replaces a committed one that starts
     * at the same entry (R48).
     */
    List<Fragment> merged(List<Fragment> committed) {
        List<Fragment> fragments = new ArrayList<>(committed);
        for (Map.Entry<Long, List<BookieId>> unpublished : localFragments.entrySet()) {
            Fragment fragment = new Fragment(unpublished.getKey(), unpublished.getValue());
            int last = fragments.size() - 1;
            if (fragments.get(last).firstEntry() == fragment.firstEntry()) {
                fragments.set(last, fragment);
            } else {
                fragments.add(fragment);
            }
        }
        return fragments;
    }

    /** Releases the pending entries. */
    void discard() {
        while (window.size() > 0) {
            window.take();
        }
    }
}
