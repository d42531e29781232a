package io.daybook.ledger.metadata.repair;

import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.metadata.ClusterLayout;
import java.util.Map;

/**
 * The number of suspect ledgers that a bookie reports. A ledger is suspect if the bookie may have lost some of its
 * entries. If there is no report for the bookie's current incarnation, the bookie has lost data and has not yet counted
 * its suspect ledgers.
 *
 * @param incarnation the incarnation of the bookie when it counted
 * @param ledgers the number of suspect ledgers whose metadata lists the bookie
 */
public record SuspectReport(long incarnation, long ledgers) {
    /** The feature in the registration of a bookie that writes this report. */
    public static final String FEATURE = "suspect-report";

    /** Returns the store that holds this report for each bookie. */
    public static BookieStateStore<SuspectReport> in(MetaStore store, ClusterLayout layout) {
        return new BookieStateStore<>(
                store,
                layout.ownRoot() + "/suspects",
                fields -> new SuspectReport(
                        fields.number("incarnation", AuditState.FIRST_INCARNATION), fields.number("ledgers", 0)),
                report -> Map.of("incarnation", report.incarnation, "ledgers", report.ledgers));
    }
}
