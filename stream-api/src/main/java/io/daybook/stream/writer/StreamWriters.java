package io.daybook.stream.writer;

import io.daybook.base.config.Durations;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.IsolatedLoop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.MetersByLoop;
import io.daybook.base.seam.Entropy;
import io.daybook.base.time.CheckedClock;
import io.daybook.base.time.Clock;
import io.daybook.ledger.LedgerClient;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.metadata.Ownership;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.metadata.StreamMetadataStore;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens writers of streams. Safe from any thread. */
public final class StreamWriters {
    private static final Logger LOG = LoggerFactory.getLogger(StreamWriters.class);
    private static final Duration CLOCK_AHEAD_MAX = Duration.ofMinutes(5);

    private final StreamMetadataStore store;
    private final LedgerClient ledgers;
    private final Ownership ownership;
    private final WriterConfig settings;
    private final Loops loops;
    private final Entropy entropy;
    private final CheckedClock clock;
    private final ByteBufAllocator allocator;
    private final RollBudget rollBudget;
    private final QueueBudget queueBudget = QueueBudget.ofHeap();
    private final MetersByLoop<WriterMetrics> metrics;
    private final Claims claims;
    private final ConcurrentHashMap<StreamId, StreamWriter> writers = new ConcurrentHashMap<>(); // open here

    /** Writers on {@code loops}, which must be those of {@code ledgers}. {@code clock} should be a {@link CheckedClock}. */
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
        this.ownership = ownership;
        this.settings = settings;
        this.loops = loops;
        this.entropy = entropy;
        this.clock = CheckedClock.of(clock);
        this.allocator = allocator;
        this.rollBudget = new RollBudget(clock);
        this.metrics = new MetersByLoop<>(() -> new WriterMetrics(ledgers.metrics()));
        this.claims = new Claims(ownership);
    }

    /** Offset after the last record of {@code stream} that a writer opened here knows to be committed, 0 if there is no such writer. */
    public long committedTail(StreamId stream) {
        StreamWriter writer = writers.get(stream);
        return writer == null ? 0 : writer.committedTail();
    }

    /** Times along a stream never decrease, so one clock that was ahead holds them all up. */
    private void warnOfClock(SegmentAcquisition.Acquired acquired) {
        long ahead = acquired.tail().state().timestamp() - clock.millis();
        if (ahead > CLOCK_AHEAD_MAX.toMillis()) {
            LOG.warn(
                    "the last record of stream {} is from {} in the future; until then new records get the same time",
                    acquired.record().name(),
                    Durations.format(Duration.ofSeconds(ahead / 1_000)));
        }
    }

    /**
     * Becomes the owner of {@code stream}; completes on the stream's loop. Fails with Invalid if {@code options} ask for a negative wait. Who gives up waiting
     * for the writer does not stay the owner.
     */
    public Promise<StreamWriter> open(StreamId stream, WriterOptions options) {
        Objects.requireNonNull(options.mode(), "writer options need a mode");
        IsolatedLoop loop = new IsolatedLoop(loops.of(stream.value()));
        Promise<StreamWriter> opened = loop.promise();
        if (options.waitMax().isNegative()) {
            opened.completeExceptionally(new StreamException.Invalid(
                    "a writer waits 0 s or more until the stream is free, not %s".formatted(options.waitMax())));
            return opened;
        }
        loop.execute(() -> {
            StreamMetadataHandle records = new StreamMetadataHandle(store, stream, loop);
            long asked = loop.clock().nanos();
            SegmentAcquisition acquisition =
                    new SegmentAcquisition(records, ledgers, ownership, settings, options, claims, opened, clock, loop);
            loop.onFailure(bug -> {
                LOG.error("stream={} cannot be acquired because of an internal error", stream, bug);
                opened.completeExceptionally(acquisition.abort(bug));
            });
            WriterMetrics meters = metrics.of(loops.of(stream.value()));
            Futures.whenDone(acquisition.start(), loop, (acquired, failure) -> {
                meters.acquired(loop.clock().nanos() - asked, failure);
                if (acquired == null) {
                    opened.completeExceptionally(failure == null ? new IllegalStateException() : failure);
                    return;
                }
                WriterEnvironment env = new WriterEnvironment(
                        ownership.namespace(),
                        stream,
                        acquired.record().name(),
                        acquired.record().config(),
                        settings,
                        ledgers,
                        records,
                        acquired.mutations(),
                        acquired.tail().producers(),
                        new OwnerLease(acquired.mutations(), records, loop, settings.ownerLease(), asked),
                        loop,
                        clock,
                        entropy,
                        rollBudget,
                        queueBudget,
                        allocator,
                        meters);
                warnOfClock(acquired);
                BatchingWriter writer = new BatchingWriter(
                        env, acquired.record(), acquired.tail().state(), options);
                loop.onFailure(writer::onBroken);
                writers.put(stream, writer);
                writer.closed().whenComplete((done, lost) -> {
                    writers.remove(stream, writer);
                    claims.end(acquired.mutations().self());
                });
                if (!opened.complete(writer)) {
                    writer.close(); // nobody would ever do it
                }
            });
        });
        return opened;
    }
}
