package io.daybook.stream.writer;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.stream.AppendAttempt;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.ImmutableRecords;
import io.daybook.stream.LogRecord;
import io.daybook.stream.OrderedMode;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.TxidMode;
import io.daybook.stream.WriterCommand;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.metadata.Leadership;
import io.daybook.stream.metadata.NameWithdrawal;
import io.daybook.stream.metadata.OwnedMetadata;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.record.ControlRecord;
import io.daybook.stream.record.EncodedRecords;
import io.daybook.stream.record.RecordParts;
import io.daybook.stream.record.TailState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The {@link StreamWriter} of the direct client. It assigns offsets to requests in arrival order, combines the requests
 * into batches, and sends the batches to the {@link SegmentChain}.
 *
 * <p>While few batches are in flight, records are sent immediately. Otherwise the open batch grows until it reaches the
 * target size or an earlier batch is acknowledged. A single append therefore never waits, and concurrent appends share
 * ledger entries.
 *
 * <p>An assigned offset is never reassigned by the same writer. Requests complete in order, including those that fail a
 * condition.
 *
 * <p>Thread safety: the public methods may be called from any thread, and pass requests to the stream's loop through
 * the {@link RequestQueue}. All other state is confined to that loop, which also runs the ledger writers.
 */
final class BatchingWriter implements StreamWriter {
    private static final Duration METADATA_READ_TIMEOUT = Duration.ofSeconds(30);

    private final WriterEnvironment env;
    private final Loop loop;
    private final RequestQueue queue;
    private final BatchQueue batches;
    private final SegmentChain chain;
    private final RecordLimits limits;
    private final LeaderGuard leaders;
    private final FencedUpdates fencedUpdates;
    private final boolean applicationTxids;
    private final boolean stopOnRefusal;
    private final boolean ordered;
    // The offset at which this writer started to append.
    private final long firstOffset;
    private final int inflightMin;
    // Completes when the writer has stopped. Callers get only copies, because they could complete or cancel it.
    private final Promise<Void> ended;
    // The result of close(), of which each caller gets a copy.
    private final Promise<Void> closed;

    private long assignedTxid;
    // Whether partial batches are sent without waiting, until the batch queue is empty.
    private boolean flushing;
    // Whether the open batch has waited for the configured linger time.
    private boolean lingerExpired;
    private Loop.@Nullable Timer lingerTimer;
    private boolean closing;
    // Whether the close in progress also seals the stream.
    private boolean sealing;
    private boolean aborted;

    // Whether the chain has been told to close.
    private boolean chainClosing;

    // Whether a command has sealed the stream ahead of the requests that wait for space.
    private boolean sealedByCommand;

    // Whether batches must wait until the leader has been removed from the metadata; see endLeadership().
    private boolean endingLeadership;
    // Creates the failure for new requests once the writer is closing or has stopped; null until then.
    private @Nullable Function<Outcome, StreamException> refusal;

    /** In ordered mode, the failure of the first append whose conditions did not hold. */
    private volatile @Nullable StreamException firstRejection;

    // The offset for the next record. Written only by the loop.
    private final AtomicLong assignedOffset;
    // Completed by the thread that first calls close, seal or abort, with a factory for the failures of new requests.
    private final CompletableFuture<Function<Outcome, StreamException>> closeRequested = new CompletableFuture<>();
    // With stopOnRefusal, the first failure of an append that was refused before it was queued.
    private volatile @Nullable StreamException stoppedBy;
    // The future that closed() returned last.
    private volatile @Nullable CompletableFuture<Void> lastClosedFuture;

