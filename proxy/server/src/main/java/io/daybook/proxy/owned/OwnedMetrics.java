package io.daybook.proxy.owned;

import io.daybook.base.metrics.Counter;
import io.daybook.base.metrics.Gauge;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.metrics.Timer;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.Records;
import io.daybook.stream.StoredBatch;
import org.jspecify.annotations.Nullable;

/** What a proxy counts of the streams it owns and of those who follow streams. Belongs to the proxy's loop. */
final class OwnedMetrics {
    private final Counter delivered;
    private final Timer handOvers;
    private final Counter unhanded;

    /** Streams that are with this proxy, those that are being opened included. */
    final Gauge owned;

    /** Streams whose newest records are kept for all who follow them. */
    final Gauge tails;

    final Gauge followers;

    // requests refused because of a limit
    final Counter overStreamRate;
    final Counter overCallerRate;
    final Counter overTotalRate;
    final Counter tooManyWaiting;

    OwnedMetrics(Metrics metrics) {
        this.delivered = metrics.counter("daybook.proxy.delivered.bytes");
        this.owned = metrics.gauge("daybook.proxy.streams.owned");
        this.handOvers = metrics.timer("daybook.proxy.handover.seconds");
        this.unhanded = metrics.counter("daybook.proxy.handover.failures");
        this.tails = metrics.gauge("daybook.proxy.tails.shared");
        this.followers = metrics.gauge("daybook.proxy.followers");
        this.overStreamRate = refused(metrics, "stream-rate");
        this.overCallerRate = refused(metrics, "caller-rate");
        this.overTotalRate = refused(metrics, "total-rate");
        this.tooManyWaiting = refused(metrics, "waiting");
    }

    private static Counter refused(Metrics metrics, String limit) {
        return metrics.counter("daybook.proxy.refused", "limit", limit);
    }

    /** A stream was handed over within {@code nanos}, during which it took no appends; to nobody if {@code to} is null or empty. */
    void handed(@Nullable String to, long nanos) {
        if (to == null || to.isEmpty()) {
            unhanded.increment();
        } else {
            handOvers.record(nanos);
        }
    }

    /** Somebody who follows a stream gets {@code records}. */
    void delivered(Records records) {
        long bytes = 0;
        for (ReadRecord record : records) {
            bytes += record.content().contentBytes();
        }
        for (StoredBatch batch : records.batches()) {
            bytes += batch.bytes().length;
        }
        delivered.add(bytes);
    }
}
