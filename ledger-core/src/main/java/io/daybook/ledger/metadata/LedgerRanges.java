package io.daybook.ledger.metadata;

import java.util.SortedSet;

/**
 * A set of ledger ids in a form for people, such as {@code 3-7,12}.
 *
 * @param count the number of ids
 * @param text ascending ranges; ends with {@code ...} if there are too many to list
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
}
