package io.daybook.stream.metadata;

import io.daybook.base.Internal;
import io.daybook.ledger.LedgerId;
import io.daybook.stream.Retention;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.StreamAccess.Operation;
import io.daybook.stream.metadata.StreamMetadata.LifeState;
import io.daybook.stream.metadata.proto.StreamRecord;
import io.daybook.stream.record.TailState;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Creates the maintenance changes of a stream's metadata, such as truncation. Any process may apply them without owning
 * the stream. All times must come from {@code CheckedClock.latestMillis}.
 *
 * @param fencedDeleteDelayMillis the deletion delay of ledgers whose writer was fenced
 * @param readGraceMillis the deletion delay of other ledgers
 * @hidden
 */
@Internal
public record UpkeepMutations(long fencedDeleteDelayMillis, long readGraceMillis) {
    /** The number of offsets to skip after a lost open segment, which is more than a segment can hold. */
    public static final long LOST_OFFSETS = 1L << 32;
    // The maximum length of the list of ledgers to delete. While it is full, truncated segments stay listed.
    static final int GARBAGE_MAX = 1_024;

    /** Moves the head to {@code offset}, which must not be beyond the tail, and turns earlier segments into garbage. */
    public Mutation truncate(long offset, long nowMillis) {
        return new MaintenanceMutation(
                "truncate",
                Operation.UPDATE,
                current -> current.head() >= offset && !canFree(current, offset),
                current -> current.with(next -> {
                    next.head = Math.max(current.head(), offset);
                    List<SegmentInfo> truncated = removable(current, next.head);
                    int count = droppable(current, truncated);
                    for (SegmentInfo segment : truncated.subList(0, count)) {
                        next.drop(segment, notBefore(segment, nowMillis), !segment.hasFencedWriter());
                    }
                    // The other segments stay listed until the archive's garbage list has space. Free their ledgers
                    // now, so that an unavailable archive does not keep them from being deleted.
                    truncated.stream()
                            .skip(count)
                            .filter(segment -> !segment.evicted())
                            .forEach(segment -> next.evict(segment, notBefore(segment, nowMillis)));
                }));
    }

    private static boolean canFree(StreamMetadata current, long offset) {
        List<SegmentInfo> truncated = removable(current, offset);
        return droppable(current, truncated) > 0 || truncated.stream().anyMatch(segment -> !segment.evicted());
    }

    /** Counts how many of the oldest {@code truncated} segments fit into the garbage list of archive copies. */
    private static int droppable(StreamMetadata current, List<SegmentInfo> truncated) {
        int space = ArchiveState.garbageSpace(current);
        int count = 0;
        while (count < truncated.size() && (truncated.get(count).copy() == null || count < space)) {
            count++;
        }
        return count;
    }

    /** Truncates as {@link #truncate} does, unless {@code condition} returns a failure for the current metadata. */
    public Mutation truncateIf(
            Function<StreamMetadata, @Nullable StreamException> condition, long offset, long nowMillis) {
        Mutation truncation = truncate(offset, nowMillis);
        return new MaintenanceMutation("truncate", Operation.UPDATE, truncation::done, truncation::apply) {
            @Override
            public @Nullable StreamException refusal(StreamMetadata metadata) {
                StreamException deleted = super.refusal(metadata);
                return deleted != null ? deleted : condition.apply(metadata);
            }
        };
    }

    /**
     * Truncates as {@link #truncate} does. Does nothing if the stream is held after a restore, or if its retention is
     * no longer {@code retention}, from which the offset was computed.
     */
    public Mutation expire(Retention retention, long offset, long nowMillis) {
        Mutation truncation = truncate(offset, nowMillis);
        return new MaintenanceMutation(
                "expire",
                Operation.MAINTAIN,
                current -> !current.config().retention().equals(retention) || truncation.done(current),
                truncation::apply);
    }

    /**
     * Returns the oldest segments that end at or before {@code offset} and can be removed now. The newest closed
     * segment is never removed, because the next owner restores the state of the producers from it; a rewrite frees its
     * records instead. Any lost segments after that segment stay too.
     */
    private static List<SegmentInfo> removable(StreamMetadata current, long offset) {
        int ended = (int) current.segments().stream().filter(SegmentInfo::ended).count();
        int firstKeptIndex = ended - 1;
        while (firstKeptIndex > 0 && current.segments().get(firstKeptIndex).state() == SegmentInfo.State.LOST) {
            firstKeptIndex--;
        }
        int space = GARBAGE_MAX - current.garbage().size();
        int count = 0;
        while (count < firstKeptIndex
                && space > 0
                && current.segments().get(count).endOffset() <= offset) {
            space -= current.segments().get(count).evicted() ? 0 : 1;
            count++;
        }
        return current.segments().subList(0, count);
    }

