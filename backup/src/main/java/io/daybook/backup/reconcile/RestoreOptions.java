package io.daybook.backup.reconcile;

import io.daybook.ledger.BookieId;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The operator's choices for a reconciliation.
 *
 * @param incarnations the incarnations of the bookies in the backup; others count as having had their first
 * @param joined the bookies to wait for although the backup lacks them
 * @param decommissioned the bookies of the backup whose data has been moved to others since
 * @param justLoaded whether the bookies have only just begun to reconnect
 * @param dryRun whether to change nothing
 * @param acceptDataLoss whether to release a stream although acknowledged records may be missing from it
 * @param archiveLost whether to release streams although their archive cannot be read
 * @param archiveReadOnly whether the cluster of the backup may still use the archive
 */
public record RestoreOptions(
        Map<BookieId, Long> incarnations,
        List<BookieId> joined,
        List<BookieId> decommissioned,
        Duration waitMax,
        boolean justLoaded,
        boolean dryRun,
        boolean acceptDataLoss,
        boolean archiveLost,
        boolean archiveReadOnly) {
    public RestoreOptions {
        incarnations = Map.copyOf(incarnations);
        joined = List.copyOf(joined);
        decommissioned = List.copyOf(decommissioned);
    }

    /** Creates options with which streams wait for their archive. */
    public RestoreOptions(
            Map<BookieId, Long> incarnations,
            List<BookieId> joined,
            List<BookieId> decommissioned,
            Duration waitMax,
            boolean justLoaded,
            boolean dryRun,
            boolean acceptDataLoss) {
        this(incarnations, joined, decommissioned, waitMax, justLoaded, dryRun, acceptDataLoss, false, false);
    }

    /** Returns options that use the bookies that are running now. */
    public static RestoreOptions immediate(boolean dryRun) {
        return new RestoreOptions(Map.of(), List.of(), List.of(), Duration.ZERO, false, dryRun, false);
    }
}
