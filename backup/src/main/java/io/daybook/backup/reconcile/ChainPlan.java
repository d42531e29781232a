package io.daybook.backup.reconcile;

import io.daybook.backup.reconcile.FoundSegment.End;
import io.daybook.backup.reconcile.FoundSegment.Marker;
import io.daybook.ledger.LedgerId;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.metadata.RestoreMutations;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.SegmentInfo.State;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadata.LifeState;
import io.daybook.stream.metadata.UpkeepMutations;
import io.daybook.stream.record.TailState;
import io.daybook.stream.record.proto.ReplacementUse;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Decides which ledgers form a restored stream, and at which entry each of them ends. The decision is a pure function.
 *
 * <p>A segment receives no entries until the end of its predecessor is final (SI23). The start marker of a segment
 * therefore proves where the predecessor ended, and the predecessor's later entries were never acknowledged. The last
 * segment keeps all its entries, as in a recovery.
 *
 * <p>Offsets that no bookie has were either truncated or lost. Bookies delete ledgers late and in any order, so older
 * ledgers can outlive a truncation. Missing offsets count as truncated if a start marker or a trim proves that. They
 * also do if too few bookies are missing to lose a record, and if each older ledger has a reason to linger. Otherwise,
 * and always in an archived stream, they count as lost, and the segments on both sides are kept.
 *
 * @param links the ended segments of the stream, in order
 * @param head the head of the stream
 * @param tail the state after the last segment
 * @param seals whether the last segment seals the stream
 * @param unused the ledgers that become garbage, each with the reason
 * @param kept the ledgers with entries that do not fit the stream, each with the reason
 * @param losses why the links may not contain all acknowledged records
 */
