package io.daybook.stream.metadata;

import io.daybook.ledger.LedgerId;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamOwner;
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
        return new Change("claim", true, this::isOwner, r -> ownedBy(r, self)) {
            @Override
            public @Nullable StreamException refusal(StreamMetadata metadata) {
                StreamException ended = endedRefusal(metadata);
                if (ended != null || metadata.epoch() == epoch - 1) {
                    return ended;
                }
                return ownershipLost(metadata);
            }
        };
    }

    /** Adds a prepared segment in state NEXT, in which the writer will continue after the next roll. */
    public Mutation addNext(long seq, LedgerId ledger, long nowMillis) {
        return requiringOwnership(
                "add-next",
                r -> hasSegment(r, seq, ledger),
                r -> r.with(next -> {
                    next.nextSeq = seq + 1;
                    next.segments.add(SegmentInfo.next(seq, ledger, epoch, nowMillis));
                }));
    }

    /** Adds an open segment to a stream that has none. */
    public Mutation openSegment(long seq, LedgerId ledger, long startOffset, long nowMillis) {
        return requiringOwnership(
                "open-segment", r -> hasSegment(r, seq, ledger), r -> opened(r, seq, ledger, startOffset, nowMillis));
    }

    /** Records a roll: closes the old segment, and opens its prepared successor. */
    public Mutation completeRoll(SegmentEnding old, long nextSeq, TailState tail, long nowMillis) {
        return requiringOwnership(
                "complete-roll",
                r -> {
                    @Nullable SegmentInfo next = r.segment(nextSeq);
                    return next != null && next.state() != SegmentInfo.State.NEXT;
                },
                r -> {
                    StreamMetadata ended = r.ended(List.of(old), tail, nowMillis, garbageTime(old, nowMillis));
                    return ended.with(
                            next -> next.segments.replaceAll(s -> s.seq() == nextSeq ? s.opened(old.endOffset()) : s));
                });
    }

    /** Closes the old segment and adds a new open one, in a single write. */
    public Mutation replaceSegment(SegmentEnding old, long seq, LedgerId ledger, TailState tail, long nowMillis) {
        return requiringOwnership("replace-segment", r -> hasSegment(r, seq, ledger), r -> {
            // An empty old segment can be dropped even if it is the only one, because the same write adds its
            // successor.
            StreamMetadata without = r.with(next -> {
                SegmentInfo ended = r.segment(old.seq());
                if (ended != null && old.empty()) {
                    next.drop(ended, garbageTime(old, nowMillis), !old.byRecovery());
                } else {
                    next.segments.replaceAll(s -> s.seq() == old.seq() ? s.closed(old, nowMillis) : s);
                }
                next.tail = tail;
            });
            return opened(without, seq, ledger, old.endOffset(), nowMillis);
        });
    }

    /** Records the recovered ends of the segments that the previous owner left open. */
    public Mutation finishRecovery(List<SegmentEnding> endings, TailState tail, long sealedOffset, long nowMillis) {
        return requiringOwnership(
                "finish-recovery",
                r -> r.unended().isEmpty() && (sealedOffset < 0 || r.state() == LifeState.SEALED),
                r -> {
                    StreamMetadata ended = r.ended(endings, tail, nowMillis, nowMillis + fencedDeleteDelayMillis);
                    return sealedOffset < 0 ? ended : sealed(ended, sealedOffset);
                });
    }

    /**
     * Releases the ownership of the stream.
     *
     * @param last the end of the open segment, or null if there is none or its end is left to recovery
     * @param keepUnended true to leave the OPEN and NEXT segments unchanged, so that the next owner recovers them
     */
    public Mutation release(@Nullable SegmentEnding last, TailState tail, boolean keepUnended, long nowMillis) {
        return endingOwnership(
                "release",
                r -> r.epoch() >= epoch && !isOwner(r),
                r -> ownedBy(keepUnended ? r : withSegmentsClosed(r, last, tail, nowMillis), null));
    }

    /**
     * Releases the ownership and seals the stream.
     *
     * @param last the end of the open segment, or null if there is none
     */
    public Mutation seal(@Nullable SegmentEnding last, TailState tail, long nowMillis) {
        return endingOwnership(
                "seal",
                r -> r.state() == LifeState.SEALED,
                r -> sealed(withSegmentsClosed(r, last, tail, nowMillis), tail.nextOffset()));
    }

    /**
     * Returns the metadata with the prepared segment dropped and, if {@code last} is given, the open segment closed.
     */
    private StreamMetadata withSegmentsClosed(
            StreamMetadata r, @Nullable SegmentEnding last, TailState tail, long nowMillis) {
        StreamMetadata without = r.with(next -> {
            for (SegmentInfo segment : r.segments()) {
                if (segment.state() == SegmentInfo.State.NEXT) {
                    next.drop(segment, nowMillis + readGraceMillis, true);
                }
            }
            next.tail = tail;
        });
        return last == null ? without : without.ended(List.of(last), tail, nowMillis, garbageTime(last, nowMillis));
    }

    private StreamMetadata ownedBy(StreamMetadata r, @Nullable StreamOwner owner) {
        return r.with(next -> {
            next.epoch = epoch;
            next.owner = owner;
        });
    }

    private StreamMetadata sealed(StreamMetadata r, long offset) {
        return ownedBy(r, null).with(next -> {
            next.state = LifeState.SEALED;
            next.sealedOffset = offset;
        });
    }

    /**
     * Returns the failure that prevents this owner from changing {@code metadata}, or null if it still owns the stream.
     */
    public @Nullable StreamException ownerRefusal(StreamMetadata metadata) {
        if (metadata.state() == LifeState.DELETING) {
            return new StreamException.Deleted(
                    Outcome.NOT_APPLIED, "stream %s has been deleted".formatted(metadata.name()));
        }
        return isOwner(metadata) ? null : ownershipLost(metadata);
    }

    /**
     * Compares the owner too, not just the epoch. If this claim has failed, another claim may have won the same epoch,
     * even one from this process.
     */
    private boolean isOwner(StreamMetadata metadata) {
        return metadata.epoch() == epoch && self.equals(metadata.owner());
    }

    private StreamException ownershipLost(StreamMetadata metadata) {
        @Nullable StreamOwner owner = metadata.owner();
        return new StreamException.OwnershipLost(
                Outcome.NOT_APPLIED,
                owner,
                owner == null && metadata.epoch() == epoch
                        ? "stream %s: epoch %d of this writer has ended, because the writer released the stream or lost its metadata session; open a new writer to continue"
                                .formatted(metadata.name(), epoch)
                        : "stream %s: epoch %d of this writer has ended, epoch %d belongs to %s; open a new writer to continue"
                                .formatted(
                                        metadata.name(),
                                        epoch,
                                        metadata.epoch(),
                                        owner == null ? "a writer that has closed since" : owner));
    }

    /**
     * Returns the failure for a sealed or deleted stream, which can no longer be owned, or null for an active stream.
     */
    public static @Nullable StreamException endedRefusal(StreamMetadata metadata) {
        return switch (metadata.state()) {
            case ACTIVE -> null;
            case SEALED ->
                new StreamException.SealedStream(
                        "stream %s is sealed at offset %d".formatted(metadata.name(), metadata.sealedOffset()));
            case DELETING ->
                new StreamException.Deleted(
                        Outcome.NOT_APPLIED, "stream %s has been deleted".formatted(metadata.name()));
        };
    }

    private Mutation requiringOwnership(
            String name, Predicate<StreamMetadata> done, UnaryOperator<StreamMetadata> apply) {
        return new Change(name, false, done, apply) {
            @Override
            public @Nullable StreamException refusal(StreamMetadata metadata) {
                return name.equals("finish-recovery") && metadata.state() == LifeState.SEALED && done.test(metadata)
                        ? null
                        : ownerRefusal(metadata);
            }
        };
    }

    /** Creates a change that ends the ownership. It is not rejected if it finds its own effect already applied. */
    private Mutation endingOwnership(String name, Predicate<StreamMetadata> done, UnaryOperator<StreamMetadata> apply) {
        return new Change(name, false, done, apply) {
            @Override
            public @Nullable StreamException refusal(StreamMetadata metadata) {
                return done(metadata) ? null : ownerRefusal(metadata);
            }
        };
    }

    private StreamMetadata opened(StreamMetadata r, long seq, LedgerId ledger, long startOffset, long nowMillis) {
        return r.with(next -> {
            next.nextSeq = seq + 1;
            next.segments.add(SegmentInfo.next(seq, ledger, epoch, nowMillis).opened(startOffset));
        });
    }

    private long garbageTime(SegmentEnding ending, long nowMillis) {
        return nowMillis + (ending.byRecovery() ? fencedDeleteDelayMillis : readGraceMillis);
    }

    private static boolean hasSegment(StreamMetadata r, long seq, LedgerId ledger) {
        @Nullable SegmentInfo segment = r.segment(seq);
        return segment != null && segment.ledger().equals(ledger);
    }

    private abstract static class Change implements Mutation {
        private final String name;
        private final boolean onlyIfAmbiguous;
        private final Predicate<StreamMetadata> done;
        private final UnaryOperator<StreamMetadata> apply;

        Change(
                String name,
                boolean onlyIfAmbiguous,
                Predicate<StreamMetadata> done,
                UnaryOperator<StreamMetadata> apply) {
            this.name = name;
            this.onlyIfAmbiguous = onlyIfAmbiguous;
            this.done = done;
            this.apply = apply;
        }

        @Override
        public final String name() {
            return name;
        }

        @Override
        public final boolean done(StreamMetadata metadata) {
            return done.test(metadata);
        }

        @Override
        public final StreamMetadata apply(StreamMetadata metadata) {
            return apply.apply(metadata);
        }

        @Override
        public final boolean doneOnlyIfAmbiguous() {
            return onlyIfAmbiguous;
        }
    }
}
