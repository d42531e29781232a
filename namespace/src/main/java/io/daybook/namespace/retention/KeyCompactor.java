package io.daybook.namespace.retention;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Counter;
import io.daybook.base.metrics.Gauge;
import io.daybook.base.metrics.Metrics;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.CompactionState;
import io.daybook.stream.metadata.Mutation;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.metadata.proto.CompactionRecord;
import io.daybook.stream.metadata.proto.Duty;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The job that runs a {@link CompactionPass} when the {@link CompactionPlan} of a stream has one due.
 *
 * <p>Thread safety: confined to the worker's loop.
 */
final class KeyCompactor implements RewriteJob<CompactionPlan> {
    private static final Logger LOG = LoggerFactory.getLogger(KeyCompactor.class);

    private static final int BACKOFF_DOUBLINGS_MAX = 5;
    private static final int HEAP_DIVISOR = 8;

    // A due pass is reported as overdue after the stream's maximum compaction lag, clamped to this range.
    private static final Duration OVERDUE_AFTER_MAX = Duration.ofHours(6);
    private static final Duration OVERDUE_AFTER_MIN = Duration.ofMinutes(15);

    private final Rewrites rewrites;
    private final JanitorContext context;
    private final Duration interval;
    private final Loop loop;
    private final Set<StreamId> backoffWaived = new LinkedHashSet<>();
    private final Map<StreamId, Long> uncompactedBytes = new LinkedHashMap<>();
    private final Map<StreamId, Long> dueSinceNanos = new LinkedHashMap<>();
    private final Counter completedPasses;
    private final Counter failedPasses;
    private final Gauge uncompacted;
    private volatile @Nullable Long oldestDueNanos;
    private long memoryBytes;

    KeyCompactor(JanitorContext context, Rewrites rewrites) {
        this.rewrites = rewrites;
        this.context = context;
        this.interval = context.config().interval();
        this.loop = context.loop();
        Metrics metrics = context.ledgers().metrics();
        this.completedPasses = metrics.counter("daybook.janitor.compaction.passes", "outcome", "completed");
        this.failedPasses = metrics.counter("daybook.janitor.compaction.passes", "outcome", "failed");
        this.uncompacted = metrics.gauge("daybook.janitor.compaction.uncompacted.bytes");
        metrics.gauge("daybook.janitor.compaction.due.seconds", () -> {
            Long since = oldestDueNanos;
            return since == null
                    ? 0
                    : TimeUnit.NANOSECONDS.toSeconds(loop.clock().nanos() - since);
        });
    }

    /** Sets the memory for the keys of a pass. */
    void setMemory(DataSize memory) {
        memoryBytes = Math.min(memory.bytes(), Runtime.getRuntime().maxMemory() / HEAP_DIVISOR);
    }

    /** Ends the backoff of the streams whose last pass has failed, and returns these streams. */
    List<StreamId> endBackoffs() {
        List<StreamId> failing = context.problems().failing(Duty.DUTY_COMPACTION);
        backoffWaived.addAll(failing);
        return failing;
    }

    @Override
    public StreamFeature feature() {
        return StreamFeature.COMPACTION;
    }

    @Override
    public boolean appliesTo(StreamMetadata stream) {
        return stream.state() != StreamMetadata.LifeState.DELETING
                && stream.config().compaction().enabled();
    }

    @Override
    public Promise<CompactionPlan> plan(StreamMetadata stream) {
        Promise<Long> firstUnread = stream.config().retention().unread()
                ? context.cursors().firstUnread(stream.id(), loop)
                : loop.completed(Long.MAX_VALUE);
        return firstUnread.thenApply(
                offset -> CompactionPlan.of(stream, context.clock().earliestMillis(), offset));
    }

    @Override
    public void onFailure(StreamId stream, Exception failure) {
        context.problems().onFailure(Duty.DUTY_COMPACTION, stream, "", failure);
    }

