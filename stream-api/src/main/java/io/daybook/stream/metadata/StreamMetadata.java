package io.daybook.stream.metadata;

import io.daybook.base.Internal;
import io.daybook.base.error.Check;
import io.daybook.ledger.LedgerId;
import io.daybook.stream.AcceptedLosses;
import io.daybook.stream.Gap;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.metadata.SegmentInfo.State;
import io.daybook.stream.metadata.proto.ArchiveRecord;
import io.daybook.stream.metadata.proto.Feature;
import io.daybook.stream.metadata.proto.StreamRecord;
import io.daybook.stream.record.TailState;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The immutable metadata of one stream. The owner changes it with {@link OwnerMutations}, and any process with
 * {@link UpkeepMutations}.
 *
 * @param id the id of the stream
 * @param name the current name of the stream
 * @param createdMillis the creation time, in milliseconds since the Unix epoch
 * @param config the configuration of the stream
 * @param state whether the stream is active, sealed or deleted
 * @param epoch the epoch of the latest ownership, or 0 if the stream has never been owned
 * @param owner the owner in that epoch, or null if it has released the stream
 * @param nextSeq the number of the next segment
 * @param segments the segments in ascending order; only the last ones can be OPEN and NEXT, at most one each and in
 *     this order
 * @param head the oldest readable offset
 * @param tail the state after the last closed segment; only a cross-check, because the ledgers are authoritative
 * @param garbage the ledgers that are waiting to be deleted
 * @param sealedOffset the offset after the last record if the stream is sealed, otherwise -1
 * @param stored the protobuf message that was read, which preserves the fields that this release does not know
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
        if (config.compaction().enabled() && !stored.getFeaturesList().contains(Feature.FEATURE_COMPACTION)) {
            stored = stored.toBuilder().addFeatures(Feature.FEATURE_COMPACTION).build();
        }
        if (!stored.getFeaturesList().contains(Feature.FEATURE_ARCHIVE)
                && (config.archive().enabled() || segments.stream().anyMatch(segment -> segment.copy() != null))) {
            stored = stored.toBuilder().addFeatures(Feature.FEATURE_ARCHIVE).build();
        }
    }

    /** Returns the metadata of a new stream. */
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

    /** Returns whether {@code instance} owns the stream in {@code ownedEpoch}. */
    public boolean ownedBy(String instance, long ownedEpoch) {
        return epoch == ownedEpoch && owner != null && owner.instanceId().equals(instance);
    }

    public @Nullable SegmentInfo segment(long seq) {
        SegmentInfo found = covering(seq);
        return found != null && found.seq() == seq ? found : null;
    }

    /** Returns segment {@code seq}, or the segment into which it was merged, or null. */
    public @Nullable SegmentInfo covering(long seq) {
        int low = 0;
        int high = segments.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (segments.get(middle).seq() < seq) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low < segments.size() && segments.get(low).firstSeq() <= seq ? segments.get(low) : null;
    }

    /**
     * Returns the <em>unended</em> segments, which are those in state OPEN or NEXT. Their end offset is not known yet.
     */
    public List<SegmentInfo> unended() {
        return segments.stream().filter(segment -> !segment.ended()).toList();
    }

    /**
     * Returns the offset at which the CLOSED and LOST segments end, and at which an open segment starts. The result is
     * correct even if those segments have been removed from the list.
     */
    public long endOfEnded() {
        long end = config.initialOffset();
        for (SegmentInfo segment : segments) {
            if (segment.state() != State.NEXT) {
                end = segment.ended() ? segment.endOffset() : segment.startOffset();
            }
        }
        return end;
    }

    /** Returns the ranges of the segments whose loss is accepted. */
    public AcceptedLosses acceptedLosses() {
        return new AcceptedLosses(segments.stream()
                .filter(SegmentInfo::lossAccepted)
                .map(segment -> new Gap(segment.startOffset(), segment.endOffset(), Gap.Reason.LOST))
                .toList());
    }

    /** Returns the newest segment in state CLOSED or LOST, or null. */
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

    /** Returns the id of the worker that fills {@link #rewriteLedger}, or null if there is none. */
    public @Nullable String rewriteWorker() {
        boolean current = stored.hasRewriteLedgerId()
                && stored.hasRewrite()
                && stored.getRewrite().getLedgerId() == stored.getRewriteLedgerId();
        return current ? stored.getRewrite().getWorker() : null;
    }

    /**
     * Returns whether the deletion time of a garbage ledger came from a {@code CheckedClock}, and can therefore be
     * trusted.
     */
    public boolean hasCheckedTime(GarbageLedger entry) {
        return stored.getGarbageList().stream()
                .anyMatch(each -> each.getLedgerId() == entry.ledger().value() && each.getChecked());
    }

    /** Returns whether a segment, a garbage entry or an unfinished rewrite refers to {@code ledger}. */
    public boolean references(LedgerId ledger) {
        return segments.stream().anyMatch(segment -> segment.uses(ledger))
                || garbage.stream().anyMatch(entry -> entry.ledger().equals(ledger))
                || ledger.equals(rewriteLedger());
    }

    /** Returns a copy of this metadata, modified by {@code change}. */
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

    /** A mutable copy of the fields that can change during the life of a stream. */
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

        /**
         * Removes a segment, and adds its ledger and its copy to the garbage. The other parameters are those of
         * {@link GarbageLedger}.
         */
        void drop(SegmentInfo segment, long notBeforeMillis, boolean closed) {
            segments.remove(segment);
            if (!segment.evicted()) {
                garbage.add(new GarbageLedger(segment.ledger(), notBeforeMillis, closed));
            }
            if (segment.copy() != null) {
                discardCopy(segment.copy(), notBeforeMillis, segment.endOffset());
            }
        }

        /**
         * Adds a copy to the garbage. It stays until the offsets below {@code endOffset} are truncated or in other
         * copies.
         */
        void discardCopy(String copy, long notBeforeMillis, long endOffset) {
            changeArchive(archive -> archive.addGarbageBuilder()
                    .setCopy(copy)
                    .setNotBeforeMs(notBeforeMillis)
                    .setEndOffset(endOffset));
        }

        void changeArchive(Consumer<ArchiveRecord.Builder> change) {
            ArchiveRecord.Builder archive = stored.getArchive().toBuilder();
            change.accept(archive);
            stored = stored.toBuilder().setArchive(archive).build();
        }

        /** Keeps a segment, but adds its ledger to the garbage. */
        void evict(SegmentInfo segment, long notBeforeMillis) {
            segments.set(segments.indexOf(segment), segment.storedIn(segment.copy(), true));
            garbage.add(new GarbageLedger(segment.ledger(), notBeforeMillis, !segment.hasFencedWriter()));
        }
    }

    /** Returns this metadata with another stream name. */
    public StreamMetadata named(String next) {
        return with(draft -> draft.name = next);
    }

    /**
     * Returns this metadata marked as deleted. The owner is removed and the epoch is raised, so the former owner can
     * make no further changes.
     */
    public StreamMetadata deleting() {
        return with(next -> {
            next.epoch = epoch + 1;
            next.owner = null;
            next.state = LifeState.DELETING;
        });
    }

    /**
     * Ends the segments in {@code endings}. A segment with records becomes CLOSED. An empty one becomes garbage, unless
     * it is the only segment.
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

    /**
     * Checks that segment numbers ascend, that only the last segments are unended, and that offsets have no gap or
     * overlap.
     */
    private static void check(List<SegmentInfo> segments) {
        long end = SegmentInfo.UNKNOWN;
        State last = State.CLOSED;
        long seq = -1;
        for (SegmentInfo segment : segments) {
            Check.state(segment.firstSeq() > seq, "segment %s follows segment %s", segment.seq(), seq);
            Check.state(
                    last.ended() || (last == State.OPEN && segment.state() == State.NEXT),
                    "%s follows a segment in state %s",
                    segment,
                    last);
            Check.state(
                    end == SegmentInfo.UNKNOWN || segment.state() == State.NEXT || segment.startOffset() == end,
                    "%s does not start at the end of the previous segment, offset %s",
                    segment,
                    end);
            seq = segment.seq();
            last = segment.state();
            end = segment.ended() ? segment.endOffset() : SegmentInfo.UNKNOWN;
        }
    }

    /**
     * The life-cycle states of a stream.
     *
     * @hidden
     */
    public enum LifeState {
        ACTIVE,
        /** The stream can be read, but permanently rejects appends. */
        SEALED,
        /** The stream is deleted and its name is free. Its ledgers and metadata are waiting to be purged. */
        DELETING
    }
}
