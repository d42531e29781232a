package io.daybook.stream.metadata;

import io.daybook.base.Internal;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.metadata.StreamAccess.Operation;
import io.daybook.stream.metadata.proto.ArchiveLocation;
import io.daybook.stream.metadata.proto.ArchiveRecord;
import io.daybook.stream.metadata.proto.ArchiveRecordOrBuilder;
import io.daybook.stream.metadata.proto.GarbageCopy;
import io.daybook.stream.metadata.proto.WriterState;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * The metadata changes with which segments are copied to the archive and evicted from the bookies. The copy in progress
 * is registered in its own field, not in the rewrite slot, so that retention never waits for the archive. A change has
 * no effect if its segment is no longer listed, or if its stream is {@linkplain RestoreMutations held} by a restore.
 * The {@code info} is the object in the archive that describes the stream: its name, settings, head and cursors.
 *
 * @hidden
 */
@Internal
public final class ArchiveMutations {
    /** The maximum number of unfinished copies in the garbage list. The copies of removed segments do not count. */
    private static final int FAILED_COPIES_MAX = 256;

    private static final int FAILURE_LENGTH_MAX = 1_000;

    private ArchiveMutations() {}

    private static ArchiveRecord state(StreamMetadata stream) {
        return stream.stored().getArchive();
    }

    /** Returns whether the garbage list can take another unfinished copy. */
    public static boolean canBeginCopy(StreamMetadata stream) {
        return state(stream).getGarbageList().stream()
                        .filter(garbage -> garbage.getEndOffset() == 0)
                        .count()
                < FAILED_COPIES_MAX;
    }

    /** Registers a copy before its first object is written, unless another copy is in progress. */
    public static Mutation beginCopy(String copy) {
        return change(
                "begin-copy",
                current -> state(current).getPendingCopy().isEmpty()
                        && current.config().archive().enabled()
                        && !ArchiveState.listedCopies(current).contains(copy),
                (current, next) -> next.changeArchive(archive -> archive.setPendingCopy(copy)));
    }

    /** Returns whether the stream's metadata names an archive location other than {@code location}. */
    public static boolean isElsewhere(StreamMetadata stream, ArchiveLocation location) {
        return isElsewhere(state(stream), location);
    }

    private static boolean isElsewhere(ArchiveRecordOrBuilder archive, ArchiveLocation location) {
        return archive.getLocationDigest() != 0 && archive.getLocationDigest() != digest(location);
    }

    private static boolean isFenced(StreamMetadata current, StreamMetadata before, ArchiveLocation location) {
        return state(current).getLocationEpoch() != state(before).getLocationEpoch() || isElsewhere(current, location);
    }

    /**
     * Attaches the registered copy to its segment, unless the stream names another location or a {@link #fence} has
     * been applied since {@code before}.
     *
     * @param before metadata that was read before the copy was read back at {@code location}
     */
    public static Mutation commitCopy(
            StreamMetadata before, SegmentInfo segment, String copy, ArchiveLocation location) {
        Predicate<SegmentInfo> source = each -> each.uses(segment.ledger())
                && each.copy() == null
                && each.state() == SegmentInfo.State.CLOSED
                && each.lastEntry() == segment.lastEntry();
        return change(
                "finish-copy",
                current -> state(current).getPendingCopy().equals(copy)
                        && !isFenced(current, before, location)
                        && current.segments().stream().anyMatch(source),
                (current, next) -> {
                    next.segments.replaceAll(each -> source.test(each) ? each.storedIn(copy, false) : each);
                    next.changeArchive(ArchiveRecord.Builder::clearPendingCopy);
                });
    }

    /** Turns the registered copy into garbage. */
    public static Mutation cancelCopy(String copy, long notBeforeMillis) {
        return change(
                "cancel-copy",
                current -> !copy.isEmpty() && state(current).getPendingCopy().equals(copy),
                (current, next) -> {
                    next.changeArchive(ArchiveRecord.Builder::clearPendingCopy);
                    next.discardCopy(copy, notBeforeMillis, 0);
                });
    }

    /** Turns a segment's damaged copy into garbage, so that the segment is copied again from its ledger. */
    public static Mutation discardCopy(SegmentInfo segment, long notBeforeMillis) {
        return change(
                "discard-copy",
                current -> !segment.evicted()
                        && current.segments().contains(segment)
                        && ArchiveState.garbageSpace(current) > 0,
                (current, next) -> {
                    next.segments.set(next.segments.indexOf(segment), segment.storedIn(null, false));
                    next.discardCopy(Objects.requireNonNull(segment.copy()), notBeforeMillis, segment.endOffset());
                });
    }

