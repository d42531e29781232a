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

/** How long the syncs of each journal took in each minute of the last hour, which tells since when a disk is slow. Safe from any thread. */
final class SyncHistory implements AutoCloseable {
    private static final String SYNCS = "daybook.journal.sync.seconds";
    private static final int MINUTES = 60;

    private final Meters meters;
    private final Map<String, Line> journals = new LinkedHashMap<>(); // guarded by this
    private final Future<?> clock;

    /** Milliseconds, the newest last; 0 for a minute without syncs. */
    private static final class Line {
        private final Deque<Double> p50 = new ArrayDeque<>();
        private final Deque<Double> p99 = new ArrayDeque<>();
        private Distribution before;

        Line(Distribution first) {
            before = first;
        }
    }

    SyncHistory(Meters meters, Collection<Path> directories) {
        this.meters = meters;
        for (Path directory : directories) {
            String name = directory.toString();
            if (meters.all(SYNCS, "journal", name).findAny().isPresent()) { // else its disk was dead at the start
                journals.put(name, new Line(distribution(name)));
            }
        }
        ScheduledExecutorService timers = CommonPools.workerGroup();
        this.clock = timers.scheduleAtFixedRate(this::minute, 1, 1, TimeUnit.MINUTES);
    }

    /** Notes the minute that ends now. */
    synchronized void minute() {
        journals.forEach((directory, line) -> {
            Distribution now = distribution(directory);
            Distribution minute = now.since(line.before);
            line.before = now;
            add(line.p50, minute.quantileNanos(0.5));
            add(line.p99, minute.quantileNanos(0.99));
        });
    }

    /** By directory {@code p50Millis} and {@code p99Millis}, each a list of minutes. */
    synchronized Map<String, Object> get() {
        Map<String, Object> all = new LinkedHashMap<>();
        journals.forEach((directory, line) -> all.put(
                directory,
                BookieStatus.object("p50Millis", List.copyOf(line.p50), "p99Millis", List.copyOf(line.p99))));
        return all;
    }

    @Override
    public void close() {
        clock.cancel(false);
    }

    private Distribution distribution(String directory) {
        return meters.all(SYNCS, "journal", directory)
                .findFirst()
                .map(series -> series.distribution())
                .orElseThrow(() -> new IllegalStateException("journal " + directory + " has no meters"));
    }

    private static void add(Deque<Double> minutes, long nanos) {
        minutes.add(Math.round(nanos / 1e4) / 100.0);
        if (minutes.size() > MINUTES) {
            minutes.remove();
        }
    }
}
