package io.daybook.namespace.retention;

import com.google.protobuf.MessageLite;
import io.daybook.base.config.DataSize;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.archive.ArchiveFormat;
import io.daybook.stream.metadata.AppendBlocks;
import io.daybook.stream.metadata.ArchiveMutations;
import io.daybook.stream.metadata.ArchiveState;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataFormat;
import io.daybook.stream.metadata.proto.ArchiveRecord;
import io.daybook.stream.metadata.proto.ArchiveStreamInfo;
import io.daybook.stream.metadata.proto.CursorRecord;
import io.daybook.stream.metadata.proto.GarbageCopy;
import io.daybook.stream.metadata.proto.SegmentDescriptor;
import io.daybook.stream.metadata.proto.StreamRecord;
import io.daybook.stream.metadata.proto.StreamSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides what the archiving of a stream has to do. All decisions are pure functions.
 *
 * @param cursors the stream's cursors, or null if one of them is unreadable
 * @param fullEviction whether the namespace permits the eviction of an active stream's newest closed segment
 * @param nowMillis a lower bound of the current time
 */
record ArchivePlan(
        StreamMetadata stream,
        @Nullable SortedMap<String, CursorRecord> cursors,
        JanitorConfig config,
        boolean fullEviction,
        long nowMillis) {
    static final Duration INFO_INTERVAL = Duration.ofMinutes(15);

    private static final long NEVER = Long.MAX_VALUE;

    /** A stored time that is this much too far in the future comes from a wrong clock, and delays nothing. */
    private static final long FUTURE_TOLERANCE_MILLIS = Duration.ofMinutes(1).toMillis();

    ArchiveRecord state() {
        return stream.stored().getArchive();
    }

    ArchivePlan withCursors(SortedMap<String, CursorRecord> listed) {
        return new ArchivePlan(stream, listed, config, fullEviction, nowMillis);
    }

    private SortedMap<String, CursorRecord> archivedCursors() {
        return cursors == null ? Collections.emptySortedMap() : cursors;
    }

    boolean isDeleted() {
        return stream.state() == StreamMetadata.LifeState.DELETING;
    }

    /** Returns whether there is anything to write to the store or to the metadata. */
    boolean isTurnDue() {
        return needsStore() || !state().getFailure().isEmpty() || isRequestServed() || hasUnfinishedCopy();
    }

    boolean needsStore() {
        return isInfoDue()
                || isPurgeDue()
                || !toCopy().isEmpty()
                || writerStateSource() != null
                || !toEvict().isEmpty()
                || !toDelete().isEmpty();
    }

    boolean hasUnfinishedCopy() {
        return !isDeleted() && !state().getPendingCopy().isEmpty();
    }

    boolean isRequestServed() {
        return state().hasRequestedOffset()
                && !isInfoDue()
                && writerStateSource() == null
                && (state().getRequestedOffset() <= stream.endOfEnded()
                        || stream.unended().isEmpty())
                && Stream.concat(toCopy().stream(), dueEvictions().stream())
                        .noneMatch(segment -> segment.startOffset() < state().getRequestedOffset());
    }

    List<SegmentInfo> toCopy() {
        return isDeleted() || !stream.config().archive().enabled() ? List.of() : ArchiveState.uncopied(stream);
    }

    List<SegmentInfo> toEvict() {
        return ArchiveMutations.canEvict(stream) ? dueEvictions() : List.of();
    }

    private List<SegmentInfo> dueEvictions() {
        return beyondLocalLimits(ArchiveMutations.evictable(stream));
    }

    /** Returns the newest closed segment if it is evicted or due for that, and the metadata lacks the state after it. */
    @Nullable
    SegmentInfo writerStateSource() {
        SegmentInfo newest = ArchiveState.newestClosed(stream);
        boolean lacking = fullEviction
                && stream.state() == StreamMetadata.LifeState.ACTIVE
                && newest != null
                && newest.copy() != null
                && ArchiveState.isRetained(stream, newest)
                && ArchiveState.writerState(stream, newest) == null
                && (newest.evicted()
                        // The state in a segment that was opened later supersedes that of a restored one.
                        ? stream.unended().isEmpty()
                        : beyondLocalLimits(ArchiveMutations.copiedLocal(stream))
                                .contains(newest));
        return lacking ? newest : null;
    }

    private List<SegmentInfo> beyondLocalLimits(List<SegmentInfo> candidates) {
        DataSize sizeMax = stream.config().archive().keepLocalSize();
        long localBytes = stream.segments().stream()
                .filter(segment -> !segment.evicted() && ArchiveState.isRetained(stream, segment))
                .mapToLong(SegmentInfo::bytes)
                .sum();
        List<SegmentInfo> due = new ArrayList<>();
        for (SegmentInfo segment : isDeleted() ? List.<SegmentInfo>of() : candidates) {
            localBytes -= segment.bytes();
            if (evictionMillis(segment) <= nowMillis || (sizeMax != null && localBytes >= sizeMax.bytes())) {
                due.add(segment);
            }
        }
        return due;
    }

    /** The janitor supplies a missing append time, and corrects one in the future. */
    private long evictionMillis(SegmentInfo segment) {
        Duration keepLocal = stream.config().archive().keepLocal();
        if (keepLocal == null || segment.appendedByMillis() == 0) {
            return NEVER;
        }
        return keepLocal.isZero() ? nowMillis : segment.appendedByMillis() + keepLocal.toMillis();
    }

    /** A replaced copy stays until its replacement is copied, so that the archive alone never has a gap. */
    List<GarbageCopy> toDelete() {
        if (isDeleted() || state().getGarbageCount() == 0) {
            return List.of();
        }
        long copied = stream.config().archive().enabled() && !toCopy().isEmpty()
                ? ArchiveState.copiedOffset(stream)
                : Long.MAX_VALUE;
        Set<String> used = stream.segments().stream()
                .map(SegmentInfo::copy)
                .filter(Objects::nonNull)
                .collect(Collectors.toSet());
        return state().getGarbageList().stream()
                .filter(garbage -> garbage.getEndOffset() <= copied
                        && deletionMillis(garbage) <= nowMillis
                        && !used.contains(garbage.getCopy()))
                .toList();
    }

    private long deletionMillis(GarbageCopy garbage) {
        Duration delayMax = config.readGrace().plus(config.fencedDeleteDelay());
        return after(garbage.getNotBeforeMs() - delayMax.toMillis(), delayMax);
    }

    boolean isPurgeDue() {
        return purgeMillis() <= nowMillis;
    }

    private long purgeMillis() {
        return isDeleted() && isInfoCurrent() ? after(state().getInfoMs(), config.readGrace()) : NEVER;
    }

    /** A full store accepts no {@code info} until something is deleted. */
    boolean mayDeleteWithoutInfo() {
        return !state().getFailure().isEmpty() && state().getFailingSinceMs() + INFO_INTERVAL.toMillis() <= nowMillis;
    }

    // ---- the info object

    /**
     * After a takeover, the info lists the stream's replacements, so that a reader can distinguish them from those of
     * the replaced cluster. No digest covers that list, because only a takeover or a restore adds copies of an earlier
     * generation to it, and both cause the info to be written again.
     */
    ArchiveStreamInfo info(String generation) {
        StreamRecord stored = stream.stored();
        // No digest covers the counters. A restore needs only the values that they had when the last copy was made.
        StreamRecord.Builder described = ArchiveState.summary(stream).toBuilder()
                .setEpoch(stream.epoch())
                .setNextSeq(stream.nextSeq())
                .setLastVersion(stored.getLastVersion())
                .setTail(stored.getTail().toBuilder().setNextOffset(stream.endOfEnded()));
        if (stored.hasExclusive()) {
            described.setExclusive(stored.getExclusive());
        }
        ArchiveStreamInfo.Builder info =
                cursorsPart().toBuilder().mergeFrom(progressPart()).setStream(described);
        if (ArchiveFormat.generationNumber(generation) > 1) {
            info.setGeneration(generation);
            stream.segments().stream()
                    .filter(segment -> segment.lineage().version() > 0)
                    .map(SegmentInfo::copy)
                    .filter(Objects::nonNull)
                    .forEach(info::addReplacements);
            state().getGarbageList().forEach(garbage -> info.addReplacements(garbage.getCopy()));
            if (hasUnfinishedCopy()) {
                info.addReplacements(state().getPendingCopy());
            }
        }
        return info.build();
    }

    private ArchiveStreamInfo cursorsPart() {
        ArchiveStreamInfo.Builder info = ArchiveStreamInfo.newBuilder();
        // Without its lease, which changes even while the consumer is idle.
        archivedCursors()
                .forEach((name, cursor) -> info.putCursors(
                        name,
                        CursorRecord.newBuilder()
                                .setOffset(cursor.getOffset())
                                .setAttributes(cursor.getAttributes())
                                .setKept(cursor.getKept())
                                .build()));
        return info.build();
    }

    /** Says how far the copies go, so that a reader notices a missing one. */
    private ArchiveStreamInfo progressPart() {
        long end = ArchiveState.archivedOffset(stream);
        // The final mark promises the cursors too.
        ArchiveStreamInfo.Builder info = ArchiveStreamInfo.newBuilder()
                .setCopiedOffset(end)
                .setFinalMark(cursors == null ? "" : AppendBlocks.finalMark(stream));
        stream.segments().stream()
                .filter(segment -> segment.state() == SegmentInfo.State.LOST
                        && segment.endOffset() > stream.head()
                        && segment.endOffset() <= end)
                .forEach(segment -> info.addLost(StreamMetadataFormat.descriptor(
                        segment.storedIn(null, true), SegmentDescriptor.getDefaultInstance())));
        return info.build();
    }

    ArchiveMutations.InfoDigests digests() {
        return new ArchiveMutations.InfoDigests(infoDigest(), cursorsDigest(), progressDigest());
    }

    /** A change of the progress is written immediately, unless the stream is deleted or archiving is off. */
    boolean isProgressDue() {
        return !isDeleted()
                && (stream.config().archive().enabled() || state().hasRequestedOffset())
                && state().getProgressDigest() != progressDigest();
    }

    /**
     * Includes the retention and the compaction, because a restore of outdated ones could delete records, and the names
     * of the cursors, because a consumer without its cursor could skip records.
     */
    private long progressDigest() {
        StreamSettings settings = stream.stored().getConfig();
        ArchiveStreamInfo.Builder urgent = progressPart().toBuilder();
        urgent.getStreamBuilder().getConfigBuilder().setRetention(settings.getRetention());
        if (settings.hasCompaction()) {
            urgent.getStreamBuilder().getConfigBuilder().setCompaction(settings.getCompaction());
        }
        archivedCursors().keySet().forEach(name -> urgent.putCursors(name, CursorRecord.getDefaultInstance()));
        return digest(urgent.build());
    }

    long infoDigest() {
        return digest(ArchiveState.summary(stream));
    }

    private long cursorsDigest() {
        return digest(cursorsPart());
    }

    private static long digest(MessageLite message) {
        return ProducerSequence.idOf("digest " + Base64.getEncoder().encodeToString(message.toByteArray()));
    }

    /** Returns whether the archive has the stream's name, settings, head and state. */
    boolean isInfoCurrent() {
        return state().getInfoDigest() == infoDigest();
    }

    boolean areCursorsCurrent() {
        return state().getCursorsDigest() == cursorsDigest();
    }

    boolean isInfoDue() {
        return infoMillis() <= nowMillis
                || isProgressDue()
                || (!isInfoCurrent()
                        && (state().getInfoDigest() == 0
                                || state().hasRequestedOffset()
                                || isDeleted()
                                || !toDelete().isEmpty()
                                || writerStateSource() != null
                                || !toEvict().isEmpty()));
    }

    private long infoMillis() {
        return isInfoCurrent()
                        && areCursorsCurrent()
                        && (isDeleted() || state().getProgressDigest() == progressDigest())
                ? NEVER
                : after(state().getInfoMs(), INFO_INTERVAL);
    }

    private long after(long startMillis, Duration delay) {
        return startMillis > nowMillis + FUTURE_TOLERANCE_MILLIS ? nowMillis : startMillis + delay.toMillis();
    }

    /** Returns the next time at which the plan changes by itself, or {@link Long#MAX_VALUE}. */
    long nextChangeMillis() {
        return Stream.of(
                        LongStream.of(infoMillis(), purgeMillis()),
                        ArchiveMutations.copiedLocal(stream).stream().mapToLong(this::evictionMillis),
                        state().getGarbageList().stream().mapToLong(this::deletionMillis))
                .flatMapToLong(times -> times)
                .filter(millis -> millis > nowMillis)
                .min()
                .orElse(NEVER);
    }
}
