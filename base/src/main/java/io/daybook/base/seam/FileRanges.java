package io.daybook.base.seam;

import io.daybook.base.Internal;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.List;

/**
 * Ranges of an open file, which a {@link Conn} sends without copying them into the process. Its owner must release it
 * exactly once, on any thread.
 *
 * @param channel stays open until the release, even if its {@link DiskFile} is closed
 * @hidden
 */
@Internal
public record FileRanges(FileChannel channel, List<Range> ranges, Runnable onRelease) {
    /** The longest gap that a span includes. */
    public static final int GAP_BYTES_MAX = 16 << 10;

    /** Consecutive bytes of a file. */
    public record Range(long position, int length) {
        public long end() {
            return position + length;
        }
    }

    /** Merges ascending ranges that are so close that one read is cheaper than two, and includes the bytes between. */
    public static List<Range> spans(List<Range> ranges) {
        List<Range> spans = new ArrayList<>();
        for (Range next : ranges) {
            Range last = spans.isEmpty() ? null : spans.getLast();
            if (last != null && next.position() - last.end() <= GAP_BYTES_MAX) {
                spans.set(spans.size() - 1, new Range(last.position(), (int) (next.end() - last.position())));
            } else {
                spans.add(next);
            }
        }
        return spans;
    }

    /** Returns the total length in bytes. */
    public int size() {
        return ranges.stream().mapToInt(Range::length).sum();
    }

    public void release() {
        onRelease.run();
    }
}
