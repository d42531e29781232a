package io.daybook.bookie.repair;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.BookieOrderStore;
import io.daybook.ledger.metadata.RepairLocks;
import io.daybook.ledger.metadata.RepairMarks;
import io.daybook.ledger.metadata.RepairSwitch;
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
 * Works off the marks: several ledgers at once, those with the fewest copies left first (R76). Each bookie has one, and they keep out of each other's way by locks. Belongs to its
 * loop.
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
    private final RepairLocks locks;
    private final BookieOrderStore orders;
    private final RepairSwitch power;
    private final ClientLoop home;
    private final Loop loop;
    private final MarkOrder order;
    private final CopyPace pace;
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
     * Why a ledger is left alone for a while.
     *
     * @param nanos how long, from when it was decided
     * @param version of the record whose writer has its grace, −1 if it is another reason
     */
    private record Pause(long untilNanos, long nanos, int version) {}

    Replicator(RepairAccess access, BookieId bookie, RepairConfig config, Entropy entropy, RepairMetrics metrics) {
        this.home = access.home();
        this.loop = home.loop();
        this.metrics = metrics;
        this.order = new MarkOrder(home, entropy);
        this.marks = new RepairMarks(access.store(), access.store().cluster());
        this.locks = new RepairLocks(access.store(), access.store().cluster(), bookie);
        this.orders = new BookieOrderStore(access.store(), access.store().cluster());
        this.power = new RepairSwitch(access.store(), access.store().cluster());
        this.pace = new CopyPace(config.copyRate(), loop);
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
        pauses.values().removeIf(pause -> pause.version() < 0);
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
        Promise<List<LedgerId>> urgent = power.on(loop)
                .thenCompose(on -> on ? marks.list(loop).thenCompose(this::mostUrgent) : loop.completed(List.of()));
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
        metrics.marked.set(marked.size());
        emptyLooks = marked.isEmpty() ? emptyLooks + 1 : 0;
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
        int overdue = before == null ? -1 : before.version();
        LedgerRepair repair = new LedgerRepair(ledger, marks, locks, orders, home, pace, overdue, (entries, bytes) -> {
            progress = progress.plusCopies(entries, bytes);
            metrics.entries.add(entries);
            metrics.bytes.add(bytes);
        });
        Futures.whenDone(repair.start(), loop, (outcome, never) -> {
            active.remove(ledger);
            if (outcome instanceof RepairOutcome.Written written) {
                pause(ledger, GRACE_NANOS, written.version());
            } else if (outcome instanceof RepairOutcome.Blocked blocked) {
                onBlocked(ledger, before, blocked.why());
            } else if (outcome instanceof RepairOutcome.Unmarked && before == null) {
                pause(ledger, PAUSE_NANOS_MIN, -1);
            } else {
                pauses.remove(ledger);
                if (outcome instanceof RepairOutcome.Unmarked) {
                    tidy(ledger);
                }
                if (outcome instanceof RepairOutcome.Done) {
                    progress = progress.plusLedger();
                    metrics.ledgers.increment();
                    again = true; // there may be more than were looked at
                }
            }
            fill();
        });
    }

    /** Its folder has been empty for a while, so nobody is about to put a mark there. */
    private void tidy(LedgerId ledger) {
        Futures.whenDone(marks.tidy(ledger, loop), loop, (removed, failure) -> {
            if (failure != null) {
                LOG.debug("ledger={} an empty folder among the marks stays: {}", ledger, failure.getMessage());
            }
        });
    }

    private void onBlocked(LedgerId ledger, @Nullable Pause before, String why) {
        metrics.failures.increment();
        long nanos = before == null || before.version() >= 0
                ? PAUSE_NANOS_MIN
                : Math.min(PAUSE_NANOS_MAX, before.nanos() * 2);
        if (nanos == PAUSE_NANOS_MIN && !closed && reasons.isNew(why)) {
            LOG.warn("ledger={} cannot be repaired now: {} ('daybook cluster audit' names all that wait)", ledger, why);
        }
        pause(ledger, nanos, -1);
    }

    private void pause(LedgerId ledger, long nanos, int version) {
        pauses.put(ledger, new Pause(loop.clock().nanos() + nanos, nanos, version));
    }
}
