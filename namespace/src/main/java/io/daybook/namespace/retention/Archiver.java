package io.daybook.namespace.retention;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.ObjectStoreException;
import io.daybook.base.time.Deadline;
import io.daybook.namespace.metadata.NamespaceEvents;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.AppendBlocks;
import io.daybook.stream.metadata.ArchiveMutations;
import io.daybook.stream.metadata.ArchiveState;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.metadata.proto.CursorRecord;
import io.daybook.stream.metadata.proto.Duty;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background job that copies closed segments to the archive, evicts them from the bookies, and deletes obsolete
 * copies. An {@link ArchivePlan} decides what is due for a stream, and an {@link ArchiveTurn} does one round of that
 * work. This class starts the turns, backs off after failures, and reports backlogs and failures.
 *
 * <p>Thread safety: confined to the worker's loop.
 */
final class Archiver implements RewriteJob<ArchivePlan> {
    private static final Logger LOG = LoggerFactory.getLogger(Archiver.class);

    private static final Duration RETRY_DELAY_MAX = Duration.ofSeconds(30);
    private static final Duration OVERDUE_AFTER = Duration.ofHours(1);

    /**
     * A failure and its first retry are always stored in the stream's metadata. Further failures are normally stored
     * only at this interval, because each change of the metadata wakes the stream's readers.
     */
    private static final Duration FAILURE_REPORT_INTERVAL = Duration.ofMinutes(2);

    /**
     * After a failure that is not the object store's, the retry delay grows by this multiple of the failed turn's
     * duration, so that one broken stream takes little time from the others.
     */
    private static final int WASTED_TIME_FACTOR = 10;

    /** The size of a stream's uncopied segments, since when they wait, and whether its last turn has failed. */
    private record Backlog(long bytes, long sinceMillis, boolean failing) {}

    /** For a failing stream: when its next turn may start, and when its failure is next stored in the metadata. */
    private record Backoff(Deadline retry, Deadline report) {}

    private final JanitorContext context;
    private final Rewrites rewrites;
    private final Duration retryDelay;
    private final Loop loop;
    private final Map<StreamId, Backoff> backoffs = new LinkedHashMap<>();

    /** Has an entry for each archived stream of this worker, even without a backlog. Metrics read it on any thread. */
    private final Map<StreamId, Backlog> backlogs = new ConcurrentHashMap<>();

    /** Whether the namespace is known to permit {@link StreamFeature#FULL_EVICTION}, which cannot be undone. */
    private boolean fullEviction;

    private @Nullable ArchivedCursors cursors;

    Archiver(JanitorContext context, Rewrites rewrites) {
        this.context = context;
        this.rewrites = rewrites;
        this.retryDelay = Collections.min(List.of(context.config().interval(), RETRY_DELAY_MAX));
        this.loop = context.loop();
        Metrics metrics = context.ledgers().metrics();
        metrics.gauge(
                "daybook.janitor.archive.uncopied.bytes",
                () -> backlogs.values().stream().mapToLong(Backlog::bytes).sum());
        metrics.gauge(
                "daybook.janitor.archive.uncopied.seconds",
                () -> backlogs.values().stream()
                        .filter(backlog -> backlog.bytes() > 0)
                        .mapToLong(backlog -> (context.clock().millis() - backlog.sinceMillis()) / 1_000)
                        .reduce(0, Math::max));
        metrics.gauge(
                "daybook.janitor.archive.failing.streams",
                () -> backlogs.values().stream().filter(Backlog::failing).count());
    }

    /** Must be called before the first plan. {@code visit} makes the scheduler plan a stream again. */
    void start(NamespaceEvents events, Consumer<StreamId> visit) {
        cursors = new ArchivedCursors(context, events, visit);
    }

    private ArchivedCursors cursors() {
        return Objects.requireNonNull(cursors, "the archiver has not been started");
    }

    /** Ends the retry delays of all failing streams, and returns those streams. */
    List<StreamId> endBackoffs() {
        backoffs.replaceAll(
                (stream, backoff) -> new Backoff(Deadline.after(loop.clock(), Duration.ZERO), backoff.report()));
        return List.copyOf(backoffs.keySet());
    }

    @Override
    public StreamFeature feature() {
        return StreamFeature.ARCHIVE;
    }

    @Override
    public boolean appliesTo(StreamMetadata stream) {
        return ArchiveState.mayHaveObjects(stream)
                && !ArchiveState.awaitsRestore(stream)
                && !AppendBlocks.isRehearsal(stream);
    }

    @Override
    public boolean usesRewriteSlot() {
        return false;
    }

    @Override
    public Promise<ArchivePlan> plan(StreamMetadata stream) {
        return listCursors(stream.id()).thenCompose(listed -> {
            long now = context.clock().earliestMillis();
            ArchivePlan plan = new ArchivePlan(stream, listed, context.config(), true, now);
            // The policy is read only if it matters. The turn may copy a segment, and then evict it.
            return fullEviction
                            || (plan.writerStateSource() == null
                                    && plan.toCopy().isEmpty())
                    ? loop.completed(new ArchivePlan(stream, listed, context.config(), fullEviction, now))
                    : context.features().isEnabled(StreamFeature.FULL_EVICTION).thenApply(enabled -> {
                        fullEviction = enabled;
                        return new ArchivePlan(stream, listed, context.config(), enabled, now);
                    });
        });
    }

