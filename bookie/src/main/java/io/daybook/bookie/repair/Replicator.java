package io.daybook.bookie.repair;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.identity.OperatorCommandStore;
import io.daybook.ledger.metadata.repair.RepairLocks;
import io.daybook.ledger.metadata.repair.RepairMarks;
import io.daybook.ledger.metadata.repair.RepairSettings;
import io.daybook.ledger.session.ClientLoop;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs marked ledgers, several concurrently, and those with the fewest remaining copies first (R76). Every bookie has
 * one; locks keep them from repairing the same ledger. Its queue and backoffs are derived from the marks, so a restart
 * loses no work. Belongs to its loop.
 */
final class Replicator {
    private static final Logger LOG = LoggerFactory.getLogger(Replicator.class);
    private static final int AT_ONCE = 16; // small ledgers cost round trips; what large ones may cost is the copy rate
    /** While there are marks that have to wait, or that others work off. */
    private static final long LOOK_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** While there are none, twice in a row: then their folders are gone, too, and the first one is told of. */
    private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(1);
    /** Then others may be more urgent than those that it has chosen to be next. */
    private static final long CHOSEN_NANOS = TimeUnit.MINUTES.toNanos(1);
    /** What a writer has to replace a bookie that is gone; ours do it in half of that (R72, R46e). */
    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final long PAUSE_NANOS_MIN = TimeUnit.SECONDS.toNanos(10);
    private static final long PAUSE_NANOS_MAX = TimeUnit.MINUTES.toNanos(10);

    private final RepairMarks marks;
    private final LedgerRepair.Context context;
    private final RepairSettings power;
    private final Loop loop;
    private final MarkOrder order;
    private final RepairMetrics metrics;
    private final List<MetaStore.Watch> watches;
    private final Map<LedgerId, Pause> pauses = new TreeMap<>();
    private final Set<LedgerId> active = new TreeSet<>();
    private final Deque<LedgerId> queue = new ArrayDeque<>();
    private final ToldReasons reasons = new ToldReasons();

    private volatile RepairProgress progress = RepairProgress.NONE; // written on the loop
    private Loop.@Nullable Timer timer;
    private int emptyLooks; // since there were marks
    private long chosenNanos; // when the queue was filled
    private boolean looking;
    private boolean again;
    private boolean closed;

    /**
     * Postpones the next attempt for a ledger.
     *
     * @param nanos the length of the backoff
     * @param open the outcome of the last attempt if that waited for the writer, otherwise null
     */
    private record Pause(long untilNanos, long nanos, RepairOutcome.@Nullable Open open) {}

    Replicator(RepairAccess access, BookieId bookie, RepairConfig config, Entropy entropy, RepairMetrics metrics) {
        ClientLoop home = access.home();
        this.loop = home.loop();
        this.metrics = metrics;
        this.order = new MarkOrder(home, entropy);
        this.marks = new RepairMarks(access.store(), access.store().cluster());
        this.power = new RepairSettings(access.store(), access.store().cluster());
        this.context = new LedgerRepair.Context(
                home,
                marks,
                new RepairLocks(access.store(), access.store().cluster(), bookie),
                new OperatorCommandStore(access.store(), access.store().cluster()),
                new CopyPace(config.copyRate(), loop),
                this::onCopied);
        this.watches = List.of(
                marks.watch(this::onMarks, loop),
                power.watch(this::look, loop),
                access.registry().watch(this::onMembership, loop));
        look();
    }

    /** Safe from any thread. */
    RepairProgress progress() {
        return progress;
    }

    /** Begins nothing more; what is under way ends with the connections. */
    void close() {
        closed = true;
        watches.forEach(MetaStore.Watch::close);
        queue.clear();
        if (timer != null) {
            timer.cancel();
        }
    }

    /** The folders of a mark are made before it, so that this look may miss it: then the next one is not to be far. */
    private void onMarks() {
        emptyLooks = 0;
        look();
    }

    /** What was in the way may have gone. */
    private void onMembership() {
        pauses.values().removeIf(pause -> pause.open() == null);
        order.onMembership();
        reasons.forget();
        look();
    }

    // ---- which ledgers

