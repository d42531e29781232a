package io.daybook.proxy.owned;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import java.time.Duration;
import java.util.List;

/**
 * Finds out whether this proxy is stalled: a loop is stuck, or its writers have requests and complete none.
 *
 * <p>Thread safety: thread-safe. The checks run on the main loop.
 */
final class StallMonitor {
    private static final int CHECKS_PER_TIMEOUT = 4;

    private final OwnershipTables tables;
    private final Duration timeout;
    private final Loop loop;
    private final PeriodicTask checks;
    private volatile long healthyNanos;
    private long lastStarted;
    private long lastCompleted;

    private record Counts(long started, long completed) {}

    StallMonitor(OwnershipTables tables, Duration timeout, Loop loop) {
        this.tables = tables;
        this.timeout = timeout;
        this.loop = loop;
        this.healthyNanos = loop.clock().nanos();
        this.checks =
                new PeriodicTask(loop, "the check for stalls", timeout.dividedBy(CHECKS_PER_TIMEOUT), this::check);
    }

    void start() {
        checks.trigger();
    }

    boolean isStalled() {
        return !checks.isClosed() && loop.clock().nanos() - healthyNanos > timeout.toNanos();
    }

    /** Completes when each loop has run a task. */
    Promise<Void> check() {
        return tables.collect(table -> List.of(new Counts(table.startedRequests, table.completedRequests)))
                .thenAccept(all -> {
                    long completed = all.stream().mapToLong(Counts::completed).sum();
                    if (completed != lastCompleted || completed == lastStarted) {
                        healthyNanos = loop.clock().nanos();
                    }
                    lastCompleted = completed;
                    lastStarted = all.stream().mapToLong(Counts::started).sum();
                });
    }

    void close() {
        checks.close();
    }
}
