package io.daybook.stream;

import io.daybook.base.Internal;
import java.util.List;

/**
 * The ranges of a stream whose loss an operator has accepted. Their offsets do not count as records.
 *
 * @param ranges the ranges, oldest first
 * @hidden
 */
@Internal
public record AcceptedLosses(List<Gap> ranges) {
    public static final AcceptedLosses NONE = new AcceptedLosses(List.of());

    public AcceptedLosses {
        ranges = List.copyOf(ranges);
    }

    /** Counts the offsets from {@code from} to before {@code to} that are in no range. Never negative. */
    public long recordsBetween(long from, long to) {
        long count = Math.max(0, to - from);
        for (Gap range : ranges) {
            count -= Math.max(0, Math.min(to, range.to()) - Math.max(from, range.from()));
        }
        return count;
    }

    /** Returns the highest offset that has {@code count} records up to {@code end}. It can be before the head. */
    public long offsetBefore(long end, long count) {
        long offset = end;
        long left = count;
        for (Gap range : ranges.reversed()) {
            if (range.from() >= offset) {
                continue;
            }
            long after = Math.max(0, offset - range.to());
            if (left <= after) {
                break;
            }
            left -= after;
            offset = range.from();
        }
        return offset - left;
    }
}
