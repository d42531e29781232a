package io.daybook.ledger.session;

import io.daybook.base.metrics.Counter;
import io.daybook.base.metrics.FailureCounter;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.metrics.Timer;
import io.daybook.ledger.LedgerException;

/**
 * The metrics of the readers on one loop, including corrupt replicas that recoveries find (R62). Updated only on that
 * loop, and readable from any thread.
 */
public final class ReadMetrics {
    private final Metrics metrics;
    private final Timer reads;
    private final Counter tries;
    private final FailureCounter failures;
    private final Counter damaged;
    private final Counter lost;
    private final Counter hedged;
    private final Counter bytes;
    private final Counter crossZoneBytes;

    public ReadMetrics(Metrics metrics) {
        this.metrics = metrics;
        this.reads = metrics.timer("daybook.client.read.seconds");
        this.tries = metrics.counter("daybook.client.read.tries");
        this.failures = new FailureCounter(metrics, "daybook.client.read.failures", LedgerException.class);
        this.damaged = metrics.counter("daybook.client.read.damaged");
        this.lost = metrics.counter("daybook.client.read.lost");
        this.hedged = metrics.counter("daybook.client.read.hedged");
        this.bytes = metrics.counter("daybook.client.read.bytes");
        this.crossZoneBytes = metrics.counter("daybook.client.read.cross.zone.bytes");
    }

    /** Returns the registry that holds these metrics. */
    Metrics metrics() {
        return metrics;
    }

    /** Records a successful read that took {@code nanos} and was sent to {@code attempts} bookies. */
    public void onRead(long nanos, int attempts) {
        reads.record(nanos);
        tries.add(attempts);
    }

    /** Records the size of the entries in a response. */
    void onBytesRead(long count, boolean crossedZones) {
        bytes.add(count);
        if (crossedZones) {
            crossZoneBytes.add(count);
        }
    }

    /** Records a read that failed after it was sent to {@code attempts} bookies. */
    public void onReadFailed(LedgerException why, int attempts) {
        // A reader that is closed abandons its prefetch.
        if (!(why instanceof LedgerException.HandleClosed)) {
            failures.count(why);
        }
        tries.add(attempts);
    }

    /** Records an entry or explicit LAC that failed digest verification. */
    public void onDamaged() {
        damaged.increment();
    }

    /** Records a speculative read, which was sent to another bookie because the first was slow. */
    public void onHedged() {
        hedged.increment();
    }

    /** Records a confirmed entry that none of its bookies has. */
    public void onLost() {
        lost.increment();
    }
}
