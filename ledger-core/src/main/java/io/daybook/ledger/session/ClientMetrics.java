package io.daybook.ledger.session;

import io.daybook.base.metrics.Counter;
import io.daybook.base.metrics.FailureCounter;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.metrics.Timer;
import io.daybook.ledger.LedgerException;

/**
 * The metrics of the writers and recoveries on one loop. Readers use {@link ReadMetrics}. Updated only on that loop.
 */
public final class ClientMetrics {

    /**
     * The time from when the loop accepts an entry until it is confirmed, meaning that it and all earlier entries are
     * on disk on an ack quorum.
     */
    public final Timer appends;

    /** The payload bytes of accepted entries. */
    public final Counter appendedBytes;

    /** Failed appends, including those refused because the window was full. */
    public final FailureCounter appendFailures;

    /**
     * The time from an entry's first bookie acknowledgement until it is confirmed. Sampled for one entry at a time per
     * writer.
     */
    public final Timer quorums;

    /** The duration of ensemble changes, during which no entry is confirmed. */
    public final Timer ensembleChanges;

    /** The duration of successful recoveries. */
    public final Timer recoveries;

    /** Failed recoveries. */
    public final FailureCounter recoveryFailures;

    public ClientMetrics(Metrics metrics) {
        this.appends = metrics.timer("daybook.client.append.seconds");
        this.appendedBytes = metrics.counter("daybook.client.append.bytes");
        this.appendFailures = new FailureCounter(metrics, "daybook.client.append.failures", LedgerException.class);
        this.quorums = metrics.timer("daybook.client.quorum.seconds");
        this.ensembleChanges = metrics.timer("daybook.client.ensemble.change.seconds");
        this.recoveries = metrics.timer("daybook.client.recovery.seconds");
        this.recoveryFailures = new FailureCounter(metrics, "daybook.client.recovery.failures", LedgerException.class);
    }
}