    /** Completes with null if a cursor is unreadable. */
    private Promise<@Nullable TreeMap<String, CursorRecord>> listCursors(StreamId stream) {
        return cursors()
                .list(stream)
                .<@Nullable TreeMap<String, CursorRecord>>thenApply(listed -> listed)
                .recover(StreamException.Corrupt.class, damage -> {
                    LOG.warn("archiving a stream without its cursors: {} stream={}", damage.getMessage(), stream);
                    return null;
                });
    }

    @Override
    public void onFailure(StreamId stream, Exception failure) {
        context.problems().onFailure(Duty.DUTY_ARCHIVE, stream, "", failure);
    }

    @Override
    public void forget(StreamId stream) {
        backlogs.remove(stream);
        backoffs.remove(stream);
        cursors().forget(stream);
        context.problems().forget(Duty.DUTY_ARCHIVE, stream);
    }

    @Override
    public Promise<Next> visit(StreamMetadataHandle handle, ArchivePlan plan) {
        StreamId id = plan.stream().id();
        List<SegmentInfo> uncopied = plan.toCopy();
        // A compacted or merged segment keeps the close time of its records. Measuring its wait from that time would
        // report a table that was compacted a minute ago as days behind.
        long since = uncopied.stream()
                .mapToLong(segment -> segment.lineage().version() == 0 ? segment.closedMillis() : waitingSince(id))
                .min()
                .orElse(0);
        backlogs.put(
                id,
                new Backlog(
                        uncopied.stream().mapToLong(SegmentInfo::bytes).sum(),
                        since,
                        !plan.state().getFailure().isEmpty()));
        context.problems()
                .onStoredFailure(Duty.DUTY_ARCHIVE, plan.stream(), plan.state().getFailure());
        if (uncopied.isEmpty()) {
            context.problems().onCaughtUp(Duty.DUTY_ARCHIVE, id);
        } else {
            context.problems().onWaiting(Duty.DUTY_ARCHIVE, id, plan.stream().name(), since, OVERDUE_AFTER);
        }
        Duration revisit = Duration.ofMillis(plan.nextChangeMillis()).minusMillis(plan.nowMillis());
        // Poll, because no event reports the end of a restore or a backoff, or a cursor move that outdates the info.
        if (plan.isTurnDue()) {
            revisit = Collections.min(List.of(revisit, retryDelay));
        }
        if (plan.cursors() == null || !plan.cursors().isEmpty()) {
            revisit = Collections.min(List.of(revisit, ArchivePlan.INFO_INTERVAL));
        }
        return loop.completed(new Next(plan.isTurnDue() && mayStart(plan), revisit));
    }

    private long waitingSince(StreamId id) {
        Backlog before = backlogs.get(id);
        return before == null || before.bytes() == 0 ? context.clock().millis() : before.sinceMillis();
    }

    private boolean mayStart(ArchivePlan plan) {
        Backoff backoff = backoffs.get(plan.stream().id());
        return backoff == null
                || backoff.retry().expired(loop.clock())
                || plan.state().hasRequestedOffset();
    }

    @Override
    public Promise<Void> run(StreamMetadataHandle handle, ArchivePlan plan, BooleanSupplier wanted) {
        if (!plan.isTurnDue() || !mayStart(plan)) {
            return loop.completed(null);
        }
        StreamMetadata stream = plan.stream();
        long startNanos = loop.clock().nanos();
        return new ArchiveTurn(context, rewrites, handle, plan, wanted)
                .run()
                .thenRun(() -> {
                    if (backoffs.remove(stream.id()) != null) {
                        LOG.info("the archiving of stream {} has resumed stream={}", stream.name(), stream.id());
                    }
                })
                .recoverWith(
                        Exception.class,
                        failure -> failure instanceof StreamException.Deleted || !wanted.getAsBoolean()
                                ? loop.failed(failure)
                                : report(
                                        handle,
                                        plan,
                                        failure,
                                        Duration.ofNanos(loop.clock().nanos() - startNanos)));
    }

    private Promise<Void> report(StreamMetadataHandle handle, ArchivePlan plan, Exception failure, Duration spent) {
        StreamMetadata stream = plan.stream();
        String reason = Objects.requireNonNullElse(failure.getMessage(), failure.toString());
        Backoff before = backoffs.get(stream.id());
        Deadline retry = Deadline.after(
                loop.clock(),
                failure instanceof ObjectStoreException
                        ? retryDelay
                        : retryDelay.plus(spent.multipliedBy(WASTED_TIME_FACTOR)));
        if (before == null) {
            LOG.warn("cannot archive stream {}, retrying later: {} stream={}", stream.name(), reason, stream.id());
        } else if (!before.report().expired(loop.clock())
                && ArchiveState.failsRepeatedly(stream)
                && !plan.state().hasRequestedOffset()) {
            backoffs.put(stream.id(), new Backoff(retry, before.report()));
            return loop.completed(null);
        }
        backoffs.put(stream.id(), new Backoff(retry, Deadline.after(loop.clock(), FAILURE_REPORT_INTERVAL)));
        return handle.change(ArchiveMutations.fail(
                        context.problems().describe(failure), context.clock().latestMillis()))
                .thenRun(() -> {});
    }
}
