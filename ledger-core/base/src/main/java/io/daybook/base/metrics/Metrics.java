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
 * All meters of one component or process. Safe from any thread; meters are made at start, not per operation.
 *
 * <p>Names are like {@code daybook.journal.sync.seconds}, tags come in pairs and have few values: never a ledger id. All meters of one name have the same tag names.
 */
public final class Metrics {
    private final Map<String, Series> all =
            new TreeMap<>(); // guarded by this, as are the followers: nobody counts under the lock
    private final List<Consumer<Series>> followers = new ArrayList<>();

    /** A new counter; those of one name and tags are added up when read. */
    public Counter counter(String name, String... tags) {
        Counter counter = new Counter();
        add(Kind.COUNTER, counter, name, tags);
        return counter;
    }

    /** A new gauge; those of one name and tags are added up when read. */
    public Gauge gauge(String name, String... tags) {
        Gauge gauge = new Gauge();
        add(Kind.GAUGE, gauge, name, tags);
        return gauge;
    }

    /** A counter that is kept elsewhere; {@code sum} is asked for it on any thread, and only when the meter is read. */
    public void counter(String name, LongSupplier sum, String... tags) {
        add(Kind.COUNTER, sum, name, tags);
    }

    /** A gauge whose level is known elsewhere; {@code level} is asked for it on any thread, and only when the meter is read. */
    public void gauge(String name, LongSupplier level, String... tags) {
        add(Kind.GAUGE, level, name, tags);
    }

    /** A new timer; those of one name and tags are added up when read. */
    public Timer timer(String name, String... tags) {
        Timer timer = new Timer();
        add(Kind.TIMER, timer, name, tags);
        return timer;
    }

    private void add(Kind kind, Object field, String name, String... tags) {
        Check.argument(
                tags.length % 2 == 0, "the tags of %s are pairs of name and value, not %d words", name, tags.length);
        List<String> words = List.of(tags);
        Series made;
        List<Consumer<Series>> told;
        synchronized (this) {
            String key = name + words;
            Series known = all.get(key);
            if (known != null) {
                Check.argument(known.kind == kind, "%s is a %s already, so it cannot be a %s", name, known.kind, kind);
                known.fields.add(field);
                return;
            }
            made = new Series(kind, name, words, field);
            all.put(key, made);
            told = List.copyOf(followers);
        }
        told.forEach(follower -> follower.accept(made));
    }

    /** What all meters say now, sorted by name and tags. */
    public List<Reading> read() {
        return series().stream().map(Series::read).toList();
    }

    /** All names and tags there are now, sorted. */
    public synchronized List<Series> series() {
        return List.copyOf(all.values());
    }

    /** Calls {@code follower} for every series there is, and then for each new one, on the thread that makes its first meter. */
    public void onSeries(Consumer<Series> follower) {
        List<Series> known;
        synchronized (this) {
            followers.add(follower);
            known = series();
        }
        known.forEach(follower);
    }

    /** What a meter does. */
    public enum Kind {
        /** Only grows. */
        COUNTER,
        /** Goes up and down. */
        GAUGE,
        /** Counts durations. */
        TIMER
    }

    /** The meters of one name and tags, which are read as one. Safe from any thread. */
    public static final class Series {
        private final Kind kind;
        private final String name;
        private final List<String> tags;
        private final List<Object> fields = new CopyOnWriteArrayList<>(); // all of the kind

        private Series(Kind kind, String name, List<String> tags, Object first) {
            this.kind = kind;
            this.name = name;
            this.tags = tags;
            fields.add(first);
        }

        /** What they do. */
        public Kind kind() {
            return kind;
        }

        /** Their name. */
        public String name() {
            return name;
        }

        /** Tag names and values in turn. */
        public List<String> tags() {
            return tags;
        }

        /** The sum of counters or gauges; how many durations timers have. */
        public long value() {
            long sum = 0;
            for (Object field : fields) {
                sum += valueOf(field);
            }
            return sum;
        }

        private static long valueOf(Object field) {
            if (field instanceof Counter counter) {
                return counter.value();
            }
            if (field instanceof Gauge gauge) {
                return gauge.value();
            }
            return field instanceof LongSupplier known
                    ? known.getAsLong()
                    : ((Timer) field).read().count();
        }

        /** What timers have recorded; nothing for others. */
        public Distribution distribution() {
            Distribution sum = Distribution.EMPTY;
            for (Object field : fields) {
                if (field instanceof Timer timer) {
                    sum = timer.addTo(sum);
                }
            }
            return sum;
        }

        /** What they say now. */
        public Reading read() {
            return switch (kind) {
                case COUNTER -> new Reading.Count(name, tags, value());
                case GAUGE -> new Reading.Level(name, tags, value());
                case TIMER -> new Reading.Durations(name, tags, distribution());
            };
        }
    }

    /** What one name says. */
    public sealed interface Reading {

        /** Name of the meter. */
        String name();

        /** Tag names and values in turn. */
        List<String> tags();

        /** A counter's sum. */
        record Count(String name, List<String> tags, long value) implements Reading {}

        /** A gauge's level. */
        record Level(String name, List<String> tags, long value) implements Reading {}

        /** A timer's durations. */
        record Durations(String name, List<String> tags, Distribution distribution) implements Reading {}
    }
}
