package io.daybook.admin.cluster;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.MetaStore;
import io.daybook.bookie.repair.RepairStatus;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.RestoreReport;
import io.daybook.ledger.metadata.RestoreReports;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.metadata.identity.BookieAddresses;
import io.daybook.ledger.metadata.repair.CopyRisks;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * The cluster-wide state that is read from the metadata store. It includes neither ledgers nor current registrations.
 *
 * @param knownBookies all bookies that have joined and have not been decommissioned
 * @param lastAddresses the last address of each bookie; empty if no bookie is down
 * @param repairs the auditor and the ledgers that are marked for repair
 * @param risks reasons why copies may be missing although no ledger is marked
 * @param operations the operator commands that are in effect on bookies
 * @param restoreReports the ledgers that bookies store although the restored metadata does not list them; null unless
 *     garbage collection is stopped after a metadata restore
 */
record ClusterMetadata(
        List<BookieId> knownBookies,
        SortedMap<BookieId, HostPort> lastAddresses,
        RepairStatus repairs,
        CopyRisks risks,
        List<BookieOperation> operations,
        @Nullable List<Versioned<RestoreReport>> restoreReports) {

    /** The number of repair marks that are read in detail. The others are only counted. */
    private static final int MARKS_MAX = 200;

    /** Reads all parts. Must be called on {@code loop}. */
    static Promise<ClusterMetadata> read(MetaStore store, ClusterLayout cluster, BookieRegistry registry, Loop loop) {
        var known = registry.all(loop);
        var addresses = known.thenCompose(ids ->
                ids.stream().allMatch(id -> registry.members().find(id) != null)
                        ? loop.completed(Collections.<BookieId, HostPort>emptySortedMap())
                        : new BookieAddresses(store, cluster).all(loop));
        var risks = addresses.thenCompose(done -> CopyRisks.read(store, cluster, registry, loop));
        var repairs = risks.thenCompose(done -> RepairStatus.read(store, cluster, MARKS_MAX, loop));
        var operations = repairs.thenCompose(done -> BookieOperation.read(store, cluster, loop));
        // Each read starts when the previous one has completed, so none of the joins blocks.
        return operations
                .thenCompose(done -> new RestoreReports(store, cluster).list(loop))
                .thenApply(reports -> new ClusterMetadata(
                        known.join(), addresses.join(), repairs.join(), risks.join(), operations.join(), reports));
    }
}
