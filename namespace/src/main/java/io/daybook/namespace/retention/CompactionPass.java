package io.daybook.namespace.retention;

import io.daybook.base.audit.Deletions;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.namespace.retention.SegmentSurvey.Verdict;
import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.CleanVersions;
import io.daybook.stream.metadata.CompactionState;
import io.daybook.stream.metadata.Lineage;
import io.daybook.stream.metadata.Mutation;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.record.RecordCursor;
import io.daybook.stream.record.proto.ReplacementUse;
import io.daybook.stream.rewrite.RewriteScan;
import io.daybook.stream.rewrite.SegmentRewriter;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One run of key compaction over a stream. The pass maps each key from the {@linkplain CompactionPlan clean offset} on
 * to its newest offset, until it reaches the plan's limit or the map is full. It then replaces the segments up to that
 * point, oldest first, and advances the clean offset. An interrupted pass starts over.
 *
 * <p>A {@link SegmentSurvey} decides which segments are replaced. A pass may leave a few obsolete records for later,
 * and then does not advance the clean offset. It must therefore leave none if a compaction request, the maximum lag, a
 * new tombstone or a full map needs that offset to advance.
 *
 * <p>Thread safety: confined to one loop.
 */
final class CompactionPass {
    private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(2);

    private final Rewrites rewrites;
    private final StreamMetadataHandle handle;
    private final CompactionPlan plan;
    private final StreamMetadata before;
    private final Loop loop;
    private final NewestOffsets newest;
    private final long start;
    private final long horizon;

    // Keyed by ledger, because the ledger changes when a segment is replaced.
    private final Map<LedgerId, Verdict> verdicts = new LinkedHashMap<>();
    // The offset after the last mapped record.
    private long mappedEnd;
    private long mappedPosition;
    private boolean mappedTombstone;
    private long surveyedPosition;
    private long replacedPosition;
    private int spared;
    private boolean deferred;
    private boolean retried;
    private long firstTombstone;
    private long removed;
    private boolean interrupted;
    private Deadline nextReport;

    /** @param handle must refuse changes if a restore may have invalidated {@code plan} */
    CompactionPass(
            JanitorContext context,
            Rewrites rewrites,
            StreamMetadataHandle handle,
            CompactionPlan plan,
            long memoryBytes) {
        this.rewrites = rewrites;
        this.handle = handle;
        this.plan = plan;
        this.before = plan.stream();
        this.loop = context.loop();
        this.start = plan.cleanOffset();
        this.horizon = before.stored().getCompaction().getHorizon();
        this.mappedEnd = plan.limit();
        this.newest = new NewestOffsets(start, plan.offsetsFrom(start), memoryBytes, context.entropy());
        this.nextReport = Deadline.after(loop.clock(), PROGRESS_INTERVAL);
    }

    /** Completes with false if a change of the stream, a restore or a backlog of garbage has interrupted the pass. */
    Promise<Boolean> run() {
        RewriteScan scan = rewrites.scan(before.id(), this::pace);
        BooleanSupplier hasSpace = () -> mappedEnd == plan.limit();
        return handle.change(CompactionState.beginPass(start, plan.limit()))
                .thenCompose(begun -> Async.forEachWhile(
                        loop,
                        plan.segmentsFrom(start),
                        1,
                        hasSpace,
                        segment -> scan.forEachBatch(before.id(), segment, hasSpace, this::mapKeys)))
                .thenCompose(mapped -> handle.read())
                .thenCompose(latest -> replaceFrom(latest, latest.head()))
                .recoverWith(
                        StreamException.Closed.class,
                        closed -> interrupted ? loop.completed(false) : loop.failed(closed));
    }

    private Promise<Void> mapKeys(RecordCursor records) {
        while (records.next()) {
            if (records.offset() >= start && records.keyLength() >= 0 && !newest.put(records)) {
                mappedEnd = records.offset();
                break;
            }
            mappedTombstone |= records.offset() >= start && records.keyLength() >= 0 && records.valueLength() < 0;
        }
        mappedPosition = records.header().endOffset();
        return loop.completed(null);
    }

