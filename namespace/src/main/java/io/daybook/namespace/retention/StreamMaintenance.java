package io.daybook.namespace.retention;

import com.github.benmanes.caffeine.cache.Cache;
import io.daybook.base.cache.Caches;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerId;
import io.daybook.namespace.retention.RetentionPlan.Oversized;
import io.daybook.stream.Retention;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.archive.Archive;
import io.daybook.stream.metadata.ArchiveState;
import io.daybook.stream.metadata.Mutation;
import io.daybook.stream.metadata.Replacement;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamAccess;
import io.daybook.stream.metadata.StreamAccess.Operation;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadata.LifeState;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.metadata.UpkeepMutations;
import io.daybook.stream.metadata.proto.Duty;
import io.daybook.stream.record.proto.ReplacementUse;
import io.daybook.stream.rewrite.SegmentRewriter;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains individual streams, in this order: recovers the open segment of a dead writer, truncates the records that
 * retention no longer keeps, rewrites a segment that cannot be removed as a whole, and deletes garbage ledgers. A step
 * that fails is reported, and does not prevent the later ones. During a metadata restore, only the first step runs.
 *
 * <p>Thread safety: confined to one loop. All methods must be called on it, and their promises complete on it.
 */
final class StreamMaintenance {
    private static final Logger LOG = LoggerFactory.getLogger(StreamMaintenance.class);
    private static final int INDIVISIBLE_SEGMENTS_MAX = 10_000;
    private static final List<Duty> DUTIES = List.of(Duty.DUTY_RECOVERY, Duty.DUTY_RETENTION);

    /** A rewrite adds garbage ledgers, so it is postponed if the stream would then have more than this number. */
    private static final int GARBAGE_BACKLOG_MAX = 1_000;

    private final JanitorContext context;
    private final Loop loop;
    private final SegmentTimes times;
    private final AbandonedSegments abandoned;
    private final LedgerCollector collector;
    private final MaintenanceSchedule schedule;

    /**
     * The streams that are being maintained. A stream must not be maintained twice at the same time, because the second
     * run would cancel the segment rewrite of the first.
     */
    private final Set<StreamId> running = new LinkedHashSet<>();

    /** Oversized segments that are not trimmed again, because their batches are too large to free enough space. */
    private final Cache<Oversized, Boolean> indivisible =
            Caches.builder().maximumSize(INDIVISIBLE_SEGMENTS_MAX).build();

    StreamMaintenance(JanitorContext context) {
        this.context = context;
        this.loop = context.loop();
        this.times = new SegmentTimes(context.clock(), loop);
        this.abandoned = new AbandonedSegments(context);
        this.collector = new LedgerCollector(context);
        this.schedule = new MaintenanceSchedule(context.config().interval(), context.clock());
    }

    /**
     * Maintains a stream. Does nothing for a deleted stream.
     *
     * @return a promise of whether no garbage and no truncated segment is left; it fails if the metadata cannot be read
     *     or written
     */
    Promise<Boolean> maintain(StreamId stream) {
        if (!running.add(stream)) {
            schedule.visitSoon(stream);
            return loop.completed(false);
        }
        Visit visit = new Visit();
        return context.clock()
                .ready()
                .thenCompose(ready -> context.streams().read(stream, loop))
                .thenCompose(found -> {
                    if (found == null || found.value().state() == LifeState.DELETING) {
                        schedule.onGone(stream);
                        abandoned.forget(stream);
                        return loop.completed(true);
                    }
                    visit.name = found.value().name();
                    return runSteps(visit, new StreamMetadataHandle(context.streams(), stream, loop), found.value());
                })
                .recover(StreamException.Deleted.class, deletedMeanwhile -> true)
                .whenComplete((result, failure) -> {
                    running.remove(stream);
                    if (failure != null) {
                        abandoned.forget(stream);
                        schedule.visitSoon(stream);
                        visit.onFailure(Duty.DUTY_RETENTION, failure);
                    }
                    visit.report(stream);
                });
    }

    /** The first failure of each duty during one call of {@link #maintain}. */
    private final class Visit {
        private final Map<Duty, Throwable> failures = new EnumMap<>(Duty.class);
        private String name = "";

        void onFailure(Duty duty, Throwable failure) {
            failures.putIfAbsent(duty, failure);
        }

        void report(StreamId stream) {
            for (Duty duty : DUTIES) {
                Throwable failure = failures.get(duty);
                if (failure == null) {
                    context.problems().onSuccess(duty, stream);
                } else {
                    context.problems().onFailure(duty, stream, name, failure);
                }
            }
        }
    }

    /** Schedules immediate maintenance for the streams whose last maintenance has failed. */
    void retryFailed() {
        DUTIES.forEach(duty -> context.problems().failing(duty).forEach(schedule::visitNow));
    }

