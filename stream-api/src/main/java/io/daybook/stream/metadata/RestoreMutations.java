package io.daybook.stream.metadata;

import io.daybook.base.Internal;
import io.daybook.ledger.LedgerId;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.StreamMetadata.LifeState;
import io.daybook.stream.metadata.proto.AllowedWriters;
import io.daybook.stream.metadata.proto.ArchiveRecord;
import io.daybook.stream.metadata.proto.StreamRecord;
import io.daybook.stream.metadata.proto.StreamState;
import io.daybook.stream.record.TailState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The changes with which a restore adds the segments that a stream received after the backup. Meanwhile the stream is
 * <em>held</em>: it can be read, but no writer or janitor recovers its segments. Such a recovery would use outdated
 * ensembles, and new records would get the offsets of acknowledged ones.
 *
 * @hidden
 */
@Internal
public final class RestoreMutations {
    /**
     * How many epochs {@link #release} skips. An owner that wrote nothing leaves no trace on the bookies, so the last
     * epoch before the restore is unknown. A writer that resolves an append by its epoch must not find it reused.
     */
    public static final long SKIPPED_EPOCHS = 1_000_000;

    /** The limit of the garbage list, to fit the stream's node. An operator must delete any further unused ledgers. */
    static final int GARBAGE_MAX = 10_000;

    /** The limit of the archive's garbage list. Any further unused copies stay in the archive, unlisted. */
    public static final int GARBAGE_COPIES_MAX = 3_000;

    private RestoreMutations() {}

    /** Returns a stream's node from a backup with the owner removed. Unless the stream is deleted, it is now held. */
    public static byte[] hold(byte[] node) {
        return hold(node, false, false);
    }

    /** Holds a stream, and optionally keeps the {@link #backupEnd} and {@link #shortenedEnd} of an earlier restore. */
    public static byte[] hold(byte[] node, boolean keepBackupEnd, boolean keepShortenedEnd) {
        StreamRecord.Builder stream = StreamMetadataFormat.parse(node).toBuilder()
                .clearOwner()
                .clearConfirmedName()
                .clearCompaction();
        if (stream.getState() != StreamState.DELETING) {
            if (!keepBackupEnd || !stream.hasBackupEnd()) {
                stream.setBackupEnd(stream.getTail().getNextOffset());
            }
            if (!keepShortenedEnd) {
                stream.clearShortenedEnd();
            }
            stream.getConfigBuilder().setWriters(AllowedWriters.NONE_UNTIL_RECONCILED);
        }
        if (stream.hasArchive()) {
            resetProgress(stream.getArchiveBuilder());
        }
        return stream.build().toByteArray();
    }

    /** Returns whether a stream waits for its reconciliation with the bookies. */
    public static boolean isHeld(StreamMetadata stream) {
        return stream.stored().getConfig().getWriters() == AllowedWriters.NONE_UNTIL_RECONCILED;
    }

    /**
     * Returns the failure for an offset beyond the tail of a held stream, whose reconciliation may still add that
     * offset.
     */
    public static StreamException notRestoredYet(StreamMetadata held, long offset) {
        return StreamException.Unavailable.notApplied(
                "stream %s was restored from a backup that does not contain offset %d; retry after 'daybook cluster restore' has reconciled it"
                        .formatted(held.name(), offset));
    }

    /**
     * The state of a stream as reconstructed from its ledgers on the bookies.
     *
     * @param segments the ended segments
     * @param seals whether the last segment seals the stream
     * @param shortened whether the newest records may be lost
     * @param unused the ledgers that become garbage
     * @param highestEpoch the highest epoch in any ledger of the stream, and likewise {@code highestSeq} and
     *     {@code highestVersion}
     */
    public record Rebuilt(
            List<SegmentInfo> segments,
            long head,
            TailState tail,
            boolean seals,
            List<LedgerId> unused,
            long highestEpoch,
            long highestSeq,
            long highestVersion,
            boolean shortened,
            Archiving archiving) {}

    /**
     * What the restore has found in the archive for a stream.
     *
     * @param policy the policy if it is newer than the backup, otherwise null
     * @param disposable the copies that become garbage unless a segment has them, each with its end offset
     */
    public record Archiving(boolean hasObjects, @Nullable ArchivePolicy policy, Map<String, Long> disposable) {}

