package io.daybook.sim;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The trace of a run: a 64-bit hash of all events, and a ring buffer with the most recent ones. */
final class SimTrace {
    // Both capacities must be powers of two.
    private static final int DEFAULT_CAPACITY = 256;
    private static final int LARGE_CAPACITY = 65_536;

    private int capacity = DEFAULT_CAPACITY;

    private long[] times = new long[DEFAULT_CAPACITY];
    private String[] actors = new String[DEFAULT_CAPACITY];
    private String[] actions = new String[DEFAULT_CAPACITY];
    private long[] firstValues = new long[DEFAULT_CAPACITY];
    private long[] secondValues = new long[DEFAULT_CAPACITY];
    private long events;
    private long hash = 0x6A09E667F3BCC908L;

    void add(long time, String actor, String action, long first, long second) {
        int index = (int) events++ & (capacity - 1);
        times[index] = time;
        actors[index] = actor;
        actions[index] = action;
        firstValues[index] = first;
        secondValues[index] = second;
        fold(time);
        // String.hashCode is specified, so it is the same in every JVM.
        fold(((long) actor.hashCode() << 32) ^ action.hashCode());
        fold(first);
        fold(second);
    }

    private void fold(long value) {
        hash = Long.rotateLeft((hash ^ value) * 0x9E3779B97F4A7C15L, 29);
    }

    long hash() {
        return SimRandom.mix(hash);
    }

    long events() {
        return events;
    }

    /** Enlarges the ring buffer. Call this before the first event. */
    void enlarge() {
        capacity = LARGE_CAPACITY;
        times = Arrays.copyOf(times, capacity);
        actors = Arrays.copyOf(actors, capacity);
        actions = Arrays.copyOf(actions, capacity);
        firstValues = Arrays.copyOf(firstValues, capacity);
        secondValues = Arrays.copyOf(secondValues, capacity);
    }

    /** Returns one line for each of the last {@code n} buffered events of each actor, oldest first. */
    List<String> last(int n) {
        Map<String, int[]> left = new LinkedHashMap<>();
        List<String> lines = new ArrayList<>();
        for (long i = events - 1; i >= Math.max(0, events - capacity); i--) {
            int index = (int) i & (capacity - 1);
            if (left.computeIfAbsent(actors[index], first -> new int[] {n})[0]-- > 0) {
                lines.add("%,15d ns  %-24s %-18s %d %d"
                        .formatted(
                                times[index], actors[index], actions[index], firstValues[index], secondValues[index]));
            }
        }
        Collections.reverse(lines);
        return lines;
    }
}
