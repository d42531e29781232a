package io.daybook.bookie.repair;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Gauge;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.Membership;
import java.time.Duration;

/**
 * Updates the metric for the number of bookies that belong to the cluster but are not registered. The ledgers of such a
 * bookie are under-replicated even before the auditor marks them. Every bookie computes the value itself, so the metric
 * works without an auditor.
 *
 * <p>Thread safety: confined to its loop.
 */
final class DownBookiesGauge implements AutoCloseable {
    /**
     * The poll interval while a bookie is down. Polling is needed because the registry does not report that a bookie
     * was decommissioned.
     */
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(30);

    private static final Duration IDLE_INTERVAL = Duration.ofHours(1);

    private final BookieRegistry registry;
    private final Gauge gauge;
    private final Loop loop;
    private final PeriodicTask task;
    private final MetaStore.Watch watch;
    private Duration interval = POLL_INTERVAL;

    DownBookiesGauge(BookieRegistry registry, Gauge gauge, Loop loop) {
        this.registry = registry;
        this.gauge = gauge;
        this.loop = loop;
        this.task = new PeriodicTask(loop, "the count of bookies that are down", () -> interval, this::count);
        this.watch = registry.watch(task::trigger, loop);
        task.trigger();
    }

    private Promise<Void> count() {
        interval = POLL_INTERVAL;
        if (!registry.members().current()) {
            return loop.completed(null);
        }
        return registry.all(loop).thenAccept(known -> {
            Membership members = registry.members();
            long down = known.stream()
                    .filter(bookie -> members.find(bookie) == null)
                    .count();
            gauge.set(down);
            interval = down > 0 ? POLL_INTERVAL : IDLE_INTERVAL;
        });
    }

    @Override
    public void close() {
        watch.close();
        task.close();
    }
}
