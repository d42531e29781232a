package io.daybook.ledger.metadata.repair;

import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.metadata.ClusterLayout;
import java.util.Map;

/**
 * A bookie's own report of the ledgers of which it may lack entries. A bookie that has not reported for its current
 * incarnation has lost data and has not yet counted the ledgers.
 *
 * @param incarnation of the bookie when it counted
 * @param ledgers the number of suspect ledgers whose metadata names the bookie
 */
public record SuspectReport(long incarnation, long ledgers) {
    /** The feature in the registration of a bookie that writes this report. */
    public static final String FEATURE = "suspect-report";

    /** Returns the store of these values. */
    public static BookieStateStore<SuspectReport> in(MetaStore store, ClusterLayout layout) {
        return new BookieStateStore<>(
                store,
                layout.ownRoot() + "/suspects",
                fields -> new SuspectReport(
                        fields.number("incarnation", AuditState.FIRST_INCARNATION), fields.number("ledgers", 0)),
                report -> Map.of("incarnation", report.incarnation, "ledgers", report.ledgers));
    }
}
