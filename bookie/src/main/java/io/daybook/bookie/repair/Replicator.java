package io.daybook.bookie.repair;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.identity.OperatorCommandStore;
import io.daybook.ledger.metadata.repair.RepairLocks;
import io.daybook.ledger.metadata.repair.RepairMarks;
import io.daybook.ledger.metadata.repair.RepairSettings;
import io.daybook.ledger.session.ClientLoop;
import java.time.Duration;
import java.util.LinkedHashMap;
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
 * Re-replicates the ledgers that are marked as under-replicated, starting with those that have the fewest remaining
 * copies (R76). Every bookie runs one replicator. A lock per ledger keeps two bookies from repairing the same ledger.
 *
 * <p>Each poll lists the marks, chooses a batch of ledgers, and starts their repairs, up to {@link #MAX_REPAIRS} at a
 * time. The next poll can start as soon as the whole batch has been started and another repair could run, so a large
 * ledger does not hold up the others. All state is derived from the marks, so a restart loses no work.
 *
 * <p>Thread safety: confined to its loop, except for {@link #progress}.
 */
final class Replicator {
    private static final Logger LOG = LoggerFactory.getLogger(Replicator.class);

    /**
     * The maximum number of concurrent repairs. Concurrency hides the round trips for small ledgers.
     * {@link CopyThrottle} limits the load from large ledgers.
     */
    private static final int MAX_REPAIRS = 16;

    /** The poll interval while marks exist. Their ledgers may be in backoff, or locked by other bookies. */
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(10);

    /** The poll interval while a watch is certain to report new work. */
    private static final Duration IDLE_POLL_INTERVAL = Duration.ofMinutes(1);

    /** After this time the rest of a batch is dropped, because other ledgers may have become more urgent. */
    private static final Duration BATCH_TIMEOUT = Duration.ofMinutes(1);

    /**
     * The time that a writer gets to replace a lost bookie. Daybook's writers need only half of this time (R72, R46e).
     */
    private static final long WRITER_GRACE_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final long MIN_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long MAX_BACKOFF_NANOS = TimeUnit.MINUTES.toNanos(10);

    /** The maximum number of blocked ledgers whose marks one poll reads, so that a large backlog adds little load. */
    private static final int MAX_MARK_CHECKS = 16;

    private final MetaStore store;
    private final RepairMarks marks;
    private final LedgerRepair.Context context;
    private final RepairSettings settings;
    private final Loop loop;
    private final MarkOrder order;
    private final RepairMetrics metrics;
    private final PeriodicTask polls;
    private final List<MetaStore.Watch> watches;
    private final Map<LedgerId, NextAttempt> nextAttempts = new TreeMap<>();
    // The mark versions on which repairs are blocked. The least recently checked one is first.
    private final Map<LedgerId, Integer> blockedMarks = new LinkedHashMap<>();
    private final Set<LedgerId> active = new TreeSet<>();
    private final LoggedReasons loggedReasons = new LoggedReasons();
    private volatile RepairProgress progress = RepairProgress.NONE;

    /** A promise that is completed while fewer than {@link #MAX_REPAIRS} repairs are running, and pending otherwise. */
    private Promise<Void> capacity;

    /** Whether the last poll found repair switched off, or found neither a mark nor a parent node of one. */
    private boolean idle;

    /** The {@link MetaStore#generation} in which the directories for repair are known to exist. A new store has 0. */
    private long preparedGeneration;

    /**
     * The earliest time for the next attempt to repair a ledger.
     *
     * @param backoffNanos the time between the last attempt and {@code dueNanos}
     * @param open the outcome of the last attempt if it waited for the ledger's writer, otherwise null
     */
    private record NextAttempt(long dueNanos, long backoffNanos, RepairOutcome.@Nullable Open open) {}

    Replicator(RepairAccess access, BookieId bookie, RepairConfig config, Entropy entropy, RepairMetrics metrics) {
        ClientLoop client = access.clientLoop();
        this.loop = client.loop();
        this.store = access.store();
        this.metrics = metrics;
        this.order = new MarkOrder(client, entropy);
        this.marks = new RepairMarks(access.store(), access.store().cluster());
        this.settings = new RepairSettings(access.store(), access.store().cluster());
        this.context = new LedgerRepair.Context(
                client,
                marks,
                new RepairLocks(access.store(), access.store().cluster(), bookie),
                new OperatorCommandStore(access.store(), access.store().cluster()),
                new CopyThrottle(config.copyRate(), loop),
                this::onCopied,
                metrics.damaged::increment);
        this.capacity = loop.completed(null);
        this.polls = new PeriodicTask(
                loop, "the repair of ledgers", () -> idle ? IDLE_POLL_INTERVAL : POLL_INTERVAL, this::poll);
        this.watches = List.of(
                marks.watch(polls::trigger, loop),
                settings.watch(polls::trigger, loop),
                access.registry().watch(this::onMembership, loop));
        polls.trigger();
    }

    /** Returns the work done since the start. May be called from any thread. */
    RepairProgress progress() {
        return progress;
    }

    /** Starts no more repairs. Running repairs end when the ledger client is closed. */
    void close() {
        polls.close();
        watches.forEach(MetaStore.Watch::close);
    }

    /** Cancels the backoffs of blocked repairs, because the bookie that they need may be available now. */
    private void onMembership() {
        nextAttempts.values().removeIf(next -> next.open() == null);
        order.onMembership();
        loggedReasons.clear();
        polls.trigger();
    }

    private Promise<Void> poll() {
        idle = false;
        return settings.isEnabled(loop)
                .thenCompose(on -> prepareIfRestored()
                        .thenCompose(done -> listMarks())
                        .thenCompose(marked -> {
                            metrics.marked.set(marked.size());
                            idle |= !on;
                            return on
                                    ? checkBlockedMarks().thenCompose(done -> order.next(dueLedgers(marked)))
                                    : loop.completed(List.<LedgerId>of());
                        }))
                .exceptionally(failure -> {
                    LOG.debug("cannot list the under-replicated ledgers, will retry: {}", failure.getMessage());
                    return List.of();
                })
                .thenCompose(this::startBatch);
    }

    /** Metadata from before the first start of auto-recovery lacks the directories of the locks and the election. */
    private Promise<Void> prepareIfRestored() {
        long generation = store.generation();
        return generation == preparedGeneration
                ? loop.completed(null)
                : marks.prepare(loop).thenRun(() -> preparedGeneration = generation);
    }

    private Promise<List<LedgerId>> listMarks() {
        return marks.hasDirectories(loop).thenCompose(found -> {
            idle = !found;
            return found ? marks.list(loop) : loop.completed(List.<LedgerId>of());
        });
    }

    /** Cancels the backoffs of blocked repairs whose marks have changed, because the new work may be possible. */
    private Promise<Void> checkBlockedMarks() {
        blockedMarks.keySet().retainAll(nextAttempts.keySet());
        List<LedgerId> ledgers =
                blockedMarks.keySet().stream().limit(MAX_MARK_CHECKS).toList();
        return Async.forEach(
                loop,
                ledgers,
                MAX_MARK_CHECKS,
                ledger -> marks.version(ledger, loop).thenAccept(version -> {
                    if (version.equals(blockedMarks.remove(ledger))) {
                        blockedMarks.put(ledger, version);
                    } else {
                        nextAttempts.remove(ledger);
                    }
                }));
    }

    private List<LedgerId> dueLedgers(List<LedgerId> marked) {
        nextAttempts.keySet().retainAll(new TreeSet<>(marked));
        long now = loop.clock().nanos();
        return marked.stream()
                .filter(ledger -> {
                    NextAttempt next = nextAttempts.get(ledger);
                    return !active.contains(ledger) && (next == null || next.dueNanos() - now <= 0);
                })
                .toList();
    }

    private Promise<Void> startBatch(List<LedgerId> batch) {
        Deadline deadline = Deadline.after(loop.clock(), BATCH_TIMEOUT);
        return Async.forEachWhile(
                        loop, batch, 1, () -> !polls.isClosed() && !deadline.expired(loop.clock()), this::startRepair)
                .thenRun(() -> {
                    if (deadline.expired(loop.clock())) {
                        polls.trigger();
                    }
                });
    }

    /** Starts a repair, and completes as soon as another one may be started. */
    private Promise<Void> startRepair(LedgerId ledger) {
        active.add(ledger);
        blockedMarks.remove(ledger);
        if (active.size() == MAX_REPAIRS) {
            capacity = loop.promise();
        }
        NextAttempt scheduled = nextAttempts.get(ledger);
        LedgerRepair.run(context, ledger, scheduled == null ? null : scheduled.open())
                .onComplete(
                        outcome -> {
                            active.remove(ledger);
                            onOutcome(ledger, scheduled, outcome);
                            // Restart the poll interval, so that the next poll runs just after this ledger's backoff
                            // has ended.
                            polls.postpone();
                            capacity.complete(null);
                        },
                        loopEnded -> close());
        return capacity;
    }

    private void onCopied(long entries, long bytes) {
        progress = progress.plusCopies(entries, bytes);
        metrics.entries.add(entries);
        metrics.bytes.add(bytes);
    }

    /**
     * Schedules the next attempt for a ledger. {@link RepairOutcome.Busy} leaves the schedule unchanged, so that the
     * writer's grace period does not restart.
     */
    private void onOutcome(LedgerId ledger, @Nullable NextAttempt scheduled, RepairOutcome outcome) {
        if (outcome instanceof RepairOutcome.Open open) {
            backOff(ledger, open.inGracePeriod() || scheduled != null ? WRITER_GRACE_NANOS : MIN_BACKOFF_NANOS, open);
        } else if (outcome instanceof RepairOutcome.Blocked blocked) {
            onBlocked(ledger, scheduled, blocked.reason());
            Integer markVersion = blocked.markVersion();
            if (markVersion != null) {
                blockedMarks.put(ledger, markVersion);
            }
        } else if (outcome instanceof RepairOutcome.Unmarked && scheduled == null) {
            backOff(ledger, MIN_BACKOFF_NANOS, null);
        } else if (outcome instanceof RepairOutcome.Unmarked) {
            // The parent node has been without a mark for a whole backoff, so no process is about to create one.
            nextAttempts.remove(ledger);
            marks.removeEmptyDirectories(ledger, loop)
                    .onComplete(
                            removed -> {},
                            failure -> LOG.debug(
                                    "ledger={} cannot remove the empty parent node of its mark: {}",
                                    ledger,
                                    failure.getMessage()));
        } else if (outcome instanceof RepairOutcome.Done) {
            nextAttempts.remove(ledger);
            progress = progress.plusLedger();
            metrics.ledgers.increment();
            // There may be more marks than fitted into the batch.
            polls.trigger();
        }
    }

    private void onBlocked(LedgerId ledger, @Nullable NextAttempt scheduled, String reason) {
        metrics.failures.increment();
        long backoffNanos = scheduled == null || scheduled.open() != null
                ? MIN_BACKOFF_NANOS
                : Math.min(MAX_BACKOFF_NANOS, scheduled.backoffNanos() * 2);
        // Only the second failure is logged. The first is often caused by a bookie that is restarting.
        if (backoffNanos == 2 * MIN_BACKOFF_NANOS && !polls.isClosed() && loggedReasons.isNew(reason)) {
            LOG.warn(
                    "ledger={} cannot be repaired now: {} ('daybook cluster audit' lists all waiting ledgers)",
                    ledger,
                    reason);
        }
        backOff(ledger, backoffNanos, null);
    }

    private void backOff(LedgerId ledger, long nanos, RepairOutcome.@Nullable Open open) {
        nextAttempts.put(ledger, new NextAttempt(loop.clock().nanos() + nanos, nanos, open));
    }
}
