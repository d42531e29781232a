package io.daybook.namespace.retention;

import io.daybook.base.config.DataSize;
import io.daybook.base.config.Durations;
import io.daybook.stream.Retention;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The records of a stream that its retention policy allows to be deleted. The plan is a pure function of the metadata,
 * the time and the cursors.
 *
 * @param head the new head: the offset after the oldest segments that have expired or that lie outside the size limit
 * @param reason the limits that moved the head, for the log
 * @param oversized the oldest remaining segment if it should be rewritten to meet the size limit, otherwise null
 */
record RetentionPlan(long head, String reason, @Nullable Oversized oversized) {
    private static final long EXCESS_BYTES_MIN = 256 << 10;

    /**
     * A segment that takes the stream too far above its size limit.
     *
     * @param keepBytes how many of the segment's newest bytes are within the limit
     * @param excessBytesMax how far the stream may exceed the limit before the segment is rewritten
     */
    record Oversized(SegmentInfo segment, long keepBytes, long excessBytesMax) {}

    /**
     * Plans the retention of a stream.
     *
     * @param nowMillis a lower bound of the current time
     * @param firstUnread the lowest offset of the cursors that retention waits for
     */
    static RetentionPlan of(StreamMetadata stream, long nowMillis, long firstUnread) {
        Retention retention = stream.config().retention();
        long newerBytes =
                stream.segments().stream().mapToLong(SegmentInfo::recordBytes).sum();
        long head = stream.head();
        Set<String> reasons = new LinkedHashSet<>();
        for (SegmentInfo segment : stream.segments()) {
            newerBytes -= segment.recordBytes();
            if (!segment.ended() || segment.endOffset() <= head) {
                continue;
            }
            boolean expired = !retention.ageMax().isZero()
                    && segment.appendedByMillis() != 0
                    && segment.appendedByMillis()
                            < nowMillis - retention.ageMax().toMillis();
            long keepBytes = expired ? 0 : limit(retention.sizeMax());
            if (segment.endOffset() > firstUnread) {
                keepBytes = Math.max(keepBytes, limit(retention.unreadSizeMax()));
            }
            if (newerBytes < keepBytes) {
                long excessBytesMax = Math.max(EXCESS_BYTES_MIN, keepBytes / 2);
                boolean tooLarge = newerBytes + segment.recordBytes() - keepBytes > excessBytesMax;
                return new RetentionPlan(
                        head,
                        String.join(" and ", reasons),
                        tooLarge ? new Oversized(segment, keepBytes - newerBytes, excessBytesMax) : null);
            }
            head = segment.endOffset();
            reasons.add(
                    expired
                            ? "retention by age (%s)".formatted(Durations.format(retention.ageMax()))
                            : bySize(retention));
        }
        return new RetentionPlan(head, String.join(" and ", reasons), null);
    }

    static String bySize(Retention retention) {
        return "retention by size (%s)"
                .formatted(retention.sizeMax().bytes() > 0 ? retention.sizeMax() : retention.unreadSizeMax());
    }

    /** A size of zero means unlimited. */
    private static long limit(DataSize size) {
        return size.bytes() == 0 ? Long.MAX_VALUE : size.bytes();
    }
}
