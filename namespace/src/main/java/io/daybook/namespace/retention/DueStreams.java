package io.daybook.namespace.retention;

import io.daybook.base.time.Clock;
import io.daybook.stream.StreamId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;

/**
 * A queue of streams, ordered by the time at which each needs background work. It omits times more than a day ahead,
 * and drops the latest entry when it is full. An omitted stream is added again by its next change or the next sweep.
 *
 * <p>Thread safety: confined to one loop.
 */
final class DueStreams {
    private static final Duration HORIZON = Duration.ofDays(1);

    /** An entry takes about 130 bytes. */
    private static final long ENTRIES_MAX = Runtime.getRuntime().maxMemory() / (4 << 10);

    private final Clock clock;
    private final long startNanos;
    private final Map<StreamId, Due> byStream = new LinkedHashMap<>();
    private final TreeSet<Due> byTime = new TreeSet<>(Comparator.comparingLong(Due::nanos)
            .thenComparingLong(due -> due.stream().value()));

    private record Due(long nanos, StreamId stream) {}

    DueStreams(Clock clock) {
        this.clock = clock;
        this.startNanos = clock.nanos();
    }

    private long now() {
        return clock.nanos() - startNanos;
    }

    /** Makes a stream due after {@code delay}, unless it is due earlier. */
    void add(StreamId stream, Duration delay) {
        if (delay.compareTo(HORIZON) > 0) {
            return;
        }
        Due next = new Due(now() + delay.toNanos(), stream);
        Due before = byStream.get(stream);
        if (before != null && before.nanos() <= next.nanos()) {
            return;
        }
        if (before != null) {
            byTime.remove(before);
        }
        byStream.put(stream, next);
        byTime.add(next);
        if (byTime.size() > ENTRIES_MAX) {
            byStream.remove(Objects.requireNonNull(byTime.pollLast()).stream());
        }
    }

    /** Removes and returns the streams that are due, the most overdue one first. */
    List<StreamId> takeDue() {
        List<StreamId> due = new ArrayList<>();
        long now = now();
        while (!byTime.isEmpty() && byTime.first().nanos() <= now) {
            StreamId stream = Objects.requireNonNull(byTime.pollFirst()).stream();
            byStream.remove(stream);
            due.add(stream);
        }
        return due;
    }

    void clear() {
        byStream.clear();
        byTime.clear();
    }
}