    private Promise<Boolean> replaceFrom(StreamMetadata stream, long position) {
        List<SegmentInfo> candidates = nextCandidates(stream, position);
        if (candidates.isEmpty()) {
            return handle.change(end(stream)).thenApply(ended -> true);
        }
        if (!isWanted(stream)) {
            return loop.completed(false);
        }
        List<SegmentInfo> unknown = candidates.stream()
                .filter(segment -> !verdicts.containsKey(segment.ledger()))
                .toList();
        if (!unknown.isEmpty()) {
            return Async.forEach(loop, unknown, 1, this::survey)
                    .thenCompose(surveyed -> handle.read())
                    .thenCompose(latest -> replaceFrom(latest, position));
        }
        List<SegmentInfo> run = MergePlan.firstToRewrite(
                stream, candidates, segment -> verdicts.get(segment.ledger()) == Verdict.REWRITE);
        for (SegmentInfo left :
                candidates.subList(0, run.isEmpty() ? candidates.size() : candidates.indexOf(run.get(0)))) {
            deferred |= verdicts.get(left.ledger()) == Verdict.DEFERRED;
            replacedPosition = left.endOffset();
        }
        if (run.isEmpty()) {
            return replaceFrom(stream, candidates.getLast().endOffset());
        }
        if (!Rewrites.canStart(stream, run)) {
            return loop.completed(false);
        }
        return rewrites.keepingTimes(
                handle,
                stream,
                run,
                () -> replaceAndContinue(stream, run, position),
                dated -> replaceFrom(dated, position),
                false);
    }

    private Mutation end(StreamMetadata latest) {
        return deferred
                ? CompactionState.deferPass(plan.limit(), Math.min(plan.nowMillis(), plan.dirtySinceMillis()))
                : CompactionState.endPass(before, latest, mappedEnd);
    }

    private Promise<Void> survey(SegmentInfo segment) {
        if (spared >= CleanVersions.KEPT_SEGMENTS_MAX) {
            verdicts.put(segment.ledger(), Verdict.REWRITE);
            surveyedPosition = segment.endOffset();
            return loop.completed(null);
        }
        boolean mayDefer = !plan.requiresCleanResult() && !mappedTombstone && mappedEnd == plan.limit();
        SegmentSurvey survey = new SegmentSurvey(segment, this::isObsolete, mayDefer);
        return rewrites.scan(before.id(), this::pace)
                .forEachBatch(before.id(), segment, survey::isOpen, records -> {
                    survey.add(records);
                    surveyedPosition = records.header().endOffset();
                    return loop.completed(null);
                })
                .thenRun(() -> {
                    verdicts.put(segment.ledger(), survey.verdict());
                    spared += survey.verdict() == Verdict.REWRITE ? 0 : 1;
                    surveyedPosition = segment.endOffset();
                });
    }

    private Promise<Boolean> replaceAndContinue(StreamMetadata stream, List<SegmentInfo> run, long position) {
        long end = run.getLast().endOffset();
        firstTombstone = Lineage.NO_TOMBSTONE;
        removed = 0;
        SegmentRewriter rewriter = rewrites.rewriter(handle, stream, run, ReplacementUse.USE_COMPACT, this::pace);
        return rewrites.attempt(stream, () -> rewriter.keepMatching(this::keep, () -> firstTombstone))
                .<@Nullable StreamMetadata>thenApply(after -> after)
                .recover(LedgerException.NotEnoughBookies.class, failure -> {
                    // Retry once: the ledger client now avoids the bookie that has failed, and can pick a spare bookie.
                    if (retried) {
                        throw failure;
                    }
                    retried = true;
                    return null;
                })
                .thenCompose(after -> {
                    if (after == null) {
                        return handle.read().thenCompose(latest -> replaceFrom(latest, position));
                    }
                    if (!rewriter.isCommittedIn(after)) {
                        return loop.completed(false);
                    }
                    retried = false;
                    Deletions.LOG.info(
                            "removed {} records among the offsets {} to {} of stream {}: key compaction stream={}",
                            removed,
                            run.get(0).startOffset(),
                            end - 1,
                            stream.name(),
                            stream.id());
                    return awaitGarbageSpace(after, end, Deadline.after(loop.clock(), rewrites.collectionTime()))
                            .thenCompose(latest -> replaceFrom(latest, end));
                });
    }

