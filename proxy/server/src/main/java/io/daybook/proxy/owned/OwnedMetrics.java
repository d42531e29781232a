package io.daybook.proxy.owned;

import io.daybook.base.metrics.Counter;
import io.daybook.base.metrics.Gauge;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.metrics.Timer;
import org.jspecify.annotations.Nullable;

/** The metrics of the owned streams on one loop. Confined to that loop. */
final class OwnedMetrics {
    private final Timer handOvers;
    private final Counter failedHandOvers;

    /** The number of streams that this proxy owns or is acquiring. */
    final Gauge owned;

    // The numbers of rejected requests, by the limit that rejected them.
    final Counter overStreamRate;
    final Counter overCallerRate;
    final Counter overTotalRate;

    OwnedMetrics(Metrics metrics) {
        this.owned = metrics.gauge("daybook.proxy.streams.owned");
        this.handOvers = metrics.timer("daybook.proxy.handover.seconds");
        this.failedHandOvers = metrics.counter("daybook.proxy.handover.failures");
        this.overStreamRate = refused(metrics, "stream-rate");
        this.overCallerRate = refused(metrics, "caller-rate");
        this.overTotalRate = refused(metrics, "total-rate");
    }

    private static Counter refused(Metrics metrics, String limit) {
        return metrics.counter("daybook.proxy.refused", "limit", limit);
    }

    /**
     * Records a hand-over.
     *
     * @param acceptor the proxy that has accepted the stream; null or empty if the hand-over failed
     * @param nanos how long the stream accepted no appends
     */
    void recordHandOver(@Nullable String acceptor, long nanos) {
        if (acceptor == null || acceptor.isEmpty()) {
            failedHandOvers.increment();
        } else {
            handOvers.record(nanos);
        }
    }
}