    BatchingWriter(
            WriterEnvironment env,
            StreamMetadata metadata,
            TailState tail,
            WriterOptions options,
            ConditionalTruncation truncation) {
        this.env = env;
        this.ordered = options.ordered();
        this.stopOnRefusal = options.stopOnRefusal() || ordered;
        this.loop = env.loop();
        this.queue = new RequestQueue(loop, env.settings().queueSizeMax().bytes(), env.queueBudget(), this::drain);
        this.batches = new BatchQueue(env, tail.fence());
        this.chain = new SegmentChain(
                env, metadata, tail, () -> !batches.isEmpty(), this::sendWaiting, this::onOutage, this::onEnd);
        this.limits = new RecordLimits(env);
        this.leaders = new LeaderGuard(metadata);
        this.fencedUpdates = new FencedUpdates(env, truncation, Leadership.current(metadata));
        this.applicationTxids = env.config().txidMode() == TxidMode.APPLICATION;
        this.inflightMin = env.settings().inflightBatchesMin();
        this.ended = loop.promise();
        this.closed = loop.promise();
        this.assignedTxid = tail.txid();
        this.firstOffset = tail.nextOffset();
        this.assignedOffset = new AtomicLong(tail.nextOffset());
        // The promise also fails when the loop shuts down, and the chain must then stop too.
        ended.whenComplete(
                (done, loopEnded) -> chain.end(env::closedFailure, env.closedFailure(Outcome.UNKNOWN), false));
    }

    /** Starts writing to a segment that the acquisition has opened. Must be called on the loop, before any append. */
    void startIn(SegmentLedgers.Successor first) {
        chain.startIn(first);
    }

    // ---- methods for any thread

    @Override
    public CompletableFuture<AppendResult> append(LogRecord record) {
        Objects.requireNonNull(record, "the record must not be null");
        int size;
        try {
            size = limits.size(record);
        } catch (StreamException refused) {
            return CompletableFuture.failedFuture(recordRefusal(refused));
        }
        return offer(new AppendRequest(record, null, AppendOptions.DEFAULT, size));
    }

    @Override
    public CompletableFuture<AppendResult> append(List<LogRecord> records, AppendOptions options) {
        Objects.requireNonNull(options, "the append options must not be null");
        List<LogRecord> all = ImmutableRecords.copyOf(records);
        if (all.isEmpty()) {
            return CompletableFuture.failedFuture(recordRefusal(
                    new StreamException.Invalid("an append to stream %s has no records".formatted(env.name()))));
        }
        int size;
        try {
            size = limits.size(all, options);
        } catch (StreamException refused) {
            return CompletableFuture.failedFuture(recordRefusal(refused));
        }
        return offer(new AppendRequest(null, all, options, size));
    }

    @Override
    public CompletableFuture<Void> writable() {
        return queue.writable();
    }

    @Override
    public CompletableFuture<Void> flush() {
        return outcomeOf(offer(AppendRequest.flush(null, AppendOptions.DEFAULT)));
    }

    @Override
    public CompletableFuture<Long> barrier() {
        return offset(barrierRequest());
    }

    private static AppendRequest barrierRequest() {
        return AppendRequest.flush(new ControlRecord.Noop(), AppendOptions.DEFAULT);
    }

    @Override
    public CompletableFuture<Long> fence(long value) {
        if (value < 0) {
            return CompletableFuture.failedFuture(
                    new StreamException.Invalid("a fence is 0 or more, not %d".formatted(value)));
        }
        return offset(AppendRequest.flush(new ControlRecord.Fence(value), AppendOptions.DEFAULT.withFence(value)));
    }

    @Override
    public CompletableFuture<Long> execute(WriterCommand command) {
        if (command.offset() < 0) {
            return CompletableFuture.failedFuture(new StreamException.Invalid(
                    "cannot truncate stream %s to the negative offset %d".formatted(env.name(), command.offset())));
        }
        AppendOptions guard = command.guard();
        ControlRecord control = guard.fence() == AppendOptions.NO_FENCE
                ? new ControlRecord.Noop()
                : new ControlRecord.Fence(guard.fence());
        AppendRequest request = AppendRequest.flush(command.kind() == WriterCommand.Kind.SEAL ? null : control, guard);
        request.command = command.kind();
        Promise<Long> result = loop.promise();
        // The request completes on the loop, unless it is rejected before it is queued.
        request.whenComplete((done, failure) -> {
            if (failure != null) {
                result.completeExceptionally(failure);
            } else if (command.kind().updatesMetadata()) {
                result.follow(finishUpdate(command, done.firstOffset()));
            } else if (command.kind() == WriterCommand.Kind.SEAL) {
                result.follow(whenSealed().thenApply(ignored -> done.firstOffset()));
            } else {
                result.complete(done.firstOffset());
            }
        });
        offer(request);
        return result;
    }

