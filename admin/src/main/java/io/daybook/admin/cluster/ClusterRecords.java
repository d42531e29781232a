package io.daybook.admin.cluster;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.MetaStore;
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
 * What the metadata store has of the cluster, but for its ledgers and for who is registered now.
 *
 * @param known all bookies that joined and were not decommissioned
 * @param lastAddresses where those that are down listened last
 * @param repairs what is done about lost copies
 * @param risks why copies may be missing although no ledger is marked
 * @param operations what bookies were told and still do
 * @param restoreReports what bookies store beyond restored metadata; null unless garbage collection is stopped for that
 */
record ClusterRecords(
        List<BookieId> known,
        SortedMap<BookieId, HostPort> lastAddresses,
        Repairs repairs,
        CopyRisks risks,
        List<BookieOperation> operations,
        @Nullable List<Versioned<RestoreReport>> restoreReports) {

    /** Reads everything; only from {@code loop}. */
    static Promise<ClusterRecords> read(MetaStore store, ClusterLayout cluster, BookieRegistry registry, Loop loop) {
        return registry.all(loop)
                .thenCompose(known -> addresses(known, store, cluster, registry, loop)
                        .thenCompose(last -> CopyRisks.read(store, cluster, registry, loop)
                                .thenCompose(risks -> Repairs.read(store, cluster, loop)
                                        .thenCompose(repairs -> BookieOperation.read(store, cluster, loop)
                                                .thenCombine(
                                                        new RestoreReports(store, cluster).list(loop),
                                                        (operations, reports) -> new ClusterRecords(
                                                                known, last, repairs, risks, operations, reports))))));
    }

    private static Promise<SortedMap<BookieId, HostPort>> addresses(
            List<BookieId> known, MetaStore store, ClusterLayout cluster, BookieRegistry registry, Loop loop) {
        boolean allUp = known.stream().allMatch(bookie -> registry.members().find(bookie) != null);
        return allUp ? loop.completed(Collections.emptySortedMap()) : new BookieAddresses(store, cluster).all(loop);
    }
}
