package io.daybook.admin.cluster;

import io.daybook.base.seam.HostPort;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.Labels;
import org.jspecify.annotations.Nullable;

/**
 * What the metadata store and the bookie's admin port report about one bookie.
 *
 * @param state the state according to the bookie registry
 * @param address the address for ledger clients, or the last one if the bookie is down; null if unknown
 * @param labels the bookie's location, such as its zone and rack
 * @param version the Daybook version; null if the bookie is down or publishes none
 * @param adminPort the address of the admin server; null if the bookie is down, has none, or is a BookKeeper bookie
 * @param poll the result of the last status request
 * @param outage the consequences of the bookie being down; unknown if it is up
 */
record BookieSummary(
        BookieId id,
        State state,
        @Nullable HostPort address,
        Labels labels,
        @Nullable String version,
        @Nullable HostPort adminPort,
        BookiePoller.Result poll,
        BookieOutages.Outage outage) {

    /** How a bookie is registered. A bookie without a registration is down. */
    enum State {
        WRITABLE,
        READ_ONLY,
        DOWN
    }

    /**
     * Returns whether the bookie serves other machines while its admin port listens only on loopback, as it does by
     * default.
     */
    boolean adminPortIsLocalOnly() {
        return adminPort != null && adminPort.isLoopback() && address != null && !address.isLoopback();
    }

    /** Returns the status that the bookie reported, or null if it is not available. */
    @Nullable
    BookieReport report() {
        return poll.report();
    }
}
