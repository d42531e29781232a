package io.daybook.bookie.repair;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Collects entry ids as ranges. An instance is filled either with {@link #add}, which sorts the ids, or with
 * {@link #append}, which keeps their order and their repetitions. Not thread-safe.
 */
public final class EntryRanges {
    private static final int MAX_PRINTED_RANGES = 8;

    private final List<Range> ranges = new ArrayList<>();
    private final int maxDistance;

    /** A range of entry ids. Both ends are inclusive. */
    public record Range(long first, long last) {}

    /** Creates an empty set of ranges that merges only consecutive ids. */
    public EntryRanges() {
        this(1);
    }

    /**
     * Creates an empty set of ranges.
     *
     * @param maxDistance the largest difference between neighbouring ids of one range; 1 merges only consecutive ids
     */
    EntryRanges(int maxDistance) {
        this.maxDistance = maxDistance;
    }

    /** Adds an id, in any order. */
    void add(long entry) {
        int at = countStartingBefore(entry);
        ranges.add(at, new Range(entry, entry));
        mergeWithNext(at);
        if (at > 0) {
            mergeWithNext(at - 1);
        }
    }

    private void mergeWithNext(int at) {
        Range range = ranges.get(at);
        if (at + 1 < ranges.size() && ranges.get(at + 1).first() - range.last() <= maxDistance) {
            Range next = ranges.remove(at + 1);
            ranges.set(at, new Range(range.first(), Math.max(range.last(), next.last())));
        }
    }

    /** Returns the number of ranges that start before {@code entry}. The ranges must be sorted. */
    int countStartingBefore(long entry) {
        int found = Collections.binarySearch(ranges, new Range(entry, entry), Comparator.comparingLong(Range::first));
        return found >= 0 ? found : -found - 1;
    }

    /** Appends an id. It extends the last range only if it follows that range directly. */
    public void append(long entry) {
        append(entry, entry);
    }

    /** Appends the ids from {@code first} to {@code last}, inclusive. */
    public void append(long first, long last) {
        int end = ranges.size() - 1;
        if (end >= 0 && ranges.get(end).last() + 1 == first) {
            ranges.set(end, new Range(ranges.get(end).first(), last));
        } else {
            ranges.add(new Range(first, last));
        }
    }

    public List<Range> all() {
        return Collections.unmodifiableList(ranges);
    }

    /** Returns the total length of the ranges. */
    public long count() {
        return ranges.stream()
                .mapToLong(range -> range.last() - range.first() + 1)
                .sum();
    }

    boolean isEmpty() {
        return ranges.isEmpty();
    }

    /** Returns the ranges as a map from first entry id to last entry id. */
    SortedMap<Long, Long> lastByFirst() {
        SortedMap<Long, Long> lastByFirst = new TreeMap<>();
        ranges.forEach(range -> lastByFirst.put(range.first(), range.last()));
        return lastByFirst;
    }

    /** Formats the first few ranges for a message, such as {@code 5, 7 to 9}. */
    @Override
    public String toString() {
        String text = ranges.stream()
                .limit(MAX_PRINTED_RANGES)
                .map(range -> range.first() == range.last()
                        ? "" + range.first()
                        : "%d to %d".formatted(range.first(), range.last()))
                .collect(Collectors.joining(", "));
        return ranges.size() > MAX_PRINTED_RANGES ? text + " and others" : text;
    }
}
