package io.daybook.namespace.retention;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.CheckedClock;
import io.daybook.ledger.metadata.ClusterClock;
import io.daybook.stream.metadata.Mutation;
import io.daybook.stream.metadata.RestoreMutations;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.UpkeepMutations;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Estimates when the records of segments were appended, given that their stored times may come from a wrong clock. The
 * reference is the creation time of a segment's ledger on the clock of the metadata store.
 *
 * <p>Thread safety: confined to one loop.
 */
final class SegmentTimes {
    private static final long TOLERANCE_MILLIS = CheckedClock.TOLERANCE.toMillis();
    private static final long FUTURE_TOLERANCE_MILLIS = Duration.ofSeconds(10).toMillis();
    private static final int PARALLELISM = 8;

    /**
     * The maximum number of segments that are corrected at once. This limits how many metadata pages one update
     * replaces.
     */
    private static final int CORRECTIONS_MAX = 512;

    private final ClusterClock clock;
    private final Loop loop;

    SegmentTimes(ClusterClock clock, Loop loop) {
        this.clock = clock;
        this.loop = loop;
    }

    /**
     * Estimates {@link SegmentInfo#appendedByMillis} for the ended segments in which it is missing or lies in the
     * future. Completes with the estimates by segment number.
     */
    Promise<Map<Long, Long>> corrections(StreamMetadata stream) {
        long now = clock.latestMillis();
        List<SegmentInfo> undated = stream.segments().stream()
                .filter(SegmentInfo::ended)
                .filter(segment ->
                        segment.appendedByMillis() == 0 || segment.appendedByMillis() > now + FUTURE_TOLERANCE_MILLIS)
                .limit(CORRECTIONS_MAX)
                .toList();
        Map<Long, Long> times = new TreeMap<>();
        return Async.forEach(
                        loop,
                        undated,
                        PARALLELISM,
                        segment -> ledgerCreatedMillis(segment)
                                .thenAccept(created -> times.put(segment.seq(), appendedBy(segment, created, now))))
                .thenApply(done -> times);
    }

    /**
     * Returns an upper bound for the time of a segment's last append. The segment has ended, so {@code nowMillis} is
     * always a safe result. If the writer's creation time of the segment is earlier than the ledger's creation time,
     * the writer's clock was slow. The difference is then added to the writer's times.
     */
    static long appendedBy(SegmentInfo segment, @Nullable Long ledgerCreatedMillis, long nowMillis) {
        if (segment.appendedByMillis() != 0 || ledgerCreatedMillis == null) {
            return nowMillis;
        }
        long lag = Math.max(0, ledgerCreatedMillis - segment.createdMillis());
        long lastKnown = Math.max(segment.createdMillis() + lag, segment.maxTimestamp());
        // The close time of a recovered segment comes from the clock of another process, so the writer's lag does not
        // apply.
        long closed = segment.closedByRecovery()
                ? Math.max(segment.closedMillis(), segment.maxTimestamp() + lag)
                : segment.closedMillis() + lag;
        boolean steppedBack = closed < lastKnown - TOLERANCE_MILLIS;
        return steppedBack ? nowMillis : Math.min(nowMillis, Math.max(closed, lastKnown));
    }

    /**
     * Limits a truncation by time. Completes with {@code offset}, or with the start of an earlier segment that was
     * created after {@code beforeMillis}. Such a segment cannot contain older records, regardless of their timestamps.
     */
    Promise<Long> limitToOlder(StreamMetadata stream, long offset, long beforeMillis) {
        List<SegmentInfo> affected = stream.segments().stream()
                .filter(segment -> segment.state() != SegmentInfo.State.NEXT && segment.startOffset() < offset)
                // A merged segment has the creation time of its last part.
                .filter(segment -> !segment.lineage().isMerged())
                .toList();
        AtomicLong limit = new AtomicLong(offset);
        // A restore creates the nodes of all ledgers again.
        boolean restored = RestoreMutations.backupEnd(stream).isPresent();
        return Async.forEach(
                        loop,
                        affected,
                        PARALLELISM,
                        segment -> (restored && segment.appendedByMillis() != 0
                                        ? loop.<@Nullable Long>completed(null)
                                        : ledgerCreatedMillis(segment))
                                .thenAccept(created -> {
                                    if (isAfter(segment.createdMillis(), beforeMillis)
                                            || isAfter(segment.lineage().ledgerCreatedMillis(), beforeMillis)
                                            || (created != null && isAfter(created, beforeMillis))) {
                                        limit.accumulateAndGet(segment.startOffset(), Math::min);
                                    }
                                }))
                .thenApply(done -> limit.get());
    }

    /**
     * Returns the change that must precede the replacement of {@code segments}. It stores the creation times of the
     * ledgers that show a writer's slow clock, because a truncation by time would otherwise trust that writer's
     * timestamps.
     */
    Promise<Mutation> beforeReplacing(StreamMetadata stream, List<SegmentInfo> segments) {
        Map<Long, Long> times = new TreeMap<>();
        // A restore creates the nodes of all ledgers again. The close time of a recovered segment comes from another
        // clock.
        List<SegmentInfo> suspect = RestoreMutations.backupEnd(stream).isPresent()
                ? List.of()
                : segments.stream()
                        .filter(segment -> segment.closedByRecovery() || !MergePlan.hasTrueTimes(segment))
                        .filter(MergePlan::hasOwnRecords)
                        .toList();
        return Async.forEach(
                        loop,
                        suspect,
                        PARALLELISM,
                        segment -> ledgerCreatedMillis(segment).thenAccept(created -> {
                            if (created != null
                                    && isAfter(created, Math.min(segment.createdMillis(), segment.maxTimestamp()))) {
                                times.put(segment.seq(), created);
                            }
                        }))
                .thenApply(done -> UpkeepMutations.setLedgerTimes(times));
    }

    /** The ledger of a replacement is newer than its records, so its time says nothing about them. */
    private Promise<@Nullable Long> ledgerCreatedMillis(SegmentInfo segment) {
        return segment.lineage().version() > 0 || segment.evicted()
                ? loop.<@Nullable Long>completed(null)
                : clock.ledgerCreatedMillis(segment.ledger(), loop);
    }

    /**
     * Returns whether a creation time is clearly after {@code millis}. A time in the future is wrong, and is ignored.
     */
    private boolean isAfter(long createdMillis, long millis) {
        return createdMillis - TOLERANCE_MILLIS > millis
                && createdMillis <= clock.latestMillis() + FUTURE_TOLERANCE_MILLIS;
    }
}
