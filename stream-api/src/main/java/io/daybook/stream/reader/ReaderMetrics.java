package io.daybook.stream.reader;

import io.daybook.base.metrics.Counter;
import io.daybook.base.metrics.Gauge;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.metrics.Timer;

/** The metrics of the stream readers on one loop. Confined to that loop. */
final class ReaderMetrics {
    private final Timer lag;

    /** The number of open readers. */
    final Gauge readers;

    /** The bytes that have been prefetched but not yet delivered. */
    final Gauge ahead;

    /** Reads that were served immediately from prefetched records. */
    final Counter ready;

    /** Reads that had to wait for records. */
    final Counter awaited;

    ReaderMetrics(Metrics metrics) {
        this.lag = metrics.timer("daybook.stream.read.lag.seconds");
        this.readers = metrics.gauge("daybook.stream.readers");
        this.ahead = metrics.gauge("daybook.stream.read.ahead.bytes");
        this.ready = metrics.counter("daybook.stream.reads", "records", "ready");
        this.awaited = metrics.counter("daybook.stream.reads", "records", "awaited");
    }

    /**
     * Records the time from an append to its arrival at a reader, measured with the writer's and the reader's clocks.
     */
    void recordLag(long millis) {
        lag.record(millis * 1_000_000);
    }
}
