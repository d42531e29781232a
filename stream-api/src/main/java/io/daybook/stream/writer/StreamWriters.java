package io.daybook.stream.writer;

import io.daybook.base.config.Durations;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.IsolatedLoop;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.MetricsByLoop;
import io.daybook.base.seam.Entropy;
import io.daybook.base.time.CheckedClock;
import io.daybook.base.time.Clock;
import io.daybook.base.time.Deadline;
import io.daybook.base.time.RateLimiter;
import io.daybook.ledger.LedgerClient;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterClaim;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.metadata.OwnedMetadata;
import io.daybook.stream.metadata.Ownership;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.metadata.StreamMetadataStore;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens the stream writers of one direct client, and holds the resources that they share. Thread-safe. */
public final class StreamWriters {
    /** Limits the rate of rolls by size or age, across all writers of this client. */
    private static final int ROLLS_PER_SECOND = 20;

    private static final Logger LOG = LoggerFactory.getLogger(StreamWriters.class);
    private static final Duration CLOCK_AHEAD_MAX = Duration.ofMinutes(5);
    private static final Duration RECOVERY_BACKOFF = Duration.ofSeconds(15);
    private static final String CUT_OFF = "this process cannot reach the bookies";

    private final StreamMetadataStore store;
    private final LedgerClient ledgers;
    private final AcquisitionContext context;
    private final WriterConfig settings;
    private final Loops loops;
    private final Entropy entropy;
    private final CheckedClock clock;
    private final ByteBufAllocator allocator;
    private final RateLimiter rollBudget;
    private final QueueBudget queueBudget = QueueBudget.ofHeap();
    private final MetricsByLoop<WriterMetrics> metrics;
    // The writers that are currently open.
    private final ConcurrentHashMap<StreamId, BatchingWriter> writers = new ConcurrentHashMap<>();

    // The streams of the open writers that are bound to a name.
    private final ConcurrentHashMap<String, StreamId> boundStreams = new ConcurrentHashMap<>();
    private final Set<SegmentAcquisition> acquisitions = Collections.synchronizedSet(new LinkedHashSet<>());
    // Each entry is confined to the loop of its stream.
    private final ConcurrentHashMap<StreamId, Promise<Void>> ownerlessRecoveries = new ConcurrentHashMap<>();
    private volatile boolean cutOff;

    /**
     * Creates the factory. {@code loops} must be the loops of {@code ledgers}, and {@code clock} should be a
     * {@link CheckedClock}.
     */
    public StreamWriters(
            StreamMetadataStore store,
            LedgerClient ledgers,
            Ownership ownership,
            WriterConfig settings,
            Loops loops,
            Entropy entropy,
            Clock clock,
            ByteBufAllocator allocator) {
        this.store = store;
        this.ledgers = ledgers;
        this.settings = settings;
        this.loops = loops;
        this.entropy = entropy;
        this.clock = CheckedClock.of(clock);
        this.allocator = allocator;
        this.rollBudget = new RateLimiter(ROLLS_PER_SECOND, 2 * ROLLS_PER_SECOND, clock);
        this.metrics = new MetricsByLoop<>(() -> new WriterMetrics(ledgers.metrics()));
        this.context = new AcquisitionContext(ledgers, ownership, new Claims(ownership), settings, this.clock);
    }

    /** Returns how long a writer may continue without contact to the metadata store. */
    public Duration ownerLease() {
        return settings.ownerLease();
    }

    /** While cut off, writers and acquisitions fail with Unavailable, and release their streams without bookies. */
    public void setCutOff(boolean next) {
        cutOff = next;
        if (next) {
            List.copyOf(acquisitions).forEach(acquisition -> acquisition.giveUp(CUT_OFF));
            writers.values().forEach(writer -> writer.giveUp(CUT_OFF));
        }
    }

    /** Runs an {@link OwnerlessRecovery} if needed. Concurrent callers share it, and a failure is cached for 15 s. */
    public Promise<Void> recoverIfOwnerless(StreamId stream) {
        Loop loop = loops.of(stream.value());
        return Async.on(loop, () -> {
            Promise<Void> running = ownerlessRecoveries.get(stream);
            if (running == null) {
                running = OwnerlessRecovery.runIfNeeded(
                        new StreamMetadataHandle(store, stream, loop), ledgers, settings, clock, loop);
                ownerlessRecoveries.put(stream, running);
                Futures.whenDone(
                        running,
                        loop,
                        (done, failure) -> loop.schedule(
                                failure == null ? 0 : RECOVERY_BACKOFF.toNanos(),
                                () -> ownerlessRecoveries.remove(stream)));
            }
            return running.copy();
        });
    }

    /** Returns the committed tail of {@code stream} if this client has a writer open for it, and otherwise 0. */
    public long committedTail(StreamId stream) {
        StreamWriter writer = writers.get(stream);
        return writer == null ? 0 : writer.committedTail();
    }

    /** Returns the stream of the open writer bound to {@code name}, or null. The stream may have lost that name. */
    public @Nullable StreamId boundStream(String name) {
        return boundStreams.get(name);
    }

