package io.daybook.ledger.metadata;

import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;

/**
 * A set of ledger ids in a human-readable form, such as {@code 3-7,12}.
 *
 * @param count the number of ids
 * @param text the ranges in ascending order; ends with {@code ...} if there are too many to list
 */
public record LedgerRanges(long count, String text) {
    private static final int TEXT_LENGTH_MAX = 10_000;

    /** Summarizes {@code ids}. */
    public static LedgerRanges of(SortedSet<Long> ids) {
        long[] sorted = ids.stream().mapToLong(Long::longValue).toArray();
        StringBuilder text = new StringBuilder();
        int next = 0;
        while (next < sorted.length && text.length() < TEXT_LENGTH_MAX) {
            int first = next++;
            while (next < sorted.length && sorted[next] == sorted[next - 1] + 1) {
                next++;
            }
            text.append(first == 0 ? "" : ",").append(sorted[first]);
            if (next - first > 1) {
                text.append('-').append(sorted[next - 1]);
            }
        }
        return new LedgerRanges(sorted.length, next < sorted.length ? text + ",..." : text.toString());
    }

    /** Returns the ids in the text, which are fewer than {@link #count} if the text is truncated. */
    public SortedSet<Long> listed() {
        SortedSet<Long> ids = new TreeSet<>();
        for (String range : text.split(",", -1)) {
            if (!range.isEmpty() && !range.equals("...")) {
                int dash = range.indexOf('-');
                long last = Long.parseLong(range.substring(dash + 1));
                LongStream.rangeClosed(dash < 0 ? last : Long.parseLong(range.substring(0, dash)), last)
                        .forEach(ids::add);
            }
        }
        return ids;
    }

    /** Returns a predicate for the ids in this set. If the text is truncated, it also accepts all higher ids. */
    public LongPredicate mayContain() {
        TreeMap<Long, Long> lastByFirst = new TreeMap<>();
        long last = -1;
        for (String range : text.split(",", -1)) {
            if (range.equals("...")) {
                lastByFirst.put(last + 1, Long.MAX_VALUE);
            } else if (!range.isEmpty()) {
                int dash = range.indexOf('-');
                last = Long.parseLong(range.substring(dash + 1));
                lastByFirst.put(dash < 0 ? last : Long.parseLong(range.substring(0, dash)), last);
            }
        }
        return id -> {
            Map.Entry<Long, Long> range = lastByFirst.floorEntry(id);
            return range != null && id <= range.getValue();
        };
    }
}
