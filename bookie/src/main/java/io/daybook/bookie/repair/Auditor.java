package io.daybook.bookie.repair;

import io.daybook.base.config.Durations;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.Membership;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.metadata.repair.RepairMarks;
import io.daybook.ledger.metadata.repair.RepairSettings;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds under-replicated ledgers and marks them for repair. It runs on the one bookie that has won the auditor
 * election.
 *
 * <p>A round runs once a minute, and whenever the bookie registry, the repair hints or the repair settings change. It
 * audits the bookies ({@link BookieAudit}) and then the hints ({@link HintAudit}). {@link CopyPatrol} checks closed
 * ledgers independently of the rounds.
 *
 * <p>An auditor can stop at any step. Its memory holds only caches and timers: all pending work is stored in the
 * metadata, or is derived again by the next auditor.
 *
 * <p>Thread safety: confined to its loop.
 */
final class Auditor {
    private static final Logger LOG = LoggerFactory.getLogger(Auditor.class);
    private static final Duration INTERVAL = Duration.ofMinutes(1);
    private static final Duration RETRY_BACKOFF = Duration.ofSeconds(5);

    private final MetaStore store;
    private final long generation;
    private final Runnable onRestored;
    private final BookieRegistry registry;
    private final RepairSettings settings;
    private final RepairConfig config;
    private final Loop loop;
    private final PeriodicTask rounds;
    private final CopyPatrol patrol;
    private final LedgerIndex ledgers;
    private final BookieAudit bookies;
    private final HintAudit hints;
    private final TombstoneExpiry expiry;
    private final List<MetaStore.Watch> watches;

    private Duration untilNextRound = INTERVAL;
    private boolean delayChecked;

    /** @param onRestored called once the metadata has been restored, which invalidates all that this auditor has cached */
    Auditor(RepairAccess access, RepairConfig config, Runnable onRestored) {
        this.store = access.store();
        this.generation = store.generation();
        this.onRestored = onRestored;
        RepairMarks marks = new RepairMarks(access.store(), access.store().cluster());
        this.registry = access.registry();
        this.settings = new RepairSettings(access.store(), access.store().cluster());
        this.config = config;
        this.loop = access.clientLoop().loop();
        this.rounds = new PeriodicTask(loop, "the audit of ledgers", () -> untilNextRound, this::runRound);
        this.patrol = new CopyPatrol(access, marks);
        this.ledgers = new LedgerIndex(access.clientLoop(), marks, patrol, config.spread());
        this.bookies = new BookieAudit(access, marks, ledgers, () -> !rounds.isClosed());
        this.hints = new HintAudit(access, marks);
        this.expiry = new TombstoneExpiry(access);
        this.watches = List.of(
                registry.watch(this::onMembership, loop),
                access.clientLoop().metadata().hints().watch(rounds::trigger, loop),
                settings.watch(rounds::trigger, loop));
        onMembership();
    }

    /** Stops auditing, because this bookie has lost the election or is stopping. Work in flight ends soon. */
    void close() {
        rounds.close();
        watches.forEach(MetaStore.Watch::close);
        patrol.close();
        expiry.close();
    }

    private void onMembership() {
        bookies.onMembership(registry.members());
        patrol.retryInconclusive();
        rounds.trigger();
    }

    private Promise<Void> runRound() {
        untilNextRound = RETRY_BACKOFF;
        return settings.isEnabled(loop)
                .thenCompose(on -> {
                    if (store.generation() != generation && !rounds.isClosed()) {
                        onRestored.run();
                        return loop.completed(INTERVAL);
                    }
                    patrol.setEnabled(on);
                    return on
                            ? settings.delay(config.lostAfter(), loop).thenCompose(this::audit)
                            : loop.completed(INTERVAL);
                })
                .thenAccept(due -> untilNextRound = due.compareTo(INTERVAL) < 0 ? due : INTERVAL);
    }

    /** Audits the bookies and the hints. Completes with the time until the next round is needed. */
    private Promise<Duration> audit(Versioned<Duration> lostAfter) {
        warnIfNotAsConfigured(lostAfter.value());
        Membership before = registry.members();
        return ledgers.refreshIfDue().thenCompose(readAll -> {
            Membership members = registry.members();
            if (!members.current()) {
                return loop.completed(INTERVAL);
            }
            // A change of the bookie registry is more urgent than the remaining hints, and triggers another round.
            return bookies.run(members, lostAfter, readAll && members.equals(before))
                    .thenCompose(due -> hints.run(() ->
                                    !rounds.isClosed() && registry.members().equals(members))
                            .thenApply(done -> due));
        });
    }

    private void warnIfNotAsConfigured(Duration lostAfter) {
        if (!delayChecked && lostAfter.toSeconds() != config.lostAfter().toSeconds()) {
            LOG.warn(
                    "a bookie counts as lost after {}, as set in the cluster's metadata; the local setting of {} is not used",
                    Durations.format(lostAfter),
                    Durations.format(config.lostAfter()));
        }
        delayChecked = true;
    }
}