    /** Returns the retained segments that are both on the bookies and in the archive, unless archiving is off. */
    public static List<SegmentInfo> copiedLocal(StreamMetadata stream) {
        return stream.segments().stream()
                .filter(segment -> stream.config().archive().enabled()
                        && segment.copy() != null
                        && !segment.evicted()
                        && ArchiveState.isRetained(stream, segment))
                .toList();
    }

    /**
     * Returns the segments whose ledgers may be deleted from the bookies. The next owner restores the state of the
     * producers from the newest closed segment, so that one stays until the metadata has this state.
     */
    public static List<SegmentInfo> evictable(StreamMetadata stream) {
        SegmentInfo newest = ArchiveState.newestClosed(stream);
        WriterState state = newest == null ? null : ArchiveState.writerState(stream, newest);
        boolean dispensable = stream.state() == StreamMetadata.LifeState.SEALED || (state != null && state.hasTail());
        return copiedLocal(stream).stream()
                .filter(segment -> dispensable || !segment.equals(newest))
                .toList();
    }

    /** Stores the state after the newest closed segment, unless another segment is the newest one by now. */
    public static Mutation keepWriterState(WriterState state) {
        return change(
                "keep-writer-state",
                current -> {
                    SegmentInfo newest = ArchiveState.newestClosed(current);
                    return newest != null
                            && newest.ledger().value() == state.getLedgerId()
                            && ArchiveState.writerState(current, newest) == null;
                },
                (current, next) -> next.changeArchive(archive -> archive.setWriterState(state)));
    }

    /** Returns whether the garbage list can take an evicted ledger, and keep space for truncations and rewrites. */
    public static boolean canEvict(StreamMetadata stream) {
        return stream.garbage().size() < UpkeepMutations.GARBAGE_MAX / 2;
    }

    /**
     * Turns the ledger of a segment into garbage, unless the stream names another location, or a change of the archive
     * policy or a {@link #fence} has been applied since {@code before}.
     *
     * @param before metadata that was read just before the copy was read back at {@code location}
     */
    public static Mutation evict(
            StreamMetadata before,
            SegmentInfo segment,
            UpkeepMutations upkeep,
            long nowMillis,
            ArchiveLocation location) {
        return change(
                "evict",
                current -> current.config().archive().equals(before.config().archive())
                        && !isFenced(current, before, location)
                        && canEvict(current)
                        && evictable(current).contains(segment),
                (current, next) -> next.evict(segment, upkeep.notBefore(segment, nowMillis)));
    }

    /**
     * Records {@code location} and raises the location epoch, which rejects the changes that workers have prepared
     * earlier. The {@code info} is then written again. Does nothing if another fence was applied since {@code source}.
     *
     * @param source metadata that was read before {@code location} was last seen to be the namespace's
     */
    public static Mutation fence(StreamMetadata source, ArchiveLocation location) {
        long epoch = state(source).getLocationEpoch();
        return change(
                "fence-archive",
                current -> state(current).getLocationEpoch() == epoch,
                (current, next) -> next.changeArchive(archive -> {
                    if (archive.getLocationDigest() != digest(location)) {
                        // Failures at the previous location must not permit deletions before the info is written.
                        archive.clearFailure().clearFailingSinceMs();
                    }
                    archive.clearInfoDigest()
                            .setGeneration(location.getGeneration())
                            .setLocationDigest(digest(location))
                            .setLocationEpoch(epoch + 1);
                }));
    }

    /** Removes the {@code absent} copies from the segments that have ledgers, so that they are copied again. */
    public static Mutation forgetCopies(Set<String> absent) {
        Predicate<SegmentInfo> affected =
                segment -> !segment.evicted() && segment.copy() != null && absent.contains(segment.copy());
        return change("forget-copies", current -> current.segments().stream().anyMatch(affected), (current, next) -> {
            next.segments.replaceAll(segment -> affected.test(segment) ? segment.storedIn(null, false) : segment);
            next.changeArchive(ArchiveRecord.Builder::clearInfoDigest);
        });
    }

    private static long digest(ArchiveLocation location) {
        return ProducerSequence.idOf(location.getGeneration() + " " + location.getUri());
    }

