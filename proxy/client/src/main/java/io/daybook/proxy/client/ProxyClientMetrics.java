package io.daybook.proxy.client;

import io.daybook.base.metrics.Counter;
import io.daybook.base.metrics.FailureCounter;
import io.daybook.base.metrics.Gauge;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.metrics.Timer;
import io.daybook.stream.StreamException;

/** The metrics of one client, under the names that the direct client uses. Updated on the loop only. */
final class ProxyClientMetrics {
    final Metrics registry = new Metrics();

    final Gauge connections = registry.gauge("daybook.client.connections");
    final Counter connectionsFailed = registry.counter("daybook.client.connections.failed");

    final Timer appendLatency = registry.timer("daybook.client.append.seconds");
    final Counter acknowledgedBytes = registry.counter("daybook.client.append.bytes");
    final FailureCounter appendFailures =
            new FailureCounter(registry, "daybook.client.append.failures", StreamException.class);
    final Counter sentBatches = registry.counter("daybook.stream.append.batches");
    final Counter sentRecords = registry.counter("daybook.stream.append.records");
    final Counter sentBytes = registry.counter("daybook.stream.append.bytes");

    final Gauge readers = registry.gauge("daybook.stream.readers");
    final Gauge readAheadBytes = registry.gauge("daybook.stream.read.ahead.bytes");
    final Counter readyReads = registry.counter("daybook.stream.reads", "records", "ready");
    final Counter awaitedReads = registry.counter("daybook.stream.reads", "records", "awaited");
    final Timer readLag = registry.timer("daybook.stream.read.lag.seconds");
}
