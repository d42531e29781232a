package io.daybook.base.metrics;

import io.daybook.base.time.Clock;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Computes rates and latency distributions over roughly the last minute, from metrics that are cumulative.
 *
 * <p>It takes a snapshot of the metrics at most every ten seconds, whenever it is queried or {@link #note} is called.
 * After a longer period without calls, the first results cover that whole period. Thread-safe.
 */
public final class LastMinute {
    private static final long SNAPSHOT_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long WINDOW_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Metrics metrics;
    private final Clock clock;
    // The snapshots, oldest first. One that is older than a minute is kept as the baseline. Guarded by this.
    private final ArrayDeque<Snapshot> snapshots = new ArrayDeque<>();

    private record Snapshot(long nanos, Map<Metrics.Series, Metrics.Reading> readings) {}

    public LastMinute(Metrics metrics, Clock clock) {
        this.metrics = metrics;
        this.clock = clock;
        note();
    }

    /** Returns the underlying metrics. */
    public Metrics metrics() {
        return metrics;
    }

    /** Takes a snapshot, unless the previous one is less than ten seconds old. */
    public synchronized void note() {
        long now = clock.nanos();
        if (!snapshots.isEmpty() && now - snapshots.getLast().nanos() < SNAPSHOT_INTERVAL_NANOS) {
            return;
        }
        Map<Metrics.Series, Metrics.Reading> readings = new LinkedHashMap<>();
        for (Metrics.Series series : metrics.series()) {
            if (series.kind() != Metrics.Kind.GAUGE) {
                readings.put(series, series.read());
            }
        }
        snapshots.add(new Snapshot(now, readings));
        while (snapshots.size() > 2 && now - second().nanos() >= WINDOW_NANOS) {
            snapshots.remove();
        }
    }

    private Snapshot second() {
        var each = snapshots.iterator();
        each.next();
        return each.next();
    }

    /** Returns the recent increase per second of a counter, or of a timer's count. */
    public double perSecond(Metrics.Series series) {
        Snapshot baseline = baseline();
        double seconds = (clock.nanos() - baseline.nanos()) / 1e9;
        long increase = series.value()
                - (baseline.readings().get(series) instanceof Metrics.Reading.Count count
                        ? count.value()
                        : durationsIn(baseline, series).count());
        return seconds <= 0 ? 0 : increase / seconds;
    }

    /** Returns the durations that a timer has recorded recently. */
    public Distribution durations(Metrics.Series series) {
        return series.distribution().since(durationsIn(baseline(), series));
    }

    private synchronized Snapshot baseline() {
        note();
        return snapshots.getFirst();
    }

    private static Distribution durationsIn(Snapshot snapshot, Metrics.Series series) {
        return snapshot.readings().get(series) instanceof Metrics.Reading.Durations durations
                ? durations.distribution()
                : Distribution.EMPTY;
    }
}
