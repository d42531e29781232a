package io.daybook.proxy.client;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Promise;
import io.daybook.proxy.client.WaitingAppends.Append;
import io.daybook.proxy.wire.Failures;
import io.daybook.stream.AppendAttempt;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.OrderedMode;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ProxiedRequest;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.TxidMode;
import io.daybook.stream.WriterCommand;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.record.OpenBatch;
import io.daybook.stream.record.RecordFormat;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A writer that appends through a proxy. This class validates appends, limits the size of the queue, and keeps other
 * operations in order with the appends. {@link AppendPipeline} sends the appends.
 *
 * <p>Thread safety: the methods of {@link StreamWriter} may be called from any thread. All other state is confined to
 * the loop.
 */
final class ProxyWriter implements StreamWriter {
    /** The bytes that a record counts towards the queue limit, in addition to its content. */
    private static final long RECORD_OVERHEAD_BYTES = 16;

    private static final Logger LOG = LoggerFactory.getLogger(ProxyWriter.class);

    private final ProxyClientLoop loop;
    private final ProxyClientMetrics metrics;
    private final StreamCalls stream;
    private final StreamConfig config;
    private final SizeLimits limits;
    private final ProxiedRequest identity;
    private final long queueBytesMax;
    private final boolean stopOnRefusal;
    private final boolean ordered;
    private final AppendPipeline pipeline;
    private final Promise<Void> ended;
    private final Promise<Void> sealed;

    /** Completed by the thread that calls close, seal or abort, to wake the appends that wait for space. */
    private final CompletableFuture<Void> closeRequested = new CompletableFuture<>();

    /** The size of the appends that have no result yet. */
    private final AtomicLong queuedBytes = new AtomicLong();

    private final List<Promise<Void>> awaitingSpace = new ArrayList<>();
    private final ArrayDeque<Flush> flushes = new ArrayDeque<>();

    /** Operations that wait because an earlier fence or property change is still in flight. */
    private final ArrayDeque<Runnable> heldBack = new ArrayDeque<>();

    private boolean holdingBack;
    private long acceptedAppends;
    private long finishedAppends;
    private long pendingRecords;

    /** Why further operations are rejected; null while the writer is open. */
    private @Nullable Supplier<StreamException> rejection;

    private boolean sealing;

    /** The conditions of the seal. */
    private AppendOptions sealGuard = AppendOptions.DEFAULT;

    private boolean stopped;

    private boolean resigned;

    /** The commands that have been sent and have no response. */
    private int commands;

    /** Whether the last append has failed in an outage. The writer may then be reopened, so it must stay the leader. */
    private boolean interrupted;

    /** With {@code stopOnRefusal}: the failure of the first append that was rejected before it was queued. */
    private volatile @Nullable StreamException stoppedBy;

    private volatile long committedTail;
    private volatile long assignedTail;

    /** A pending flush, which completes when the first {@code appends} appends of this writer have a result. */
    private record Flush(long appends, CompletableFuture<Void> done) {}

    ProxyWriter(ProxyPool pool, IdleProducers idleProducers, StreamInfo info, WriterOptions options) {
        this(pool, idleProducers, info, options, info.epoch(), info.tail());
    }

    /** @param epoch the epoch in which the writer was opened, or has taken the stream over */
    ProxyWriter(
            ProxyPool pool,
            IdleProducers idleProducers,
            StreamInfo info,
            WriterOptions options,
            long epoch,
            long tail) {
        this.ordered = options.ordered();
        this.stopOnRefusal = options.stopOnRefusal() || ordered;
        this.loop = pool.loop();
        this.metrics = pool.metrics();
        this.stream = new StreamCalls(pool, info.id(), info.name());
        this.config = info.config();
        this.limits = new SizeLimits(loop, stream, config);
        this.identity = ProxiedRequest.of(epoch, options.mode() == WriterOptions.Mode.TAKE_OVER);
        this.queueBytesMax = pool.config().queueSizeMax().bytes();
        this.pipeline = new AppendPipeline(pool, stream, config, idleProducers, options, identity, new Results());
        this.ended = loop.promise();
        this.sealed = loop.promise();
        ended.whenComplete((done, failure) ->
                sealed.completeExceptionally(failure != null ? failure : closedFailure(Outcome.UNKNOWN, "aborted")));
        this.committedTail = tail;
        this.assignedTail = tail;
    }

