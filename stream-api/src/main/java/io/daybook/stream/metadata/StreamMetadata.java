package io.daybook.stream.metadata;

import io.daybook.base.Internal;
import io.daybook.base.error.Check;
import io.daybook.ledger.LedgerId;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.metadata.SegmentInfo.State;
import io.daybook.stream.metadata.proto.StreamRecord;
import io.daybook.stream.record.TailState;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The shared record of one stream. Immutable; its owner changes it by {@link OwnerMutations}, anybody by {@link UpkeepMutations}.
 *
 * @param id identity
 * @param name informational
 * @param createdMillis ms since the epoch
 * @param config how the stream is kept
 * @param state whether it lives
 * @param epoch number of the last ownership, 0 if never owned
 * @param owner the owner of that epoch, or null when released
 * @param nextSeq number of the next segment
 * @param segments ascending; at most one OPEN and one NEXT, in this order, at the end
 * @param head oldest readable offset
 * @param tail state after the last segment that was closed; a cross-check, not the truth
 * @param garbage ledgers waiting for deletion
 * @param sealedOffset offset after the last record of a sealed stream, else −1
 * @param stored the message this was read from: fields this version does not know are written back from it
 * @hidden
 */
@Internal
public record StreamMetadata(
        StreamId id,
        String name,
        long createdMillis,
        StreamConfig config,
        LifeState state,
        long epoch,
        @Nullable StreamOwner owner,
        long nextSeq,
        List<SegmentInfo> segments,
        long head,
        TailState tail,
        List<GarbageLedger> garbage,
        long sealedOffset,
        StreamRecord stored) {

    public StreamMetadata {
        segments = List.copyOf(segments);
        garbage = List.copyOf(garbage);
        check(segments);
    }

    /** The record of a new stream. */
    public static StreamMetadata created(StreamId id, String name, StreamConfig config, long nowMillis) {
        return new StreamMetadata(
                id,
                name,
                nowMillis,
                config,
                LifeState.ACTIVE,
                0,
                null,
                1,
                List.of(),
                config.initialOffset(),
                TailState.initial(config.initialOffset()),
                List.of(),
                -1,
                StreamRecord.getDefaultInstance());
    }

    /** Whether {@code instance} owns the stream in {@code epoch}. */
    public boolean ownedBy(String instance, long ownedEpoch) {
        return epoch == ownedEpoch && owner != null && owner.instanceId().equals(instance);
    }

    public @Nullable SegmentInfo segment(long seq) {
        for (SegmentInfo segment : segments) {
            if (segment.seq() == seq) {
                return segment;
            }
        }
        return null;
    }

    /** Segments whose end is not known: OPEN and NEXT. */
    public List<SegmentInfo> unended() {
        return segments.stream().filter(segment -> !segment.ended()).toList();
    }

    /** Offset after the last segment that ended, be it still listed or not. */
    public long endOfEnded() {
        long end = config.initialOffset();
        for (SegmentInfo segment : segments) {
            if (segment.state() != State.NEXT) {
                end = segment.ended() ? segment.endOffset() : segment.startOffset();
            }
        }
        return end;
    }

    /** Returns the newest segment that has ended, or null. */
    public @Nullable SegmentInfo lastEnded() {
        SegmentInfo last = null;
        for (SegmentInfo segment : segments) {
            last = segment.ended() ? segment : last;
        }
        return last;
    }

    /** Returns the ledger that is being filled to replace the ledger of a segment, or null. */
    public @Nullable LedgerId rewriteLedger() {
        return stored.hasRewriteLedgerId() ? new LedgerId(stored.getRewriteLedgerId()) : null;
    }

    /** Returns whether the deletion time of a garbage ledger is from a checked clock. */
    public boolean hasCheckedTime(GarbageLedger entry) {
        return stored.getGarbageList().stream()
                .anyMatch(each -> each.getLedgerId() == entry.ledger().value() && each.getChecked());
    }

    /** Whether a segment, a garbage entry or a rewrite names {@code ledger}. */
    public boolean references(LedgerId ledger) {
        return segments.stream().anyMatch(segment -> segment.ledger().equals(ledger))
                || garbage.stream().anyMatch(entry -> entry.ledger().equals(ledger))
                || ledger.equals(rewriteLedger());
    }

    /** This record with what {@code change} changes. */
    StreamMetadata with(Consumer<Draft> change) {
        Draft draft = new Draft(this);
        change.accept(draft);
        return new StreamMetadata(
                id,
                draft.name,
                createdMillis,
                draft.config,
                draft.state,
                draft.epoch,
                draft.owner,
                draft.nextSeq,
                draft.segments,
                draft.head,
                draft.tail,
                draft.garbage,
                draft.sealedOffset,
                draft.stored);
    }

    /** All that changes in the life of a stream. */
    static final class Draft {
        String name;
        StreamConfig config;
        LifeState state;
        long epoch;

        @Nullable
        StreamOwner owner;

        long nextSeq;
        List<SegmentInfo> segments;
        long head;
        TailState tail;
        List<GarbageLedger> garbage;
        long sealedOffset;
        StreamRecord stored;

        Draft(StreamMetadata from) {
            name = from.name;
            config = from.config;
            state = from.state;
            epoch = from.epoch;
            owner = from.owner;
            nextSeq = from.nextSeq;
            segments = new ArrayList<>(from.segments);
            head = from.head;
            tail = from.tail;
            garbage = new ArrayList<>(from.garbage);
            sealedOffset = from.sealedOffset;
            stored = from.stored;
        }

        /** Nobody needs the ledger of {@code segment} from {@code notBeforeMillis} on; {@code closed} as in {@link GarbageLedger}. */
        void drop(SegmentInfo segment, long notBeforeMillis, boolean closed) {
            segments.remove(segment);
            garbage.add(new GarbageLedger(segment.ledger(), notBeforeMillis, closed));
        }
    }

    /** The record of the same stream under another name. */
    public StreamMetadata named(String next) {
        return with(draft -> draft.name = next);
    }

    /** The record as a delete leaves it: nobody owns it, and whoever did is fenced by the new epoch. */
    public StreamMetadata deleting() {
        return with(next -> {
            next.epoch = epoch + 1;
            next.owner = null;
            next.state = LifeState.DELETING;
        });
    }

    /**
     * Ends the segments named by {@code endings}: those with records become CLOSED, empty ones are removed into garbage, unless the list would
     * become empty.
     */
    StreamMetadata ended(List<SegmentEnding> endings, TailState nextTail, long nowMillis, long garbageNotBefore) {
        return with(next -> {
            for (SegmentEnding ending : endings) {
                SegmentInfo segment = segment(ending.seq());
                if (segment == null || segment.ended()) {
                    continue;
                }
                if (ending.empty() && next.segments.size() > 1) {
                    next.drop(segment, garbageNotBefore, !ending.byRecovery());
                } else {
                    next.segments.replaceAll(s -> s.equals(segment) ? s.closed(ending, nowMillis) : s);
                }
            }
            next.tail = nextTail;
        });
    }

    /** Invariants 19 and 20 of docs/formats/stream-metadata.md: one order, no gap, no overlap. */
    private static void check(List<SegmentInfo> segments) {
        long end = SegmentInfo.UNKNOWN;
        State last = State.CLOSED;
        long seq = -1;
        for (SegmentInfo segment : segments) {
            Check.state(segment.seq() > seq, "segment %s follows segment %s", segment.seq(), seq);
            Check.state(
                    last.ended() || (last == State.OPEN && segment.state() == State.NEXT),
                    "%s follows one that is %s",
                    segment,
                    last);
            Check.state(
                    end == SegmentInfo.UNKNOWN || segment.state() == State.NEXT || segment.startOffset() == end,
                    "%s does not start where the one before ends, %s",
                    segment,
                    end);
            seq = segment.seq();
            last = segment.state();
            end = segment.ended() ? segment.endOffset() : SegmentInfo.UNKNOWN;
        }
    }

    /**
     * Whether a stream lives.
     *
     * @hidden
     */
    public enum LifeState {
        ACTIVE,
        /** Ended for good; can be read. */
        SEALED,
        /** Its name is gone; what is left of it waits for removal. */
        DELETING
    }
}
