package io.daybook.proxy.client;

import io.daybook.base.metrics.Counter;
import io.daybook.base.metrics.FailureCounter;
import io.daybook.base.metrics.Gauge;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.metrics.Timer;
import io.daybook.stream.StreamException;

/** The metrics of one loop, under the names that the direct client uses. Updated on that loop only. */
final class ProxyClientMetrics {
    final Gauge connections;
    final Counter connectionsFailed;
    final Timer appendLatency;
    final Counter acknowledgedBytes;
    final FailureCounter appendFailures;
    final Counter sentBatches;
    final Counter sentRecords;
    final Counter sentBytes;
    final Gauge readers;
    final Gauge readAheadBytes;
    final Counter readyReads;
    final Counter awaitedReads;
    final Timer readLag;

    ProxyClientMetrics(Metrics registry) {
        this.connections = registry.gauge("daybook.client.connections");
        this.connectionsFailed = registry.counter("daybook.client.connections.failed");
        this.appendLatency = registry.timer("daybook.client.append.seconds");
        this.acknowledgedBytes = registry.counter("daybook.client.append.bytes");
        this.appendFailures = new FailureCounter(registry, "daybook.client.append.failures", StreamException.class);
        this.sentBatches = registry.counter("daybook.stream.append.batches");
        this.sentRecords = registry.counter("daybook.stream.append.records");
        this.sentBytes = registry.counter("daybook.stream.append.bytes");
        this.readers = registry.gauge("daybook.stream.readers");
        this.readAheadBytes = registry.gauge("daybook.stream.read.ahead.bytes");
        this.readyReads = registry.counter("daybook.stream.reads", "records", "ready");
        this.awaitedReads = registry.counter("daybook.stream.reads", "records", "awaited");
        this.readLag = registry.timer("daybook.stream.read.lag.seconds");
    }
}
