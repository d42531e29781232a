package io.daybook.cli.backup;

import io.daybook.cli.backup.FoundSegment.End;
import io.daybook.ledger.LedgerId;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Decides which of the ledgers on the bookies continue a restored stream, and at which entry each of them ends. The
 * decision is a pure function.
 *
 * <p>A segment receives no entries until the end of its predecessor is final (SI23). The start marker of a segment
 * therefore proves where the predecessor ended, and the predecessor's later entries were never acknowledged. The last
 * segment keeps all its entries, as in a recovery.
 *
 * @param links the segments that continue the stream after its ended segments, in order
 * @param restarts whether the first link replaces all earlier segments, which were truncated after the backup
 * @param kept the ledgers with entries that do not become part of the stream, each with the reason
 * @param loss why the links may not contain all acknowledged records, or null if nothing indicates that
 */
record ChainPlan(
        List<Link> links,
        boolean restarts,
        SortedMap<LedgerId, String> kept,
        @Nullable String loss) {
    /** A segment and its last entry, which is null if its ledger has no entries. */
    record Link(FoundSegment segment, @Nullable End end) {}

    /**
     * Decides on one stream.
     *
     * @param found the stream's unended segments, and the ledgers of the stream that its metadata does not refer to
     * @param endedAreGone whether it is certain that no bookie has an entry of the stream's ended segments
     */
    static ChainPlan of(StreamMetadata stream, List<FoundSegment> found, boolean endedAreGone) {
        Chain chain = new Chain(stream, endedAreGone);
        long firstSeq = stream.unended().isEmpty()
                ? stream.nextSeq()
                : stream.unended().get(0).seq();
        SortedMap<Long, List<FoundSegment>> bySeq = new TreeMap<>();
        for (FoundSegment segment : found) {
            if (stream.references(segment.ledger())
                    || (segment.seq() >= firstSeq && segment.epoch() >= stream.epoch())) {
                bySeq.computeIfAbsent(segment.seq(), seq -> new ArrayList<>()).add(segment);
            } else if (segment.written()) {
                chain.keep(
                        segment, "it is a rewritten copy of an ended segment, or an earlier restore has left it out");
            }
        }
        bySeq.values().forEach(chain::extend);
        return new ChainPlan(List.copyOf(chain.links), chain.restarts, chain.kept, chain.loss);
    }

    private static final class Chain {
        private final StreamMetadata stream;
        private final boolean endedAreGone;
        private final List<Link> links = new ArrayList<>();
        private final SortedMap<LedgerId, String> kept = new TreeMap<>();
        private boolean restarts;
        private @Nullable String loss;

        /** The index of the last link with entries, or -1. */
        private int lastWritten = -1;

        Chain(StreamMetadata stream, boolean endedAreGone) {
            this.stream = stream;
            this.endedAreGone = endedAreGone;
        }

        /** Continues the chain with one of the ledgers that have the next segment number. */
        void extend(List<FoundSegment> sameSeq) {
            // A rewritten copy of a segment starts later than the original.
            List<FoundSegment> written = sameSeq.stream()
                    .filter(FoundSegment::written)
                    .sorted(Comparator.comparing(
                                    (FoundSegment segment) -> segment.ends().isEmpty())
                            .thenComparingLong(FoundSegment::startOffset))
                    .toList();
            if (written.isEmpty()) {
                sameSeq.stream()
                        .filter(segment -> stream.references(segment.ledger()))
                        .forEach(segment -> links.add(new Link(segment, null)));
                return;
            }
            if (loss != null) {
                written.forEach(segment -> keep(segment, "an earlier segment cannot be restored completely"));
                return;
            }
            FoundSegment first = written.get(0);
            List<FoundSegment> others = written.subList(1, written.size());
            String obstacle = others.stream().anyMatch(other -> competes(first, other))
                    ? "several ledgers claim to be segment " + first.seq()
                    : link(first);
            if (obstacle != null) {
                loss = obstacle;
                written.forEach(segment -> keep(segment, obstacle));
            } else {
                loss = first.defect();
                others.forEach(copy -> keep(copy, "it is a rewritten copy of ledger " + first.ledger()));
            }
        }

        private static boolean competes(FoundSegment first, FoundSegment other) {
            return other.epoch() != first.epoch()
                    || (!other.ends().isEmpty() && other.startOffset() == first.startOffset());
        }

        /** Adds {@code next} to the chain, or returns why that is not safe. */
        private @Nullable String link(FoundSegment next) {
            if (next.ends().isEmpty()) {
                return next.defect();
            }
            String obstacle = lastWritten < 0 ? followEnded(next) : followLink(next);
            if (obstacle == null) {
                lastWritten = links.size();
                links.add(new Link(next, next.lastEnd()));
            }
            return obstacle;
        }

        private @Nullable String followEnded(FoundSegment next) {
            long end = stream.endOfEnded();
            if (next.startOffset() > end && endedAreGone) {
                restarts = true;
                links.clear();
                return null;
            }
            return next.startOffset() != end ? mismatch(next, end) : numberConflict(next);
        }

        private @Nullable String followLink(FoundSegment next) {
            FoundSegment previous = links.get(lastWritten).segment();
            if (next.epoch() < previous.epoch()) {
                return "segment %d has epoch %d, but follows a segment of epoch %d"
                        .formatted(next.seq(), next.epoch(), previous.epoch());
            }
            End proved = null;
            for (End end : previous.ends()) {
                if (end.offset() == next.startOffset() && !end.seals()) {
                    proved = end;
                }
            }
            if (proved == null) {
                return mismatch(
                        next, previous.ends().get(previous.ends().size() - 1).offset());
            }
            String conflict = numberConflict(next);
            if (conflict == null) {
                links.set(lastWritten, new Link(previous, proved));
            }
            return conflict;
        }

        private @Nullable String numberConflict(FoundSegment next) {
            if (next.seq() >= stream.nextSeq() || stream.references(next.ledger())) {
                return null;
            }
            SegmentInfo listed = stream.segment(next.seq());
            return "the stream lists %s as segment %d"
                    .formatted(listed == null ? "no ledger" : "ledger " + listed.ledger(), next.seq());
        }

        private static String mismatch(FoundSegment next, long end) {
            return next.startOffset() > end
                    ? "no bookie has the offsets %d to %d, before segment %d"
                            .formatted(end, next.startOffset() - 1, next.seq())
                    : "segment %d starts at offset %d, which conflicts with the earlier segments"
                            .formatted(next.seq(), next.startOffset());
        }

        void keep(FoundSegment segment, String reason) {
            kept.put(segment.ledger(), reason);
        }
    }
}
