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
 * All changes an owner makes to its stream's record, except the claim each refused unless the record still names this owner and epoch.
 *
 * @param self this process as owner
 * @param epoch the ownership on whose behalf changes are made
 * @param fencedDeleteDelayMillis ledgers whose writer was fenced wait so long for their deletion
 * @param readGraceMillis other ledgers wait so long
 */
public record OwnerMutations(StreamOwner self, long epoch, long fencedDeleteDelayMillis, long readGraceMillis) {

    /** Becomes the owner with an epoch fixed in advance. */
    public Mutation claim() {
        return new Change("claim", true, this::isOwner, r -> ownedBy(r, self)) {
            @Override
            public @Nullable StreamException refusal(StreamMetadata record) {
                StreamException ended = endedRefusal(record);
                if (ended != null || record.epoch() == epoch - 1) {
                    return ended;
                }
                return lost(record);
            }
        };
    }

    /** Lists a ledger as the segment to continue in, ahead of need. */
    public Mutation addNext(long seq, LedgerId ledger, long nowMillis) {
        return owned(
                "add-next",
                r -> hasSegment(r, seq, ledger),
                r -> r.with(next -> {
                    next.nextSeq = seq + 1;
                    next.segments.add(SegmentInfo.next(seq, ledger, epoch, nowMillis));
                }));
    }

    /** Opens a segment where none is open. */
    public Mutation openSegment(long seq, LedgerId ledger, long startOffset, long nowMillis) {
        return owned(
                "open-segment", r -> hasSegment(r, seq, ledger), r -> opened(r, seq, ledger, startOffset, nowMillis));
    }

    /** The old segment ended and its listed successor is in use. */
    public Mutation completeRoll(SegmentEnding old, long nextSeq, TailState tail, long nowMillis) {
        return owned(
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

    /** The old segment ended and a new one takes its place in the same write. */
    public Mutation replaceSegment(SegmentEnding old, long seq, LedgerId ledger, TailState tail, long nowMillis) {
        return owned("replace-segment", r -> hasSegment(r, seq, ledger), r -> {
            // in one step, so that an empty old one need not be kept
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

    /** What the owner before left unfinished has been recovered. */
    public Mutation finishRecovery(List<SegmentEnding> endings, TailState tail, long sealedOffset, long nowMillis) {
        return owned(
                "finish-recovery",
                r -> r.unended().isEmpty() && (sealedOffset < 0 || r.state() == LifeState.SEALED),
                r -> {
                    StreamMetadata ended = r.ended(endings, tail, nowMillis, nowMillis + fencedDeleteDelayMillis);
                    return sealedOffset < 0 ? ended : sealed(ended, sealedOffset);
                });
    }

    /**
     * Gives the stream back.
     *
     * @param last how the open segment ended, or null if none is open or its end is left to recovery
     * @param keepUnended true to leave OPEN and NEXT as they are, for recovery by the next owner
     */
    public Mutation release(@Nullable SegmentEnding last, TailState tail, boolean keepUnended, long nowMillis) {
        return leaving(
                "release",
                r -> r.epoch() >= epoch && !isOwner(r),
                r -> ownedBy(keepUnended ? r : left(r, last, tail, nowMillis), null));
    }

    /** Gives the stream back and ends it for good; {@code last} as for {@link #release}. */
    public Mutation seal(@Nullable SegmentEnding last, TailState tail, long nowMillis) {
        return leaving(
                "seal",
                r -> r.state() == LifeState.SEALED,
                r -> sealed(left(r, last, tail, nowMillis), tail.nextOffset()));
    }

    /** {@code r} without a segment to continue in. */
    private StreamMetadata left(StreamMetadata r, @Nullable SegmentEnding last, TailState tail, long nowMillis) {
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

    /** Why this owner may not change {@code record}, or null if it may. */
    public @Nullable StreamException ownerRefusal(StreamMetadata record) {
        if (record.state() == LifeState.DELETING) {
            return new StreamException.Deleted(
                    Outcome.NOT_APPLIED, "stream %s has been deleted".formatted(record.name()));
        }
        return isOwner(record) ? null : lost(record);
    }

    /** Where this claim failed, another one of this process may have got the epoch. */
    private boolean isOwner(StreamMetadata record) {
        return record.epoch() == epoch && self.equals(record.owner());
    }

    private StreamException lost(StreamMetadata record) {
        @Nullable StreamOwner owner = record.owner();
        return new StreamException.OwnershipLost(
                Outcome.NOT_APPLIED,
                owner,
                owner == null && record.epoch() == epoch
                        ? "stream %s: epoch %d of this writer has ended, because the writer released the stream or lost its metadata session; open a new writer to continue"
                                .formatted(record.name(), epoch)
                        : "stream %s: epoch %d of this writer has ended, epoch %d belongs to %s; open a new writer to continue"
                                .formatted(
                                        record.name(),
                                        epoch,
                                        record.epoch(),
                                        owner == null ? "a writer that has closed since" : owner));
    }

    /** Why nobody may become the owner any more, or null. */
    public static @Nullable StreamException endedRefusal(StreamMetadata record) {
        return switch (record.state()) {
            case ACTIVE -> null;
            case SEALED ->
                new StreamException.SealedStream(
                        "stream %s is sealed at offset %d".formatted(record.name(), record.sealedOffset()));
            case DELETING ->
                new StreamException.Deleted(Outcome.NOT_APPLIED, "stream %s has been deleted".formatted(record.name()));
        };
    }

    private Mutation owned(String name, Predicate<StreamMetadata> done, UnaryOperator<StreamMetadata> apply) {
        return new Change(name, false, done, apply) {
            @Override
            public @Nullable StreamException refusal(StreamMetadata record) {
                return name.equals("finish-recovery") && record.state() == LifeState.SEALED && done.test(record)
                        ? null
                        : ownerRefusal(record);
            }
        };
    }

    /** A change by which the owner goes: it may find that it has gone. */
    private Mutation leaving(String name, Predicate<StreamMetadata> done, UnaryOperator<StreamMetadata> apply) {
        return new Change(name, false, done, apply) {
            @Override
            public @Nullable StreamException refusal(StreamMetadata record) {
                return done(record) ? null : ownerRefusal(record);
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
        public final boolean done(StreamMetadata record) {
            return done.test(record);
        }

        @Override
        public final StreamMetadata apply(StreamMetadata record) {
            return apply.apply(record);
        }

        @Override
        public final boolean doneOnlyIfAmbiguous() {
            return onlyIfAmbiguous;
        }
    }
}
