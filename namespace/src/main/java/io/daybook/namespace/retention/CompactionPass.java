package io.daybook.namespace.retention;

import io.daybook.base.audit.Deletions;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Entropy;
import io.daybook.base.time.Deadline;
import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.CompactionState;
import io.daybook.stream.metadata.Lineage;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.record.RecordCursor;
import io.daybook.stream.record.proto.ReplacementUse;
import io.daybook.stream.writer.RewriteScan;
import io.daybook.stream.writer.SegmentRewriter;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * One pass over a stream: maps the keys from the clean offset on, replaces the segments up to where that has stopped,
 * oldest first, and then advances the clean offset. An interrupted pass starts again.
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
    // The offset after the last mapped record.
    private long mappedEnd;
    private long mappedPosition;
    private long replacedPosition;
    private long firstTombstone;
    private long removed;
    private boolean interrupted;
    private Deadline nextReport;

    /** @param handle must refuse changes if a restore may have invalidated {@code plan} */
    CompactionPass(
            Rewrites rewrites,
            StreamMetadataHandle handle,
            CompactionPlan plan,
            long memoryBytes,
            Entropy entropy,
            Loop loop) {
        this.rewrites = rewrites;
        this.handle = handle;
        this.plan = plan;
        this.before = plan.stream();
        this.loop = loop;
        this.start = plan.cleanOffset();
        this.horizon = before.stored().getCompaction().getHorizon();
        this.mappedEnd = plan.limit();
        this.newest = new NewestOffsets(start, Math.max(0, mappedEnd - start), memoryBytes, entropy);
        this.nextReport = Deadline.after(loop.clock(), PROGRESS_INTERVAL);
    }

    /** Completes with false if a change of the stream, a restore or a backlog of garbage has interrupted the pass. */
    Promise<Boolean> run() {
        RewriteScan scan = rewrites.scan(before.id(), this::pace);
        BooleanSupplier hasSpace = () -> mappedEnd == plan.limit();
        return rewrites.change(handle, CompactionState.beginPass(start, plan.limit()))
                .thenCompose(begun -> Async.forEachWhile(
                        loop,
                        plan.segmentsFrom(start),
                        1,
                        hasSpace,
                        segment -> scan.forEachBatch(before.id(), segment, hasSpace, this::mapKeys)))
                .thenCompose(mapped -> rewrites.read(handle))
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
        }
        mappedPosition = records.header().endOffset();
        return loop.completed(null);
    }

    private Promise<Boolean> replaceFrom(StreamMetadata stream, long position) {
        List<SegmentInfo> run = nextRun(stream, position);
        if (run.isEmpty()) {
            return rewrites.change(handle, CompactionState.endPass(before, mappedEnd))
                    .thenApply(ended -> true);
        }
        if (!isWanted(stream) || !Rewrites.canStart(stream, run)) {
            return loop.completed(false);
        }
        return rewrites.keepingTimes(
                handle,
                stream,
                run,
                () -> replaceAndContinue(stream, run),
                dated -> replaceFrom(dated, position),
                false);
    }

    private Promise<Boolean> replaceAndContinue(StreamMetadata stream, List<SegmentInfo> run) {
        long end = run.get(run.size() - 1).endOffset();
        firstTombstone = Lineage.NO_TOMBSTONE;
        removed = 0;
        SegmentRewriter rewriter = rewrites.rewriter(handle, stream, run, ReplacementUse.USE_COMPACT, this::pace);
        return rewrites.attempt(stream, () -> rewriter.keepMatching(this::keep, () -> firstTombstone))
                .thenCompose(after -> {
                    if (!rewriter.isCommittedIn(after)) {
                        return loop.completed(false);
                    }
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
     * A pass over more segments than the garbage list can take would never finish if it started again instead of
     * waiting.
     */
    private Promise<StreamMetadata> awaitGarbageSpace(StreamMetadata stream, long position, Deadline deadline) {
        List<SegmentInfo> run = nextRun(stream, position);
        return run.isEmpty() || Rewrites.canStart(stream, run) || !isWanted(stream) || deadline.expired(loop.clock())
                ? loop.completed(stream)
                : Async.delay(loop, PROGRESS_INTERVAL)
                        .thenCompose(waited -> rewrites.pace(0))
                        .thenCompose(open -> rewrites.read(handle))
                        .thenCompose(latest -> awaitGarbageSpace(latest, position, deadline));
    }

    private List<SegmentInfo> nextRun(StreamMetadata stream, long position) {
        return MergePlan.nextToCompact(
                stream, Math.max(position, stream.head()), mappedEnd, rewrites.settledBeforeMillis());
    }

    private boolean isWanted(StreamMetadata stream) {
        return stream.state() != StreamMetadata.LifeState.DELETING
                && stream.config().compaction().equals(before.config().compaction())
                && stream.config().retention().equals(before.config().retention());
    }

    private boolean keep(RecordCursor record) {
        long offset = record.offset();
        replacedPosition = offset;
        if (record.keyLength() < 0) {
            return true;
        }
        boolean tombstone = record.valueLength() < 0;
        // The last record stays, so that consumers reach the end offset.
        boolean removable = offset < Math.min(mappedEnd, plan.limit() - 1);
        if (removable && (offset < before.head() || (tombstone && offset < horizon) || newest.isSuperseded(record))) {
            removed++;
            return false;
        }
        if (tombstone) {
            firstTombstone = Math.min(firstTombstone, offset);
        }
        return true;
    }

    /**
     * Limits the rate, and ends a pass that can no longer commit. Also reports the progress, but only to a request,
     * because each change of the metadata wakes the readers.
     */
    private Promise<Void> pace(long bytes) {
        Promise<Void> paced = rewrites.pace(bytes);
        if (!nextReport.expired(loop.clock())) {
            return paced;
        }
        nextReport = Deadline.after(loop.clock(), PROGRESS_INTERVAL);
        return paced.thenCompose(done -> rewrites.read(handle))
                .thenApply(latest -> {
                    interrupted |= !isWanted(latest);
                    return latest;
                })
                .thenCompose(latest -> interrupted
                        ? loop.<StreamMetadata>failed(new StreamException.Closed(
                                StreamException.Outcome.NOT_APPLIED, "the stream has changed"))
                        : latest.stored().getCompaction().getRequestedOffset() == 0
                                ? loop.completed(latest)
                                : rewrites.change(handle, CompactionState.reportProgress(percent())))
                .thenRun(() -> {});
    }

    private int percent() {
        long done = CompactionState.bytesBetween(before, start, mappedPosition)
                + CompactionState.bytesBetween(before, before.head(), replacedPosition);
        long total = CompactionState.bytesBetween(before, start, mappedEnd)
                + CompactionState.bytesBetween(before, before.head(), mappedEnd);
        return (int) Math.min(99, 100 * done / Math.max(1, total));
    }
}
