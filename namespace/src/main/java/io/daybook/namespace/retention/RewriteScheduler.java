package io.daybook.namespace.retention;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.namespace.metadata.NamespaceEvents;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Schedules the {@link RewriteJob}s of one worker. A <em>visit</em> reads a stream's metadata once, and asks every job
 * whether it has work. A stream is visited after each change, and at the times that the jobs request. A <em>run</em>
 * does that work. Each job runs one stream at a time, because a run may need all the memory of that job.
 *
 * <p>Thread safety: confined to the worker's loop.
 */
final class RewriteScheduler {
    private static final Logger LOG = LoggerFactory.getLogger(RewriteScheduler.class);
    private static final Duration VISIT_INTERVAL_MAX = Duration.ofSeconds(5);
    private static final Duration RETRY_DELAY_MAX = Duration.ofSeconds(30);
    private static final Duration REVISIT_DELAY_MAX = Duration.ofHours(1);

    private final JanitorContext context;
    private final Rewrites rewrites;
    private final Duration interval;
    private final Loop loop;
    private final List<Lane<?>> lanes;
    private final WorkerShare share;
    private final DueStreams due;
    private final Pacer pacer;
    private final PeriodicTask visits;

    RewriteScheduler(JanitorContext context, Rewrites rewrites, List<RewriteJob<?>> jobs) {
        this.context = context;
        this.rewrites = rewrites;
        this.interval = context.config().interval();
        this.loop = context.loop();
        this.lanes = jobs.stream().<Lane<?>>map(job -> new Lane<>(job)).toList();
        this.share = new WorkerShare(
                context, rewrites, jobs.stream().map(RewriteJob::feature).toList(), this::visit);
        this.due = new DueStreams(loop.clock());
        this.pacer = new Pacer(loop);
        this.visits = new PeriodicTask(
                loop,
                "the planning of background work in " + context.layout().root(),
                Collections.min(List.of(interval, VISIT_INTERVAL_MAX)),
                () -> Async.forEachWhile(loop, due.takeDue(), 1, this::isOpen, this::visit));
    }

    void start(NamespaceEvents events) {
        if (isOpen()) {
            share.start(events);
            visits.start(Duration.ZERO);
        }
    }

    void close() {
        share.close();
        visits.close();
        for (Lane<?> lane : lanes) {
            lane.runs.close();
            List.copyOf(lane.planned).forEach(lane::forget);
        }
    }

    private boolean isOpen() {
        return !visits.isClosed();
    }

    /** Visits a stream soon, or immediately if a job applies to it, because a command may be waiting for that job. */
    void onStreamChanged(StreamId stream) {
        for (Lane<?> lane : lanes) {
            if (!lane.isAssigned(stream)) {
                lane.forget(stream);
                continue;
            }
            due.add(stream, Duration.ZERO);
            if (lane.planned.contains(stream) && !lane.queue.contains(stream)) {
                visits.trigger();
            }
        }
    }

    void onUnknownChanges() {
        share.onUnknownChanges();
    }

    private Promise<Void> visit(StreamId id) {
        StreamMetadataHandle handle = rewrites.handleInSession(id);
        // A stale read is safe: a missed change causes another visit, and each run starts with a linearizable read.
        Promise<@Nullable Versioned<StreamMetadata>> read = context.streams().read(id, loop);
        return Async.forEach(
                        loop,
                        lanes,
                        1,
                        lane -> read.thenCompose(found -> lane.visit(id, handle, found == null ? null : found.value()))
                                .recover(Exception.class, failure -> lane.onFailure(id, failure)))
                .thenCompose(done -> pacer.afterStep());
    }

    /** The scheduling state of one job: the streams that it applies to, and those that are queued for a run. */
    private final class Lane<P> {
        private final RewriteJob<P> job;
        private final PeriodicTask runs;
        private final Set<StreamId> planned = new LinkedHashSet<>();
        private final Set<StreamId> failing = new LinkedHashSet<>();
        private final Set<StreamId> queue = new LinkedHashSet<>();

