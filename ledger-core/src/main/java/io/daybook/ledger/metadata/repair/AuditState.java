package io.daybook.ledger.metadata.repair;

import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.metadata.BookieServiceInfo;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.RegisteredBookie;
import java.time.Duration;
import java.util.Map;

/**
 * The auditor's state for one bookie. It is stored in metadata, so that a new auditor continues the work of the
 * previous one.
 *
 * @param incarnation the bookie's last incarnation for which the auditor has marked its ledgers for repair. A different
 *     incarnation in the registry means that the bookie has lost data since.
 * @param downFor how long auditors have seen the bookie down, measured with their monotonic clocks
 * @param delayVersion the version that the node of the lost-after delay had when the bookie was first seen down, or -1
 *     if the bookie is up
 * @param lost whether the bookie is considered lost, so that its ledgers may be marked for repair
 */
public record AuditState(long incarnation, Duration downFor, int delayVersion, boolean lost) {
    /** The incarnation of a bookie that has never lost data. */
    public static final long FIRST_INCARNATION = 1;

    /** Returns the store that holds this state for each bookie. */
    public static BookieStateStore<AuditState> in(MetaStore store, ClusterLayout layout) {
        return new BookieStateStore<>(
                store,
                layout.ownRoot() + "/audit",
                fields -> new AuditState(
                        fields.number("incarnation", FIRST_INCARNATION),
                        Duration.ofMillis(fields.number("down-millis", 0)),
                        (int) fields.number("delay-version", -1),
                        Boolean.parseBoolean(fields.text("lost", "false"))),
                state -> Map.of(
                        "incarnation", state.incarnation,
                        "down-millis", state.downFor.toMillis(),
                        "delay-version", state.delayVersion,
                        "lost", state.lost));
    }

    /** Returns the state of a bookie that is up, and whose ledgers need no further marks. */
    public static AuditState up(long incarnation) {
        return new AuditState(incarnation, Duration.ZERO, -1, false);
    }

    /** Returns the incarnation in a bookie's registration. A BookKeeper bookie always has the first one. */
    public static long incarnationOf(RegisteredBookie bookie) {
        String published = bookie.properties().getOrDefault(BookieServiceInfo.INCARNATION, "");
        return published.matches("[0-9]{1,18}") ? Long.parseLong(published) : FIRST_INCARNATION;
    }
}
