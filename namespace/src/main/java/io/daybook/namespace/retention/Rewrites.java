package io.daybook.namespace.retention;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.ledger.LedgerId;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.ArchiveState;
import io.daybook.stream.metadata.Replacement;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.record.proto.ReplacementUse;
import io.daybook.stream.rewrite.RewriteScan;
import io.daybook.stream.rewrite.SegmentRewriter;
import io.daybook.stream.source.SegmentSources;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The state that the jobs of one {@link RewriteWorker} share: its read rate limit, and its use of rewrite slots. A
 * <em>rewrite slot</em> is a field in a stream's metadata that lets one merge, trim or compaction at a time replace
 * segments. It names the new ledger and, except for a trim, the worker that fills that ledger.
 *
 * <p>Thread safety: confined to the worker's loop, except {@link #setRate} and {@link #close}.
 */
final class Rewrites {
    private static final Duration METADATA_TIMEOUT = Duration.ofSeconds(30);
    private static final long UNCOPIED_BYTES_MAX = 4L << 30;

    private final String worker;
    private final JanitorContext context;
    private final Loop loop;
    private final Set<StreamId> busy = new LinkedHashSet<>();

    /** The streams whose rewrite slot may still name this worker, even if they are now assigned to another worker. */
    private final Set<StreamId> unfinished = new LinkedHashSet<>();

    private long pacedUntilNanos;
    private volatile long bytesPerSecond = RewriteLimits.DEFAULT.rate().bytes();
    private volatile boolean closed;

    Rewrites(JanitorContext context, String worker) {
        this.worker = worker;
        this.context = context;
        this.loop = context.loop();
        this.pacedUntilNanos = loop.clock().nanos();
    }

    void setRate(DataSize rate) {
        bytesPerSecond = rate.bytes();
    }

    /** Fails the rewrites in flight at their next read. */
    void close() {
        closed = true;
    }

    /** Returns whether rendezvous hashing assigns a bucket of streams to this worker. */
    boolean owns(String bucket, List<String> workers) {
        return workers.stream()
                .min(Comparator.comparingLong(each -> ProducerSequence.idOf(each + " " + bucket)))
                .filter(worker::equals)
                .isPresent();
    }

    /**
     * Returns the time before which a segment must have been closed to count as settled. The writer of a segment that
     * was closed later may still look up the outcome of an append by its epoch, which a merge would prevent.
     */
    long settledBeforeMillis() {
        return context.clock().earliestMillis()
                - context.config().fencedDeleteDelay().toMillis();
    }

    /** Returns how long the janitor should need at most to delete a replaced ledger. */
    Duration collectionTime() {
        return context.config()
                .readGrace()
                .plus(context.config().interval().multipliedBy(2))
                .plus(METADATA_TIMEOUT);
    }

    static boolean canStart(StreamMetadata stream, int segments) {
        return stream.state() != StreamMetadata.LifeState.DELETING
                && stream.rewriteLedger() == null
                && StreamMaintenance.canRewrite(stream, segments);
    }

    /**
     * Returns whether the adjacent segments in {@code run} may be replaced now. Replacing evicted segments brings their
     * records back to the bookies until the result is archived, so it must wait while the archive is far behind.
     */
    static boolean canStart(StreamMetadata stream, List<SegmentInfo> run) {
        return canStart(stream, run.size())
                && (!stream.config().archive().enabled()
                        || run.stream().noneMatch(SegmentInfo::evicted)
                        || ArchiveState.uncopied(stream).stream()
                                        .filter(segment -> segment.lineage().version() > 0)
                                        .mapToLong(SegmentInfo::bytes)
                                        .sum()
                                < UNCOPIED_BYTES_MAX);
    }

    /** Returns whether a failure is transient: an outage of the metadata store, an ended session or a restore. */
    static boolean isOutage(Throwable failure) {
        Throwable cause = failure instanceof StreamException.Unavailable ? failure.getCause() : failure;
        return cause == null || (cause instanceof MetaException meta && meta.kind() != MetaException.Kind.REFUSED);
    }

    boolean isBusy(StreamId stream) {
        return busy.contains(stream);
    }

    /** Runs {@code work}, unless this worker is already busy with the stream. */
    Promise<Void> unlessBusy(StreamId stream, Supplier<Promise<Void>> work) {
        return busy.add(stream)
                ? Async.on(loop, work).whenComplete((done, failure) -> busy.remove(stream))
                : loop.completed(null);
    }

