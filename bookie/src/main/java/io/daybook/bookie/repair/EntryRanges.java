package io.daybook.bookie.repair;

import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Collects entry ids, which may be added in any order, and merges them into ranges. */
final class EntryRanges {
    private static final int MAX_PRINTED_RANGES = 8;

    private final TreeMap<Long, Long> lastByFirst = new TreeMap<>();
    private final int maxDistance;

    /**
     * Creates an empty set of ranges.
     *
     * @param maxDistance the largest difference between neighbouring ids of one range; 1 merges only consecutive ids
     */
    EntryRanges(int maxDistance) {
        this.maxDistance = maxDistance;
    }

    void add(long entry) {
        Map.Entry<Long, Long> before = lastByFirst.floorEntry(entry);
        Map.Entry<Long, Long> after = lastByFirst.higherEntry(entry);
        boolean joins = before != null && entry - before.getValue() <= maxDistance;
        long first = joins ? before.getKey() : entry;
        long last = joins ? Math.max(entry, before.getValue()) : entry;
        if (after != null && after.getKey() - last <= maxDistance) {
            lastByFirst.remove(after.getKey());
            last = after.getValue();
        }
        lastByFirst.put(first, last);
    }

    boolean isEmpty() {
        return lastByFirst.isEmpty();
    }

    /** Returns the ranges as a map from first entry id to last entry id. */
    SortedMap<Long, Long> lastByFirst() {
        return Collections.unmodifiableSortedMap(lastByFirst);
    }

    /** Formats the first few ranges for a message, such as {@code 5, 7 to 9}. */
    @Override
    public String toString() {
        String text = lastByFirst.entrySet().stream()
                .limit(MAX_PRINTED_RANGES)
                .map(range -> range.getKey().equals(range.getValue())
                        ? "" + range.getKey()
                        : "%d to %d".formatted(range.getKey(), range.getValue()))
                .collect(Collectors.joining(", "));
        return lastByFirst.size() > MAX_PRINTED_RANGES ? text + " and others" : text;
    }
}
