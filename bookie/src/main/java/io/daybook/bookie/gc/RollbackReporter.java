package io.daybook.bookie.gc;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.LedgerIdGenerator;
import io.daybook.ledger.metadata.RestoreReports;
import io.daybook.ledger.metadata.Rollback;
import java.util.OptionalLong;

/**
 * Records a {@link Rollback} for one bookie. The same files may be restored again before the bookie has written its next heartbeat. That removes the report, and the heartbeat
 * then removes the evidence, so the bookie remembers its report until then.
 *
 * <p>Thread safety: confined to its loop.
 */
final class RollbackReporter {
    private final BookieId bookie;
    private final MetaStore store;
    private final ClusterLayout cluster;
    private final RestoreReports reports;
    private final Loop loop;

    /** The creation time of the instance id before the report. The end of a rollback creates that node again. */
    private OptionalLong reportedFor = OptionalLong.empty();

    RollbackReporter(BookieId bookie, MetaStore store, ClusterLayout cluster, Loop loop) {
        this.bookie = bookie;
        this.store = store;
        this.cluster = cluster;
        this.reports = new RestoreReports(store, cluster);
        this.loop = loop;
    }

    /** Reports a rollback, unless the bookie's heartbeat has been removed meanwhile. */
    Promise<Void> report(int heartbeatVersion) {
        return remember().thenCompose(done -> reports.reportRollback(bookie, heartbeatVersion, loop));
    }

    /**
     * Handles a missing heartbeat. Either the bookie has missed a restore, which has advanced the id generator, or the files are older than the heartbeat's node.
     */
    Promise<Void> reportIfGeneratorIsBehind(long highestLedger) {
        forget();
        // A bookie that is suspended during a whole restore must not act on what it has read before.
        RestoreReports inSession = new RestoreReports(store.inSession(store.sessionId()), cluster);
        return reports.collectionStopped(loop)
                .thenCompose(stopped -> stopped
                        ? loop.completed(false)
                        : new LedgerIdGenerator(store, cluster)
                                .next(loop)
                                .thenApply(next -> LedgerIdGenerator.seemsIssuedLater(highestLedger, next)))
                .thenCompose(behind -> behind
                        ? remember().thenCompose(done -> inSession.reportFirstRollback(loop))
                        : loop.completed(null));
    }

    /** Repeats the remembered report if it has disappeared, although no restore has ended the rollback. */
    Promise<Void> repeatIfLost(int heartbeatVersion) {
        OptionalLong reported = reportedFor;
        if (reported.isEmpty()) {
            return loop.completed(null);
        }
        return reports.rollback(loop)
                .thenCompose(state -> state == Rollback.NONE
                        ? instanceCreatedMillis().thenApply(created -> created == reported.getAsLong())
                        : loop.completed(false))
                .thenCompose(
                        lost -> lost ? reports.reportRollback(bookie, heartbeatVersion, loop) : loop.completed(null));
    }

    /** Called when a heartbeat was written on the connection of the report. */
    void forget() {
        reportedFor = OptionalLong.empty();
    }

    private Promise<Void> remember() {
        return instanceCreatedMillis().thenAccept(created -> reportedFor = OptionalLong.of(created));
    }

    private Promise<Long> instanceCreatedMillis() {
        return store.getLinearizable(cluster.root() + "/INSTANCEID", loop)
                .thenApply(node -> node == null ? 0 : node.createdMillis());
    }
}