    RewriteScan scan(StreamId stream, LongFunction<Promise<Void>> pace) {
        return new RewriteScan(new SegmentSources(context.streams(), stream, loop), context.ledgers(), pace, loop);
    }

    SegmentRewriter rewriter(
            StreamMetadataHandle handle,
            StreamMetadata stream,
            List<SegmentInfo> run,
            ReplacementUse use,
            LongFunction<Promise<Void>> pace) {
        return new SegmentRewriter(
                context.layout().root(),
                new Replacement(context.config().mutations(), stream, run, use, worker),
                handle,
                context.ledgers(),
                pace,
                context.clock(),
                loop);
    }

    /**
     * Runs a rewrite, except during a restore. If the rewrite fails, its slot is freed immediately if possible, because
     * an occupied slot keeps the janitor from trimming the stream.
     */
    Promise<StreamMetadata> attempt(StreamMetadata stream, Supplier<Promise<StreamMetadata>> rewrite) {
        return context.restore()
                .unlessRestoring(
                        stream,
                        () -> {
                            unfinished.add(stream.id());
                            return rewrite.get()
                                    .thenApply(after -> {
                                        unfinished.remove(stream.id());
                                        return after;
                                    })
                                    .recoverWith(
                                            Exception.class,
                                            failure ->
                                                    cancel(stream.id()).thenCompose(cancelled -> loop.failed(failure)));
                        },
                        loop);
    }

    /**
     * Runs {@code replace}, unless {@link SegmentTimes#beforeReplacing} must first store times for {@code run}. In that
     * case, stores them and calls {@code replan} instead, or completes with {@code duringRestore} in a restore.
     */
    <T extends @Nullable Object> Promise<T> keepingTimes(
            StreamMetadataHandle handle,
            StreamMetadata stream,
            List<SegmentInfo> run,
            Supplier<Promise<T>> replace,
            Function<StreamMetadata, Promise<T>> replan,
            @Nullable T duringRestore) {
        return new SegmentTimes(context.clock(), loop)
                .beforeReplacing(stream, run)
                .thenCompose(dating -> dating.done(stream)
                        ? replace.get()
                        : context.restore()
                                .isRestoring(loop)
                                .thenCompose(restoring -> restoring
                                        ? loop.<T>completed(duringRestore)
                                        : handle.change(dating).thenCompose(replan)));
    }

    boolean holdsSlot(StreamMetadata stream) {
        return worker.equals(stream.rewriteWorker());
    }

    Promise<Void> cancelUnfinished() {
        return Async.forEach(loop, List.copyOf(unfinished), 1, stream -> unlessBusy(stream, () -> cancel(stream)));
    }

    /** Frees the stream's rewrite slot if it names this worker. */
    Promise<Void> cancel(StreamId stream) {
        StreamMetadataHandle handle = new StreamMetadataHandle(context.streams(), stream, loop);
        return context.restore()
                .unlessRestoring(
                        () -> handle.read()
                                .thenCompose(latest -> {
                                    LedgerId copy = latest.rewriteLedger();
                                    return copy == null || !holdsSlot(latest)
                                            ? loop.completed(latest)
                                            : handle.change(context.config()
                                                    .mutations()
                                                    .cancelRewrite(
                                                            copy,
                                                            context.clock().latestMillis()));
                                })
                                .thenRun(() -> {})
                                .recover(StreamException.Deleted.class, deletedMeanwhile -> null)
                                .thenRun(() -> unfinished.remove(stream)),
                        loop);
    }

    /**
     * Returns a handle that refuses changes in a later session, because a restore may have given the offsets to other
     * records by then.
     */
    StreamMetadataHandle handleInSession(StreamId stream) {
        long session = context.streams().sessionId();
        return new StreamMetadataHandle(
                context.streams(),
                stream,
                (next, version) -> context.streams().sessionId() == session
                        ? context.streams().replace(next, version, loop)
                        : loop.failed(StreamException.Unavailable.notApplied(
                                "the session with the metadata store has ended")),
                loop);
    }

    /** Completes when the rate limit allows another read after {@code bytes}. Time since the last read is credited. */
    Promise<Void> pace(long bytes) {
        if (closed) {
            return loop.failed(
                    new StreamException.Closed(StreamException.Outcome.NOT_APPLIED, "the rewrite worker has stopped"));
        }
        long now = loop.clock().nanos();
        long delay = Math.max(
                0,
                pacedUntilNanos
                        - now
                        + Duration.ofSeconds(bytes).dividedBy(bytesPerSecond).toNanos());
        pacedUntilNanos = now + delay;
        return Async.delay(loop, Duration.ofNanos(delay));
    }
}