    @Override
    public CompletableFuture<AppendResult> append(LogRecord record) {
        return append(List.of(Objects.requireNonNull(record, "record must not be null")), AppendOptions.DEFAULT);
    }

    @Override
    public CompletableFuture<AppendResult> append(List<LogRecord> records, AppendOptions options) {
        Objects.requireNonNull(options, "options must not be null");
        List<LogRecord> copy = List.copyOf(records);
        StreamException earlier = stoppedBy;
        if (earlier != null) {
            return CompletableFuture.failedFuture(OrderedMode.stopped(stream.name(), earlier));
        }
        long bytes;
        try {
            checkSupported(options);
            bytes = validate(copy);
            boolean admitted = ordered && (hasSpace() || awaitSpace());
            reserve(bytes, admitted || options.mayWait());
        } catch (StreamException rejected) {
            if (stopOnRefusal) {
                stoppedBy = rejected;
            }
            return CompletableFuture.failedFuture(rejected);
        }

        Append append = new Append(copy, options, bytes, false, loop.promise());
        inOrder(() -> accept(append));
        return append.result();
    }

    private static void checkSupported(AppendOptions options) {
        ProducerSequence producer = options.producer();
        if (producer != null && producer.perRecord()) {
            throw new StreamException.Invalid(
                    "a proxy's client cannot number records; number the appends, or use a direct writer");
        }
    }

    /**
     * Checks what the stream's owner would reject, and returns how many bytes the records count towards the
     * queue limit.
     */
    private long validate(List<LogRecord> records) {
        if (records.isEmpty()) {
            throw new StreamException.Invalid("an append to stream %s has no records".formatted(stream.name()));
        }
        long queued = 0;
        long largest = 0;
        long encoded = RecordFormat.headerBytes(config.eventTimes());
        boolean needsTxids = config.txidMode() == TxidMode.APPLICATION;
        for (LogRecord record : records) {
            long content = record.contentBytes();
            largest = Math.max(largest, content);
            if (needsTxids != (record.txid() != LogRecord.NO_TXID)) {
                throw new StreamException.Invalid(
                        needsTxids
                                ? "stream %s requires a txid on every record".formatted(stream.name())
                                : "stream %s assigns txids itself; append records without one"
                                        .formatted(stream.name()));
            }
            if (!config.eventTimes() && RecordFormat.needsEventTimes(record)) {
                throw RecordFormat.noEventTimes(stream.name());
            }
            queued += content + RECORD_OVERHEAD_BYTES;
            encoded += OpenBatch.sizeMax(record);
        }
        limits.check(largest, encoded);
        return queued;
    }

    /** Waits for free space, if the calling thread may block. Throws if the writer is closed first. */
    private boolean awaitSpace() {
        boolean space = OrderedMode.awaitSpace(writable(), closeRequested);
        if (closeRequested.isDone()) {
            throw OrderedMode.closedWhileFull(stream.name());
        }
        return space;
    }

    private void reserve(long bytes, boolean force) {
        long before = queuedBytes.getAndAdd(bytes);
        if (!force && before > 0 && before + bytes > queueBytesMax && !ended.isDone()) {
            queuedBytes.addAndGet(-bytes);
            throw new StreamException.Throttled(
                    "the queue of the writer of stream %s is full, with %d bytes; await writable() before the next append"
                            .formatted(stream.name(), before));
        }
    }

    /** Runs {@code operation} on the loop, after all operations that were submitted earlier. */
    private void inOrder(Runnable operation) {
        loop.post(() -> {
            if (holdingBack) {
                heldBack.add(operation);
            } else {
                operation.run();
            }
        });
    }

    private void accept(Append append) {
        Supplier<StreamException> rejectedBy = rejection;
        if (rejectedBy != null) {
            queuedBytes.addAndGet(-append.bytes());
            afterPendingAppends().thenRun(() -> append.result().completeExceptionally(rejectedBy.get()));
            return;
        }
        acceptedAppends++;
        pendingRecords += append.records().size();
        assignedTail = committedTail + pendingRecords;
        pipeline.add(append);
    }

