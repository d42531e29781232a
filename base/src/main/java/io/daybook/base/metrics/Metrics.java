package io.daybook.base.metrics;

import io.daybook.base.error.Check;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * The registry of all metrics of a component or process. It is thread-safe. Metrics should be created at startup, not
 * per operation.
 *
 * <p>Names have the form {@code daybook.journal.sync.seconds}. Tags are given as pairs of name and value, and must have
 * few distinct values, so a ledger id is never a tag. All metrics with the same name have the same tag names. Metrics
 * with the same name and tag values form one {@link Series}, and are summed when read.
 */
public final class Metrics {
    // The series and the listeners are guarded by this. Updating a metric does not take the lock.
    private final Map<String, Series> all = new TreeMap<>();
    private final List<Consumer<Series>> listeners = new ArrayList<>();

    /** Creates and registers a counter. */
    public Counter counter(String name, String... tags) {
        Counter counter = new Counter();
        add(Kind.COUNTER, counter, name, tags);
        return counter;
    }

    /** Creates and registers a gauge. */
    public Gauge gauge(String name, String... tags) {
        Gauge gauge = new Gauge();
        add(Kind.GAUGE, gauge, name, tags);
        return gauge;
    }

    /** Registers a counter whose value comes from {@code sum}, which is called on the reading thread at each read. */
    public void counter(String name, LongSupplier sum, String... tags) {
        add(Kind.COUNTER, sum, name, tags);
    }

    /** Registers a gauge whose value comes from {@code level}, which is called on the reading thread at each read. */
    public void gauge(String name, LongSupplier level, String... tags) {
        add(Kind.GAUGE, level, name, tags);
    }

    /** Creates and registers a timer. */
    public Timer timer(String name, String... tags) {
        Timer timer = new Timer();
        add(Kind.TIMER, timer, name, tags);
        return timer;
    }

    private void add(Kind kind, Object member, String name, String... tags) {
        Check.argument(
                tags.length % 2 == 0,
                "the tags of %s must be pairs of name and value, but there are %d strings",
                name,
                tags.length);
        List<String> tagList = List.of(tags);
        Series created;
        List<Consumer<Series>> toNotify;
        synchronized (this) {
            String key = name + tagList;
            Series known = all.get(key);
            if (known != null) {
                Check.argument(known.kind == kind, "%s is a %s already, so it cannot be a %s", name, known.kind, kind);
                known.members.add(member);
                return;
            }
            created = new Series(kind, name, tagList, member);
            all.put(key, created);
            toNotify = List.copyOf(listeners);
        }
        toNotify.forEach(listener -> listener.accept(created));
    }

    /** Returns the current values of all series, sorted by name and tags. */
    public List<Reading> read() {
        return series().stream().map(Series::read).toList();
    }

    /** Returns all series, sorted by name and tags. */
    public synchronized List<Series> series() {
        return List.copyOf(all.values());
    }

    /**
     * Calls {@code listener} for every existing series, and later for each new one, on the thread that registers it.
     */
    public void onSeries(Consumer<Series> listener) {
        List<Series> known;
        synchronized (this) {
            listeners.add(listener);
            known = series();
        }
        known.forEach(listener);
    }

    /** The type of a metric. */
    public enum Kind {
        /** A value that only increases. */
        COUNTER,
        /** A value that can go up and down. */
        GAUGE,
        /** A histogram of durations. */
        TIMER
    }

    /** All metrics with the same name and tags, which are read as one sum. Thread-safe. */
    public static final class Series {
        private final Kind kind;
        private final String name;
        private final List<String> tags;
        // The metrics of this series, which all have the same kind.
        private final List<Object> members = new CopyOnWriteArrayList<>();

        private Series(Kind kind, String name, List<String> tags, Object first) {
            this.kind = kind;
            this.name = name;
            this.tags = tags;
            members.add(first);
        }

        /** Returns the type of the metrics. */
        public Kind kind() {
            return kind;
        }

        /** Returns the name of the metrics. */
        public String name() {
            return name;
        }

        /** Returns the tags, as alternating names and values. */
        public List<String> tags() {
            return tags;
        }

        /** Returns the sum of the counters or gauges, or for timers the number of recorded durations. */
        public long value() {
            long sum = 0;
            for (Object member : members) {
                sum += valueOf(member);
            }
            return sum;
        }

        private static long valueOf(Object member) {
            if (member instanceof Counter counter) {
                return counter.value();
            }
            if (member instanceof Gauge gauge) {
                return gauge.value();
            }
            return member instanceof LongSupplier known
                    ? known.getAsLong()
                    : ((Timer) member).read().count();
        }

        /** Returns the combined durations of the timers. The result is empty for counters and gauges. */
        public Distribution distribution() {
            Distribution sum = Distribution.EMPTY;
            for (Object member : members) {
                if (member instanceof Timer timer) {
                    sum = timer.addTo(sum);
                }
            }
            return sum;
        }

        /** Returns the current value. */
        public Reading read() {
            return switch (kind) {
                case COUNTER -> new Reading.Count(name, tags, value());
                case GAUGE -> new Reading.Level(name, tags, value());
                case TIMER -> new Reading.Durations(name, tags, distribution());
            };
        }
    }

    /** The value of a series at one point in time. */
    public sealed interface Reading {

        /** Returns the name of the series. */
        String name();

        /** Returns the tags, as alternating names and values. */
        List<String> tags();

        /** The value of a counter. */
        record Count(String name, List<String> tags, long value) implements Reading {}

        /** The value of a gauge. */
        record Level(String name, List<String> tags, long value) implements Reading {}

        /** The durations recorded by a timer. */
        record Durations(String name, List<String> tags, Distribution distribution) implements Reading {}
    }
}