    /**
     * Turns the ledger of an unfinished rewrite into garbage. Does nothing while the stream is held after a restore,
     * because the rewrite may have been committed after the backup.
     */
    public Mutation cancelRewrite(LedgerId copy, long nowMillis) {
        Predicate<StreamMetadata> done = current -> !copy.equals(current.rewriteLedger());
        UnaryOperator<StreamMetadata> cancel = current -> withoutRewrite(current, nowMillis);
        return new MaintenanceMutation("cancel-rewrite", Operation.MAINTAIN, done, cancel);
    }

    StreamMetadata withoutRewrite(StreamMetadata current, long nowMillis) {
        LedgerId copy = current.rewriteLedger();
        return copy == null
                ? current
                : current.with(next -> {
                    next.stored = next.stored.toBuilder()
                            .clearRewriteLedgerId()
                            .clearRewrite()
                            .build();
                    next.garbage.add(unused(copy, nowMillis));
                });
    }

    GarbageLedger unused(LedgerId copy, long nowMillis) {
        return new GarbageLedger(copy, nowMillis + readGraceMillis, true);
    }

    /** Sets {@link SegmentInfo#appendedByMillis} of the ended segments whose numbers are the keys of {@code times}. */
    public static Mutation setAppendTimes(Map<Long, Long> times) {
        return setTimes(times, SegmentInfo::appendedBy);
    }

    /** Sets {@link Lineage#ledgerCreatedMillis} of the segments whose numbers are the keys of {@code times}. */
    public static Mutation setLedgerTimes(Map<Long, Long> times) {
        return setTimes(times, SegmentInfo::ledgerCreatedAt);
    }

    private static Mutation setTimes(Map<Long, Long> times, BiFunction<SegmentInfo, Long, SegmentInfo> set) {
        UnaryOperator<StreamMetadata> change = current -> current.with(next -> next.segments.replaceAll(segment -> {
            Long millis = times.get(segment.seq());
            return millis == null ? segment : set.apply(segment, millis);
        }));
        return new MaintenanceMutation(
                "date-segments",
                Operation.UPDATE,
                current -> change.apply(current).segments().equals(current.segments()),
                change);
    }

    /**
     * Removes the owner, unless the epoch has changed since {@code seen} was read. The owner's segments remain to be
     * recovered.
     */
    public static Mutation evictOwner(StreamMetadata seen) {
        return new MaintenanceMutation(
                "evict-owner",
                Operation.UPDATE,
                current -> current.owner() == null || current.epoch() != seen.epoch(),
                current -> current.with(next -> next.owner = null));
    }

    /** Asks the proxy that owned the stream in {@code seen} to release it. */
    public static Mutation requestRelease(StreamMetadata seen) {
        int requests = Leadership.releaseRequests(seen);
        return new MaintenanceMutation(
                "request-release",
                Operation.UPDATE,
                current -> current.epoch() != seen.epoch()
                        || current.owner() == null
                        || Leadership.releaseRequests(current) != requests,
                current -> current.with(next -> {
                    StreamRecord.Builder stored = next.stored.toBuilder();
                    stored.getOwnerBuilder().setReleaseRequests(requests + 1);
                    next.stored = stored.build();
                }));
    }

    /**
     * Records the recovered ends of the open segments of a stream without an owner. Does nothing if the stream has been
     * claimed since {@code epoch}, because the new owner recovers those segments.
     *
     * @param sealedOffset the offset at which the last segment seals the stream, or -1
     */
    public Mutation endAbandoned(
            long epoch, List<SegmentEnding> endings, TailState tail, long sealedOffset, long nowMillis) {
        return new MaintenanceMutation(
                "end-abandoned",
                Operation.MAINTAIN,
                current -> current.epoch() != epoch
                        || current.owner() != null
                        || current.unended().isEmpty(),
                current -> current.ended(endings, tail, nowMillis, nowMillis + fencedDeleteDelayMillis)
                        .with(next -> {
                            if (sealedOffset >= 0) {
                                next.state = LifeState.SEALED;
                                next.sealedOffset = sealedOffset;
                            }
                        }));
    }

    long notBefore(SegmentInfo segment, long nowMillis) {
        long read = nowMillis + readGraceMillis;
        return segment.hasFencedWriter() ? Math.max(read, segment.closedMillis() + fencedDeleteDelayMillis) : read;
    }

    /**
     * Marks segment {@code seq} as lost. This is an operator's last resort when no bookie can provide its records.
     *
     * <p>If the segment was open, its number of records is unknown. The stream then continues at a much higher offset,
     * its prepared segment is dropped, and its owner loses the ownership.
     */
    public static Mutation forceClose(long seq, long nowMillis) {
        return forceClose(seq, false, nowMillis);
    }