    /**
     * Gives a held stream the {@code rebuilt} segments, and {@linkplain #release releases} it. If the stream is not
     * held, replaces only its ended segments.
     *
     * @param before the metadata from which {@code rebuilt} was derived
     */
    public static Mutation rebuild(StreamMetadata before, Rebuilt rebuilt, long garbageNotBefore) {
        boolean held = isHeld(before);
        List<SegmentInfo> replaced = before.segments().stream()
                .filter(segment -> held || segment.ended())
                .toList();
        Predicate<StreamMetadata> done = current ->
                held ? !isHeld(current) : Collections.indexOfSubList(current.segments(), rebuilt.segments()) == 0;
        return restoring(
                "rebuild",
                current -> isHeld(current) == held && Collections.indexOfSubList(current.segments(), replaced) == 0,
                done,
                current -> {
                    StreamMetadata listed = current.with(next -> {
                        next.segments.subList(0, replaced.size()).clear();
                        next.segments.addAll(0, rebuilt.segments());
                        next.head = Math.max(current.head(), rebuilt.head());
                        settle(current, rebuilt.unused(), garbageNotBefore, next);
                        settleArchive(rebuilt.archiving(), garbageNotBefore, next);
                        next.stored = next.stored.toBuilder()
                                .setLastVersion(Math.max(next.stored.getLastVersion(), rebuilt.highestVersion()))
                                .build();
                        if (held) {
                            next.tail = rebuilt.tail();
                        }
                        if (held && rebuilt.seals()) {
                            next.state = LifeState.SEALED;
                            next.sealedOffset = rebuilt.tail().nextOffset();
                        }
                    });

                    return held
                            ? release(rebuilt.highestEpoch(), rebuilt.highestSeq(), rebuilt.shortened())
                                    .apply(listed)
                            : listed;
                });
    }

    /**
     * Gives a held stream only the first {@code count} segments of {@code rebuilt}, because the size of a write is
     * limited. These segments must cover all segments that the stream lists now.
     */
    public static Mutation extend(StreamMetadata before, Rebuilt rebuilt, int count, long garbageNotBefore) {
        List<SegmentInfo> first = rebuilt.segments().subList(0, count);
        return restoring(
                "extend",
                current -> isHeld(current) && current.segments().equals(before.segments()),
                current -> current.segments().equals(first),
                current -> current.with(next -> {
                    next.segments = new ArrayList<>(first);
                    next.head = Math.max(current.head(), rebuilt.head());
                    next.tail = current.tail().at(first.get(count - 1).endOffset());
                    // Discard only listed ledgers: a repeated reconciliation must find the other unused ones again.
                    Set<LedgerId> listed =
                            current.segments().stream().map(SegmentInfo::ledger).collect(Collectors.toSet());
                    settle(
                            current,
                            rebuilt.unused().stream().filter(listed::contains).toList(),
                            garbageNotBefore,
                            next);
                    adoptPolicy(rebuilt.archiving(), next);
                }));
    }

    /** Updates the archive copy and the eviction flag of listed segments. No copy becomes garbage. */
    public static Mutation relocate(List<SegmentInfo> moved, Archiving archiving, long garbageNotBefore) {
        Map<Long, SegmentInfo> bySeq = moved.stream().collect(Collectors.toMap(SegmentInfo::seq, segment -> segment));
        return restoring(
                "relocate",
                current -> moved.stream().allMatch(segment -> hasContent(current, segment)),
                current -> moved.stream().allMatch(segment -> segment.equals(current.segment(segment.seq()))),
                current -> current.with(next -> {
                    next.segments.replaceAll(segment -> bySeq.getOrDefault(segment.seq(), segment));
                    addGarbage(moved.stream().map(SegmentInfo::ledger).toList(), garbageNotBefore, next);
                    settleArchive(
                            new Archiving(archiving.hasObjects(), archiving.policy(), Map.of()),
                            garbageNotBefore,
                            next);
                }));
    }

    private static boolean hasContent(StreamMetadata stream, SegmentInfo segment) {
        SegmentInfo listed = stream.segment(segment.seq());
        return listed != null
                && listed.storedIn(segment.copy(), segment.evicted()).equals(segment);
    }