    @Override
    public Promise<Next> visit(StreamMetadataHandle handle, CompactionPlan plan) {
        StreamMetadata stream = plan.stream();
        StreamId id = stream.id();
        long bytes = CompactionState.bytesBetween(stream, plan.cleanOffset(), Long.MAX_VALUE);
        uncompacted.add(bytes - Objects.requireNonNullElse(uncompactedBytes.put(id, bytes), 0L));
        boolean passDue = plan.isPassDue();
        setDue(id, passDue);
        context.problems()
                .onStoredFailure(
                        Duty.DUTY_COMPACTION,
                        stream,
                        stream.stored().getCompaction().getFailure());
        if (passDue) {
            context.problems().onWaiting(Duty.DUTY_COMPACTION, id, stream.name(), 0, overdueAfter(stream));
        }
        Mutation change = dueChange(plan, passDue);
        // Poll, because no event reports the end of a backoff (passDue) or of a restore (change), or a cursor move.
        boolean polls = passDue
                || change != null
                || (stream.config().retention().unread() && plan.limit() < stream.endOfEnded());
        Duration untilChange = Duration.ofMillis(plan.nextChangeMillis()).minusMillis(plan.nowMillis());
        Next next = new Next(
                passDue && mayStart(plan), polls ? Collections.min(List.of(interval, untilChange)) : untilChange);
        return change == null
                ? loop.completed(next)
                : context.restore()
                        .unlessRestoring(() -> handle.change(change).thenRun(() -> {}), loop)
                        .thenApply(done -> next);
    }

    private static Duration overdueAfter(StreamMetadata stream) {
        Duration lagMax = stream.config().compaction().lagMax();
        return lagMax.isZero() || lagMax.compareTo(OVERDUE_AFTER_MAX) > 0
                ? OVERDUE_AFTER_MAX
                : Collections.max(List.of(lagMax, OVERDUE_AFTER_MIN));
    }

    private @Nullable Mutation dueChange(CompactionPlan plan, boolean passDue) {
        StreamMetadata stream = plan.stream();
        if (plan.isCheckpointDue()) {
            return CompactionState.advanceCheckpoint(stream, context.clock().latestMillis());
        }
        if (plan.isRequestServed()) {
            return CompactionState.endRequest(stream);
        }
        return !passDue && stream.stored().getCompaction().getFailures() > 0 ? CompactionState.clearFailure() : null;
    }

    private boolean mayStart(CompactionPlan plan) {
        StreamMetadata stream = plan.stream();
        CompactionRecord state = stream.stored().getCompaction();
        boolean backsOff = state.getFailures() > 0
                && !backoffWaived.contains(stream.id())
                && Math.abs(context.clock().latestMillis() - state.getFailedMs())
                        < interval.toMillis() << Math.min(BACKOFF_DOUBLINGS_MAX, state.getFailures() - 1);
        return rewrites.holdsSlot(stream) || (!backsOff && Rewrites.canStart(stream, MergePlan.SEGMENTS_MAX));
    }

    private void setDue(StreamId stream, boolean passDue) {
        if (passDue) {
            dueSinceNanos.putIfAbsent(stream, loop.clock().nanos());
        } else {
            dueSinceNanos.remove(stream);
            backoffWaived.remove(stream);
            context.problems().onCaughtUp(Duty.DUTY_COMPACTION, stream);
        }
        oldestDueNanos = dueSinceNanos.values().stream().findFirst().orElse(null);
    }

    @Override
    public void forget(StreamId stream) {
        context.problems().forget(Duty.DUTY_COMPACTION, stream);
        uncompacted.add(-Objects.requireNonNullElse(uncompactedBytes.remove(stream), 0L));
        setDue(stream, false);
    }

    @Override
    public Promise<Void> run(StreamMetadataHandle handle, CompactionPlan plan, BooleanSupplier wanted) {
        StreamMetadata stream = plan.stream();
        if (!plan.isPassDue() || !mayStart(plan)) {
            return loop.completed(null);
        }
        backoffWaived.remove(stream.id());
        return new CompactionPass(context, rewrites, handle, plan, memoryBytes)
                .run()
                .thenAccept(completed -> {
                    if (completed) {
                        completedPasses.increment();
                        setDue(stream.id(), false);
                    }
                })
                .recoverWith(Exception.class, failure -> {
                    if (failure instanceof StreamException.Deleted || !wanted.getAsBoolean()) {
                        return loop.failed(failure);
                    }
                    failedPasses.increment();
                    String reason = Objects.requireNonNullElse(failure.getMessage(), failure.toString());
                    LOG.warn(
                            "cannot compact stream {}, retrying later: {} stream={}",
                            stream.name(),
                            reason,
                            stream.id());
                    return handle.change(CompactionState.failPass(
                                    stream,
                                    context.problems().describe(failure),
                                    context.clock().latestMillis()))
                            .thenRun(() -> {});
                });
    }
}
