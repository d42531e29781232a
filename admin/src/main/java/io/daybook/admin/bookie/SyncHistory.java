package io.daybook.admin.bookie;

import com.linecorp.armeria.common.CommonPools;
import io.daybook.base.metrics.Distribution;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Records the sync latency of each journal for every minute of the last hour. The health check uses it to determine how
 * long a disk has been slow. Thread-safe.
 */
final class SyncHistory implements AutoCloseable {
    private static final String SYNC_METRIC = "daybook.journal.sync.seconds";
    private static final int MINUTES_KEPT = 60;

    private final MetricLookup metrics;
    // Guarded by this.
    private final Map<String, JournalHistory> journals = new LinkedHashMap<>();
    private final Future<?> sampling;

    /** The history of one journal in milliseconds, oldest first. A minute without syncs has the value 0. */
    private static final class JournalHistory {
        private final Deque<Double> p50 = new ArrayDeque<>();
        private final Deque<Double> p99 = new ArrayDeque<>();
        private Distribution previous;

        JournalHistory(Distribution first) {
            previous = first;
        }
    }

    record Latencies(List<Double> p50Millis, List<Double> p99Millis) {}

    SyncHistory(MetricLookup metrics, Collection<Path> directories) {
        this.metrics = metrics;
        for (Path directory : directories) {
            String name = directory.toString();
            if (metrics.all(SYNC_METRIC, "journal", name).findAny().isPresent()) {
                // A journal whose disk had already failed at startup has no metrics.
                journals.put(name, new JournalHistory(distribution(name)));
            }
        }
        ScheduledExecutorService timers = CommonPools.workerGroup();
        this.sampling = timers.scheduleAtFixedRate(this::recordMinute, 1, 1, TimeUnit.MINUTES);
    }

    /** Records the minute that has just ended. */
    private synchronized void recordMinute() {
        journals.forEach((directory, history) -> {
            Distribution now = distribution(directory);
            Distribution minute = now.since(history.previous);
            history.previous = now;
            add(history.p50, minute.quantileNanos(0.5));
            add(history.p99, minute.quantileNanos(0.99));
        });
    }

    /** Returns the history of each journal, by directory. */
    synchronized Map<String, Latencies> get() {
        Map<String, Latencies> all = new LinkedHashMap<>();
        journals.forEach((directory, history) ->
                all.put(directory, new Latencies(List.copyOf(history.p50), List.copyOf(history.p99))));
        return all;
    }

    @Override
    public void close() {
        sampling.cancel(false);
    }

    private Distribution distribution(String directory) {
        return metrics.all(SYNC_METRIC, "journal", directory)
                .findFirst()
                .map(series -> series.distribution())
                .orElseThrow(() -> new IllegalStateException("journal " + directory + " has no metrics"));
    }

    private static void add(Deque<Double> minutes, long nanos) {
        minutes.add(Math.round(nanos / 1e4) / 100.0);
        if (minutes.size() > MINUTES_KEPT) {
            minutes.remove();
        }
    }
}
