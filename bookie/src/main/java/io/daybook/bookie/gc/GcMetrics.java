package io.daybook.bookie.gc;

import io.daybook.base.metrics.Counter;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.metrics.Timer;

/** The metrics of garbage collection. Only the bookie's control loop updates them. */
final class GcMetrics {
    final Timer rounds;
    final Counter failures;

    GcMetrics(Metrics metrics) {
        rounds = metrics.timer("daybook.gc.seconds");
        failures = metrics.counter("daybook.gc.failures");
    }
}
