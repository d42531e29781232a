package io.daybook.backup.archive;

import io.daybook.backup.BackedUpNamespace;
import io.daybook.namespace.StreamName;
import io.daybook.namespace.archive.ArchiveCatalog;
import io.daybook.namespace.archive.ArchivedChain;
import io.daybook.stream.StreamId;
import io.daybook.stream.archive.ArchiveFormat;
import io.daybook.stream.metadata.ArchiveMutations;
import io.daybook.stream.metadata.ArchiveState;
import io.daybook.stream.metadata.RestoreMutations;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataFormat;
import io.daybook.stream.metadata.proto.AllowedWriters;
import io.daybook.stream.metadata.proto.ArchiveRestoreRecord;
import io.daybook.stream.metadata.proto.ArchiveRestoreRecord.Mode;
import io.daybook.stream.metadata.proto.ClosedBy;
import io.daybook.stream.metadata.proto.CursorRecord;
import io.daybook.stream.metadata.proto.Feature;
import io.daybook.stream.metadata.proto.SegmentDescriptor;
import io.daybook.stream.metadata.proto.SegmentLocation;
import io.daybook.stream.metadata.proto.SegmentState;
import io.daybook.stream.metadata.proto.StreamRecord;
import io.daybook.stream.metadata.proto.StreamState;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Turns what is left of one stream of the old cluster into the stream of the new one. That stream has the old id, its
 * copies as evicted segments, and an accepted loss wherever offsets may have been used for records that are gone. An
 * instance converts one stream.
 */
final class StreamConversion {
    private final boolean described;
    private final ArchiveRestoreRecord restore;
    private final long nowMillis;
    private final StreamRecord.Builder stream;
    private long highestLedger;

    /** @param old the stream's last known metadata, of which the segments are ignored */
    private StreamConversion(StreamRecord old, boolean described, ArchiveRestoreRecord restore, long nowMillis) {
        this.described = described;
        this.restore = restore;
        this.nowMillis = nowMillis;
        this.stream = StreamRecord.newBuilder()
                .setFormat(old.getFormat())
                .setStreamId(old.getStreamId())
                .setName(old.getName())
                .setCreatedMs(old.getCreatedMs())
                .setConfig(old.getConfig())
                .addAllFeatures(old.getFeaturesList())
                .setTopic(old.getTopic())
                .setHead(old.getHead())
                .setTail(old.getTail())
                .setEpoch(old.getEpoch())
                .setNextSeq(Math.max(1, old.getNextSeq()))
                .setLastVersion(old.getLastVersion())
                .setState(old.getState());
        if (old.hasExclusive()) {
            stream.setExclusive(old.getExclusive());
        }
        if (old.hasSealedOffset()) {
            stream.setSealedOffset(old.getSealedOffset());
        }
    }

    /**
     * Converts a stream that has objects.
     *
     * @param backup shows which offsets the stream has reached, and replaces a missing {@code info}
     */
    static RestoredStream ofArchived(
            ArchivedChain chain, @Nullable BackedUpNamespace backup, ArchiveRestoreRecord restore, long nowMillis) {
        StreamMetadata archived = chain.stream();
        StreamRecord inBackup = backup == null ? null : backup.streams().get(archived.id());
        long usedEnd = inBackup == null ? 0 : inBackup.getTail().getNextOffset();
        StreamRecord info = chain.info().getStream();
        Map<String, CursorRecord> cursors = chain.info().getCursorsMap();
        boolean described = chain.description().problem() == null;
        if (!described && backup != null && inBackup != null) {
            // The assumed features stay, because the stream may have been compacted since the backup.
            info = RestoredStream.withFeaturesOf(info, inBackup).build();
            cursors = backup.cursors().getOrDefault(archived.id(), Map.of());
            described = true;
        }
        StreamConversion conversion = new StreamConversion(
                info.toBuilder()
                        .setHead(archived.head())
                        .setTail(archived.stored().getTail())
                        .build(),
                described,
                restore,
                nowMillis);
        conversion.addSegments(chain);
        conversion.addGarbage(chain);
        if (!described) {
            conversion.stream.setName(StreamName.ofRestored(archived.id()).value());
            conversion.stream.getConfigBuilder().setEventTimes(archived.tail().maxEventTime() != 0);
        }
        return conversion.finish(
                archived.endOfEnded(),
                Math.max(
                        usedEnd,
                        Math.max(info.getTail().getNextOffset(), chain.info().getCopiedOffset())),
                ArchiveCatalog.generationOf(chain.info()),
                cursors);
    }