    /**
     * Waits until the stream's list of garbage ledgers has space for the next replacement, or until {@code deadline}. A
     * pass over more segments than that list can hold would never finish if it started over instead.
     */
    private Promise<StreamMetadata> awaitGarbageSpace(StreamMetadata stream, long position, Deadline deadline) {
        List<SegmentInfo> run = nextCandidates(stream, position);
        return run.isEmpty() || Rewrites.canStart(stream, run) || !isWanted(stream) || deadline.expired(loop.clock())
                ? loop.completed(stream)
                : Async.delay(loop, PROGRESS_INTERVAL)
                        .thenCompose(waited -> rewrites.pace(0))
                        .thenCompose(open -> handle.read())
                        .thenCompose(latest -> awaitGarbageSpace(latest, position, deadline));
    }

    private List<SegmentInfo> nextCandidates(StreamMetadata stream, long position) {
        return MergePlan.nextToCompact(
                stream, Math.max(position, stream.head()), mappedEnd, rewrites.settledBeforeMillis());
    }

    private boolean isWanted(StreamMetadata stream) {
        return stream.state() != StreamMetadata.LifeState.DELETING
                && stream.config().compaction().equals(before.config().compaction())
                && stream.config().retention().equals(before.config().retention());
    }

    private boolean keep(RecordCursor record) {
        replacedPosition = record.offset();
        if (isObsolete(record)) {
            removed++;
            return false;
        }
        if (record.keyLength() >= 0 && record.valueLength() < 0) {
            firstTombstone = Math.min(firstTombstone, record.offset());
        }
        return true;
    }

    private boolean isObsolete(RecordCursor record) {
        long offset = record.offset();
        // The last record stays, so that consumers reach the end offset.
        boolean removable = record.keyLength() >= 0 && offset < Math.min(mappedEnd, plan.limit() - 1);
        return removable
                && (offset < before.head()
                        || (record.valueLength() < 0 && offset < horizon)
                        || newest.isSuperseded(record));
    }

    /**
     * Limits the read rate, and ends a pass that can no longer commit. Also stores the progress in the metadata, but
     * only while a compaction request is pending, because each change of the metadata wakes the readers.
     */
    private Promise<Void> pace(long bytes) {
        Promise<Void> paced = rewrites.pace(bytes);
        if (!nextReport.expired(loop.clock())) {
            return paced;
        }
        nextReport = Deadline.after(loop.clock(), PROGRESS_INTERVAL);
        return paced.thenCompose(done -> handle.read())
                .thenApply(latest -> {
                    interrupted |= !isWanted(latest);
                    return latest;
                })
                .thenCompose(latest -> interrupted
                        ? loop.<StreamMetadata>failed(new StreamException.Closed(
                                StreamException.Outcome.NOT_APPLIED, "the stream has changed"))
                        : latest.stored().getCompaction().getRequestedOffset() == 0
                                ? loop.completed(latest)
                                : handle.change(CompactionState.reportProgress(percent())))
                .thenRun(() -> {});
    }

    private int percent() {
        long done = CompactionState.bytesBetween(before, start, mappedPosition)
                + CompactionState.bytesBetween(before, before.head(), surveyedPosition)
                + CompactionState.bytesBetween(before, before.head(), replacedPosition);
        long total = CompactionState.bytesBetween(before, start, mappedEnd)
                + 2 * CompactionState.bytesBetween(before, before.head(), mappedEnd);
        return (int) Math.min(99, 100 * done / Math.max(1, total));
    }
}