    private Promise<Long> finishUpdate(WriterCommand command, long tail) {
        // A newer leader may have arrived while the barrier was in flight.
        StreamException replaced = checkGuard(command.guard());
        Promise<Long> updated = replaced == null ? fencedUpdates.run(command, tail) : loop.failed(replaced);
        return updated.whenComplete((done, failure) -> loop.execute(() -> {
            fencedUpdates.onFinished();
            pump();
        }));
    }

    @Override
    public void onReleaseRequested(Runnable listener) {
        chain.onReleaseRequested(listener);
    }

    @Override
    public void onNameLost(Runnable listener) {
        // The listener runs in a separate task, so that it can close this writer.
        post(() -> env.binding().onLost(() -> post(listener)));
    }

    /** Must be called on the loop. */
    OwnedMetadata metadata() {
        return chain.metadata();
    }

    private CompletableFuture<Long> offset(AppendRequest request) {
        Promise<Long> offset = loop.promise();
        Futures.whenDone(
                offer(request), loop, (done, failure) -> complete(offset, done, AppendResult::firstOffset, failure));
        return offset;
    }

    @Override
    public CompletableFuture<Long> lastSequence(long producer) {
        Promise<Long> last = loop.promise();
        afterBarrier(last, () -> last.complete(env.producers().lastStored(producer)));
        return last;
    }

    @Override
    public CompletableFuture<Optional<AppendResult>> resolve(AppendAttempt attempt) {
        Objects.requireNonNull(attempt, "the attempt must not be null");
        Promise<Optional<AppendResult>> resolved = loop.promise();
        if (!attempt.stream().equals(env.stream()) || attempt.epoch() > epoch()) {
            resolved.completeExceptionally(new StreamException.Invalid(
                    "%s was not sent to stream %s before epoch %d".formatted(attempt, env.name(), epoch())));
            return resolved;
        }
        afterBarrier(
                resolved,
                () -> Futures.whenDone(
                        env.metadataStore().read(env.deadline(METADATA_READ_TIMEOUT)), loop, (metadata, failure) -> {
                            try {
                                complete(
                                        resolved,
                                        metadata,
                                        now -> AttemptLookup.find(attempt, now, env, firstOffset),
                                        failure);
                            } catch (StreamException undecidable) {
                                resolved.completeExceptionally(undecidable);
                            }
                        }));
        return resolved;
    }

    /**
     * Runs {@code then} on the loop after a barrier, so that a fenced writer does not report stale state. Fails
     * {@code result} if the barrier fails.
     */
    private void afterBarrier(Promise<?> result, Runnable then) {
        Futures.whenDone(offer(barrierRequest()), loop, (known, failure) -> {
            if (failure == null) {
                loop.run(then);
            } else {
                result.completeExceptionally(failure);
            }
        });
    }

    private static <T, R> void complete(
            Promise<R> promise, @Nullable T value, Function<T, R> result, @Nullable Throwable failure) {
        if (value != null) {
            promise.complete(result.apply(value));
        } else {
            promise.completeExceptionally(failure == null ? new IllegalStateException("no result") : failure);
        }
    }

    @Override
    public CompletableFuture<Void> roll() {
        Promise<Void> rolled = loop.promise();
        boolean posted = post(() -> {
            drain();
            if (refusal != null) {
                rolled.completeExceptionally(refusal.apply(Outcome.NOT_APPLIED));
            } else {
                // Earlier appends belong in the old segment.
                flushing = true;
                pump();
                chain.roll(rolled);
            }
        });
        return posted ? rolled : CompletableFuture.failedFuture(env.closedFailure(Outcome.NOT_APPLIED));
    }

    @Override
    public StreamId stream() {
        return env.stream();
    }

    @Override
    public long epoch() {
        return env.mutations().epoch();
    }

    @Override
    public long assignedTail() {
        return assignedOffset.get();
    }

    @Override
    public long committedTail() {
        return chain.committedOffset();
    }

    @Override
    public CompletableFuture<Void> close() {
        rejectNewRequests(env::closedFailure);
        boolean posted = post(() -> beginClose(false));
        return posted || closed.isDone()
                ? closed.copy()
                : CompletableFuture.failedFuture(env.closedFailure(Outcome.UNKNOWN));
    }