    /** Converts a stream that has no objects, and so has lost all its records. */
    static RestoredStream ofEmpty(
            StreamRecord old, Map<String, CursorRecord> cursors, ArchiveRestoreRecord restore, long nowMillis) {
        return new StreamConversion(old, true, restore, nowMillis)
                .finish(old.getHead(), old.getTail().getNextOffset(), 1, cursors);
    }

    private void addSegments(ArchivedChain chain) {
        List<SegmentInfo> segments = chain.stream().segments();
        Stream.concat(segments.stream(), chain.copies().valid().stream().map(ArchiveCatalog.Copy::segment))
                .forEach(this::skipNumbersOf);
        Set<String> incomplete = chain.copies().problems(segments).keySet();
        for (SegmentInfo segment : segments) {
            if (segment.state() == SegmentInfo.State.LOST && !chain.isKnownLoss(segment)) {
                addLoss(segment.seq(), segment.startOffset(), segment.endOffset());
            } else if (segment.state() == SegmentInfo.State.LOST && restore.getMode() == Mode.MOVE) {
                // The confirmation of a move accepts no loss.
                add(segment);
            } else if (segment.state() == SegmentInfo.State.LOST
                    || (segment.copy() != null && incomplete.contains(segment.copy()))) {
                add(segment.lost(segment.endOffset(), nowMillis).withLossAccepted());
            } else if (segment.copy() != null) {
                add(segment);
            }
        }
        addFeature(StreamFeature.ARCHIVE);
    }

    private void skipNumbersOf(SegmentInfo segment) {
        highestLedger = Math.max(highestLedger, segment.ledger().value());
        stream.setNextSeq(Math.max(stream.getNextSeq(), segment.seq() + 1))
                .setEpoch(Math.max(stream.getEpoch(), segment.epoch()))
                .setLastVersion(
                        Math.max(stream.getLastVersion(), segment.lineage().version()));
    }

    private void add(SegmentInfo segment) {
        stream.addSegments(StreamMetadataFormat.descriptor(segment, SegmentDescriptor.getDefaultInstance()));
        // The info can be older than the first merge or compaction.
        if (segment.lineage().isMerged()) {
            addFeature(StreamFeature.MERGE);
        }
        if (segment.lineage().compacted()) {
            addFeature(StreamFeature.COMPACTION);
        }
    }

    private void addFeature(StreamFeature feature) {
        Feature stored = feature.stored();
        if (!stream.getFeaturesList().contains(stored)) {
            stream.addFeatures(stored);
        }
    }

    /** Adds a segment without a ledger, with an id that no other segment has, and the state after the previous one. */
    private SegmentDescriptor.Builder addEmpty(long seq, long start, long end) {
        SegmentDescriptor previous = stream.getSegmentsCount() == 0
                ? SegmentDescriptor.getDefaultInstance()
                : stream.getSegments(stream.getSegmentsCount() - 1);
        return stream.addSegmentsBuilder()
                .setSeq(seq)
                .setLedgerId(++highestLedger)
                .setEpoch(previous.getEpoch())
                .setState(SegmentState.SEGMENT_CLOSED)
                .setLocation(SegmentLocation.EVICTED)
                .setStartOffset(start)
                .setEndOffset(end)
                .setStartTimestamp(previous.getMaxTimestamp())
                .setMaxTimestamp(previous.getMaxTimestamp())
                .setMaxTxid(previous.getMaxTxid())
                .setMaxEventTime(previous.getMaxEventTime())
                .setCreatedMs(nowMillis)
                .setClosedMs(nowMillis)
                .setClosedBy(ClosedBy.BY_WRITER)
                // Retention removes segments in order, so a later time would keep the older segments after this one.
                .setAppendedByMs(previous.getAppendedByMs() == 0 ? nowMillis : previous.getAppendedByMs());
    }

    private void addLoss(long seq, long start, long end) {
        addEmpty(seq, start, end).setState(SegmentState.SEGMENT_LOST).setLossAccepted(true);
    }

