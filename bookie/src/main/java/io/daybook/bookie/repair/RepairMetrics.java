package io.daybook.bookie.repair;

import io.daybook.base.metrics.Counter;
import io.daybook.base.metrics.Gauge;
import io.daybook.base.metrics.Metrics;

/** The metrics of auto-recovery on one bookie. Only the loop of {@link AutoRecovery} updates them. */
final class RepairMetrics {
    final Gauge marked;
    final Gauge downBookies;
    final Counter ledgers;
    final Counter entries;
    final Counter bytes;
    final Counter failures;
    final Counter damaged;
    final Gauge auditor;

    RepairMetrics(Metrics metrics) {
        marked = metrics.gauge("daybook.repair.marked.ledgers");
        downBookies = metrics.gauge("daybook.repair.down.bookies");
        ledgers = metrics.counter("daybook.repair.repaired.ledgers");
        entries = metrics.counter("daybook.repair.copied.entries");
        bytes = metrics.counter("daybook.repair.copied.bytes");
        failures = metrics.counter("daybook.repair.failures");
        damaged = metrics.counter("daybook.repair.damaged.fragments");
        auditor = metrics.gauge("daybook.repair.auditor");
    }
}