record ChainPlan(
        List<Link> links,
        long head,
        TailState tail,
        boolean seals,
        SortedMap<LedgerId, String> unused,
        SortedMap<LedgerId, String> kept,
        List<String> losses) {

    /**
     * One segment of the result.
     *
     * @param segment the ledger, or null for lost offsets without one
     * @param end the last entry, or null if the segment is lost
     */
    record Link(
            long seq,
            @Nullable FoundSegment segment,
            @Nullable End end,
            long startOffset,
            long endOffset) {}

    /**
     * How far the responses of the bookies can be trusted.
     *
     * @param complete whether every bookie has responded
     * @param mayLackRecords whether as many bookies as an ack quorum are missing, or may have lost data
     * @param consumedEnd the highest offset that a cursor has committed, or 0
     * @param inPlace whether a writer may have opened the stream after the restore, before it was held
     */
    record Evidence(boolean complete, boolean mayLackRecords, long consumedEnd, boolean inPlace, Archived archived) {
        Evidence(boolean complete, boolean mayLackRecords, long consumedEnd, boolean inPlace) {
            this(complete, mayLackRecords, consumedEnd, inPlace, Archived.NOTHING);
        }

        Evidence(boolean complete, boolean mayLackRecords, long consumedEnd) {
            this(complete, mayLackRecords, consumedEnd, false);
        }
    }

    /**
     * What the archive says about the stream.
     *
     * @param head a lower bound of the head
     * @param mayLackCopies whether missing records may have been evicted to objects that the store lacks, so that only
     *     a recorded truncation explains them
     * @param sealedOffset where the stream was sealed, or -1
     * @param copiedOffset how far the copies go according to the stream's {@code info}, or {@link #UNKNOWN} if that
     *     object should exist, but cannot be read
     * @param evicted the ledgers for which a copy stands in
     */
    record Archived(long head, boolean mayLackCopies, long sealedOffset, long copiedOffset, Set<LedgerId> evicted) {
        static final long UNKNOWN = -1;
        static final Archived NOTHING = new Archived(0, false, -1);

        Archived(long head, boolean mayLackCopies, long sealedOffset) {
            this(head, mayLackCopies, sealedOffset, 0, Set.of());
        }
    }

    /**
     * Decides on one stream. If it is not held, only its ended segments are considered.
     *
     * @param found the listed ledgers, and the other ledgers of the stream that are not listed as garbage
     */
    static ChainPlan of(StreamMetadata stream, List<FoundSegment> found, Evidence evidence) {
        boolean continued = !RestoreMutations.isHeld(stream);
        SegmentChoice choice = SegmentChoice.of(stream, found, continued, evidence.inPlace());
        Chain chain = new Chain(stream, evidence, choice);
        chain.truncate(Math.min(evidence.archived().head(), continued ? stream.endOfEnded() : Long.MAX_VALUE));
        found.stream()
                .filter(each -> !choice.foreign().containsKey(each.ledger()))
                .forEach(each -> chain.truncate(each.head()));
        for (FoundSegment each : choice.chosen()) {
            if (each.label().getUse() == ReplacementUse.USE_TRIM) {
                chain.truncate(each.startOffset());
            }
        }
        List<FoundSegment> chosen = choice.chosen();
        for (int index = 0; index < chosen.size(); index++) {
            chain.extend(chosen.get(index), choice.ownEnd(index));
        }
        if (!continued) {
            chain.coverKnownOffsets();
        }
        return chain.finish();
    }

    /** Returns the offset after the last segment, or {@code otherwise} if there is none. */
    long endOffset(long otherwise) {
        return links.isEmpty() ? otherwise : links.getLast().endOffset();
    }

    private static final class Chain {
        private final StreamMetadata stream;
        private final Evidence evidence;
        private final SegmentChoice choice;
        private final Set<LedgerId> outdated;
        private final List<Link> links = new ArrayList<>();
        private final SortedMap<LedgerId, String> unused = new TreeMap<>();
        private final SortedMap<LedgerId, String> kept;
        private final List<String> losses = new ArrayList<>();
        private long head;
        private long end;

        // The highest offset and segment number of any ledger, also of those that cannot be linked.
        private long knownEnd;
        private long knownSeq;

        // Whether a linked ledger with records after the head has no reason to outlive a truncation.
        private boolean hasLiveRecords;

        Chain(StreamMetadata stream, Evidence evidence, SegmentChoice choice) {
            this.stream = stream;
            this.evidence = evidence;
            this.choice = choice;
            this.outdated = choice.outdated();
            this.kept = new TreeMap<>(choice.foreign());
            this.head = stream.head();
            this.end = stream.segments().isEmpty() || stream.segments().get(0).state() == State.NEXT
                    ? stream.endOfEnded()
                    : stream.segments().get(0).startOffset();
            this.knownSeq = stream.nextSeq() - 1;
            choice.superseded()
                    .forEach(each ->
                            unused.put(each.ledger(), "another ledger has replaced it, or it was never completed"));
            if (choice.conflict() != null) {
                losses.add(choice.conflict());
            }
        }

        void truncate(long offset) {
            head = Math.max(head, offset);
        }

        void extend(FoundSegment next, long ownEnd) {
            knownSeq = Math.max(knownSeq, next.seq());
            if (!next.isPresent() && !next.isFinal()) {
                if (next.defect() == null) {
                    unused.put(next.ledger(), "it was never written, or was deleted after the backup");
                } else {
                    reject(next, next.defect());
                }
                return;
            }
            knownEnd = Math.max(knownEnd, next.endOffset());
            String obstacle = connect(next);
            if (obstacle != null) {
                reject(next, obstacle);
                return;
            }
            SegmentInfo listed = next.listed();
            boolean lost = listed != null && listed.state() == State.LOST;
            // Such a segment is left out, and a gap before it has been explained already.
            boolean dispensable = !links.isEmpty() && hasEndedEmpty(next);
            if (!lost && !dispensable && !next.isIntact() && ownEnd > head) {
                String defect = Objects.requireNonNullElse(
                        next.defect(),
                        "no bookie has segment %d, with the offsets %d to %d"
                                .formatted(next.seq(), next.startOffset(), next.endOffset() - 1));
                explain(ownEnd, !next.isPresent() || next.depleted(), defect);
            }
            if (!lost
                    && next.isPresent()
                    && ownEnd > Math.max(head, next.startOffset())
                    && outdated.contains(next.ledger())) {
                explain(
                        ownEnd,
                        mayLinger(next) && !choice.hasDamagedSuccessor(next),
                        "the compacted form of segment %d is missing or damaged, and its older form can bring back deleted keys"
                                .formatted(next.seq()));
            }
            if (next.isPresent() && next.endOffset() > Math.max(head, next.startOffset()) && !mayLinger(next)) {
                hasLiveRecords = true;
            }
            // A listed ledger can return with its bookies.
            boolean gone = !next.isPresent() && (evidence.complete() || next.endOffset() <= head);
            End last = lost || gone ? null : next.isPresent() ? next.lastEnd() : next.start();
            long start = links.isEmpty() && next.startOffset() > head
                    ? Math.min(end, next.startOffset())
                    : next.startOffset();
            links.add(new Link(next.seq(), next, last, start, next.endOffset()));
            end = next.endOffset();
        }

        /** One bookie can miss both an entry and the deletion of a segment without records. */
        private static boolean hasEndedEmpty(FoundSegment segment) {
            return segment.isPresent()
                    && !segment.isFinal()
                    && !segment.isReplacement()
                    && segment.startOffset() == segment.endOffset()
                    && (segment.lastEnd().marker() == Marker.RELEASE
                            || segment.lastEnd().marker() == Marker.ROLL);
        }

        /** A fenced ledger is deleted much later than others, and a depleted one is being deleted. */
        private static boolean mayLinger(FoundSegment segment) {
            Marker marker = segment.lastEnd().marker();
            return segment.depleted()
                    || (!segment.isReplacement() && (marker == Marker.NONE || marker == Marker.SNAPSHOT));
        }

        private void reject(FoundSegment segment, String reason) {
            kept.put(segment.ledger(), reason);
            losses.add(reason);
            // The gap that this leaves is not a truncation.
            hasLiveRecords = true;
        }

        /** Makes the chain end where {@code next} starts, or returns why that is not safe. */
        private @Nullable String connect(FoundSegment next) {
            long start = next.startOffset();
            Link previous = links.isEmpty() ? null : links.getLast();
            FoundSegment before = previous == null ? null : previous.segment();
            if (before != null && !next.isFinal() && next.epoch() < before.epoch()) {
                return "segment %d has epoch %d, but follows a segment of epoch %d"
                        .formatted(next.seq(), next.epoch(), before.epoch());
            }
            End proved = before == null || before.isFinal() ? null : provedEnd(before, start);
            if (previous != null && proved != null) {
                links.set(links.size() - 1, new Link(previous.seq(), before, proved, previous.startOffset(), start));
            } else if (start < end && start <= head) {
                dropAll();
            } else if (start < end) {
                return "segment %d starts at offset %d, which conflicts with the earlier segments"
                        .formatted(next.seq(), start);
            } else if (start > end) {
                bridge(next);
            }
            return null;
        }

        private static @Nullable End provedEnd(FoundSegment segment, long offset) {
            End proved = null;
            for (End each : segment.ends()) {
                if (each.offset() == offset && each.marker() != Marker.SEAL) {
                    proved = each;
                }
            }
            return proved;
        }

        /** Accounts for the offsets between the end of the chain and the start of {@code next}. */
        private void bridge(FoundSegment next) {
            long start = next.startOffset();
            // Only a force-close skips so many offsets, and its operator has accepted that loss.
            boolean forceClosed = start - Math.max(end, head) >= UpkeepMutations.LOST_OFFSETS / 2 && !links.isEmpty();
            if (start > head && !forceClosed) {
                explain(
                        start,
                        !followsEarlyRecovery(next),
                        "no bookie has the offsets %d to %d, before segment %d"
                                .formatted(Math.max(end, head), start - 1, next.seq()));
            }
            if (start <= head) {
                dropAll();
            } else {
                addLost(start, next);
            }
        }

        /**
         * A recovery with an outdated ensemble can end the preceding segment too early. That leaves a gap, but no
         * segment is missing.
         */
        private boolean followsEarlyRecovery(FoundSegment next) {
            SegmentInfo preceding = stream.segment(next.seq() - 1);
            return evidence.inPlace() && !next.isReplacement() && preceding != null && preceding.closedByRecovery();
        }

        /** Decides whether records before {@code offset} are missing because of a truncation, or are lost. */
        private void explain(long offset, boolean mayBeDeleted, String loss) {
            if (evidence.archived().mayLackCopies()) {
                losses.add(loss + "; the archive has no usable copy");
            } else if (mayBeDeleted && !hasLiveRecords && !evidence.mayLackRecords()) {
                truncate(offset);
            } else {
                losses.add(loss);
            }
        }

        /**
         * Extends the chain to {@code offset}. Without a free segment number, the last segment ends after its ledger.
         */
        private void addLost(long offset, FoundSegment next) {
            long nextSeq = next.firstSeq();
            Link previous = links.isEmpty() ? null : links.getLast();
            if (previous != null && previous.seq() + 1 == nextSeq) {
                links.set(
                        links.size() - 1,
                        new Link(previous.seq(), previous.segment(), previous.end(), previous.startOffset(), offset));
            } else if (nextSeq > 1) {
                links.add(new Link(nextSeq - 1, null, null, end, offset));
            } else if (next.isIntact()) {
                truncate(offset);
            } else {
                // The offsets are those of the entries that the first segment lacks.
                return;
            }
            end = offset;
        }

        private void dropAll() {
            links.forEach(this::drop);
            links.clear();
        }

        private void drop(Link link) {
            if (link.segment() != null) {
                unused.put(
                        link.segment().ledger(),
                        "the offsets before %d were deleted after the backup".formatted(link.endOffset()));
            }
        }

        /** Makes sure that no offset is used again that a ledger has, or that a missing successor may have. */
        void coverKnownOffsets() {
            Link last = links.isEmpty() ? null : links.getLast();
            End lastEntry = last == null ? null : last.end();
            long offset = Math.max(knownEnd > end && !kept.isEmpty() ? knownEnd : end, head);
            long copied = evidence.archived().copiedOffset();
            if (copied > offset) {
                losses.add("no bookie and no copy has the offsets %d to %d, which were archived"
                        .formatted(offset, copied - 1));
                offset = copied;
            }
            long sealed = evidence.archived().sealedOffset();
            if (sealed >= offset) {
                if (sealed > offset) {
                    losses.add("no bookie and no copy has the offsets %d to %d, at the end of the sealed stream"
                            .formatted(offset, sealed - 1));
                }
                offset = sealed;
            } else if (lastEntry != null && lastEntry.marker() == Marker.ROLL && evidence.mayLackRecords()) {
                losses.add("no bookie has the segment that starts at offset " + end);
                offset = Math.max(offset, end + UpkeepMutations.LOST_OFFSETS);
            } else if (copied == Archived.UNKNOWN && mayContinueInArchive(last)) {
                losses.add(
                        "any records from offset %d on may have been only in the archive, which lacks the stream's info"
                                .formatted(offset));
                offset += UpkeepMutations.LOST_OFFSETS;
            } else if (evidence.mayLackRecords()
                    && stream.state() == LifeState.ACTIVE
                    && (lastEntry == null || lastEntry.marker() != Marker.SEAL)) {
                losses.add(
                        "any records from offset %d on may have been only on bookies that are missing or have lost data"
                                .formatted(end));
            }
            if (evidence.mayLackRecords()) {
                offset = Math.max(offset, evidence.consumedEnd());
            }
            if (offset > end || (last == null && end != stream.config().initialOffset())) {
                links.add(new Link(knownSeq + 1, null, null, end, offset));
                end = offset;
            }
        }

        /** The newest segment can be evicted too, so the bookies show the stream's end only if they have its ledger. */
        private boolean mayContinueInArchive(@Nullable Link last) {
            if (stream.state() != LifeState.ACTIVE) {
                return false;
            }
            if (last == null) {
                ArchivePolicy policy = stream.config().archive();
                return policy.enabled() && (policy.keepLocal() != null || policy.keepLocalSize() != null);
            }
            FoundSegment segment = last.segment();
            return segment == null
                    || !segment.isPresent()
                    || segment.depleted()
                    || evidence.archived().evicted().contains(segment.ledger());
        }

        ChainPlan finish() {
            Link last = links.isEmpty() ? null : links.getLast();
            End lastEntry = last == null ? null : last.end();
            TailState tail = tail();
            List<Link> retained = new ArrayList<>();
            for (Link link : links) {
                FoundSegment segment = link.segment();
                boolean empty = segment != null
                        && !segment.isFinal()
                        && !segment.isReplacement()
                        && link.startOffset() == link.endOffset();
                if (segment != null && empty && !retained.isEmpty()) {
                    unused.put(segment.ledger(), "it has no records");
                } else {
                    retained.add(link);
                }
            }
            // The last segment stays, because the next owner reads the producers from it.
            int first = 0;
            while (first < retained.size() - 1 && isRemovable(retained.get(first), retained.get(first + 1))) {
                drop(retained.get(first++));
            }
            List<Link> result = retained.subList(first, retained.size()).stream()
                    .map(this::lostIfUnusable)
                    .toList();
            return new ChainPlan(
                    result,
                    head,
                    tail,
                    end == evidence.archived().sealedOffset()
                            || (lastEntry != null && lastEntry.marker() == Marker.SEAL),
                    unused,
                    kept,
                    losses);
        }

        /** What the backup had already truncated is left to the janitor. */
        private boolean isRemovable(Link link, Link next) {
            boolean hasProducers = link.end() != null && next.end() == null;
            return link.endOffset() <= head && head > stream.head() && !(hasProducers && next.endOffset() > head);
        }

        private Link lostIfUnusable(Link link) {
            FoundSegment segment = link.segment();
            return segment != null && !segment.isIntact() && link.endOffset() <= head && head > stream.head()
                    ? new Link(link.seq(), segment, null, link.startOffset(), link.endOffset())
                    : link;
        }

        private TailState tail() {
            TailState tail = stream.tail();
            for (Link link : links) {
                End last = link.end();
                if (last != null
                        && link.segment() != null
                        && !link.segment().isFinal()
                        && last.offset() >= tail.nextOffset()) {
                    TailState state = last.state();
                    tail = new TailState(
                            state.nextOffset(),
                            Math.max(tail.timestamp(), state.timestamp()),
                            state.txid(),
                            Math.max(tail.fence(), state.fence()),
                            state.maxEventTime());
                }
            }
            return links.isEmpty() ? tail : tail.at(end);
        }
    }
}
