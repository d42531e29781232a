package io.daybook.base.metrics;

import io.daybook.base.time.Clock;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * What meters did lately, where the meters themselves only know all that ever happened: rates, and how long things took.
 *
 * <p>It notes what they say every ten seconds, as long as somebody asks or calls {@link #note} so often; after a silence the first answers are about all of that. Safe from any thread.
 */
public final class LastMinute {
    private static final long STEP_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long SPAN_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Metrics metrics;
    private final Clock clock;
    private final ArrayDeque<Note> notes =
            new ArrayDeque<>(); // guarded by this; oldest first, one is older than the span

    private record Note(long nanos, Map<Metrics.Series, Metrics.Reading> readings) {}

    public LastMinute(Metrics metrics, Clock clock) {
        this.metrics = metrics;
        this.clock = clock;
        note();
    }

    /** The meters. */
    public Metrics metrics() {
        return metrics;
    }

    /** Notes what the meters say, unless it did so just now. */
    public synchronized void note() {
        long now = clock.nanos();
        if (!notes.isEmpty() && now - notes.getLast().nanos() < STEP_NANOS) {
            return;
        }
        Map<Metrics.Series, Metrics.Reading> readings = new LinkedHashMap<>();
        for (Metrics.Series series : metrics.series()) {
            if (series.kind() != Metrics.Kind.GAUGE) {
                readings.put(series, series.read());
            }
        }
        notes.add(new Note(now, readings));
        while (notes.size() > 2 && now - second().nanos() >= SPAN_NANOS) {
            notes.remove();
        }
    }

    private Note second() {
        var each = notes.iterator();
        each.next();
        return each.next();
    }

    /** How much a counter grew per second, or how often a timer was used. */
    public double perSecond(Metrics.Series series) {
        Note before = before();
        double seconds = (clock.nanos() - before.nanos()) / 1e9;
        long grown = series.value()
                - (before.readings().get(series) instanceof Metrics.Reading.Count count
                        ? count.value()
                        : durationsIn(before, series).count());
        return seconds <= 0 ? 0 : grown / seconds;
    }

    /** What a timer recorded. */
    public Distribution durations(Metrics.Series series) {
        return series.distribution().since(durationsIn(before(), series));
    }

    private synchronized Note before() {
        note();
        return notes.getFirst();
    }

    private static Distribution durationsIn(Note note, Metrics.Series series) {
        return note.readings().get(series) instanceof Metrics.Reading.Durations durations
                ? durations.distribution()
                : Distribution.EMPTY;
    }
}