    @Override
    public CompletableFuture<Void> seal() {
        rejectNewRequests(outcome -> stopCause() == null ? env.sealedFailure(outcome) : env.closedFailure(outcome));
        Promise<Void> sealed = loop.promise();
        boolean posted = post(() -> {
            boolean wasOpen = refusal == null;
            beginClose(true);
            if (wasOpen || sealing) {
                sealed.follow(whenSealed());
            } else {
                // The writer was already closed, or has lost the stream.
                Function<Outcome, StreamException> failureFactory = refusal == null ? env::closedFailure : refusal;
                sealed.completeExceptionally(failureFactory.apply(Outcome.NOT_APPLIED));
            }
        });
        return posted ? sealed : CompletableFuture.failedFuture(env.closedFailure(Outcome.NOT_APPLIED));
    }

    /** Completes when a close that was to seal the stream has done so. */
    private Promise<Void> whenSealed() {
        return closed.thenRun(() -> {
            StreamException cause = stopCause();
            if (!sealing && cause != null) {
                throw OrderedMode.stopped("seal", env.name(), cause);
            }
            if (env.binding().wasLost() && chain.knownMetadata().state() != StreamMetadata.LifeState.SEALED) {
                throw env.binding().failure(Outcome.UNKNOWN);
            }
            if (aborted) {
                throw new StreamException.Closed(
                        Outcome.UNKNOWN,
                        "the writer of stream %s was aborted during the seal; describe the stream to see whether it is sealed"
                                .formatted(env.name()));
            }
        });
    }

    /** Returns the failure of the append at which this writer has stopped, or null. */
    private @Nullable StreamException stopCause() {
        StreamException rejection = firstRejection;
        return rejection != null ? rejection : stoppedBy;
    }

    private void beginClose(boolean seal) {
        drain();
        if (refusal == null) {
            startClosing(seal);
            pump();
            if (chain.isStalledByOutage()) {
                chain.giveUp("it was closed while ZooKeeper and its bookies were unreachable", null);
            }
        }
    }

    private void startClosing(boolean seal) {
        refusal = seal ? env::sealedFailure : env::closedFailure;
        closing = true;
        sealing = seal;
    }

    @Override
    public void abort() {
        Function<Outcome, StreamException> failureFactory = outcome -> new StreamException.Closed(
                outcome, "the writer of stream %s was aborted; open another".formatted(env.name()));
        rejectNewRequests(failureFactory);
        post(() -> {
            drain();
            aborted |= !closed.isDone();
            chain.end(failureFactory, null, true);
        });
    }

    /** Fails all requests with Unavailable, and releases the stream without closing its segment. */
    void giveUp(String reason) {
        post(() -> chain.giveUp(reason, null));
    }

    @Override
    public CompletableFuture<Void> closed() {
        CompletableFuture<Void> last = lastClosedFuture;
        // A caller that waits needs its own future, which it may cancel. Callers that only poll share one future, so
        // that unused futures do not accumulate.
        if (last == null || last.isDone() || last.getNumberOfDependents() > 0) {
            last = outcomeOf(ended);
            lastClosedFuture = last;
        }
        return last;
    }

    /** Makes all later requests fail. They fail after the earlier requests complete, or at once if they would block. */
    private void rejectNewRequests(Function<Outcome, StreamException> failureFactory) {
        closeRequested.complete(failureFactory);
    }

    private StreamException recordRefusal(StreamException refused) {
        if (stopOnRefusal && stoppedBy == null) {
            stoppedBy = refused;
        }
        return refused;
    }