    /** Forgets the failures, because another janitor maintains the streams now. */
    void forgetFailures() {
        DUTIES.forEach(duty -> context.problems()
                .failing(duty)
                .forEach(stream -> context.problems().forget(duty, stream)));
    }

    MaintenanceSchedule schedule() {
        return schedule;
    }

    /** Returns the streams whose owner seemed dead, and that should be maintained again now. */
    List<StreamId> dueSuspects() {
        return abandoned.dueSuspects();
    }

    /** Deletes the ledgers of a deleted stream that are due; see {@link LedgerCollector#purgeLedgers}. */
    Promise<Boolean> purgeLedgers(StreamId stream, long deletedMillis, Consumer<Exception> onFailure) {
        return collector.purgeLedgers(stream, deletedMillis, onFailure);
    }

    private Promise<Boolean> runSteps(Visit visit, StreamMetadataHandle handle, StreamMetadata stream) {
        Consumer<Exception> ofRecovery = failure -> visit.onFailure(Duty.DUTY_RECOVERY, failure);
        Consumer<Exception> ofRetention = failure -> visit.onFailure(Duty.DUTY_RETENTION, failure);
        return attempt("recover the open segment", handle, stream, abandoned::recover, ofRecovery)
                .thenCompose(latest ->
                        attempt("cancel an interrupted rewrite", handle, latest, this::cancelRewrite, ofRetention))
                .thenCompose(latest -> attempt(
                        "set the append times of the segments", handle, latest, this::correctAppendTimes, ofRetention))
                .thenCompose(
                        latest -> attempt("apply the retention", handle, latest, this::applyRetention, ofRetention))
                .thenCompose(latest ->
                        attempt("free the last truncated segment", handle, latest, this::freeTruncated, ofRetention))
                .thenApply(latest -> {
                    schedule.onMaintained(latest);
                    return latest;
                })
                .thenCompose(latest -> (latest.garbage().isEmpty()
                                ? loop.completed(0)
                                : context.restore()
                                        .unlessRestoring(0, () -> collector.collectGarbage(latest, ofRetention), loop))
                        .thenApply(deleted -> deleted == latest.garbage().size() && truncatedSegment(latest) == null));
    }

    /** Runs one step, and completes with the metadata for the next. */
    private Promise<StreamMetadata> attempt(
            String action,
            StreamMetadataHandle handle,
            StreamMetadata stream,
            BiFunction<StreamMetadataHandle, StreamMetadata, Promise<StreamMetadata>> step,
            Consumer<Exception> onFailure) {
        return loop.<StreamMetadata>completed(stream)
                .thenCompose(metadata -> step.apply(handle, metadata))
                .recoverWith(Exception.class, failure -> {
                    if (failure instanceof StreamException.Deleted) {
                        return loop.failed(failure);
                    }
                    LOG.warn(
                            "cannot {} of stream {}, retrying later: {} stream={}",
                            action,
                            stream.name(),
                            failure.toString(),
                            stream.id());
                    onFailure.accept(failure);
                    schedule.visitSoon(stream.id());
                    return loop.completed(stream);
                });
    }

    // ---- retention

    private Promise<StreamMetadata> correctAppendTimes(StreamMetadataHandle handle, StreamMetadata stream) {
        if (stream.config().retention().ageMax().isZero()
                && !stream.config().compaction().enabled()
                && !stream.config().archive().enabled()) {
            return loop.completed(stream);
        }
        return times.corrections(stream)
                .thenCompose(corrections -> change(handle, stream, UpkeepMutations.setAppendTimes(corrections)));
    }

    /**
     * Applies the retention policy. The truncation runs even if the head does not move, because segments before the
     * head may still be listed. Such segments were still open at the last truncation, or were too many to remove in one
     * update.
     */
    private Promise<StreamMetadata> applyRetention(StreamMetadataHandle handle, StreamMetadata stream) {
        Retention retention = stream.config().retention();
        Promise<Long> firstUnread = retention.limited() && retention.unread()
                ? context.cursors().firstUnread(stream.id(), loop)
                : loop.completed(Long.MAX_VALUE);
        return firstUnread.thenCompose(offset -> {
            RetentionPlan plan = RetentionPlan.of(stream, context.clock().earliestMillis(), offset);
            return change(
                            handle,
                            stream,
                            context.config()
                                    .mutations()
                                    .expire(
                                            retention,
                                            plan.head(),
                                            context.clock().latestMillis()))
                    .thenCompose(truncated -> {
                        if (plan.head() > stream.head() && truncated.head() == plan.head()) {
                            RecordDeletion.logTruncation(stream, truncated, plan.reason());
                        }
                        Oversized oversized = plan.oversized();
                        return oversized == null
                                        || !truncated.config().retention().equals(retention)
                                ? loop.completed(truncated)
                                : trim(handle, truncated, oversized);
                    });
        });
    }

