package io.daybook.stream.reader;

import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds the segment that contains an offset, using the stream's metadata and the segment ends that this reader has
 * seen. Because the lookup is by offset, late, duplicate and missed metadata notifications are harmless.
 *
 * <p>Thread safety: confined to the reader's loop.
 */
final class SegmentLocator {
    private static final int REMEMBERED_MAX = 64;

    // The end offset of each segment that was read to its end, by sequence number.
    private final TreeMap<Long, Long> exhausted = new TreeMap<>();

    /** Records that segment {@code seq} ends at offset {@code end}. */
    void exhausted(long seq, long end) {
        exhausted.put(seq, end);
        if (exhausted.size() > REMEMBERED_MAX) {
            Map.Entry<Long, Long> oldest = exhausted.firstEntry();
            exhausted.remove(oldest.getKey());
        }
    }

    /** Forgets the known segment ends. After a metadata restore, sequence numbers can be reused. */
    void reset() {
        exhausted.clear();
    }

    /** Returns the segment that contains {@code offset}, or null if none is known yet. */
    @Nullable
    SegmentInfo locate(StreamMetadata metadata, long offset) {
        @Nullable SegmentInfo before = null;
        for (SegmentInfo segment : metadata.segments()) {
            boolean contains = switch (segment.state()) {
                case CLOSED, LOST -> segment.startOffset() <= offset && offset < segment.endOffset();
                case OPEN -> segment.startOffset() <= offset && !exhausted.containsKey(segment.seq());
                case NEXT -> !exhausted.containsKey(segment.seq()) && endsBy(metadata, before, offset);
            };
            if (contains) {
                return segment;
            }
            before = segment;
        }
        return null;
    }

    /** Returns whether the segments before a NEXT segment are known to end at or before {@code offset}. */
    private boolean endsBy(StreamMetadata metadata, @Nullable SegmentInfo before, long offset) {
        if (before == null) {
            return metadata.endOfEnded() <= offset;
        }
        if (before.ended()) {
            return before.endOffset() <= offset;
        }
        Long end = exhausted.get(before.seq());
        return end != null && end <= offset;
    }
}