    private AppendRequest offer(AppendRequest request) {
        StreamException first = stoppedBy;
        if (first != null && request.count > 0) {
            request.completeExceptionally(OrderedMode.stopped(env.name(), first));
            return request;
        }
        boolean orderedAppend = ordered && request.count > 0;
        boolean full = orderedAppend && !queue.hasSpace();
        boolean admitted;
        try {
            admitted = full ? awaitSpace() : orderedAppend;
        } catch (StreamException.Interrupted interrupted) {
            request.completeExceptionally(recordRefusal(interrupted));
            return request;
        }
        Function<Outcome, StreamException> failureFactory = closeRequested.getNow(null);
        if (failureFactory != null) {
            request.refusal = failureFactory.apply(Outcome.NOT_APPLIED);
            if (full) {
                // Fail immediately, because the earlier appends may be stuck.
                request.completeExceptionally(request.refusal);
                return request;
            }
        }
        try {
            if (!queue.offer(request, admitted)) {
                request.completeExceptionally(recordRefusal(new StreamException.Throttled(
                        "an append to stream %s was refused: the queue is full (%s per writer, a quarter of the heap for all writers); wait for writable() before each append"
                                .formatted(env.name(), env.settings().queueSizeMax()))));
            }
        } catch (RejectedExecutionException loopEnded) {
            // The loop has shut down, so this thread must fail the queued requests.
            for (var left = queue.take(); left != null; left = left.next()) {
                left.item().completeExceptionally(env.closedFailure(Outcome.NOT_APPLIED));
            }
        }
        return request;
    }

    /** Waits for free space or a close, if the calling thread may block. Returns whether there is space. */
    private boolean awaitSpace() {
        return !loop.inLoop() && OrderedMode.awaitSpace(queue.writable(), closeRequested);
    }

    /** Submits {@code task} to the loop. Returns false if the loop has shut down, which also stops this writer. */
    private boolean post(Runnable task) {
        try {
            loop.execute(task);
            return true;
        } catch (RejectedExecutionException loopEnded) {
            return false;
        }
    }

    /** Returns a new future that completes like {@code shared}, without wrapping its failure. */
    private CompletableFuture<Void> outcomeOf(CompletableFuture<?> shared) {
        CompletableFuture<Void> copy = shared.isDone() ? new CompletableFuture<>() : loop.promise();
        shared.whenComplete((value, failure) -> {
            if (failure == null) {
                copy.complete(null);
            } else {
                copy.completeExceptionally(failure);
            }
        });
        return copy;
    }

    // ---- on the loop: from requests to batches

    private void drain() {
        for (var arrived = queue.take(); arrived != null; arrived = arrived.next()) {
            if (!queue.park(arrived.item())) {
                accept(arrived.item(), refusal);
            }
        }
        pump();
    }

    /** Stops this writer after an unexpected exception on its loop. */
    void onBroken(RuntimeException bug) {
        chain.onBroken(bug);
    }

    private void accept(AppendRequest request, @Nullable Function<Outcome, StreamException> failureFactory) {
        try {
            process(request, failureFactory);
        } catch (RuntimeException bug) {
            // The request may already have left the queue without having reached a batch. Stopping the writer does not
            // fail such a request, so fail it here.
            onBroken(bug);
            request.completeExceptionally(endFailure(Outcome.NOT_APPLIED));
        }
    }

    private StreamException endFailure(Outcome outcome) {
        return Objects.requireNonNull(refusal, "the writer has not ended").apply(outcome);
    }

    private void process(AppendRequest request, @Nullable Function<Outcome, StreamException> failureFactory) {
        if (request.refusal == null) {
            request.refusal =
                    failureFactory != null ? failureFactory.apply(Outcome.NOT_APPLIED) : checkInOrder(request);
        }
        if (request.writesRecords()) {
            if (!request.options.proxied().leader()) {
                endLeadership();
            }
            if (request.isSplit() || continuesAppend(request)) {
                assignParts(request);
            } else {
                assign(request);
            }
            if (batches.isTargetSizeReached()) {
                send();
            }
        } else if (request.count > 0 || request.refusal != null) {
            queue.release(request.size);
            if (request.duplicateResult != null) {
                // Acknowledge a duplicate only after a write to the bookies, because the stream may have been deleted
                // since the original append.
                process(barrierRequest(), null);
            } else if (request.refusal instanceof StreamException.SequenceGap
                    || request.refusal instanceof StreamException.UnknownProducer) {
                // A producer takes these failures as a sign of lost records. Confirm the ownership first, because the
                // missing appends may have gone to a newer owner.
                process(barrierRequest(), null);
            }
            completeInOrder(request);
        } else {
            flushing = true;
            request.firstOffset = assignedOffset.get();
            startCommand(request);
            if (request.control == null) {
                completeInOrder(request);
            } else {
                batches.add(request, request.control, request.firstOffset);
                chain.start();
            }
        }
    }