    /** Returns the metadata that this client's writer has, or null without a writer. Call on the stream's loop. */
    public @Nullable OwnedMetadata ownedMetadata(StreamId stream) {
        BatchingWriter writer = writers.get(stream);
        return writer == null ? null : writer.metadata();
    }

    /**
     * Warns if the last record has a timestamp in the future. Timestamps never decrease, so new records keep that
     * timestamp until the clock reaches it.
     */
    private void warnIfTailIsInFuture(SegmentAcquisition.Acquired acquired) {
        long ahead = acquired.tail().state().timestamp() - clock.millis();
        if (ahead > CLOCK_AHEAD_MAX.toMillis()) {
            LOG.warn(
                    "the last record of stream {} has a timestamp {} ahead of the clock; new records reuse that timestamp until the clock catches up",
                    acquired.metadata().name(),
                    Durations.format(Duration.ofSeconds(ahead / 1_000)));
        }
    }

    /**
     * Acquires ownership of {@code stream} and opens a writer. The result completes on the stream's loop, and fails
     * with Invalid if {@code options} have a negative wait. If the caller cancels the result, the stream is released
     * again.
     */
    public Promise<StreamWriter> open(StreamId stream, WriterOptions options) {
        return open(stream, null, options, WriterClaim.NEW, (offset, condition) -> {
            Loop loop = loops.of(stream.value());
            return new StreamMetadataHandle(store, stream, loop)
                    .change(
                            settings.upkeep().truncateIf(condition, offset, clock.latestMillis()),
                            Deadline.after(clock, settings.recoveryTimeout()),
                            () -> true);
        });
    }

    /**
     * Opens a writer in the given role, which truncates its stream through {@code truncation}.
     *
     * @param name if not null, the writer stores nothing after the stream has lost this name
     */
    public Promise<StreamWriter> open(
            StreamId stream,
            @Nullable String name,
            WriterOptions options,
            WriterClaim role,
            ConditionalTruncation truncation) {
        Objects.requireNonNull(options.mode(), "the mode of a writer must not be null");
        IsolatedLoop loop = new IsolatedLoop(loops.of(stream.value()));
        Promise<StreamWriter> opened = loop.promise();
        if (options.waitMax().isNegative()) {
            opened.completeExceptionally(new StreamException.Invalid(
                    "the time to wait for another owner must not be negative, but is %s".formatted(options.waitMax())));
            return opened;
        }
        loop.execute(() -> {
            StreamMetadataHandle metadataHandle = new StreamMetadataHandle(store, stream, loop);
            long startNanos = loop.clock().nanos();
            SegmentAcquisition acquisition =
                    new SegmentAcquisition(context, metadataHandle, options, role, name, opened, loop);
            loop.onFailure(bug -> {
                LOG.error("stream={} cannot be acquired because of an internal error", stream, bug);
                opened.completeExceptionally(acquisition.abort(bug));
            });
            WriterMetrics writerMetrics = metrics.of(loops.of(stream.value()));
            acquisitions.add(acquisition);
            if (cutOff) {
                acquisition.giveUp(CUT_OFF);
            }
            Futures.whenDone(acquisition.start(), loop, (acquired, failure) -> {
                acquisitions.remove(acquisition);
                writerMetrics.acquired(loop.clock().nanos() - startNanos, failure);
                if (acquired == null) {
                    opened.completeExceptionally(failure == null ? new IllegalStateException() : failure);
                    return;
                }
                WriterEnvironment env = new WriterEnvironment(
                        context.ownership().namespace(),
                        stream,
                        acquired.metadata().name(),
                        new NameBinding(name),
                        new AtomicReference<>(acquired.metadata().config()),
                        settings,
                        ledgers,
                        metadataHandle,
                        acquired.mutations(),
                        acquired.tail().producers(),
                        new OwnerLease(acquired.mutations(), metadataHandle, loop, settings.ownerLease(), startNanos),
                        loop,
                        clock,
                        entropy,
                        rollBudget,
                        queueBudget,
                        allocator,
                        writerMetrics);
                warnIfTailIsInFuture(acquired);
                BatchingWriter writer = new BatchingWriter(
                        env, acquired.metadata(), acquired.tail().state(), options, truncation);
                loop.onFailure(writer::onBroken);
                writers.put(stream, writer);
                if (name != null) {
                    boundStreams.put(name, stream);
                }
                writer.closed().whenComplete((ignored, closeFailure) -> {
                    if (writers.remove(stream, writer) && name != null) {
                        boundStreams.remove(name, stream);
                    }
                    context.claims().end(acquired.mutations().self());
                });
                if (acquired.first() != null) {
                    writer.startIn(acquired.first());
                }
                if (cutOff) {
                    // setCutOff() may have missed both the acquisition and the writer.
                    writer.giveUp(CUT_OFF);
                }
                if (!opened.complete(writer)) {
                    // The caller has cancelled, and will never close the writer.
                    writer.close();
                }
            });
        });
        return opened;
    }
}