    // ---- rewrites

    private Promise<StreamMetadata> trim(StreamMetadataHandle handle, StreamMetadata stream, Oversized oversized) {
        if (indivisible.getIfPresent(oversized) != null || !canTrim(stream, oversized.segment())) {
            return loop.completed(stream);
        }
        return times.beforeReplacing(stream, List.of(oversized.segment())).thenCompose(dating -> {
            if (dating.done(stream)) {
                return context.restore().unlessRestoring(stream, () -> keepNewest(handle, stream, oversized), loop);
            }
            schedule.visitSoon(stream.id());
            return change(handle, stream, dating);
        });
    }

    private Promise<StreamMetadata> keepNewest(
            StreamMetadataHandle handle, StreamMetadata stream, Oversized oversized) {
        return rewriter(handle, stream, oversized.segment())
                .keepNewest(oversized.keepBytes(), oversized.excessBytesMax() / 2)
                .thenApply(trimmed -> {
                    if (trimmed.equals(stream)) {
                        indivisible.put(oversized, true);
                    }
                    RecordDeletion.logTruncation(
                            stream,
                            trimmed,
                            RetentionPlan.bySize(stream.config().retention()));
                    return trimmed;
                });
    }

    /**
     * Frees a segment that lies entirely before the head, but is still listed because it holds the state of the
     * producers. The segment is rewritten without its records.
     */
    private Promise<StreamMetadata> freeTruncated(StreamMetadataHandle handle, StreamMetadata stream) {
        SegmentInfo segment = truncatedSegment(stream);
        return segment != null && canTrim(stream, segment)
                ? context.restore()
                        .unlessRestoring(
                                stream, () -> rewriter(handle, stream, segment).keepNothing(), loop)
                : loop.completed(stream);
    }

    static @Nullable SegmentInfo truncatedSegment(StreamMetadata stream) {
        SegmentInfo last = stream.lastEnded();
        if (last == null) {
            return null;
        }
        SegmentInfo segment =
                last.endOffset() <= stream.head() ? last : stream.segments().get(0);
        boolean truncated = segment.startOffset() < segment.endOffset() && segment.endOffset() <= stream.head();
        return truncated && (segment.state() == SegmentInfo.State.CLOSED || segment.equals(last)) ? segment : null;
    }

    private boolean canTrim(StreamMetadata stream, SegmentInfo segment) {
        Archive archive = context.streams().archive();
        if (segment.evicted() && archive != null && archive.hasFailedRecently()) {
            // The trim would read the failing archive, and its timeout would delay the maintenance of other streams.
            return false;
        }
        int index = stream.segments().indexOf(segment);
        return index >= 0 && stream.rewriteWorker() == null && canRewrite(stream, index + 1);
    }

    /** Returns whether a rewrite may start that turns {@code segments} segments into garbage. */
    static boolean canRewrite(StreamMetadata stream, int segments) {
        return segments + stream.garbage().size() <= GARBAGE_BACKLOG_MAX
                && segments <= ArchiveState.garbageSpace(stream)
                && !StreamAccess.isSkipped(stream, Operation.WRITE_SEGMENTS);
    }

    private Promise<StreamMetadata> cancelRewrite(StreamMetadataHandle handle, StreamMetadata stream) {
        LedgerId copy = stream.rewriteLedger();
        if (copy == null) {
            return loop.completed(stream);
        }
        String worker = stream.rewriteWorker();
        Promise<Boolean> live = worker == null
                ? loop.completed(false)
                : context.store()
                        .getLinearizable(context.layout().workers() + "/" + worker, loop)
                        .thenApply(node -> node != null);
        return live.thenCompose(spared -> spared
                ? loop.completed(stream)
                : change(
                        handle,
                        stream,
                        context.config()
                                .mutations()
                                .cancelRewrite(copy, context.clock().latestMillis())));
    }

    private SegmentRewriter rewriter(StreamMetadataHandle handle, StreamMetadata stream, SegmentInfo segment) {
        Replacement trim =
                new Replacement(context.config().mutations(), stream, List.of(segment), ReplacementUse.USE_TRIM, null);
        return new SegmentRewriter(
                context.layout().root(),
                trim,
                handle,
                context.ledgers(),
                bytes -> loop.completed(null),
                context.clock(),
                loop);
    }

    private Promise<StreamMetadata> change(StreamMetadataHandle handle, StreamMetadata stream, Mutation mutation) {
        return mutation.done(stream)
                ? loop.completed(stream)
                : context.restore().unlessRestoring(stream, () -> handle.change(mutation), loop);
    }
}
