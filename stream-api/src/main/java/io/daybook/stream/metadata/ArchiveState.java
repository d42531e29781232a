package io.daybook.stream.metadata;

import io.daybook.base.Internal;
import io.daybook.stream.ArchiveStatus;
import io.daybook.stream.metadata.proto.ArchiveRecord;
import io.daybook.stream.metadata.proto.GarbageCopy;
import io.daybook.stream.metadata.proto.StreamRecord;
import io.daybook.stream.metadata.proto.WriterState;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What the metadata of a stream says about its archive. {@link ArchiveMutations} changes it.
 *
 * @hidden
 */
@Internal
public final class ArchiveState {
    /** How many copies of truncated and replaced segments the garbage list takes. */
    private static final int GARBAGE_MAX = 2_048;

    private ArchiveState() {}

    /** Returns how many more segments with a copy may be removed before some copies must be deleted. */
    public static int garbageSpace(StreamMetadata stream) {
        return GARBAGE_MAX - stream.stored().getArchive().getGarbageCount();
    }

    /** Returns whether a segment is closed and has records that are not truncated. */
    public static boolean isRetained(StreamMetadata stream, SegmentInfo segment) {
        return segment.state() == SegmentInfo.State.CLOSED
                && segment.lastEntry() >= 0
                && segment.endOffset() > Math.max(stream.head(), segment.startOffset());
    }

    /** Returns the retained segments that have no copy, oldest first. */
    public static List<SegmentInfo> uncopied(StreamMetadata stream) {
        return stream.segments().stream()
                .filter(segment -> segment.copy() == null && isRetained(stream, segment))
                .toList();
    }

    /** Returns the evicted segment that has an offset, or null. */
    public static @Nullable SegmentInfo evictedAt(StreamMetadata stream, long offset) {
        if (!StreamFeature.ARCHIVE.isSetIn(stream)) {
            return null;
        }
        return stream.segments().stream()
                .filter(segment -> segment.evicted() && segment.startOffset() <= offset && offset < segment.endOffset())
                .findFirst()
                .orElse(null);
    }

    /** Returns the offset up to which all retained segments have a copy. */
    public static long copiedOffset(StreamMetadata stream) {
        List<SegmentInfo> uncopied = uncopied(stream);
        return Math.max(
                stream.head(),
                uncopied.isEmpty() ? stream.endOfEnded() : uncopied.get(0).startOffset());
    }

    /**
     * Returns the offset up to which the archive has all records. Unlike {@link #copiedOffset}, it does not move back
     * when copied segments are merged or compacted, because their copies stay until the replacement has its own.
     */
    public static long archivedOffset(StreamMetadata stream) {
        long replacedEnd = stream.stored().getArchive().getGarbageList().stream()
                .mapToLong(GarbageCopy::getEndOffset)
                .reduce(0, Math::max);
        return Math.max(
                stream.head(),
                uncopied(stream).stream()
                        .filter(segment -> segment.lineage().version() == 0 || segment.endOffset() > replacedEnd)
                        .mapToLong(SegmentInfo::startOffset)
                        .findFirst()
                        .orElseGet(stream::endOfEnded));
    }

    /** Returns the segment from which the next owner restores the state of the producers, or null. */
    public static @Nullable SegmentInfo newestClosed(StreamMetadata stream) {
        return stream.segments().reversed().stream()
                .filter(segment -> segment.state() == SegmentInfo.State.CLOSED)
                .findFirst()
                .orElse(null);
    }

    /** Returns the stored state after a closed segment, or null. It has no tail if the state was too large. */
    public static @Nullable WriterState writerState(StreamMetadata stream, SegmentInfo segment) {
        ArchiveRecord state = stream.stored().getArchive();
        return state.hasWriterState()
                        && state.getWriterState().getLedgerId()
                                == segment.ledger().value()
                ? state.getWriterState()
                : null;
    }

    /** Returns whether archiving has failed, and so has a retry. */
    public static boolean failsRepeatedly(StreamMetadata stream) {
        ArchiveRecord state = stream.stored().getArchive();
        return !state.getFailure().isEmpty() && state.getFailedMs() > state.getFailingSinceMs();
    }

    /** Returns the copies that segments, the garbage list or an unfinished attempt refer to. */
    public static Set<String> listedCopies(StreamMetadata stream) {
        ArchiveRecord state = stream.stored().getArchive();
        Set<String> copies = new TreeSet<>();
        stream.segments().stream()
                .map(SegmentInfo::copy)
                .filter(Objects::nonNull)
                .forEach(copies::add);
        state.getGarbageList().forEach(garbage -> copies.add(garbage.getCopy()));
        if (!state.getPendingCopy().isEmpty()) {
            copies.add(state.getPendingCopy());
        }
        return copies;
    }

    /**
     * Returns whether a restore has yet to release a stream. It never releases one that was deleted while it was held.
     */
    public static boolean awaitsRestore(StreamMetadata stream) {
        return RestoreMutations.isHeld(stream) && stream.state() != StreamMetadata.LifeState.DELETING;
    }

    /** Returns whether a stream may still have objects in the archive. */
    public static boolean mayHaveObjects(StreamMetadata stream) {
        return StreamFeature.ARCHIVE.isSetIn(stream)
                && !stream.stored().getArchive().getPurged();
    }

    /** Returns the part of the metadata that the stream's {@code info} object has. */
    public static StreamRecord summary(StreamMetadata stream) {
        StreamRecord stored = stream.stored();
        StreamRecord.Builder summary = StreamRecord.newBuilder()
                .setFormat(stored.getFormat())
                .setStreamId(stored.getStreamId())
                .setName(stored.getName())
                .setCreatedMs(stored.getCreatedMs())
                .setConfig(stored.getConfig())
                .addAllFeatures(stored.getFeaturesList())
                .setHead(stored.getHead())
                .setState(stored.getState());
        if (stored.hasTopic()) {
            summary.setTopic(stored.getTopic());
        }
        if (stored.hasSealedOffset()) {
            summary.setSealedOffset(stored.getSealedOffset());
        }
        return summary.build();
    }

    /** Returns the status for applications, or null if archiving has never been on. */
    public static @Nullable ArchiveStatus describe(StreamMetadata stream) {
        if (!StreamFeature.ARCHIVE.isSetIn(stream)) {
            return null;
        }
        String failure = stream.stored().getArchive().getFailure();
        return new ArchiveStatus(
                archivedOffset(stream),
                stream.segments().stream()
                        .filter(SegmentInfo::evicted)
                        .mapToLong(SegmentInfo::endOffset)
                        .reduce(stream.head(), Math::max),
                bytes(stream, segment -> segment.copy() != null),
                bytes(stream, SegmentInfo::evicted),
                bytes(stream, segment -> segment.copy() == null),
                failure.isEmpty() ? null : failure);
    }

    private static long bytes(StreamMetadata stream, Predicate<SegmentInfo> counted) {
        return stream.segments().stream()
                .filter(segment -> isRetained(stream, segment) && counted.test(segment))
                .mapToLong(SegmentInfo::bytes)
                .sum();
    }
}
