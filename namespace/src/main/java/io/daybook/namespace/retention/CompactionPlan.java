package io.daybook.namespace.retention;

import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.metadata.CompactionState;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.proto.CompactionRecord;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;

/**
 * Decides whether a {@link CompactionPass} or other compaction work is due for a stream. All decisions are pure
 * functions. Below the stream's <em>clean offset</em>, each key occurs at most once.
 *
 * @param nowMillis a lower bound of the current time
 * @param limit the end of the last segment that may be compacted; later records are neither removed nor make earlier
 *     records obsolete
 * @param awaitsCopy whether the segment at the limit must be copied to the archive before it may be compacted
 */
record CompactionPlan(StreamMetadata stream, long nowMillis, long limit, boolean awaitsCopy) {
    static final long NEVER = Long.MAX_VALUE;

    /** Plans with {@code firstUnread}, the lowest offset of the cursors that compaction waits for. */
    static CompactionPlan of(StreamMetadata stream, long nowMillis, long firstUnread) {
        Duration lagMin = stream.config().compaction().lagMin();
        long limit = stream.head();
        for (SegmentInfo segment : stream.segments()) {
            if (segment.state() == SegmentInfo.State.CLOSED
                    && segment.endOffset() > Math.max(stream.head(), segment.startOffset())) {
                if (segment.endOffset() > firstUnread
                        || (!lagMin.isZero() && reachesAge(segment, lagMin) > nowMillis)) {
                    break;
                }
                if (CompactionState.awaitsCopy(stream, segment)) {
                    return new CompactionPlan(stream, nowMillis, limit, true);
                }
                limit = segment.endOffset();
            }
        }
        return new CompactionPlan(stream, nowMillis, limit, false);
    }

    /** Returns when a segment reaches an age, or {@link #NEVER} until the janitor has supplied its append time. */
    private static long reachesAge(SegmentInfo segment, Duration age) {
        return segment.appendedByMillis() == 0 ? NEVER : segment.appendedByMillis() + age.toMillis();
    }

    private CompactionRecord state() {
        return stream.stored().getCompaction();
    }

    private CompactionPolicy policy() {
        return stream.config().compaction();
    }

    long cleanOffset() {
        return CompactionState.cleanOffset(stream);
    }

    /** Returns the closed segments that have offsets from {@code from} up to the limit. */
    List<SegmentInfo> segmentsFrom(long from) {
        return stream.segments().stream()
                .filter(segment -> segment.state() == SegmentInfo.State.CLOSED
                        && segment.endOffset() > Math.max(from, segment.startOffset())
                        && segment.endOffset() <= limit)
                .toList();
    }

    /** Counts the offsets of {@link #segmentsFrom}. A lost segment between them can have billions, but no key. */
    long offsetsFrom(long from) {
        return segmentsFrom(from).stream()
                .mapToLong(segment -> segment.endOffset() - Math.max(from, segment.startOffset()))
                .sum();
    }

    boolean isPassDue() {
        if (awaitsCopy) {
            // Wait for the archive. A pass after every single copy would force all earlier segments to be copied again.
            return false;
        }
        if (segmentsFrom(stream.head()).stream()
                .anyMatch(segment -> segment.lineage().firstTombstone() < Math.min(state().getHorizon(), limit - 1))) {
            return true;
        }
        long clean = cleanOffset();
        long examined = Math.max(clean, state().getDeferredOffset());
        return clean < limit
                && (clean < state().getPassLimit()
                        || (isRequestClosed() && clean < state().getRequestedOffset())
                        || lagMaxMillis() <= nowMillis
                        || (examined < limit
                                && CompactionState.bytesBetween(stream, examined, limit)
                                        >= policy().dirtyRatio()
                                                * CompactionState.bytesBetween(stream, stream.head(), limit)));
    }

    /** Returns whether a request or the maximum lag requires the pass to remove every obsolete record. */
    boolean requiresCleanResult() {
        return state().getRequestedOffset() > cleanOffset() || lagMaxMillis() <= nowMillis;
    }

    /**
     * Returns when the oldest uncompacted segment was appended, or {@link #NEVER}. A pass that leaves obsolete records
     * stores this time in the metadata, because a segment that replaces several has the age of the newest of them.
     */
    long dirtySinceMillis() {
        return segmentsFrom(cleanOffset()).stream()
                .mapToLong(segment -> reachesAge(segment, Duration.ZERO))
                .reduce(state().getDeferredOffset() > cleanOffset() ? state().getDeferredSinceMs() : NEVER, Math::min);
    }

    /** Returns whether a compaction request is pending, and the writer has closed the segments that it covers. */
    private boolean isRequestClosed() {
        return state().getRequestedOffset() > 0
                && (state().getRequestedOffset() <= stream.endOfEnded()
                        || stream.unended().isEmpty());
    }

    /** Returns whether a compaction request is pending, and all of its range that may be compacted is clean. */
    boolean isRequestServed() {
        return isRequestClosed() && cleanOffset() >= Math.min(awaitsCopy ? NEVER : limit, state().getRequestedOffset());
    }

    boolean isCheckpointDue() {
        return checkpointMillis() <= nowMillis;
    }

    private long checkpointMillis() {
        if (state().getCheckpointOffset() > state().getHorizon()) {
            return state().getCheckpointMs() + policy().tombstoneRetention().toMillis();
        }
        return state().getCleanOffset() > state().getCheckpointOffset() ? nowMillis : NEVER;
    }

    private long lagMaxMillis() {
        long since = policy().lagMax().isZero() ? NEVER : dirtySinceMillis();
        return since == NEVER ? NEVER : since + policy().lagMax().toMillis();
    }

    /** Returns the next time at which the plan changes by itself, or {@link #NEVER}. */
    long nextChangeMillis() {
        LongStream eligible = stream.segments().stream()
                .filter(segment -> segment.endOffset() > limit)
                .mapToLong(segment -> reachesAge(segment, policy().lagMin()));
        return LongStream.concat(eligible, LongStream.of(checkpointMillis(), lagMaxMillis()))
                .filter(millis -> millis > nowMillis)
                .min()
                .orElse(NEVER);
    }
}