    /** Removes the {@code deleted} copies from the garbage list. */
    public static Mutation collected(Set<String> deleted) {
        return progress("collect-copies", archive -> {
            List<GarbageCopy> remaining = archive.getGarbageList().stream()
                    .filter(garbage -> !deleted.contains(garbage.getCopy()))
                    .toList();
            archive.clearGarbage().addAllGarbage(remaining);
        });
    }

    /**
     * The digests of the parts of an {@code info}, whose changes differ in how soon they must be written.
     *
     * @hidden
     */
    public record InfoDigests(long summary, long cursors, long progress) {}

    /**
     * Records that the {@code info} is at {@code location}, unless a {@link #fence} has been applied since
     * {@code source}, another worker has recorded another location, or a {@link #request} has asked for a newer one.
     *
     * @param source the metadata from which the {@code info} was made, read before the last check of {@code location}
     */
    public static Mutation infoWritten(
            StreamMetadata source, ArchiveLocation location, InfoDigests digests, long nowMillis) {
        return progress("archive-info", archive -> {
            boolean requestedSince = archive.hasRequestedOffset()
                    && archive.getInfoDigest() == 0
                    && state(source).getInfoDigest() != 0;
            if (!requestedSince
                    && archive.getLocationEpoch() == state(source).getLocationEpoch()
                    && (archive.getLocationDigest() == state(source).getLocationDigest()
                            || archive.getLocationDigest() == digest(location))) {
                archive.setGeneration(location.getGeneration())
                        .setLocationDigest(digest(location))
                        .setInfoDigest(digests.summary())
                        .setCursorsDigest(digests.cursors())
                        .setProgressDigest(digests.progress())
                        .setInfoMs(nowMillis);
            }
        });
    }

    /** Makes the worker write the {@code info} again. */
    public static Mutation infoDamaged() {
        return progress("forget-archive-info", ArchiveRecord.Builder::clearInfoDigest);
    }

    /** Makes the worker write the {@code info} again if it is known to be at another location. */
    public static Mutation forgetInfoUnlessAt(ArchiveLocation location) {
        return progress("forget-archive-info", archive -> {
            if (isElsewhere(archive, location)) {
                archive.clearInfoDigest();
            }
        });
    }

    /** Records that a deleted stream is purged from the archive, so that the janitor may remove it from the trash. */
    public static Mutation purged() {
        return progress("purge-archive", archive -> archive.setPurged(true));
    }

    /**
     * Asks the writer to close its segment, and the worker to archive the stream up to {@code tail} and write its
     * {@code info} now.
     */
    public static Mutation request(long tail) {
        return progress(
                "request-archive",
                archive -> archive.setRequestedOffset(Math.max(tail, archive.getRequestedOffset()))
                        .clearInfoDigest());
    }

    /** Ends the request for {@code tail}, but not a later one, which has a higher tail or has outdated the info. */
    public static Mutation endRequest(long tail) {
        return progress("end-archive-request", archive -> {
            if (archive.getRequestedOffset() <= tail && archive.getInfoDigest() != 0) {
                archive.clearRequestedOffset();
            }
        });
    }

    /** Records a failure, which also ends a request. */
    public static Mutation fail(String reason, long nowMillis) {
        return progress(
                "fail-archive",
                archive -> archive.setFailingSinceMs(
                                archive.getFailure().isEmpty() ? nowMillis : archive.getFailingSinceMs())
                        .setFailedMs(nowMillis)
                        .setFailure(reason.substring(0, Math.min(reason.length(), FAILURE_LENGTH_MAX)))
                        .clearRequestedOffset());
    }

    public static Mutation clearFailure() {
        return progress(
                "resume-archive",
                archive -> archive.clearFailure().clearFailingSinceMs().clearFailedMs());
    }

    private static Mutation change(
            String name, Predicate<StreamMetadata> applies, BiConsumer<StreamMetadata, StreamMetadata.Draft> change) {
        return new MaintenanceMutation(
                name,
                Operation.MAINTAIN,
                current -> !applies.test(current),
                current -> current.with(next -> change.accept(current, next)));
    }

    /** Returns a mutation for an idempotent change that touches no segment. It also applies to a deleted stream. */
    private static Mutation progress(String name, Consumer<ArchiveRecord.Builder> change) {
        UnaryOperator<StreamMetadata> apply = current -> current.with(next -> next.changeArchive(change));
        return new MaintenanceMutation(
                name,
                Operation.TRACK_GARBAGE,
                current -> ArchiveState.awaitsRestore(current)
                        || state(apply.apply(current)).equals(state(current)),
                apply);
    }
}