    private CompletableFuture<Void> afterPendingAppends() {
        if (finishedAppends == acceptedAppends && flushes.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        Flush flush = new Flush(acceptedAppends, new CompletableFuture<>());
        flushes.add(flush);
        pipeline.flush();
        return flush.done();
    }

    /** Starts {@code operation} when all earlier appends have a result, unless the writer was closed before. */
    private <T> Promise<T> afterAppends(Supplier<CompletableFuture<T>> operation) {
        Promise<T> result = loop.promise();
        inOrder(() -> result.follow(whenFlushed(operation)));
        return result;
    }

    private <T> CompletableFuture<T> whenFlushed(Supplier<CompletableFuture<T>> operation) {
        Supplier<StreamException> rejectedBy = rejection;
        return afterPendingAppends()
                .thenCompose(flushed ->
                        rejectedBy == null ? operation.get() : CompletableFuture.failedFuture(rejectedBy.get()));
    }

    @Override
    public CompletableFuture<Void> flush() {
        Supplier<CompletableFuture<Void>> done = () -> CompletableFuture.completedFuture(null);
        return afterAppends(ordered ? () -> unlessStopped("flush", done) : done);
    }

    /** Starts {@code operation}, unless this writer has stopped at a failed append. */
    private <T> CompletableFuture<T> unlessStopped(String name, Supplier<CompletableFuture<T>> operation) {
        StreamException cause = pipeline.firstFailure() != null ? pipeline.firstFailure() : stoppedBy;
        return cause == null
                ? operation.get()
                : CompletableFuture.failedFuture(OrderedMode.stopped(name, stream.name(), cause));
    }

    @Override
    public CompletableFuture<Long> execute(WriterCommand command) {
        if (command.kind() == WriterCommand.Kind.SEAL) {
            return seal(command.guard()).thenApply(ignored -> committedTail);
        }
        if (command.offset() < 0) {
            return CompletableFuture.failedFuture(new StreamException.Invalid(
                    "cannot truncate stream %s to the negative offset %d".formatted(stream.name(), command.offset())));
        }
        if (command.kind() == WriterCommand.Kind.SET_PROPERTY) {
            return alone(() -> unlessStopped(command.kind().verb(), () -> send(command)));
        }
        return afterAppends(() -> command.kind() == WriterCommand.Kind.TRUNCATE
                ? unlessStopped("truncate", () -> send(command))
                : send(command));
    }

    /** Sends a command in the name of this writer, and stops the writer if it has been replaced. */
    private CompletableFuture<Long> send(WriterCommand command) {
        commands++;
        return stream.execute(command.withGuard(command.guard().withProxied(identity)))
                .whenComplete((tail, failure) -> {
                    commands--;
                    if (failure != null && Futures.cause(failure) instanceof StreamException.OwnershipLost lost) {
                        onBroken(lost);
                    }
                    loop.post(this::onProgress);
                });
    }

    /** Starts {@code operation} after confirming that a leader has not been replaced. */
    private <T> CompletableFuture<T> ifStillLeader(Supplier<CompletableFuture<T>> operation) {
        return identity.leader()
                ? send(barrierWith(AppendOptions.NO_FENCE)).thenCompose(tail -> operation.get())
                : operation.get();
    }

    private static WriterCommand barrierWith(long fence) {
        return WriterCommand.of(WriterCommand.Kind.BARRIER, AppendOptions.DEFAULT.withFence(fence));
    }

    @Override
    public CompletableFuture<Long> barrier() {
        return afterAppends(() -> identity.leader() ? send(barrierWith(AppendOptions.NO_FENCE)) : stream.barrier());
    }

    @Override
    public CompletableFuture<Long> fence(long value) {
        if (value < 0) {
            return CompletableFuture.failedFuture(
                    new StreamException.Invalid("a fence is 0 or more, not %d".formatted(value)));
        }
        return alone(() -> identity.leader() ? send(barrierWith(value)) : stream.fence(value));
    }

    /** Runs a separate gRPC call after the earlier appends, and holds later operations back so that none overtakes it. */
    private CompletableFuture<Long> alone(Supplier<CompletableFuture<Long>> operation) {
        Promise<Long> result = loop.promise();
        inOrder(() -> {
            holdingBack = true;
            CompletableFuture<Long> done = whenFlushed(operation);
            result.follow(done);
            done.whenComplete((tail, failure) -> loop.post(this::runHeldBack));
        });
        return result;
    }

    private void runHeldBack() {
        holdingBack = false;
        while (!holdingBack && !heldBack.isEmpty()) {
            heldBack.remove().run();
        }
    }

    @Override
    public CompletableFuture<Long> lastSequence(long producer) {
        return afterAppends(() -> ifStillLeader(() -> stream.lastSequence(producer)));
    }

    @Override
    public CompletableFuture<Optional<AppendResult>> resolve(AppendAttempt attempt) {
        Objects.requireNonNull(attempt, "attempt must not be null");
        return afterAppends(() -> ifStillLeader(() -> stream.resolve(attempt)));
    }

    @Override
    public CompletableFuture<Void> roll() {
        return CompletableFuture.failedFuture(new StreamException.Unsupported(
                "a proxy rolls segments by itself; configure the segment size or age of the stream instead", null));
    }

    @Override
    public CompletableFuture<Void> writable() {
        if (hasSpace() || ended.isDone()) {
            return CompletableFuture.completedFuture(null);
        }
        return loop.submit(space -> {
            awaitingSpace.add(space);
            onProgress();
        });
    }

    private boolean hasSpace() {
        return queuedBytes.get() <= queueBytesMax / 2;
    }

    @Override
    public CompletableFuture<Void> close() {
        closeRequested.complete(null);
        inOrder(() -> {
            if (rejection == null) {
                rejection = () -> closedFailure(Outcome.NOT_APPLIED, "closed");
                pipeline.flush();
                onProgress();
            }
        });
        return closed();
    }

    @Override
    public CompletableFuture<Void> seal() {
        return seal(AppendOptions.DEFAULT);
    }

    private CompletableFuture<Void> seal(AppendOptions guard) {
        closeRequested.complete(null);
        Promise<Void> result = loop.promise();
        inOrder(() -> {
            if (sealing) {
                result.follow(sealed);
                return;
            }
            if (rejection != null) {
                result.completeExceptionally(rejection.get());
                return;
            }
            sealing = true;
            sealGuard = guard;
            rejection = () -> new StreamException.SealedStream("stream %s is sealed".formatted(stream.name()));
            result.follow(sealed);
            pipeline.flush();
            onProgress();
        });
        return result;
    }

    @Override
    public void abort() {
        closeRequested.complete(null);
        loop.post(() -> {
            stop(closedFailure(Outcome.UNKNOWN, "aborted"), () -> closedFailure(Outcome.NOT_APPLIED, "aborted"));
            ended.complete(null);
        });
    }

    @Override
    public CompletableFuture<Void> closed() {
        return loop.copyOf(ended);
    }

    private void stop(StreamException sentFailure, Supplier<StreamException> rejectedBy) {
        if (!stopped) {
            stopped = true;
            rejection = rejectedBy;
            pipeline.abort(sentFailure, rejectedBy.get());
            onProgress();
        }
    }

    /**
     * Completes the pending flushes, the {@code writable()} futures and a pending close, if they are no longer blocked.
     */
    private void onProgress() {
        assignedTail = committedTail + pendingRecords;
        while (!flushes.isEmpty() && flushes.element().appends() <= finishedAppends) {
            flushes.remove().done().complete(null);
        }
        if (!awaitingSpace.isEmpty() && (hasSpace() || rejection != null)) {
            List<Promise<Void>> waiters = List.copyOf(awaitingSpace);
            awaitingSpace.clear();
            waiters.forEach(waiter -> waiter.complete(null));
        }
        if (rejection != null && !stopped && pipeline.isIdle() && commands == 0) {
            stopped = true;
            pipeline.finish();
            if (sealing) {
                unlessStopped("seal", this::sendSeal).whenComplete((done, failure) -> onSealResult(failure));
            } else {
                endGracefully();
            }
        }
    }

    private CompletableFuture<Void> sendSeal() {

        return send(WriterCommand.of(WriterCommand.Kind.SEAL, sealGuard))
                .thenRun(() -> {})
                // Proxies of earlier releases have no commands.
                .exceptionallyCompose(
                        failure -> !identity.leader() && Futures.cause(failure) instanceof StreamException.Unsupported
                                ? sealWithoutCommand()
                                : CompletableFuture.failedFuture(failure));
    }

    private CompletableFuture<Void> sealWithoutCommand() {
        CompletableFuture<?> fenced = sealGuard.fence() == AppendOptions.NO_FENCE
                ? CompletableFuture.completedFuture(null)
                : stream.fence(sealGuard.fence());
        return fenced.thenCompose(done -> stream.seal()).thenRun(() -> {});
    }

    private void onSealResult(@Nullable Throwable thrown) {
        Throwable failure = thrown == null ? null : Futures.cause(thrown);
        if (failure == null) {
            sealed.complete(null);
            ended.complete(null);
            return;
        }
        rejection = () -> closedFailure(Outcome.NOT_APPLIED, "closed");
        sealed.completeExceptionally(failure);
        if (failure instanceof StreamException.Closed || failure instanceof StreamException.FenceRejected) {
            // Only the seal was refused.
            endGracefully();
        } else {
            ended.completeExceptionally(failure);
        }
    }

    private void endGracefully() {
        if (!identity.leader() || interrupted) {
            ended.complete(null);
            return;
        }
        stream.resign(identity).whenComplete((done, failure) -> {
            resigned = failure == null;
            if (failure != null) {
                // An exclusive leader tries again, and the first append of a new writer replaces any other.
                LOG.debug(
                        "stream={} was not released by its leader: {}",
                        stream.name(),
                        Failures.from(failure).getMessage());
            }
            ended.complete(null);
        });
    }

    /** Resigns with retries, unless closing this writer has done that. May be called from any thread. */
    void ensureResigned() {
        loop.post(() -> {
            if (!resigned) {
                resigned = true;
                stream.execute(WriterCommand.of(WriterCommand.Kind.RESIGN, AppendOptions.DEFAULT.withProxied(identity)))
                        .whenComplete((tail, thrown) -> {
                            if (thrown != null && !Failures.from(thrown).endsWriter()) {
                                LOG.warn(
                                        "stream={} refuses other writers until it has a new leader, because this one cannot resign: {}",
                                        stream.name(),
                                        Failures.from(thrown).getMessage());
                            }
                        });
            }
        });
    }

    private void onBroken(StreamException failure) {
        // A command can find that the writer was replaced while later appends are in flight.
        StreamException sentFailure =
                failure instanceof StreamException.OwnershipLost ? failure.withOutcome(Outcome.UNKNOWN) : failure;
        stop(
                sentFailure,
                () -> failure.endsWriter()
                        ? failure.withOutcome(Outcome.NOT_APPLIED)
                        : closedFailure(
                                Outcome.NOT_APPLIED, "closed after a failure (%s)".formatted(failure.getMessage())));
        ended.completeExceptionally(failure);
    }

    private StreamException closedFailure(Outcome outcome, String how) {
        return new StreamException.Closed(
                outcome, "the writer of stream %s was %s; open another".formatted(stream.name(), how));
    }

    @Override
    public StreamId stream() {
        return stream.id();
    }

    /** Returns the stream's epoch when this writer was opened. The owner is a proxy, and may change. */
    @Override
    public long epoch() {
        return identity.writerEpoch();
    }

    /**
     * Returns the expected offset of the next append. It does not count records that other writers have appended since
     * this writer's last result.
     */
    @Override
    public long assignedTail() {
        return Math.max(assignedTail, committedTail);
    }

    @Override
    public long committedTail() {
        return committedTail;
    }

    private final class Results implements AppendPipeline.Listener {
        @Override
        public void onStored(Append append, AppendResult result) {
            committedTail = Math.max(committedTail, result.lastOffset() + 1);
            interrupted = false;
            onFinished(append);
            append.result().complete(result);
        }

        @Override
        public void onFailed(Append append, StreamException failure) {
            metrics.appendFailures.count(failure);
            interrupted |= failure instanceof StreamException.Unavailable unavailable && !unavailable.isFinal();
            onFinished(append);
            assignedTail = committedTail + pendingRecords;
            append.result().completeExceptionally(failure);
        }

        private void onFinished(Append append) {
            queuedBytes.addAndGet(-append.bytes());
            pendingRecords -= append.records().size();
            finishedAppends++;
        }

        @Override
        public void onProgress() {
            ProxyWriter.this.onProgress();
        }

        @Override
        public void onBroken(StreamException failure) {
            ProxyWriter.this.onBroken(failure);
        }
    }
}
