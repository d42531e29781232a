package io.daybook.stream.metadata;

import io.daybook.base.Internal;
import io.daybook.ledger.LedgerId;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.metadata.StreamMetadata.LifeState;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Changes of a stream's record that anybody may make, whoever owns it: they leave the owner, its epoch and the segments it writes alone.
 *
 * @param fencedDeleteDelayMillis ledgers whose writer was fenced wait so long for their deletion
 * @param readGraceMillis other ledgers wait so long
 * @hidden
 */
@Internal
public record UpkeepMutations(long fencedDeleteDelayMillis, long readGraceMillis) {
    private static final long LOST_OFFSETS = 1L << 32; // more than a segment has
    // The rest of the segments stays listed until some ledgers are deleted
    private static final int GARBAGE_MAX = 1_024;

    /** Takes away what lies before {@code offset}, which must not be beyond the tail: at once for readers, and segment by segment for the disks. */
    public Mutation truncate(long offset, long nowMillis) {
        return new Upkeep(
                "truncate",
                r -> r.head() >= offset && removable(r, offset) == 0,
                r -> r.with(next -> {
                    next.head = Math.max(r.head(), offset);
                    int count = removable(r, next.head);
                    for (SegmentInfo segment : r.segments().subList(0, count)) {
                        next.drop(segment, notBefore(segment, nowMillis), !segment.closedByRecovery());
                    }
                }));
    }

    /**
     * How many of the oldest segments lie before {@code offset} and can go now. The newest that has ended stays: the next owner goes on from it, should the one behind it turn out to
     * have no entries.
     */
    private static int removable(StreamMetadata r, long offset) {
        int ended = (int) r.segments().stream().filter(SegmentInfo::ended).count();
        int most = Math.min(ended - 1, GARBAGE_MAX - r.garbage().size());
        int count = 0;
        while (count < most && r.segments().get(count).endOffset() <= offset) {
            count++;
        }
        return count;
    }

    private long notBefore(SegmentInfo segment, long nowMillis) {
        long read = nowMillis + readGraceMillis;
        return segment.closedByRecovery() ? Math.max(read, segment.closedMillis() + fencedDeleteDelayMillis) : read;
    }

    /**
     * Gives up what segment {@code seq} has, since no bookie will ever tell: its offsets are lost. If it was being written, nobody knows how many there were, so the stream goes on far behind
     * them, without the successor that was listed, and whoever owned it loses it. An operator's last resort.
     */
    public static Mutation forceClose(long seq, long nowMillis) {
        return new Upkeep(
                "force-close",
                r -> r.segments().stream().anyMatch(s -> s.seq() == seq && s.state() == SegmentInfo.State.LOST),
                r -> r.with(next -> giveUp(seq, r, next, nowMillis))) {
            @Override
            public @Nullable StreamException refusal(StreamMetadata record) {
                SegmentInfo segment = record.segment(seq);
                if (segment != null && segment.state() != SegmentInfo.State.NEXT) {
                    return super.refusal(record);
                }
                return new StreamException.NotFound("stream %s has no segment %d that was written; it has %s"
                        .formatted(
                                record.name(),
                                seq,
                                record.segments().stream().map(SegmentInfo::seq).toList()));
            }
        };
    }

    private static void giveUp(long seq, StreamMetadata r, StreamMetadata.Draft next, long nowMillis) {
        for (SegmentInfo segment : r.segments()) {
            if (segment.seq() != seq) {
                continue;
            }
            long end = segment.endOffset();
            if (!segment.ended()) {
                end = Math.max(segment.startOffset(), r.tail().nextOffset()) + LOST_OFFSETS;
                next.epoch = r.epoch() + 1;
                next.owner = null;
                r.unended().stream().filter(s -> s.seq() > seq).forEach(s -> next.drop(s, nowMillis, false));
            }
            SegmentInfo lost = segment.lost(end, nowMillis);
            next.segments.replaceAll(s -> s.seq() == seq ? lost : s);
        }
    }

    /** {@code deleted} ledgers wait no more. */
    public static Mutation collected(Set<LedgerId> deleted) {
        return new Upkeep(
                "collect",
                r -> r.garbage().stream().noneMatch(entry -> deleted.contains(entry.ledger())),
                r -> r.with(next -> next.garbage.removeIf(entry -> deleted.contains(entry.ledger()))));
    }

    /** Keeps the stream as {@code after} says from now on, if that was made of how it is kept now. Refused with Invalid if somebody else has changed that meanwhile. */
    public static Mutation configure(StreamConfig before, StreamConfig after) {
        return new Upkeep("configure", r -> r.config().equals(after), r -> r.with(next -> next.config = after)) {
            @Override
            public @Nullable StreamException refusal(StreamMetadata record) {
                if (record.config().equals(before) || record.config().equals(after)) {
                    return super.refusal(record);
                }
                return new StreamException.Invalid(
                        "somebody else has just changed how stream %s is kept; look at it again"
                                .formatted(record.name()));
            }
        };
    }

    private static class Upkeep implements Mutation {
        private final String name;
        private final Predicate<StreamMetadata> effect;
        private final UnaryOperator<StreamMetadata> change;

        Upkeep(String name, Predicate<StreamMetadata> effect, UnaryOperator<StreamMetadata> change) {
            this.name = name;
            this.effect = effect;
            this.change = change;
        }

        @Override
        public String name() {
            return name;
        }

        @Override
        public @Nullable StreamException refusal(StreamMetadata record) {
            return record.state() == LifeState.DELETING
                    ? new StreamException.Deleted(
                            Outcome.NOT_APPLIED, "stream %s has been deleted".formatted(record.name()))
                    : null;
        }

        @Override
        public boolean done(StreamMetadata record) {
            return effect.test(record);
        }

        @Override
        public StreamMetadata apply(StreamMetadata record) {
            return change.apply(record);
        }
    }
}