    private static void adoptPolicy(Archiving archiving, StreamMetadata.Draft next) {
        if (archiving.hasObjects()) {
            StreamFeature.ARCHIVE.setIn(next);
        }
        if (archiving.policy() != null) {
            next.config = next.config.withArchive(archiving.policy());
        }
    }

    /** Forgets the copy in progress, and adds the copies that no segment uses to the garbage. */
    private static void settleArchive(Archiving archiving, long notBefore, StreamMetadata.Draft next) {
        adoptPolicy(archiving, next);
        Set<String> listed = new TreeSet<>();
        next.segments.stream().map(SegmentInfo::copy).filter(Objects::nonNull).forEach(listed::add);
        next.stored.getArchive().getGarbageList().forEach(garbage -> listed.add(garbage.getCopy()));
        archiving.disposable().forEach((copy, endOffset) -> {
            if (!listed.contains(copy) && next.stored.getArchive().getGarbageCount() < GARBAGE_COPIES_MAX) {
                next.discardCopy(copy, notBefore, endOffset);
            }
        });
        if (next.stored.hasArchive()) {
            next.changeArchive(archive -> resetProgress(archive.clearPendingCopy()));
        }
    }

    /** Clears the progress of archiving, because the stream's {@code info} object may have changed since the backup. */
    private static void resetProgress(ArchiveRecord.Builder archive) {
        archive.clearInfoDigest()
                .clearCursorsDigest()
                .clearProgressDigest()
                .clearInfoMs()
                .clearRequestedOffset()
                .clearFailure()
                .clearFailingSinceMs();
    }

    /** Empties the rewrite slot, resets compaction, adds the garbage, and sets the features that the segments need. */
    private static void settle(
            StreamMetadata current, List<LedgerId> unused, long garbageNotBefore, StreamMetadata.Draft next) {
        addGarbage(
                Stream.concat(unused.stream(), Stream.ofNullable(current.rewriteLedger()))
                        .toList(),
                garbageNotBefore,
                next);
        next.stored = next.stored.toBuilder()
                .clearRewriteLedgerId()
                .clearRewrite()
                .clearCompaction()
                .build();
        if (next.segments.stream().anyMatch(segment -> segment.lineage().isMerged())) {
            StreamFeature.MERGE.setIn(next);
        }
        if (next.segments.stream().anyMatch(segment -> segment.lineage().compacted())) {
            StreamFeature.COMPACTION.setIn(next);
        }
    }

    private static void addGarbage(List<LedgerId> unused, long notBefore, StreamMetadata.Draft next) {
        Set<LedgerId> added = new TreeSet<>(unused);
        Set<LedgerId> used = next.segments.stream()
                .filter(segment -> !segment.evicted())
                .map(SegmentInfo::ledger)
                .collect(Collectors.toSet());
        added.removeAll(used);
        next.garbage.removeIf(garbage -> used.contains(garbage.ledger()));
        next.garbage.forEach(garbage -> added.remove(garbage.ledger()));
        added.stream()
                .limit(Math.max(0, GARBAGE_MAX - next.garbage.size()))
                .forEach(ledger -> next.garbage.add(new GarbageLedger(ledger, notBefore, false)));
    }

    /**
     * Returns the end of the ended segments in the backup from which the stream was last restored, if any. A cursor
     * that was created at the tail after that backup cannot have started before this offset.
     */
    public static OptionalLong backupEnd(StreamMetadata stream) {
        return stream.stored().hasBackupEnd() ? OptionalLong.of(stream.stored().getBackupEnd()) : OptionalLong.empty();
    }

    /** Returns the offset from which the last restore may have given the offsets of lost records to new ones. */
    public static OptionalLong shortenedEnd(StreamMetadata stream) {
        return stream.stored().hasShortenedEnd()
                ? OptionalLong.of(stream.stored().getShortenedEnd())
                : OptionalLong.empty();
    }

    /** Marks the name of a held stream as {@linkplain ContestedName contested}, unless the stream has been renamed. */
    public static Mutation contestName(String name) {
        return restoring(
                "contest-name",
                RestoreMutations::isHeld,
                current -> ContestedName.isMarked(current) || !current.name().equals(name),
                ContestedName::marked);
    }

