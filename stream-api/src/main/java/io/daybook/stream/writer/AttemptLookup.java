package io.daybook.stream.writer;

import io.daybook.stream.AppendAttempt;
import io.daybook.stream.AppendResult;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import java.util.Optional;

/**
 * Determines from the stream's metadata alone whether an append with an unknown outcome was stored. Within one
 * ownership epoch each offset is assigned to only one append, and all records of a segment were written in one epoch.
 * An append was therefore stored exactly if the segment that contains its offset has the append's epoch. A merged
 * segment can have several epochs, and then does not tell.
 */
final class AttemptLookup {
    private AttemptLookup() {}

    /**
     * Returns the offsets of the append, or an empty value if it was not stored and never will be. Throws
     * OffsetTruncated or DataLost if the segment with that offset no longer exists.
     *
     * @param firstOffset the offset at which the current owner started to append
     */
    static Optional<AppendResult> find(
            AppendAttempt attempt, StreamMetadata metadata, WriterEnvironment env, long firstOffset) {
        long offset = attempt.firstOffset();
        boolean stored = attempt.epoch() == env.mutations().epoch();
        if (offset < firstOffset) {
            // The offset belongs to a segment of an earlier owner.
            SegmentInfo segment = segmentContaining(offset, metadata, env);
            stored = segment.firstEpoch() <= attempt.epoch() && attempt.epoch() <= segment.epoch();
            // No later owner can have assigned an offset of the last epoch again within this segment.
            if (stored && attempt.epoch() != segment.epoch()) {
                throw new StreamException.Unavailable(
                        Outcome.UNKNOWN,
                        "cannot determine whether the append at offset %d of stream %s was stored: its segment was merged with those of other writers; read that offset"
                                .formatted(offset, env.name()),
                        null,
                        true);
            }
        }
        return stored ? Optional.of(new AppendResult(offset, offset + attempt.count() - 1, 0, true)) : Optional.empty();
    }

    private static SegmentInfo segmentContaining(long offset, StreamMetadata metadata, WriterEnvironment env) {
        for (SegmentInfo segment : metadata.segments()) {
            if (segment.ended() && segment.startOffset() <= offset && offset < segment.endOffset()) {
                if (segment.state() == SegmentInfo.State.LOST) {
                    throw new StreamException.DataLost(
                            "cannot determine whether the append at offset %d of stream %s was stored: that part of the stream is lost"
                                    .formatted(offset, env.name()));
                }
                return segment;
            }
        }
        throw new StreamException.OffsetTruncated(
                metadata.head(),
                "cannot determine whether the append at offset %d of stream %s was stored: the stream has been truncated to offset %d"
                        .formatted(offset, env.name(), metadata.head()));
    }
}
