package io.daybook.bookie.gc;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.ledger.LedgerGuard;
import io.daybook.bookie.membership.HeartbeatFiles;
import io.daybook.bookie.membership.HeartbeatFiles.Saved;
import io.daybook.bookie.membership.Identity;
import io.daybook.ledger.metadata.Heartbeats;
import io.daybook.ledger.metadata.Heartbeats.Heartbeat;
import io.daybook.ledger.metadata.LedgerIdGenerator;
import io.daybook.ledger.metadata.RestoreReport.Reason;
import io.daybook.ledger.metadata.RestoreReports;
import io.daybook.ledger.metadata.Versioned;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that the metadata was restored from a backup. It writes a bookie's {@linkplain Heartbeats heartbeats}, and
 * treats a heartbeat that has disappeared from the metadata as a restore. It then advances the ledger id generator,
 * stops garbage collection in the whole cluster, and writes the bookie's identity back.
 *
 * <p>The next heartbeat is written only after these steps, so they are repeated after a crash. A heartbeat is saved on
 * disk only after the metadata store has it, so a crash causes no false alarm.
 *
 * <p>Thread safety: confined to the control loop. Calls must not overlap, except that {@link #save} may overlap the others.
 */
final class RestoreDetector {
    private static final Logger LOG = LoggerFactory.getLogger(RestoreDetector.class);

    /** An id that is further ahead of the generator may have been chosen by an application, so it proves no rollback. */
    private static final long IDS_PER_HEARTBEAT_MAX = 10_000;

    /** Covers the interval of an idle bookie and an election, but not the time that it takes to restore ZooKeeper's files. */
    private static final Duration INTERRUPTION_MIN = Duration.ofSeconds(15);

    private final Identity identity;
    private final Identity.Context context;
    private final Heartbeats heartbeats;
    private final HeartbeatFiles files;
    private final RestoreReports reports;
    private final RollbackReporter rollbacks;
    private final RestoreSurvey survey;
    private final LedgerGuard guard;
    private final Loop loop;

    private @Nullable Heartbeat lastHeartbeat;

    /** The heartbeat node, with its version, as this process last wrote it. */
    private @Nullable Versioned<Heartbeat> lastWrittenNode;

    /**
     * True from the detection of a restore until all steps of {@link #handleRestore} are known to have taken effect.
     */
    private boolean handlingRestore;

    private boolean detected;
    private boolean identityVerified;

    /** The connection that was current when the last heartbeat was built. */
    private @Nullable Connection lastConnection;

    /**
     * The highest ledger id that the second-to-last heartbeat contained. The last heartbeat cannot show which ledgers
     * the metadata covers, because it may have been sent before a restore and applied after the restore.
     */
    private long previousHighestLedgerId = Long.MAX_VALUE;

    /** When the last stored heartbeat was built. */
    private long lastHeartbeatNanos;

    private long uninterruptedSinceNanos;

    private record Connection(long id, long firstUsedNanos) {}

    RestoreDetector(
            Identity identity,
            Identity.Context context,
            RestoreReports reports,
            RestoreSurvey survey,
            LedgerGuard guard) {
        this.identity = identity;
        this.context = context;
        this.heartbeats = new Heartbeats(context.store(), context.cluster());
        this.files = new HeartbeatFiles(identity.directories(), context.disk(), context.loop());
        this.reports = reports;
        this.rollbacks = new RollbackReporter(identity.bookie(), context.store(), context.cluster(), context.loop());
        this.survey = survey;
        this.guard = guard;
        this.loop = context.loop();
        this.lastHeartbeatNanos = loop.clock().nanos();
        this.uninterruptedSinceNanos = lastHeartbeatNanos;
    }

    /**
     * Reads the heartbeat that is saved on disk. Completes with true if garbage collection was stopped when that
     * heartbeat was saved.
     */
    Promise<Boolean> load() {
        return files.read().thenCompose(saved -> {
            if (saved != null) {
                lastHeartbeat = saved.heartbeat();
                previousHighestLedgerId = lastHeartbeat.highestLedger();
                guard.noteLedger(saved.heartbeat().highestLedger());
            }
            return survey.findHighestAfter(guard.highestLedger())
                    .thenApply(done -> saved != null && saved.collectionStopped());
        });
    }

    /**
     * Writes the next heartbeat. Completes with false, and writes nothing, if the metadata no longer has the previous
     * one.
     */
    Promise<Boolean> writeHeartbeat() {
        return lastWrittenNode == null || handlingRestore ? loop.completed(false) : write(lastWrittenNode, -1);
    }

    /** Checks whether the metadata was restored, handles the restore if so, and writes the next heartbeat. */
    Promise<Void> verify() {
        long connection = context.store().connectionId();
        return heartbeats
                .read(identity.bookie(), loop)
                .thenCompose(stored -> reportIfRolledBack(stored)
                        .thenCompose(reported -> wasRestored(stored))
                        .thenCompose(restored -> restored ? handleRestore() : loop.completed(-1L))
                        .thenCompose(firstFreeId -> write(stored, firstFreeId)))
                .thenCompose(applied -> {
                    // Start again if the write failed, or if the connection changed while a restore was being handled,
                    // because a second restore may have undone the steps of handleRestore().
                    if (!applied
                            || (handlingRestore && connection != context.store().connectionId())) {
                        return verify();
                    }
                    handlingRestore = false;
                    rollbacks.forget();
                    return identityVerified ? loop.completed(null) : verifyIdentity();
                });
    }

    /**
     * A restore between the start of the bookie and its first heartbeat removes no heartbeat, but it undoes the changes
     * that the start has made to the identity.
     */
    private Promise<Void> verifyIdentity() {
        return identity.restore(context).thenRun(() -> identityVerified = true);
    }

    /** Returns whether a restore was detected since the previous call of this method. */
    boolean takeDetected() {
        boolean result = detected;
        detected = false;
        return result;
    }

    /** Saves the last heartbeat on disk. */
    Promise<Void> save(boolean collectionStopped) {
        return files.write(new Saved(Objects.requireNonNull(lastHeartbeat), identity.incarnation(), collectionStopped));
    }

    /** Only a copy of ZooKeeper's files has an older heartbeat. A backup has none, and its streams are held already. */
    private Promise<Void> reportIfRolledBack(@Nullable Versioned<Heartbeat> stored) {
        if (lastHeartbeat == null) {
            return loop.completed(null);
        }
        if (stored == null) {
            return rollbacks.reportIfGeneratorIsBehind(guard.highestLedger());
        }
        boolean older = stored.value().lineage() == lastHeartbeat.lineage()
                && stored.value().sequence() < lastHeartbeat.sequence();
        return older ? rollbacks.report(stored.version()) : rollbacks.repeatIfLost(stored.version());
    }

    private Promise<Boolean> wasRestored(@Nullable Versioned<Heartbeat> node) {
        Heartbeat stored = node == null ? null : node.value();
        if (handlingRestore
                || (lastHeartbeat != null && (stored == null || stored.sequence() < lastHeartbeat.sequence()))) {
            return loop.completed(true);
        }
        long highest = guard.highestLedger();
        return node == null || highest <= Math.min(node.value().highestLedger(), previousHighestLedgerId)
                ? loop.completed(false)
                : wasCreationLost(highest, node.version());
    }

    /**
     * Completes with true if a restore has undone the creation of {@code ledger}, which this bookie received after its
     * last heartbeat. Missing metadata alone does not prove a restore, because BookKeeper clients delete ledgers
     * without a tombstone.
     */
    private Promise<Boolean> wasCreationLost(long ledger, int heartbeatVersion) {
        return survey.creationToken(ledger)
                .thenCompose(token -> token == 0 ? loop.<@Nullable Reason>completed(null) : survey.classify(ledger))
                .thenCompose(reason -> reason == Reason.MISSING
                        ? generator()
                                .next(loop)
                                .thenCompose(next -> next.value() <= ledger
                                                && ledger - next.value() <= IDS_PER_HEARTBEAT_MAX
                                        ? rollbacks.report(heartbeatVersion).thenApply(reported -> true)
                                        : loop.completed(next.value() <= ledger))
                        : loop.completed(reason == Reason.REUSED));
    }

    /** Performs the steps that follow a restore. Completes with the lowest ledger id that may be issued from now on. */
    private Promise<Long> handleRestore() {
        if (!handlingRestore) {
            handlingRestore = true;
            LOG.error(
                    "the metadata is older than it was before, probably because ZooKeeper was restored from a backup; bookie {}"
                            + " stops garbage collection in the cluster; see 'daybook cluster restore-report'",
                    identity.bookie());
        }
        detected = true;
        guard.invalidateLookups();
        return generator()
                .advancePast(guard.highestLedger(), loop)
                .thenCompose(firstFreeId -> reports.stopCollection(identity.bookie(), loop)
                        .thenCompose(stopped -> identity.restore(context))
                        .thenApply(restored -> firstFreeId));
    }

    private Promise<Boolean> write(@Nullable Versioned<Heartbeat> stored, long firstFreeId) {
        Heartbeat before = stored != null ? stored.value() : lastHeartbeat;
        Heartbeat next = new Heartbeat(
                before != null ? before.lineage() : context.entropy().nextLong(),
                Math.max(before == null ? 0 : before.sequence(), lastHeartbeat == null ? 0 : lastHeartbeat.sequence())
                        + 1,
                // Count the ids that handleRestore() skipped as used. After another restore, the id generator then
                // advances past them again.
                Math.max(Math.max(guard.highestLedger(), firstFreeId), before == null ? -1 : before.highestLedger()));
        long now = loop.clock().nanos();
        if (handlingRestore || now - lastHeartbeatNanos >= INTERRUPTION_MIN.toNanos()) {
            uninterruptedSinceNanos = now;
        }
        return heartbeats
                .write(
                        identity.bookie(),
                        next,
                        connectionAge(),
                        Duration.ofNanos(now - uninterruptedSinceNanos),
                        stored,
                        loop)
                .thenApply(node -> {
                    lastWrittenNode = node;
                    if (node != null) {
                        previousHighestLedgerId = before == null ? -1 : before.highestLedger();
                        lastHeartbeat = next;
                        lastHeartbeatNanos = now;
                        guard.noteLedger(next.highestLedger());
                    }
                    return node != null;
                });
    }

    private Duration connectionAge() {
        long now = loop.clock().nanos();
        long id = context.store().connectionId();
        if (lastConnection == null || lastConnection.id() != id) {
            lastConnection = new Connection(id, now);
        }
        return Duration.ofNanos(now - lastConnection.firstUsedNanos());
    }

    private LedgerIdGenerator generator() {
        return new LedgerIdGenerator(context.store(), context.cluster());
    }
}
