package io.daybook.bookie.gc;

import io.daybook.base.audit.Deletions;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.MetaStore;
import io.daybook.bookie.ledger.LedgerGuard;
import io.daybook.bookie.membership.Identity;
import io.daybook.bookie.storage.TieredEntryStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.Heartbeats;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.RestoreReport;
import io.daybook.ledger.metadata.RestoreReports;
import io.daybook.ledger.protocol.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Protects a bookie's data when the metadata is restored from a backup.
 *
 * <p>It runs the {@link RestoreDetector} periodically, for every new ledger, at the request of a client, and after every change of the metadata
 * connection. Until that check has passed, the bookie neither registers nor deletes a ledger. While {@link RestoreReports}
 * says that garbage collection is stopped, the bookie deletes no ledger, and publishes a report of the ledgers that the
 * metadata does not account for.
 *
 * <p>Thread safety: confined to the control loop, except for {@link #guard}.
 */
public final class RestoreWatch {
    private static final Logger LOG = LoggerFactory.getLogger(RestoreWatch.class);

    private static final Duration BUSY_INTERVAL = Duration.ofSeconds(1);
    private static final Duration IDLE_INTERVAL = Duration.ofSeconds(5);
    private static final long BUSY_PERIOD_NANOS = Duration.ofMinutes(1).toNanos();
    private static final Duration IDLE_SAVE_INTERVAL = Duration.ofMinutes(1);

    /**
     * Delays a heartbeat so that several new ledgers share it, and so that its disk sync does not slow down their first
     * entries. Also the shortest interval between two responses to clients.
     */
    private static final Duration HEARTBEAT_DELAY = Duration.ofMillis(100);

    private static final Duration SURVEY_RETRY = Duration.ofSeconds(5);
    private static final Duration SURVEY_INTERVAL = Duration.ofHours(1);

    private final BookieId self;
    private final MetaStore metadata;
    private final TieredEntryStore store;
    private final RestoreReports reports;
    private final Heartbeats heartbeats;
    private final LedgerGuard guard;
    private final RestoreSurvey survey;
    private final RestoreDetector detector;
    private final Loop loop;
    private final PeriodicTask checks;
    private final PeriodicTask surveys;

    /** Separate from the checks, so that a slow disk does not delay the clients that wait for heartbeats. */
    private final PeriodicTask saves;

    private final List<MetaStore.Watch> watches = new ArrayList<>();

    private @Nullable LocalLedgers ledgers;
    private Promise<Void> saving;
    private Runnable onStopOrResume = () -> {};

    /** Counts the events that invalidate the last verification of the metadata, such as a session change. */
    private long invalidations;

    private long verifiedInvalidations = -1;
    private long verifiedConnection;

    private volatile long lastActivityNanos;
    private volatile boolean stopped;

    /**
     * True while a restore is not fully resolved. It is set when garbage collection stops. It is cleared when garbage
     * collection has resumed, and the old ledgers whose ids were reused have been deleted.
     */
    private boolean restoreUnresolved;

    /** Whether the request of a client is unanswered. */
    private boolean requested;

    private long lastResponseNanos;
    private boolean surveyDue;
    private volatile long unaccountedLedgers;

    /**
     * Creates a watch that does nothing until it is started.
     *
     * @param ledgerLoops the loops that own the ledgers
     */
    public RestoreWatch(
            Identity identity,
            Identity.Context context,
            TieredEntryStore store,
            Loops ledgerLoops,
            LedgerMetadataStore metadataStore,
            Metrics metrics) {
        this.self = identity.bookie();
        this.metadata = context.store();
        this.store = store;
        this.loop = context.loop();
        this.saving = loop.completed(null);
        this.reports = new RestoreReports(metadata, context.cluster());
        this.heartbeats = new Heartbeats(metadata, context.cluster());
        this.checks = new PeriodicTask(loop, "the metadata heartbeat", this::checkInterval, this::check);
        this.surveys = new PeriodicTask(
                loop,
                "the comparison of ledgers with restored metadata",
                () -> surveyDue ? SURVEY_RETRY : SURVEY_INTERVAL,
                this::resolve);
        this.saves = new PeriodicTask(loop, "the saving of the metadata heartbeat", IDLE_SAVE_INTERVAL, this::save);
        this.guard = new LedgerGuard(this::onActivity, surveys::trigger);
        this.survey = new RestoreSurvey(self, store, ledgerLoops, metadataStore, guard, loop);
        this.detector = new RestoreDetector(identity, context, reports, survey, guard);
        metrics.gauge("daybook.gc.stopped", () -> stopped ? 1 : 0);
        metrics.gauge("daybook.gc.unaccounted.ledgers", () -> unaccountedLedgers);
    }

    /** Returns the guard that the bookie's ledgers must use. */
    public LedgerGuard guard() {
        return guard;
    }

    /** Completes when the bookie may accept requests: the metadata is verified, and reused ids are known. */
    public Promise<Void> start(LocalLedgers local) {
        ledgers = local;
        lastActivityNanos = loop.clock().nanos();
        lastResponseNanos = lastActivityNanos;
        return detector.load()
                .thenCompose(wasStopped -> {
                    restoreUnresolved = wasStopped;
                    watches.add(metadata.watchSession(state -> invalidate(), loop));
                    watches.add(reports.watch(this::invalidate, loop));
                    watches.add(heartbeats.watchRequests(this::onRequest, loop));
                    return verified();
                })
                .thenCompose(done -> saves.runNow())
                .thenCompose(done -> restoreUnresolved ? surveys.runNow() : loop.completed(null));
    }

    /** Completes when the metadata has been verified on the current connection, and ledger ids are safe to issue. */
    public Promise<Void> verified() {
        return isVerified() ? loop.completed(null) : checks.runNow().thenCompose(done -> verified());
    }

    /** Returns whether the caller may delete a ledger, based on metadata that it read before this call. */
    public boolean permitsDeletion() {
        return isVerified() && !restoreUnresolved;
    }

    /** Sets a callback that runs whenever garbage collection stops or resumes. */
    void onStopOrResume(Runnable callback) {
        onStopOrResume = callback;
    }

    /** Requests a heartbeat for a new ledger. Called on any loop. */
    private void onActivity() {
        lastActivityNanos = loop.clock().nanos();
        checks.trigger();
    }

    private void onRequest() {
        requested = true;
        checks.trigger();
    }

    /** Writes and saves a last heartbeat, so that a restore of any backup taken before the shutdown is detected. */
    public Promise<Void> finish() {
        return checks.runNow().thenCompose(written -> saves.runNow());
    }

    /** Stops the watch. Completes when it no longer writes to the bookie's directories. */
    public Promise<Void> close() {
        checks.close();
        surveys.close();
        saves.close();
        watches.forEach(MetaStore.Watch::close);
        watches.clear();
        return saving;
    }

    private boolean isVerified() {
        return verifiedInvalidations == invalidations && verifiedConnection == metadata.connectionId();
    }

    private boolean isBusy() {
        return loop.clock().nanos() - lastActivityNanos < BUSY_PERIOD_NANOS;
    }

    private Duration checkInterval() {
        return isBusy() || !isVerified() ? BUSY_INTERVAL : IDLE_INTERVAL;
    }

    private void invalidate() {
        invalidations++;
        checks.trigger();
    }

    private Promise<Void> check() {
        if (!isVerified()) {
            return verify();
        }
        boolean urgent = requested && loop.clock().nanos() - lastResponseNanos >= HEARTBEAT_DELAY.toNanos();
        return Async.delay(loop, urgent ? Duration.ZERO : HEARTBEAT_DELAY).thenCompose(waited -> {
            if (checks.isClosed()) {
                return loop.completed(null);
            }
            return isVerified() ? writeHeartbeat() : verify();
        });
    }

    private Promise<Void> writeHeartbeat() {
        return (requested ? respond() : detector.writeHeartbeat()).thenCompose(written -> {
            if (!written || !isVerified()) {
                invalidations++;
                return verify();
            }
            if (isBusy()) {
                saves.trigger();
            }
            return loop.completed(null);
        });
    }

    /** Writes the two heartbeats that a client waits for. */
    private Promise<Boolean> respond() {
        requested = false;
        lastResponseNanos = loop.clock().nanos();
        return detector.writeHeartbeat()
                .thenCompose(written -> written ? writeOn(verifiedConnection) : loop.completed(false));
    }

    private Promise<Void> verify() {
        long invalidationsBefore = invalidations;
        long connection = metadata.connectionId();
        requested = false;
        return detector.verify()
                .thenCompose(done -> reports.collectionStopped(loop))
                // A restore can remove the node that stops garbage collection, as if an operator had resumed it. The
                // second heartbeat tells the two cases apart: a restore also removes the heartbeat that verify() has
                // just written, so the write fails.
                .thenCompose(stoppedNow -> writeOn(connection).thenCompose(written -> {
                    if (!written) {
                        return verify();
                    }
                    verifiedInvalidations = invalidationsBefore;
                    verifiedConnection = connection;
                    updateCollectionState(stoppedNow);
                    saves.trigger();
                    return loop.completed(null);
                }));
    }

    /** Clients rely on the second heartbeat of a connection, so it must follow a verification on that connection. */
    private Promise<Boolean> writeOn(long connection) {
        return connection == metadata.connectionId() ? detector.writeHeartbeat() : loop.completed(false);
    }

    private void updateCollectionState(boolean stoppedNow) {
        if (stoppedNow != stopped) {
            guard.invalidateLookups();
            onStopOrResume.run();
            if (stoppedNow) {
                LOG.warn("bookie {} deletes no ledger until 'daybook cluster resume-gc' is run", self);
            } else {
                LOG.info("bookie {} resumes garbage collection", self);
            }
        }
        boolean detected = detector.takeDetected();
        boolean changed = detected || stoppedNow != stopped;
        stopped = stoppedNow;
        restoreUnresolved |= stoppedNow;
        if (changed) {
            surveys.trigger();
        }
    }

    private Promise<Void> save() {
        saving = detector.save(restoreUnresolved);
        return saving;
    }

    /**
     * Publishes the report while garbage collection is stopped. Otherwise deletes the old ledgers whose ids were
     * reused.
     */
    private Promise<Void> resolve() {
        if (!restoreUnresolved && guard.reusedIds().isEmpty()) {
            surveyDue = false;
            return loop.completed(null);
        }
        surveyDue = true;
        // A reused id may be the first sign of a restore, so the heartbeat is checked first.
        return checks.runNow()
                .thenCompose(checked -> verified())
                .thenCompose(
                        done -> restoreUnresolved ? saves.runNow().thenCompose(saved -> surveyAll()) : deleteReused())
                .thenRun(() -> surveyDue = false);
    }

    private Promise<Void> surveyAll() {
        boolean stoppedBefore = stopped;
        return store.flush(loop).thenCompose(flushed -> survey.run()).thenCompose(report -> {
            if (stopped) {
                return publish(report);
            }
            return stoppedBefore
                    ? surveyAll()
                    : deleteReused().thenRun(() -> {
                        restoreUnresolved = stopped;
                        unaccountedLedgers = 0;
                    });
        });
    }

    private Promise<Void> publish(RestoreReport report) {
        if (report.count() != unaccountedLedgers) {
            report.ledgers()
                    .forEach((reason, ranges) -> LOG.warn(
                            "bookie {} keeps {} ledgers that the restored metadata does not account for: reason={} ledgers={}",
                            self,
                            ranges.count(),
                            reason.label(),
                            ranges.text()));
        }
        unaccountedLedgers = report.count();
        return reports.publish(report, loop);
    }

    private Promise<Void> deleteReused() {
        return Async.forEach(
                loop,
                guard.reusedIds(),
                1,
                id -> survey.classify(id)
                        .thenCompose(reason -> verified().thenCompose(done -> {
                            if (stopped) {
                                return loop.<Void>completed(null);
                            }
                            if (reason != RestoreReport.Reason.REUSED) {
                                guard.forget(id);
                                return loop.<Void>completed(null);
                            }
                            return delete(id);
                        })));
    }

    private Promise<Void> delete(long id) {
        Promise<Status> deleted = loop.promise();
        Objects.requireNonNull(ledgers).markDeleted(id, deleted::complete);
        return deleted.thenAccept(status -> {
            if (status != Status.OK && status != Status.NO_SUCH_LEDGER) {
                throw new IllegalStateException("cannot delete the entries of ledger %d: %s".formatted(id, status));
            }
            guard.forget(id);
            Deletions.LOG.info(
                    "deleted the entries of a ledger because its id belongs to a newer ledger: ledger={}", id);
        });
    }
}
