package io.daybook.stream.writer;

import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import org.jspecify.annotations.Nullable;

/**
 * The segments that a stream's metadata has lost by going back to an earlier state, as in a restore from a backup.
 *
 * @param segment the number of the first lost segment
 * @param startOffset its first offset, or {@link SegmentInfo#UNKNOWN} if it was only prepared
 * @param onlyItsEnd whether all segments are still listed, and this one has merely become open again
 */
record MetadataRollback(long segment, long startOffset, boolean onlyItsEnd) {

    /** Returns what {@code current} has lost, or null for nothing. Its read must have started after {@code known}. */
    static @Nullable MetadataRollback between(StreamMetadata known, StreamMetadata current) {
        for (SegmentInfo segment : known.segments()) {
            SegmentInfo now = current.segment(segment.seq());
            boolean lost = now == null
                    ? segment.seq() >= current.nextSeq()
                    : now.epoch() != segment.epoch() || now.createdMillis() != segment.createdMillis();
            if (lost) {
                return new MetadataRollback(segment.seq(), segment.startOffset(), false);
            }
        }
        for (SegmentInfo segment : known.segments()) {
            SegmentInfo now = current.segment(segment.seq());
            if (now != null && segment.ended() && !now.ended()) {
                return new MetadataRollback(segment.seq(), segment.startOffset(), true);
            }
        }
        return null;
    }

    /** Returns the loss of the records from {@code from} up to {@code committedOffset}, or null if there are none. */
    static StreamException.@Nullable DataLost loss(long from, long committedOffset) {
        return from == SegmentInfo.UNKNOWN || from >= committedOffset
                ? null
                : new StreamException.DataLost(
                        "the acknowledged records at offsets %d to %d are lost".formatted(from, committedOffset - 1));
    }
}
