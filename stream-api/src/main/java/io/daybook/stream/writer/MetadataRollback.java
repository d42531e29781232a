package io.daybook.stream.writer;

import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Describes a stream's metadata that has gone back to an earlier state, as after a restore from a backup.
 *
 * @param segment the sequence number of the first affected segment
 * @param startOffset the first offset of that segment, or {@link SegmentInfo#UNKNOWN} if it was only prepared
 * @param onlyReopened true if no segment is missing, and this one is merely listed as open again
 */
record MetadataRollback(long segment, long startOffset, boolean onlyReopened) {

    /**
     * Compares two versions of the metadata, and returns null if {@code current} has lost nothing. The read of
     * {@code current} must have started after {@code known} was obtained.
     */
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

    /**
     * Returns the exception for the lost records from {@code from} up to {@code committedOffset}, or null if that range
     * is empty.
     */
    static StreamException.@Nullable DataLost loss(long from, long committedOffset) {
        return loss(from, committedOffset, "");
    }

    /** Like {@link #loss}, for records that the metadata lacks but the bookies may still have. */
    static StreamException.@Nullable DataLost recoverableLoss(long from, long committedOffset) {
        return loss(from, committedOffset, " unless 'daybook cluster restore' recovers them");
    }

    private static StreamException.@Nullable DataLost loss(long from, long committedOffset, String qualifier) {
        return from == SegmentInfo.UNKNOWN || from >= committedOffset
                ? null
                : new StreamException.DataLost("the acknowledged records at offsets %d to %d are lost%s"
                        .formatted(from, committedOffset - 1, qualifier));
    }
}
