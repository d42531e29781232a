package io.daybook.bookie.ledger;

import io.daybook.ledger.protocol.Status;

/**
 * Receives the result of a long poll, on the ledger's loop. Either {@link #completed} or {@link #refused} is called,
 * once.
 */
public interface PollCallback {
    /** The value of {@code updateMillis} if the poll did not end because of a LAC update. */
    long NO_UPDATE = Long.MIN_VALUE;

    /**
     * Called when the poll ends because the LAC has advanced, the ledger was fenced, or the timeout expired.
     *
     * @param ledger the ledger, which is valid only during this call
     * @param updateMillis the wall-clock time of the LAC update that ended the poll, or {@link #NO_UPDATE}
     */
    void completed(HostedLedger ledger, long updateMillis);

    /** Returns false if the response is no longer needed, in which case the poll is not parked. */
    default boolean wanted() {
        return true;
    }

    /** Called if the poll was rejected or cancelled. */
    void refused(Status status);
}