    /** Returns whether a Kafka batch overlaps or follows an append of which only the first records were written. */
    private boolean continuesAppend(AppendRequest request) {
        ProducerSequence number = request.options.producer();
        return number != null
                && request.recordParts() != null
                && (env.producers().assignedFrom(number) > 0 || !env.producers().isBoundary(number));
    }

    private void startCommand(AppendRequest request) {
        if (request.command != null && request.command.updatesMetadata()) {
            fencedUpdates.onAccepted();
        } else if (request.command == WriterCommand.Kind.RESIGN
                && request.options.proxied().leader()) {
            endLeadership();
        } else if (request.command == WriterCommand.Kind.SEAL) {
            sealedByCommand = true;
            startClosing(true);
        }
    }

    /**
     * Removes the stream's leader (see {@link LeaderGuard}) from the metadata, and delays all batches until then.
     * Otherwise the next owner would accept appends from the former leader, which has missed another writer's record.
     */
    private void endLeadership() {
        if (leaders.endLeadership()) {
            endingLeadership = true;
            chain.endLeadership(() -> {
                endingLeadership = false;
                pump();
            });
        }
    }

    /** Checks the conditions of a request. In ordered mode, rejects all appends and flushes after a rejected append. */
    private @Nullable StreamException checkInOrder(AppendRequest request) {
        boolean updates = request.command != null && request.command.updatesMetadata();
        StreamException cause =
                updates || (request.count == 0 && request.control == null && (ordered || request.command != null))
                        ? stopCause()
                        : null;
        if (cause != null) {
            return OrderedMode.stopped(request.command == null ? "flush" : request.command.verb(), env.name(), cause);
        }
        if (!ordered || request.count == 0) {
            return checkConditions(request);
        }
        if (firstRejection != null) {
            return OrderedMode.stopped(env.name(), firstRejection);
        }
        firstRejection = checkConditions(request);
        return firstRejection;
    }

    /**
     * Checks the producer sequence number, fencing token, expected offset and txids of a request against the earlier
     * requests. Returns the failure, or null if the request is acceptable.
     */
    private @Nullable StreamException checkConditions(AppendRequest request) {
        ProducerSequence sent = request.options.producer();
        // Do not deduplicate for a replaced leader: its successor may have used the same sequence numbers.
        if (sent != null && !leaders.mayBeReplaced(request.options.proxied())) {
            ProducerSequence number = env.producers().widen(sent);
            if (number.sequence() != sent.sequence()) {
                request.options = request.options.withProducer(number);
            }
            RecordParts parts = request.recordParts();
            StreamException refused = env.producers()
                    .refusal(
                            number,
                            request.count,
                            parts,
                            () -> chain.knownMetadata().acceptedLosses(),
                            env.name());
            if (refused == null) {
                request.duplicateResult = parts != null
                        ? env.producers().findSplitDuplicate(number, request.count)
                        : env.producers().findDuplicate(number, request.count);
            }
            if (request.duplicateResult != null && request.options.proxied().isCombined()) {
                int appends = request.appendSizes().size();
                AppendResult whole = request.options.proxied().whole()
                        ? env.producers().findWhole(number, appends, request.count)
                        : null;
                refused = whole != null ? null : env.producers().overlap(number, appends, env.name());
                request.duplicateResult = whole != null || refused != null
                        ? whole
                        : env.producers().findDuplicates(number, appends);
            }
            if (refused != null || request.duplicateResult != null) {
                return refused;
            }
        }
        StreamException replaced = checkGuard(request.options);
        if (replaced == null
                && (request.isWritersChange() || request.options.proxied().byName())) {
            replaced = leaders.exclusion(request.options.proxied(), batches.fence());
        }
        if (replaced != null) {
            return replaced;
        }
        if (request.options.fence() == AppendOptions.NO_FENCE
                && request.count > 0
                && !leaders.isExclusive()
                && env.config().fenceRequired()) {
            return new StreamException.Invalid(
                    "stream %s requires a fence on every append; set one with AppendOptions.withFence, or with the parameter 'fence' over HTTP and gRPC"
                            .formatted(env.name()));
        }
        long expected = request.options.expectedOffset();
        long next = assignedOffset.get();
        if (expected != AppendOptions.ANY_OFFSET && expected != next) {
            return new StreamException.ConditionFailed(
                    next,
                    "an append to stream %s expected offset %d but would get %d".formatted(env.name(), expected, next));
        }
        if (applicationTxids) {
            long last = assignedTxid;
            // Encoded records are already ordered among themselves, so only the first is checked.
            EncodedRecords encoded = request.encodedRecords();
            for (int i = 0; i < (encoded == null ? request.count : 1); i++) {
                long txid = encoded == null
                        ? request.record(i).txid()
                        : encoded.body().firstTxid();
                if (txid < last) {
                    return new StreamException.TxidOutOfOrder(
                            "an append to stream %s has txid %d after %d".formatted(env.name(), txid, last));
                }
                last = txid;
            }
        }
        return null;
    }

