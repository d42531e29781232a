package io.daybook.base.seam;

import io.daybook.base.Internal;
import java.nio.channels.FileChannel;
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

    /** Consecutive bytes of a file. */
    public record Range(long position, int length) {
        public long end() {
            return position + length;
        }
    }

    /** Returns the total length in bytes. */
    public int size() {
        return ranges.stream().mapToInt(Range::length).sum();
    }

    public void release() {
        onRelease.run();
    }
}