    /** Lets a stream keep its contested name. */
    public static Mutation confirmName() {
        return restoring(
                "confirm-name",
                ContestedName::isMarked,
                current -> !ContestedName.isMarked(current),
                ContestedName::unmarked);
    }

    /** Turns the last segments of a held stream, which are fenced and have no known records, into garbage. */
    public static Mutation dropEmpty(List<SegmentInfo> last, long garbageNotBefore) {
        return restoring(
                "drop-empty",
                current -> isHeld(current) && current.segments().containsAll(last),
                current -> Collections.disjoint(current.segments(), last),
                current -> current.with(next -> {
                    next.segments.removeAll(last);
                    last.forEach(
                            segment -> next.garbage.add(new GarbageLedger(segment.ledger(), garbageNotBefore, false)));
                }));
    }

    /** Records that the offsets of a held stream from {@code offset} on have other records than before the restore. */
    public static Mutation markShortened(long offset) {
        return restoring(
                "mark-shortened",
                RestoreMutations::isHeld,
                current -> shortenedEnd(current).orElse(Long.MAX_VALUE) <= offset,
                current -> current.with(next -> next.stored =
                        current.stored().toBuilder().setShortenedEnd(offset).build()));
    }

    /**
     * Opens the stream to writers, with an epoch and segment numbers above the highest ones on the bookies.
     *
     * @param shortened whether records after the ended segments may be lost
     */
    public static Mutation release(long highestEpoch, long highestSeq, boolean shortened) {
        return restoring(
                "release-hold",
                RestoreMutations::isHeld,
                current -> !isHeld(current),
                current -> current.with(next -> {
                    next.epoch = current.segments().stream()
                                    .mapToLong(SegmentInfo::epoch)
                                    .reduce(Math.max(current.epoch(), highestEpoch), Math::max)
                            + SKIPPED_EPOCHS;
                    next.nextSeq = Math.max(
                            current.nextSeq(),
                            current.segments().stream()
                                            .mapToLong(SegmentInfo::seq)
                                            .reduce(highestSeq, Math::max)
                                    + 1);
                    StreamRecord.Builder stored = current.stored().toBuilder();
                    if (shortened) {
                        stored.setShortenedEnd(Math.min(
                                shortenedEnd(current).orElse(Long.MAX_VALUE),
                                Math.max(current.endOfEnded(), current.head())));
                    }
                    next.stored = AppendBlocks.withWriters(stored);
                }));
    }

    /** Returns a held form of {@code whole} with only its first {@code count} segments, which fit into one write. */
    public static StreamMetadata heldPrefix(StreamMetadata whole, int count) {
        return whole.with(next -> {
            next.segments = new ArrayList<>(whole.segments().subList(0, count));
            StreamRecord.Builder stored = next.stored.toBuilder();
            stored.getConfigBuilder().setWriters(AllowedWriters.NONE_UNTIL_RECONCILED);
            next.stored = stored.build();
        });
    }

    /** Extends a {@link #heldPrefix} to {@code count} segments, and releases it if those are all. */
    public static Mutation extendPrefix(StreamMetadata whole, int count) {
        return restoring(
                "extend-prefix",
                RestoreMutations::isHeld,
                current -> !isHeld(current),
                current -> current.with(next -> {
                    next.segments = new ArrayList<>(whole.segments().subList(0, count));
                    next.head = whole.head();
                    next.tail = whole.tail();
                    next.nextSeq = whole.nextSeq();
                    next.epoch = whole.epoch();
                    if (count == whole.segments().size()) {
                        next.stored = AppendBlocks.withWriters(next.stored.toBuilder());
                    }
                }));
    }

    private static Mutation restoring(
            String name,
            Predicate<StreamMetadata> precondition,
            Predicate<StreamMetadata> done,
            UnaryOperator<StreamMetadata> change) {
        return new GuardedMutation(
                name,
                false,
                done,
                change,
                current -> current.state() != LifeState.DELETING && (precondition.test(current) || done.test(current))
                        ? null
                        : new StreamException.Invalid(
                                "stream %s was changed during its reconciliation; run the command again, and only once at a time"
                                        .formatted(current.name())));
    }
}