    /** Lists the truncated and replaced copies for deletion. One that may have missing records stays unlisted. */
    private void addGarbage(ArchivedChain chain) {
        StreamMetadata archived = chain.stream();
        boolean intact = chain.problems().isEmpty();
        chain.copies().valid().stream()
                .map(ArchiveCatalog.Copy::segment)
                .filter(copy -> !chain.isChosen(copy))
                .filter(copy -> copy.endOffset() <= archived.head() || (intact && isReplaced(copy, archived)))
                .limit(RestoreMutations.GARBAGE_COPIES_MAX)
                .forEach(copy -> stream.getArchiveBuilder()
                        .addGarbageBuilder()
                        .setCopy(Objects.requireNonNull(copy.copy()))
                        .setNotBeforeMs(nowMillis)
                        .setEndOffset(copy.endOffset()));
    }

    private static boolean isReplaced(SegmentInfo copy, StreamMetadata archived) {
        SegmentInfo chosen = archived.covering(copy.seq());
        return chosen != null && ArchiveState.isRetained(archived, chosen) && copy.endOffset() <= chosen.endOffset();
    }

    /**
     * Ends the stream beyond the offsets that the old cluster may have used.
     *
     * @param knownGeneration the generation that has last described the stream. Each later one may have been the
     *     restore of a cluster that has appended after its own gap, and was lost before it archived anything.
     */
    private RestoredStream finish(
            long archivedEnd, long usedEnd, long knownGeneration, Map<String, CursorRecord> cursors) {
        long restores = Math.max(1, generationNumber(restore) - knownGeneration);
        long end = Math.max(archivedEnd, usedEnd);
        if (stream.getState() == StreamState.SEALED) {
            end = Math.max(end, stream.getSealedOffset());
            stream.setSealedOffset(end);
        } else if (restore.getMode() != Mode.MOVE) {
            end += restores * ArchiveRestore.SKIPPED_OFFSETS;
        }
        if (end > archivedEnd) {
            addLoss(stream.getNextSeq(), archivedEnd, end);
            stream.getSegmentsBuilder(stream.getSegmentsCount() - 1).setAppendedByMs(nowMillis);
        } else if (stream.getSegmentsCount() == 0 && end != stream.getConfig().getInitialOffset()) {
            // The end of a stream is derived from its last segment.
            addEmpty(stream.getNextSeq(), end, end);
        }
        stream.setNextSeq(stream.getNextSeq() + 1)
                .setEpoch(stream.getEpoch() + restores * RestoreMutations.SKIPPED_EPOCHS)
                .getTailBuilder()
                .setNextOffset(end);
        stream.getConfigBuilder().setWriters(AllowedWriters.ANY);
        if (restore.getMode() == Mode.REHEARSAL) {
            stream.getAppendBlockBuilder().setRehearsal(true);
            stream.getConfigBuilder().setWriters(AllowedWriters.NONE_WHILE_BLOCKED);
        }
        return result(archivedEnd, cursors);
    }

    /** Returns the number of the restore's generation. A rehearsal writes none, and counts as the next one. */
    static long generationNumber(ArchiveRestoreRecord restore) {
        return ArchiveFormat.generationNumber(restore.getLocation().getGeneration())
                + (restore.getMode() == Mode.REHEARSAL ? 1 : 0);
    }

    private RestoredStream result(long archivedEnd, Map<String, CursorRecord> cursors) {
        StreamMetadata metadata = StreamMetadataFormat.decode(stream.build(), List.of());
        if (StreamFeature.ARCHIVE.isSetIn(metadata)) {
            // A later restore of a backup then ignores the copies that the old cluster has finished after this one.
            metadata = ArchiveMutations.fence(metadata, restore.getLocation()).apply(metadata);
        }
        Map<String, CursorRecord> moved = new TreeMap<>();
        cursors.forEach((name, cursor) -> moved.put(
                name,
                CursorRecord.newBuilder()
                        .setOffset(Math.min(cursor.getOffset(), archivedEnd))
                        .setAttributes(cursor.getAttributes())
                        .setKept(cursor.getKept())
                        .setLeaseEpoch(nowMillis)
                        .setUpdatedMs(nowMillis)
                        .build()));
        return new RestoredStream(
                new StreamId(stream.getStreamId()),
                stream.getName(),
                stream.getCreatedMs(),
                described,
                stream.getTopic(),
                metadata.stored().toByteString(),
                Map.copyOf(moved),
                archivedEnd,
                highestLedger);
    }
}
