package io.daybook.admin.bookie;

import io.daybook.base.metrics.Distribution;
import io.daybook.base.metrics.LastMinute;
import io.daybook.base.metrics.Metrics;
import java.util.List;
import java.util.stream.Stream;

/** Looks up a bookie's metrics by name, and aggregates the series that differ only in their tags. Thread-safe. */
final class MetricLookup {
    private final LastMinute recent;

    MetricLookup(LastMinute recent) {
        this.recent = recent;
    }

    /** Returns the series of a metric that have all the given tags, which are alternating names and values. */
    Stream<Metrics.Series> all(String name, String... tags) {
        return recent.metrics().series().stream()
                .filter(series -> series.name().equals(name) && hasTags(series.tags(), tags));
    }

    private static boolean hasTags(List<String> all, String... wanted) {
        for (int i = 0; i < wanted.length; i += 2) {
            int index = all.indexOf(wanted[i]);
            if (index < 0 || !all.get(index + 1).equals(wanted[i + 1])) {
                return false;
            }
        }
        return true;
    }

    /** Returns the sum of the matching counters or gauges. For timers, returns the number of recorded events. */
    long sum(String name, String... tags) {
        return all(name, tags).mapToLong(Metrics.Series::value).sum();
    }

    /** Returns the combined rate of the matching counters over the last minute. */
    double perSecond(String name, String... tags) {
        return all(name, tags).mapToDouble(recent::perSecond).sum();
    }

    /** Returns a quantile of the last minute in milliseconds. If several timers match, returns the highest value. */
    double millis(double quantile, String name, String... tags) {
        return all(name, tags)
                        .map(recent::durations)
                        .mapToLong((Distribution durations) -> durations.quantileNanos(quantile))
                        .max()
                        .orElse(0)
                / 1e6;
    }
}
