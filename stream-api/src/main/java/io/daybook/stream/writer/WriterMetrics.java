package io.daybook.stream.writer;

import io.daybook.base.metrics.Counter;
import io.daybook.base.metrics.FailureCounter;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.metrics.Timer;
import io.daybook.stream.StreamException;
import org.jspecify.annotations.Nullable;

/** The metrics of the stream writers on one loop. Thread safety: confined to that loop. */
final class WriterMetrics {
    private final Counter batches;
    private final Counter records;
    private final Counter bytes;
    private final Timer takeOvers;
    private final FailureCounter takeOverFailures;

    /** The number of segments that were opened. */
    final Counter segments;

    /** The number of segments that were replaced because their ledger failed. */
    final Counter repairs;

    WriterMetrics(Metrics metrics) {
        this.batches = metrics.counter("daybook.stream.append.batches");
        this.records = metrics.counter("daybook.stream.append.records");
        this.bytes = metrics.counter("daybook.stream.append.bytes");
        this.takeOvers = metrics.timer("daybook.stream.takeover.seconds");
        this.takeOverFailures = new FailureCounter(metrics, "daybook.stream.takeover.failures", StreamException.class);
        this.segments = metrics.counter("daybook.stream.segments.opened");
        this.repairs = metrics.counter("daybook.stream.segments.repaired");
    }

    /** Counts a batch that is sent to a segment. */
    void sent(PendingBatch batch) {
        batches.increment();
        records.add(batch.header().recordCount());
        bytes.add(batch.size());
    }

    /**
     * Records an attempt to acquire a stream: its duration, including any wait for another owner, or else its failure.
     */
    void acquired(long nanos, @Nullable Throwable failure) {
        if (failure == null) {
            takeOvers.record(nanos);
        } else {
            takeOverFailures.count(failure);
        }
    }
}
