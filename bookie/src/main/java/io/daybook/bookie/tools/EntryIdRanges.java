package io.daybook.bookie.tools;

import java.util.ArrayList;
import java.util.List;

/** A set of entry ids, stored as contiguous ranges. Ids must be added in ascending order. */
public final class EntryIdRanges {
    private final List<Range> ranges = new ArrayList<>();
    private long count;

    /** A range of entry ids. Both ends are inclusive. */
    public record Range(long first, long last) {}

    public void add(long id) {
        add(id, id);
    }

    public void add(long first, long last) {
        int end = ranges.size() - 1;
        if (end >= 0 && ranges.get(end).last() + 1 == first) {
            ranges.set(end, new Range(ranges.get(end).first(), last));
        } else {
            ranges.add(new Range(first, last));
        }
        count += last - first + 1;
    }

    public List<Range> all() {
        return ranges;
    }

    public long count() {
        return count;
    }
}
