package io.daybook.bookie.server;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.ledger.SuspectReview;
import io.daybook.bookie.storage.TieredEntryStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.metadata.repair.BookieStateStore;
import io.daybook.ledger.metadata.repair.LedgerSet;
import io.daybook.ledger.metadata.repair.ScrubState;
import io.daybook.ledger.metadata.repair.ScrubState.Phase;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the scrubs that operators request in this bookie's {@link ScrubState}. A scrub verifies all stored entries at
 * full speed, has damaged ledgers repaired, and publishes its progress. The request stays in the metadata store until
 * the scrub has ended, so it survives a restart. Confined to the control loop.
 */
final class RequestedScrub {
    private static final Logger LOG = LoggerFactory.getLogger(RequestedScrub.class);
    private static final Duration POLL_INTERVAL = Duration.ofHours(1);
    private static final Duration RETRY_BACKOFF = Duration.ofSeconds(5);
    private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(1);
    private static final int PAGE_LEDGERS = 1000;

    private final BookieId self;
    private final TieredEntryStore store;
    private final BookieStateStore<ScrubState> states;
    private final SuspectReview suspects;
    private final LongConsumer onDamage;
    private final Loop control;
    private final PeriodicTask task;

    private MetaStore.@Nullable Watch watch;
    private Duration interval = POLL_INTERVAL;

    /** @param onDamage makes a ledger suspect and has it repaired */
    RequestedScrub(
            BookieId self,
            TieredEntryStore store,
            BookieStateStore<ScrubState> states,
            SuspectReview suspects,
            LongConsumer onDamage,
            Loop control) {
        this.self = self;
        this.store = store;
        this.states = states;
        this.suspects = suspects;
        this.onDamage = onDamage;
        this.control = control;
        this.task = new PeriodicTask(control, "the requested scrub", () -> interval, this::runIfRequested);
    }

    /**
     * Completes with the ledgers that a pending request already lists as damaged, such as those that
     * {@code bookie inspect} has found while the bookie was stopped.
     */
    Promise<List<LedgerId>> knownDamage() {
        return states.read(self, control)
                .thenApply(state -> state.phase() == Phase.PENDING ? state.damaged() : List.of());
    }

    void start() {
        watch = states.watch(self, task::trigger, control);
        task.trigger();
    }

    void close() {
        task.close();
        if (watch != null) {
            watch.close();
        }
    }

    private Promise<Void> runIfRequested() {
        interval = RETRY_BACKOFF;
        return states.read(self, control)
                .thenCompose(
                        state -> state.phase() == Phase.PENDING ? new Run(state).run() : control.<Void>completed(null))
                .thenRun(() -> interval = POLL_INTERVAL);
    }

    /** One scrub. */
    private final class Run {
        private final long number;
        private final LedgerSet all = new LedgerSet();
        private final LedgerSet damaged = new LedgerSet();
        private final PeriodicTask progress =
                new PeriodicTask(control, "the progress report of the scrub", PROGRESS_INTERVAL, this::publishProgress);
        private long totalLedgers;
        private long ledgers;
        private long entries;
        private long bytes;

        Run(ScrubState request) {
            this.number = request.run();
        }

        Promise<Void> run() {
            LOG.info("bookie {} starts to verify all its entries", self);
            progress.start(PROGRESS_INTERVAL);
            return store.flush(control)
                    .thenCompose(flushed -> listLedgers(-1))
                    .thenCompose(listed -> Async.forEachWhile(
                            control, () -> all.stream().iterator(), 1, () -> !task.isClosed(), this::verify))
                    // A scrub cannot find entries that are missing altogether, so also review the suspect ledgers.
                    .thenCompose(verified -> suspects.reviewNow())
                    .thenApply(incomplete -> {
                        incomplete.forEach(ledger -> damaged.add(ledger.value()));
                        return state(Phase.DONE, "");
                    })
                    .recover(
                            BookieException.class, failure -> state(Phase.FAILED, String.valueOf(failure.getMessage())))
                    .whenComplete((result, failure) -> progress.close())
                    .thenCompose(result -> task.isClosed() ? control.<Void>completed(null) : finish(result));
        }

        private Promise<Void> listLedgers(long after) {
            return store.ledgers(after, PAGE_LEDGERS, control).thenCompose(ids -> {
                Arrays.stream(ids).forEach(all::add);
                totalLedgers += ids.length;
                return ids.length < PAGE_LEDGERS ? control.<Void>completed(null) : listLedgers(ids[ids.length - 1]);
            });
        }

        private Promise<Void> verify(long ledgerId) {
            return store.verify(ledgerId, this::onVerified, control).thenAccept(damage -> {
                ledgers++;
                if (damage != null && !task.isClosed()) {
                    LOG.error("ledger={} is damaged on disk at {}", ledgerId, damage);
                    damaged.add(ledgerId);
                    onDamage.accept(ledgerId);
                }
            });
        }

        private void onVerified(long moreEntries, long moreBytes) {
            entries += moreEntries;
            bytes += moreBytes;
        }

        private Promise<Void> finish(ScrubState result) {
            if (result.phase() == Phase.FAILED) {
                LOG.error("bookie {} could not verify all its entries: {}", self, result.failure());
            } else {
                LOG.info(
                        "bookie {} has verified {} entries of {} ledgers; {} ledgers are damaged",
                        self,
                        entries,
                        ledgers,
                        result.damagedLedgers());
            }
            return publish(result);
        }

        private Promise<Void> publishProgress() {
            return publish(state(Phase.PENDING, ""));
        }

        /**
         * Stores the state only if this scrub is still pending, so that a late progress report overwrites neither the
         * result nor a newer request.
         */
        private Promise<Void> publish(ScrubState next) {
            return states.update(
                            self,
                            stored -> stored.run() == number && stored.phase() == Phase.PENDING ? next : stored,
                            control)
                    .thenAccept(stored -> {});
        }

        private ScrubState state(Phase phase, String failure) {
            List<LedgerId> listed = damaged.stream()
                    .limit(ScrubState.LISTED_MAX)
                    .mapToObj(LedgerId::new)
                    .toList();
            return new ScrubState(
                    number,
                    phase,
                    totalLedgers,
                    ledgers,
                    entries,
                    bytes,
                    damaged.stream().count(),
                    listed,
                    failure);
        }
    }
}