    /** Returns the failure for a request from a replaced writer or with an old fencing token, and otherwise null. */
    private @Nullable StreamException checkGuard(AppendOptions options) {
        StreamException replaced = leaders.refusal(options.proxied(), batches.fence());
        long fence = options.fence();
        if (replaced != null || fence == AppendOptions.NO_FENCE || fence >= batches.fence()) {
            return replaced;
        }
        return new StreamException.FenceRejected(
                batches.fence(),
                "stream %s has fence %d and rejects the older fence %d; a newer leader has taken over"
                        .formatted(env.name(), batches.fence(), fence));
    }

    /** Completes a request that writes nothing, after all earlier requests have completed. */
    private void completeInOrder(AppendRequest request) {
        if (batches.completeAfterPending(request)) {
            return;
        }
        if (request.refusal != null) {
            request.completeExceptionally(request.refusal);
        } else if (request.duplicateResult != null) {
            request.complete(request.duplicateResult);
        } else {
            long next = assignedOffset.get();
            request.complete(new AppendResult(next, next - 1, 0));
        }
    }

    /** Assigns the next offsets to {@code request} and adds its records to a batch. */
    private void assign(AppendRequest request) {
        long offset = assignedOffset.get();
        ProducerSequence producer = request.options.producer();
        if (producer != null && request.options.proxied().isCombined()) {
            env.producers().assign(producer, offset, request.appendSizes());
        } else if (producer != null) {
            env.producers().assign(producer, offset, request.count);
        }
        if (applicationTxids) {
            EncodedRecords encoded = request.encodedRecords();
            assignedTxid = encoded == null
                    ? request.record(request.count - 1).txid()
                    : encoded.body().lastTxid();
        }
        boolean first = batches.add(request, offset);
        // Other threads may see the new value slightly later.
        assignedOffset.lazySet(offset + request.count);
        if (first) {
            linger();
            chain.start();
        }
    }

    /** Assigns the next offsets to all parts of {@code request} in one step, so that no other append lies between. */
    private void assignParts(AppendRequest request) {
        long offset = assignedOffset.get();
        List<AppendRequest> parts = new SplitAppend(request, env.producers(), env.name()).requests();
        request.encoded(offset);
        for (AppendRequest part : parts) {
            ProducerSequence producer = part.options.producer();
            if (producer != null) {
                int bytes = Objects.requireNonNull(part.encodedRecords()).plainLength();
                env.producers().assign(producer, offset, part.count, part.frameEnd, bytes);
            }
            batches.addUnchanged(part, offset);
            offset += part.count;
        }
        assignedOffset.lazySet(offset);
        chain.start();
    }

    private void linger() {
        if (lingerTimer == null && !env.settings().linger().isZero()) {
            lingerTimer = loop.schedule(env.settings().linger().toNanos(), () -> {
                lingerTimer = null;
                lingerExpired = true;
                pump();
            });
        }
    }

    // ---- on the loop: from batches to segments