        Lane(RewriteJob<P> job) {
            this.job = job;
            this.runs = new PeriodicTask(
                    loop,
                    "the job '%s' in %s"
                            .formatted(job.feature().label(), context.layout().root()),
                    interval,
                    this::runNext);
        }

        boolean isAssigned(StreamId stream) {
            return share.contains(job.feature(), stream);
        }

        Promise<Void> visit(StreamId id, StreamMetadataHandle handle, @Nullable StreamMetadata stream) {
            return withPlan(
                    id,
                    stream,
                    plan -> job.visit(handle, plan).thenAccept(next -> {
                        failing.remove(id);
                        due.add(id, Collections.min(List.of(next.revisit(), REVISIT_DELAY_MAX)));
                        if (next.run() && queue.add(id)) {
                            runs.trigger();
                        }
                    }));
        }

        private Promise<Void> withPlan(StreamId id, @Nullable StreamMetadata stream, Function<P, Promise<Void>> use) {
            if (stream == null || !isOpen() || !isAssigned(id) || !job.appliesTo(stream)) {
                forget(id);
                return loop.completed(null);
            }
            planned.add(id);
            return loop.<Void>adopt(context.clock().ready().thenRun(() -> {}))
                    // The stream may have been forgotten during the wait, and the job must then keep no state for it.
                    .thenCompose(
                            ready -> planned.contains(id) ? job.plan(stream).thenCompose(use) : loop.completed(null));
        }

        private Promise<Void> runNext() {
            if (queue.isEmpty()) {
                return job.usesRewriteSlot() ? rewrites.cancelUnfinished() : loop.completed(null);
            }
            StreamId id = queue.iterator().next();
            queue.remove(id);
            runs.trigger();
            // This run is skipped if another job is busy with the stream. That job may cause no visit, so schedule one.
            if (job.usesRewriteSlot() && rewrites.isBusy(id)) {
                due.add(id, Duration.ZERO);
            }
            return (job.usesRewriteSlot() ? rewrites.unlessBusy(id, () -> run(id)) : run(id))
                    .recover(Exception.class, failure -> onFailure(id, failure));
        }

        private Promise<Void> run(StreamId id) {
            long session = context.streams().sessionId();
            StreamMetadataHandle handle = rewrites.handleInSession(id);
            BooleanSupplier wanted = () -> context.streams().sessionId() == session && isOpen() && isAssigned(id);
            // A restore may change the stream until it ends, so the stream is read after the check.
            return context.restore()
                    .unlessRestoring(
                            () -> handle.read()
                                    .thenCompose(stream -> job.usesRewriteSlot() && rewrites.holdsSlot(stream)
                                            // The slot still names this worker after a failed attempt, or because a
                                            // restore has brought it back.
                                            ? rewrites.cancel(id)
                                            : withPlan(
                                                    id,
                                                    stream,
                                                    plan -> job.run(handle, plan, wanted)
                                                            .thenRun(() -> due.add(id, Duration.ZERO)))),
                            loop);
        }

        @Nullable
        Void onFailure(StreamId id, Exception failure) {
            if (failure instanceof StreamException.Deleted) {
                forget(id);
            } else if (isOpen() && isAssigned(id)) {
                // Warn once, and only for this job's streams. The janitor warns of unreadable streams and outages.
                LOG.atLevel(
                                !Rewrites.isOutage(failure) && planned.contains(id) && failing.add(id)
                                        ? Level.WARN
                                        : Level.DEBUG)
                        .log(
                                "the job '{}' has failed for a stream, retrying later: {} stream={}",
                                job.feature().label(),
                                failure.toString(),
                                id);
                if (planned.contains(id)) {
                    job.onFailure(id, failure);
                }
                due.add(id, Collections.min(List.of(interval, RETRY_DELAY_MAX)));
            }
            return null;
        }

        void forget(StreamId stream) {
            if (planned.remove(stream)) {
                failing.remove(stream);
                job.forget(stream);
            }
        }
    }
}