    private void look() {
        if (closed) {
            return;
        }
        if (looking || !queue.isEmpty() || active.size() == AT_ONCE) {
            again = true; // when there is room
            return;
        }
        looking = true;
        again = false;
        Promise<List<LedgerId>> urgent = power.isEnabled(loop)
                .thenCompose(on -> marks.list(loop).thenCompose(marked -> {
                    metrics.marked.set(marked.size());
                    emptyLooks = marked.isEmpty() || !on ? emptyLooks + 1 : 0;
                    return on ? mostUrgent(marked) : loop.completed(List.of());
                }));
        Futures.whenDone(urgent, loop, (ledgers, failure) -> {
            looking = false;
            if (failure != null) {
                LOG.debug("the marks of ledgers to be repaired cannot be read now: {}", failure.getMessage());
            } else if (ledgers != null && !closed) {
                queue.addAll(ledgers);
                chosenNanos = loop.clock().nanos();
            }
            fill();
        });
    }

    private Promise<List<LedgerId>> mostUrgent(List<LedgerId> marked) {
        pauses.keySet().retainAll(new TreeSet<>(marked));
        long now = loop.clock().nanos();
        List<LedgerId> due = marked.stream()
                .filter(ledger -> {
                    Pause pause = pauses.get(ledger);
                    return !active.contains(ledger) && (pause == null || pause.untilNanos() - now <= 0);
                })
                .toList();
        return order.next(due);
    }

    // ---- one after the other

    private void fill() {
        if (!queue.isEmpty() && loop.clock().nanos() - chosenNanos >= CHOSEN_NANOS) {
            queue.clear();
            again = true;
        }
        while (!closed && active.size() < AT_ONCE && !queue.isEmpty()) {
            repair(queue.remove());
        }
        if (!closed && !looking && active.size() < AT_ONCE && queue.isEmpty()) {
            if (again) {
                look();
            } else {
                lookLater();
            }
        }
    }

    private void lookLater() {
        if (timer != null) {
            timer.cancel();
        }
        timer = loop.schedule(emptyLooks > 1 ? IDLE_NANOS : LOOK_NANOS, this::look);
    }

    private void repair(LedgerId ledger) {
        active.add(ledger);
        Pause before = pauses.get(ledger);
        Futures.whenDone(
                LedgerRepair.run(context, ledger, before == null ? null : before.open()), loop, (outcome, never) -> {
                    active.remove(ledger);
                    if (outcome != null) {
                        onOutcome(ledger, before, outcome);
                    }
                    fill();
                });
    }

    private void onCopied(long entries, long bytes) {
        progress = progress.plusCopies(entries, bytes);
        metrics.entries.add(entries);
        metrics.bytes.add(bytes);
    }

    /** After {@link RepairOutcome.Busy} the previous pause stays, so that a writer's grace period does not restart. */
    private void onOutcome(LedgerId ledger, @Nullable Pause before, RepairOutcome outcome) {
        if (outcome instanceof RepairOutcome.Open open) {
            pause(ledger, open.inGracePeriod() || before != null ? GRACE_NANOS : PAUSE_NANOS_MIN, open);
        } else if (outcome instanceof RepairOutcome.Blocked blocked) {
            onBlocked(ledger, before, blocked.why());
        } else if (outcome instanceof RepairOutcome.Unmarked && before == null) {
            pause(ledger, PAUSE_NANOS_MIN, null);
        } else if (outcome instanceof RepairOutcome.Unmarked) {
            pauses.remove(ledger);
            tidy(ledger);
        } else if (outcome instanceof RepairOutcome.Done) {
            pauses.remove(ledger);
            progress = progress.plusLedger();
            metrics.ledgers.increment();
            // There may be more marks than were queued.
            again = true;
        }
    }

    /** Its folder has been empty for a while, so nobody is about to put a mark there. */
    private void tidy(LedgerId ledger) {
        Futures.whenDone(marks.removeEmptyDirectories(ledger, loop), loop, (removed, failure) -> {
            if (failure != null) {
                LOG.debug("ledger={} an empty folder among the marks stays: {}", ledger, failure.getMessage());
            }
        });
    }

    private void onBlocked(LedgerId ledger, @Nullable Pause before, String why) {
        metrics.failures.increment();
        long nanos = before == null || before.open() != null
                ? PAUSE_NANOS_MIN
                : Math.min(PAUSE_NANOS_MAX, before.nanos() * 2);
        // Many obstacles are gone at the second attempt, such as a bookie that was restarting.
        if (nanos == 2 * PAUSE_NANOS_MIN && !closed && reasons.isNew(why)) {
            LOG.warn("ledger={} cannot be repaired now: {} ('daybook cluster audit' names all that wait)", ledger, why);
        }
        pause(ledger, nanos, null);
    }

    private void pause(LedgerId ledger, long nanos, RepairOutcome.@Nullable Open open) {
        pauses.put(ledger, new Pause(loop.clock().nanos() + nanos, nanos, open));
    }
}