    /** Sends the batches that are ready, and accepts the requests that were waiting for the space that this frees. */
    private void pump() {
        boolean admitted;
        do {
            send();
            admitted = false;
            for (AppendRequest request = queue.admitNext(); request != null; request = queue.admitNext()) {
                // The request was submitted before the close, so the close does not reject it.
                accept(request, closing && !sealedByCommand ? null : refusal);
                admitted = true;
            }
        } while (admitted);
        if (closing && batches.isEmpty() && !queue.hasWaiting() && fencedUpdates.isIdle()) {
            if (sealing && !chainClosing && stopCause() != null) {
                // Leave the stream open, so that the application can resume with the append that failed.
                sealing = false;
                refusal = env::closedFailure;
            }
            chainClosing = true;
            chain.close(sealing);
        }
    }

    private void sendWaiting() {
        if (!batches.isEmpty()) {
            pump();
        }
    }

    private void send() {
        while (!batches.isEmpty()) {
            if (!chain.canSend() || endingLeadership || fencedUpdates.delays(batches.fence())) {
                return;
            }
            PendingBatch batch = batches.next(closing || flushing || lingerExpired || chain.inFlight() < inflightMin);
            if (batch == null) {
                return;
            }
            lingerExpired = false;
            try {
                chain.send(batch);
            } catch (RuntimeException bug) {
                onBroken(bug);
                if (!batch.completed()) {
                    // The batch had not reached the segment, so stopping the writer did not fail it. Fail it here.
                    batch.fail(this::endFailure, Outcome.NOT_APPLIED);
                }
            }
            queue.release(batch.requestBytes());
        }
        flushing = false;
        lingerExpired = false;
    }

    // ---- outages

    /** Handles a stall during a metadata outage. The writer stays open if it can, because it could not be reopened. */
    private void onOutage(String reason) {
        drain();
        // An ordered writer must stop at its first failure, so it gives up. The exception is the ordered writer of a
        // system stream (a name that starts with a dot): no application needs its timeouts, so its requests wait.
        if (closing || !fencedUpdates.isIdle() || (ordered && !env.name().startsWith("."))) {
            chain.giveUp(reason, null);
        } else if (!ordered) {
            timeOutRequests(reason);
        }
    }

    /** Fails all requests in order. Records that have an offset stay queued, and are stored if the bookies return. */
    private void timeOutRequests(String reason) {
        // A proxy's clients should retry, but a direct client must not reopen the stream.
        boolean isFinal = !NameWithdrawal.isOwnedByProxy(chain.knownMetadata());
        String message = "a request to stream %s has timed out, since %s".formatted(env.name(), reason);
        // Collect the requests before failing any, because their callbacks can add new requests.
        List<AppendRequest> expired = new ArrayList<>();
        chain.batchesInFlight().forEach(batch -> batch.expireRequests(expired));
        batches.all().forEach(batch -> batch.expireRequests(expired));
        for (AppendRequest request = queue.removeWaiting(); request != null; request = queue.removeWaiting()) {
            request.refusal = new StreamException.Unavailable(Outcome.NOT_APPLIED, message, null, isFinal);
            expired.add(request);
        }
        for (AppendRequest request : expired) {
            StreamException failure = new StreamException.Unavailable(
                    request.refusal == null ? Outcome.UNKNOWN : Outcome.NOT_APPLIED, message, null, isFinal);
            request.completeExceptionally(
                    request.writesRecords()
                            ? failure.of(new AppendAttempt(env.stream(), epoch(), request.firstOffset, request.count))
                            : failure);
        }
    }

    // ---- stopping

    /** Called when the chain has stopped and failed the batches in flight. Fails all unsent requests, in order. */
    private void onEnd(Function<Outcome, StreamException> failureFactory, @Nullable StreamException failure) {
        refusal = failureFactory;
        closing = false;
        if (lingerTimer != null) {
            lingerTimer.cancel();
        }
        for (PendingBatch batch : batches.takeAll()) {
            queue.release(batch.requestBytes());
            batch.fail(failureFactory, Outcome.NOT_APPLIED);
        }
        drain();
        for (AppendRequest request = queue.removeWaiting(); request != null; request = queue.removeWaiting()) {
            // These requests were waiting for space in the queue.
            request.completeExceptionally(failureFactory.apply(Outcome.NOT_APPLIED));
        }
        for (Promise<Void> promise : List.of(ended, closed)) {
            if (failure == null) {
                promise.complete(null);
            } else {
                promise.completeExceptionally(failure);
            }
        }
    }
}