    /**
     * Marks segment {@code seq} as lost, unless it is lost already.
     *
     * @param acceptLoss whether to accept the loss in the same change, so that no reader of holes fails in between
     */
    public static Mutation forceClose(long seq, boolean acceptLoss, long nowMillis) {
        return new MaintenanceMutation(
                "force-close",
                Operation.FORCE_CLOSE,
                current -> current.segments().stream()
                        .anyMatch(s -> s.seq() == seq
                                && s.state() == SegmentInfo.State.LOST
                                && (s.lossAccepted() || !acceptLoss)),
                current -> current.with(next -> markLost(seq, acceptLoss, current, next, nowMillis))) {
            @Override
            public @Nullable StreamException refusal(StreamMetadata metadata) {
                StreamException refusal = super.refusal(metadata);
                SegmentInfo segment = metadata.segment(seq);
                if (refusal != null || (segment != null && segment.state() != SegmentInfo.State.NEXT)) {
                    return refusal;
                }
                return new StreamException.NotFound("stream %s has no segment %d that was written; it has %s"
                        .formatted(
                                metadata.name(),
                                seq,
                                metadata.segments().stream()
                                        .map(SegmentInfo::seq)
                                        .toList()));
            }
        };
    }

    /** Accepts the loss of every segment that is lost. */
    public static Mutation acceptLosses() {
        Predicate<SegmentInfo> unaccepted = s -> s.state() == SegmentInfo.State.LOST && !s.lossAccepted();
        return new MaintenanceMutation(
                "accept-losses",
                Operation.FORCE_CLOSE,
                current -> current.segments().stream().noneMatch(unaccepted),
                current -> current.with(
                        next -> next.segments.replaceAll(s -> unaccepted.test(s) ? s.withLossAccepted() : s)));
    }

    /** Ends the ownership of {@code epoch} if segment {@code seq} is open. The next owner recovers that segment. */
    public static Mutation endEpoch(long epoch, long seq) {
        return new MaintenanceMutation(
                "end-epoch",
                Operation.FORCE_CLOSE,
                current -> current.epoch() > epoch
                        || current.unended().stream()
                                .noneMatch(s -> s.seq() == seq && s.state() == SegmentInfo.State.OPEN),
                current -> current.with(next -> {
                    next.epoch = current.epoch() + 1;
                    next.owner = null;
                }));
    }

    private static void markLost(
            long seq, boolean acceptLoss, StreamMetadata current, StreamMetadata.Draft next, long nowMillis) {
        for (SegmentInfo segment : current.segments()) {
            if (segment.seq() != seq) {
                continue;
            }
            long end = segment.endOffset();
            if (!segment.ended()) {
                end = Math.max(segment.startOffset(), current.tail().nextOffset()) + LOST_OFFSETS;
                next.epoch = current.epoch() + 1;
                next.owner = null;
                current.unended().stream().filter(s -> s.seq() > seq).forEach(s -> next.drop(s, nowMillis, false));
            }
            SegmentInfo lost = segment.state() == SegmentInfo.State.LOST ? segment : segment.lost(end, nowMillis);
            SegmentInfo marked = acceptLoss ? lost.withLossAccepted() : lost;
            next.segments.replaceAll(s -> s.seq() == seq ? marked : s);
        }
    }

    /** Adds a ledger that the stream does not refer to, and that no writer can append to, to the garbage list. */
    public Mutation discard(LedgerId ledger, long nowMillis) {
        return new MaintenanceMutation(
                "discard",
                Operation.TRACK_GARBAGE,
                current -> current.references(ledger) || current.garbage().size() >= RestoreMutations.GARBAGE_MAX,
                current -> current.with(next ->
                        next.garbage.add(new GarbageLedger(ledger, nowMillis + fencedDeleteDelayMillis, false))));
    }

    /** Removes the {@code deleted} ledgers from the garbage list. */
    public static Mutation collected(Set<LedgerId> deleted) {
        return new MaintenanceMutation(
                "collect",
                Operation.UPDATE,
                current -> current.garbage().stream().noneMatch(entry -> deleted.contains(entry.ledger())),
                current -> current.with(next -> next.garbage.removeIf(entry -> deleted.contains(entry.ledger()))));
    }

    /**
     * Changes the configuration from {@code before} to {@code after}. Rejected with Invalid if another request has
     * changed the configuration meanwhile.
     */
    public static Mutation configure(StreamConfig before, StreamConfig after) {
        return new MaintenanceMutation(
                "configure",
                Operation.UPDATE,
                current -> current.config().equals(after),
                current -> current.with(next -> next.config = after)) {
            @Override
            public @Nullable StreamException refusal(StreamMetadata metadata) {
                if (metadata.config().equals(before) || metadata.config().equals(after)) {
                    return super.refusal(metadata);
                }
                return StreamException.Invalid.ofConcurrentChange(
                        "another request has changed the configuration of stream %s; read it again and retry"
                                .formatted(metadata.name()));
            }
        };
    }
}
