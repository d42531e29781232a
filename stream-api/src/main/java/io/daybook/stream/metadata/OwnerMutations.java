package io.daybook.stream.metadata;

import io.daybook.ledger.LedgerId;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.WriterClaim;
import io.daybook.stream.metadata.StreamAccess.Operation;
import io.daybook.stream.metadata.StreamMetadata.LifeState;
import io.daybook.stream.record.TailState;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The changes that an owner makes to the metadata of its stream. Except for {@link #claim}, each change is rejected
 * unless the metadata still names this owner and epoch.
 *
 * @param self this process as the owner
 * @param epoch the epoch of this ownership
 * @param fencedDeleteDelayMillis the deletion delay of ledgers whose writer was fenced
 * @param readGraceMillis the deletion delay of other ledgers
 */
public record OwnerMutations(StreamOwner self, long epoch, long fencedDeleteDelayMillis, long readGraceMillis) {

    /** Makes this process the owner. Succeeds only if the stream's epoch is still the one before {@link #epoch}. */
    public Mutation claim() {
        return claim(WriterClaim.NEW);
    }

    /** Claims the stream as {@link #claim()} does, and records its leader according to {@code role}. */
    public Mutation claim(WriterClaim role) {
        return claim(role, metadata -> true);
    }

    /** Like {@link #claim(WriterClaim)}, but fails with OwnershipLost if {@code wanted} rejects the metadata. */
    public Mutation claim(WriterClaim role, Predicate<StreamMetadata> wanted) {
        UnaryOperator<StreamMetadata> claim =
                current -> ownedBy(current, self).with(next -> next.stored = Leadership.claimed(current, role, self));
        return new GuardedMutation("claim", true, this::isOwner, claim, metadata -> {
            StreamException ended = StreamAccess.refusal(metadata, Operation.CLAIM);
            // Comparing epochs is not enough, because a proxy can remove the leader without raising the epoch.
            boolean replaced =
                    role.kind() == WriterClaim.Kind.RESUME && !Leadership.hasDirectLeader(metadata, role.epoch());
            // A claim that began before a restore may find the expected epoch in the backup, and must not succeed.
            boolean claimable = metadata.epoch() == epoch - 1 && !RestoreMutations.isHeld(metadata);
            return wanted.test(metadata) && (ended != null || (claimable && !replaced))
                    ? ended
                    : ownershipLost(metadata);
        });
    }

    /** Removes the leader, so that the clients of this proxy share the stream. */
    public Mutation endLeadership() {
        return requiringOwnership(
                "end-leadership",
                current -> !current.stored().hasLeader(),
                current -> current.with(next ->
                        next.stored = next.stored.toBuilder().clearLeader().build()));
    }

    /** Adds a prepared segment in state NEXT, in which the writer will continue after the next roll. */
    public Mutation addNext(long seq, LedgerId ledger, long nowMillis) {
        return requiringOwnership(
                "add-next",
                current -> hasSegment(current, seq, ledger),
                current -> current.with(next -> {
                    next.nextSeq = seq + 1;
                    next.segments.add(SegmentInfo.next(seq, ledger, epoch, nowMillis));
                }));
    }

    /** Adds an open segment to a stream that has none. */
    public Mutation openSegment(long seq, LedgerId ledger, long startOffset, long nowMillis) {
        return requiringOwnership(
                "open-segment",
                current -> hasSegment(current, seq, ledger),
                current -> opened(current, seq, ledger, startOffset, nowMillis));
    }

    /** Combines {@link #finishRecovery} and {@link #openSegment} in one write. {@code endings} may be empty. */
    public Mutation openFirstSegment(
            List<SegmentEnding> endings, TailState tail, long seq, LedgerId ledger, long nowMillis) {
        return requiringOwnership("open-first-segment", current -> hasSegment(current, seq, ledger), current -> {
            StreamMetadata ended = endings.isEmpty()
                    ? current
                    : current.ended(endings, tail, nowMillis, nowMillis + fencedDeleteDelayMillis);
            return opened(ended, seq, ledger, tail.nextOffset(), nowMillis);
        });
    }

    /** Records a roll: closes the old segment, and opens its prepared successor. */
    public Mutation completeRoll(SegmentEnding old, long nextSeq, TailState tail, long nowMillis) {
        return requiringOwnership(
                "complete-roll",
                current -> {
                    @Nullable SegmentInfo next = current.segment(nextSeq);
                    return next != null && next.state() != SegmentInfo.State.NEXT;
                },
                current -> {
                    StreamMetadata ended = current.ended(List.of(old), tail, nowMillis, garbageTime(old, nowMillis));
                    return ended.with(
                            next -> next.segments.replaceAll(s -> s.seq() == nextSeq ? s.opened(old.endOffset()) : s));
                });
    }

    /** Closes the old segment and adds a new open one, in a single write. */
    public Mutation replaceSegment(SegmentEnding old, long seq, LedgerId ledger, TailState tail, long nowMillis) {
        return requiringOwnership("replace-segment", current -> hasSegment(current, seq, ledger), current -> {
            // An empty old segment can be dropped even if it is the only one, because the same write adds its
            // successor.
            StreamMetadata updated = current.with(next -> {
                SegmentInfo ended = current.segment(old.seq());
                if (ended != null && old.empty()) {
                    next.drop(ended, garbageTime(old, nowMillis), !old.byRecovery());
                } else {
                    next.segments.replaceAll(s -> s.seq() == old.seq() ? s.closed(old, nowMillis) : s);
                }
                next.tail = tail;
            });
            return opened(updated, seq, ledger, old.endOffset(), nowMillis);
        });
    }

    /** Records the recovered ends of the segments that the previous owner left open. */
    public Mutation finishRecovery(List<SegmentEnding> endings, TailState tail, long sealedOffset, long nowMillis) {
        Predicate<StreamMetadata> done =
                current -> current.unended().isEmpty() && (sealedOffset < 0 || current.state() == LifeState.SEALED);
        UnaryOperator<StreamMetadata> finish = current -> {
            StreamMetadata ended = current.ended(endings, tail, nowMillis, nowMillis + fencedDeleteDelayMillis);
            return sealedOffset < 0 ? ended : sealed(ended, sealedOffset);
        };
        // Sealing removes the owner, so a retry after a lost response must succeed without the ownership.
        return new GuardedMutation(
                "finish-recovery",
                false,
                done,
                finish,
                current -> current.state() == LifeState.SEALED && done.test(current) ? null : ownerRefusal(current));
    }

    /**
     * Releases the ownership of the stream.
     *
     * @param last the end of the open segment, or null if there is none or its end is left to recovery
     * @param keepUnended true to leave the OPEN and NEXT segments unchanged, so that the next owner recovers them. The
     *     writer has then failed and may resume, so it stays the leader.
     */
    public Mutation release(@Nullable SegmentEnding last, TailState tail, boolean keepUnended, long nowMillis) {
        return endingOwnership("release", current -> current.epoch() >= epoch && !isOwner(current), current -> {
            StreamMetadata closed = keepUnended ? current : withSegmentsClosed(current, last, tail, nowMillis);
            // A direct leader resigns by closing its writer.
            return ownedBy(
                    keepUnended || Leadership.isOwnedByProxy(current) ? closed : Leadership.resigned(closed), null);
        });
    }

    /** Releases a stream whose acquisition has failed. An exclusive leader that the claim has made has no writer, and ends. */
    public Mutation abandonClaim() {
        return endingOwnership(
                "release",
                current -> current.epoch() >= epoch && !isOwner(current),
                current ->
                        ownedBy(Leadership.current(current) == epoch ? Leadership.resigned(current) : current, null));
    }

    /**
     * Releases the ownership and seals the stream.
     *
     * @param last the end of the open segment, or null if there is none
     */
    public Mutation seal(@Nullable SegmentEnding last, TailState tail, long nowMillis) {
        return endingOwnership(
                "seal",
                current -> current.state() == LifeState.SEALED,
                current -> sealed(withSegmentsClosed(current, last, tail, nowMillis), tail.nextOffset()));
    }

    /** Returns the metadata with the prepared segment dropped and, given {@code last}, the open segment closed. */
    private StreamMetadata withSegmentsClosed(
            StreamMetadata current, @Nullable SegmentEnding last, TailState tail, long nowMillis) {
        StreamMetadata updated = current.with(next -> {
            for (SegmentInfo segment : current.segments()) {
                if (segment.state() == SegmentInfo.State.NEXT) {
                    next.drop(segment, nowMillis + readGraceMillis, true);
                }
            }
            next.tail = tail;
        });
        return last == null ? updated : updated.ended(List.of(last), tail, nowMillis, garbageTime(last, nowMillis));
    }

    private StreamMetadata ownedBy(StreamMetadata current, @Nullable StreamOwner owner) {
        return current.with(next -> {
            next.epoch = epoch;
            next.owner = owner;
        });
    }

    private StreamMetadata sealed(StreamMetadata current, long offset) {
        return ownedBy(current, null).with(next -> {
            next.state = LifeState.SEALED;
            next.sealedOffset = offset;
        });
    }

    /** Returns the failure that prevents this owner from changing {@code metadata}, or null if it owns the stream. */
    public @Nullable StreamException ownerRefusal(StreamMetadata metadata) {
        StreamException deleted = StreamAccess.refusal(metadata, Operation.UPDATE);
        return deleted != null || isOwner(metadata) ? deleted : ownershipLost(metadata);
    }

    /**
     * Returns whether {@code metadata} names this owner and epoch. The epoch alone is not enough: if this owner's claim
     * failed, another claim may have won the same epoch, even a claim of this process.
     */
    private boolean isOwner(StreamMetadata metadata) {
        return metadata.epoch() == epoch && self.equals(metadata.owner());
    }

    private StreamException ownershipLost(StreamMetadata metadata) {
        @Nullable StreamOwner owner = metadata.owner();
        boolean evicted = owner == null && metadata.epoch() == epoch;
        return new StreamException.OwnershipLost(
                Outcome.NOT_APPLIED,
                owner,
                evicted
                        ? "stream %s: epoch %d of this writer has ended, because the writer released the stream or lost its metadata session; open a new writer to continue"
                                .formatted(metadata.name(), epoch)
                        : "stream %s: epoch %d of this writer has ended, epoch %d belongs to %s; open a new writer to continue"
                                .formatted(
                                        metadata.name(),
                                        epoch,
                                        metadata.epoch(),
                                        owner == null ? "a writer that has closed since" : owner),
                evicted || Leadership.isStillLeader(metadata, epoch));
    }

    private Mutation requiringOwnership(
            String name, Predicate<StreamMetadata> done, UnaryOperator<StreamMetadata> apply) {
        return new GuardedMutation(name, false, done, apply, this::ownerRefusal);
    }

    /**
     * Creates a change that ends the ownership. If the metadata already shows its effect, the change succeeds although
     * this process is no longer the owner.
     */
    private Mutation endingOwnership(String name, Predicate<StreamMetadata> done, UnaryOperator<StreamMetadata> apply) {
        return new GuardedMutation(
                name, false, done, apply, current -> done.test(current) ? null : ownerRefusal(current));
    }

    private StreamMetadata opened(StreamMetadata current, long seq, LedgerId ledger, long startOffset, long nowMillis) {
        return current.with(next -> {
            next.nextSeq = seq + 1;
            next.segments.add(SegmentInfo.next(seq, ledger, epoch, nowMillis).opened(startOffset));
        });
    }

    private long garbageTime(SegmentEnding ending, long nowMillis) {
        return nowMillis + (ending.byRecovery() ? fencedDeleteDelayMillis : readGraceMillis);
    }

    private static boolean hasSegment(StreamMetadata current, long seq, LedgerId ledger) {
        @Nullable SegmentInfo segment = current.segment(seq);
        return segment != null && segment.ledger().equals(ledger);
    }
}
