package io.daybook.stream.writer;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.stream.AppendAttempt;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.OrderedMode;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.TxidMode;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.record.ControlRecord;
import io.daybook.stream.record.EncodedRecords;
import io.daybook.stream.record.TailState;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The writer that applications hold: gives requests their offsets in the order in which they come, fills batches with them, and sends these to the {@link
 * SegmentChain}. While few batches are in flight, whatever is there goes at once; with more, batches grow until one comes back. So a lone append never waits,
 * and many at once share entries.
 *
 * <p><b>Threads.</b> Public methods are safe from any thread; a request reaches the stream's loop with one hand-over, shared by all that arrive
 * meanwhile. All other state belongs to that loop, which is also the loop of the ledgers written to.
 *
 * <p><b>Order.</b> Offsets given to requests are never taken back while this ownership lasts, and a request is answered, be it with a refusal, when all before it
 * are.
 */
final class BatchingWriter implements StreamWriter {
    private static final Duration ANSWER_PATIENCE = Duration.ofSeconds(30);

    private final WriterEnvironment env;
    private final Loop loop;
    private final RequestQueue queue;
    private final BatchQueue batches;
    private final SegmentChain chain;
    private final RecordLimits limits;
    private final boolean ownTxids;
    private final boolean stopOnRefusal;
    private final boolean ordered;
    private final long firstOffset; // of this ownership
    private final int inflightMin;
    private final Promise<Void> ended; // given to nobody: a caller may complete or cancel what is given out
    private final Promise<Void> closed; // given to everybody who closes

    private long assignedTxid;
    private boolean flushing; // until all that is there has gone
    private boolean lingered; // the open batch has waited for others as long as was asked for
    private Loop.@Nullable Timer lingering;
    private boolean closing;
    private boolean sealing; // while closing
    private @Nullable Function<Outcome, StreamException> refusal; // of what is accepted from now on

    /** In ordered mode, the failure of the first append whose conditions did not hold. */
    private @Nullable StreamException firstRejection;

    private final AtomicLong assignedOffset; // written by the loop
    private volatile @Nullable Function<Outcome, StreamException> leaving; // close or abort was called
    private volatile @Nullable StreamException stoppedBy; // the first refusal, with stopOnRefusal
    private volatile @Nullable CompletableFuture<Void> told; // given out last by closed()

    BatchingWriter(WriterEnvironment env, StreamMetadata record, TailState tail, WriterOptions options) {
        this.env = env;
        this.ordered = options.ordered();
        this.stopOnRefusal = options.stopOnRefusal() || ordered;
        this.loop = env.loop();
        this.queue = new RequestQueue(loop, env.settings().queueSizeMax().bytes(), env.queueBudget(), this::drain);
        this.batches = new BatchQueue(env, tail.fence());
        this.chain = new SegmentChain(env, record, tail, this::sendWaiting, this::onEnd);
        this.limits = new RecordLimits(env);
        this.ownTxids = env.config().txidMode() == TxidMode.APPLICATION;
        this.inflightMin = env.settings().inflightBatchesMin();
        this.ended = loop.promise();
        this.closed = loop.promise();
        this.assignedTxid = tail.txid();
        this.firstOffset = tail.nextOffset();
        this.assignedOffset = new AtomicLong(tail.nextOffset());
        ended.whenComplete(
                (done, loopEnded) -> // unless it has
                chain.end(env::closedFailure, env.closedFailure(Outcome.UNKNOWN), false));
    }

    // ---- any thread

    @Override
    public CompletableFuture<AppendResult> append(LogRecord record) {
        Objects.requireNonNull(record, "an append needs a record");
        int size;
        try {
            size = limits.size(record);
        } catch (StreamException refused) {
            return CompletableFuture.failedFuture(noteRefusal(refused));
        }
        return offer(new AppendRequest(record, null, AppendOptions.DEFAULT, size));
    }

    @Override
    public CompletableFuture<AppendResult> append(List<LogRecord> records, AppendOptions options) {
        Objects.requireNonNull(options, "an append needs options; AppendOptions.DEFAULT has no conditions");
        List<LogRecord> all = records instanceof EncodedRecords ? records : List.copyOf(records);
        if (all.isEmpty()) {
            return CompletableFuture.failedFuture(noteRefusal(
                    new StreamException.Invalid("an append to stream %s has no records".formatted(env.name()))));
        }
        int size;
        try {
            size = limits.size(all, options);
        } catch (StreamException refused) {
            return CompletableFuture.failedFuture(noteRefusal(refused));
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

    private CompletableFuture<Long> offset(AppendRequest request) {
        Promise<Long> offset = loop.promise();
        Futures.whenDone(
                offer(request), loop, (done, failure) -> complete(offset, done, AppendResult::firstOffset, failure));
        return offset;
    }

    @Override
    public CompletableFuture<Long> lastSequence(long producer) {
        Promise<Long> last = loop.promise();
        behindAll(last, () -> last.complete(env.producers().lastStored(producer)));
        return last;
    }

    @Override
    public CompletableFuture<Optional<AppendResult>> resolve(AppendAttempt attempt) {
        Objects.requireNonNull(attempt, "which append? The attempt is null");
        Promise<Optional<AppendResult>> resolved = loop.promise();
        if (!attempt.stream().equals(env.stream()) || attempt.epoch() > epoch()) {
            resolved.completeExceptionally(new StreamException.Invalid(
                    "%s was not sent to stream %s before epoch %d".formatted(attempt, env.name(), epoch())));
            return resolved;
        }
        behindAll(
                resolved,
                () -> Futures.whenDone(env.records().read(env.deadline(ANSWER_PATIENCE)), loop, (record, failure) -> {
                    try {
                        complete(resolved, record, now -> AttemptLookup.find(attempt, now, env, firstOffset), failure);
                    } catch (StreamException untold) {
                        resolved.completeExceptionally(untold);
                    }
                }));
        return resolved;
    }

    /** Runs {@code then} on the loop after a barrier, so that a writer that was fenced reports no stale state. */
    private void behindAll(Promise<?> answer, Runnable then) {
        Futures.whenDone(offer(barrierRequest()), loop, (known, failure) -> {
            if (failure == null) {
                loop.run(then);
            } else {
                answer.completeExceptionally(failure);
            }
        });
    }

    private static <T, R> void complete(
            Promise<R> promise, @Nullable T value, Function<T, R> result, @Nullable Throwable failure) {
        if (value != null) {
            promise.complete(result.apply(value));
        } else {
            promise.completeExceptionally(failure == null ? new IllegalStateException("no answer") : failure);
        }
    }

    @Override
    public CompletableFuture<Void> roll() {
        Promise<Void> rolled = loop.promise();
        boolean taken = post(() -> {
            drain();
            if (refusal != null) {
                rolled.completeExceptionally(refusal.apply(Outcome.NOT_APPLIED));
            } else {
                flushing = true; // what was handed in before belongs to the old segment
                pump();
                chain.roll(rolled);
            }
        });
        return taken ? rolled : CompletableFuture.failedFuture(env.closedFailure(Outcome.NOT_APPLIED));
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
        refuseLater(env::closedFailure);
        boolean taken = post(() -> leave(false));
        return taken || closed.isDone()
                ? closed.copy()
                : CompletableFuture.failedFuture(env.closedFailure(Outcome.UNKNOWN));
    }

    @Override
    public CompletableFuture<Void> seal() {
        refuseLater(env::sealedFailure);
        Promise<Void> sealed = loop.promise();
        boolean taken = post(() -> {
            leave(true);
            if (sealing) {
                Futures.whenDone(closed, loop, (done, failure) -> {
                    if (failure == null) {
                        sealed.complete(null);
                    } else {
                        sealed.completeExceptionally(failure);
                    }
                });
            } else { // closed before, or lost
                Function<Outcome, StreamException> why = refusal == null ? env::closedFailure : refusal;
                sealed.completeExceptionally(why.apply(Outcome.NOT_APPLIED));
            }
        });
        return taken ? sealed : CompletableFuture.failedFuture(env.closedFailure(Outcome.NOT_APPLIED));
    }

    private void leave(boolean forGood) {
        drain();
        if (refusal == null) {
            refusal = forGood ? env::sealedFailure : env::closedFailure;
            closing = true;
            sealing = forGood;
            pump();
        }
    }

    @Override
    public void abort() {
        Function<Outcome, StreamException> why = outcome -> new StreamException.Closed(
                outcome, "the writer of stream %s was aborted; open another".formatted(env.name()));
        refuseLater(why);
        post(() -> {
            drain();
            chain.end(why, null, true);
        });
    }

    @Override
    public CompletableFuture<Void> closed() {
        CompletableFuture<Void> last = told;
        // who waits has one of his own, which he may cancel; who only looks gets the same again and again
        if (last == null || last.isDone() || last.getNumberOfDependents() > 0) {
            last = outcomeOf(ended);
            told = last;
        }
        return last;
    }

    /** Requests handed in from now on are refused, in their turn. */
    private void refuseLater(Function<Outcome, StreamException> why) {
        if (leaving == null) {
            leaving = why;
        }
    }

    private StreamException noteRefusal(StreamException refused) {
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
        boolean admitted;
        try {
            admitted = ordered && request.count > 0 && awaitSpace();
        } catch (StreamException.Interrupted interrupted) {
            request.completeExceptionally(noteRefusal(interrupted));
            return request;
        }
        Function<Outcome, StreamException> why = leaving;
        if (why != null) {
            request.refusal = why.apply(Outcome.NOT_APPLIED);
        }
        try {
            if (!queue.offer(request, admitted)) {
                request.completeExceptionally(noteRefusal(new StreamException.Throttled(
                        "an append to stream %s was refused: the queue is full (%s per writer, a quarter of the heap for all writers); wait for writable() before each append"
                                .formatted(env.name(), env.settings().queueSizeMax()))));
            }
        } catch (RejectedExecutionException loopEnded) { // nobody else will look into the queue
            for (var left = queue.take(); left != null; left = left.next()) {
                left.item().completeExceptionally(env.closedFailure(Outcome.NOT_APPLIED));
            }
        }
        return request;
    }

    /** Blocks until the queue has free space, if the calling thread may block. Returns whether there is space. */
    private boolean awaitSpace() {
        return queue.roomy() || (!loop.inLoop() && OrderedMode.awaitSpace(queue.writable()));
    }

    /** Has the loop run {@code task}; false if the loop has ended, and with it this writer. */
    private boolean post(Runnable task) {
        try {
            loop.execute(task);
            return true;
        } catch (RejectedExecutionException loopEnded) {
            return false;
        }
    }

    /** A future of the caller's own that ends as {@code shared} does, with the same failure. */
    private CompletableFuture<Void> outcomeOf(CompletableFuture<?> shared) {
        CompletableFuture<Void> own = shared.isDone() ? new CompletableFuture<>() : loop.promise();
        shared.whenComplete((value, failure) -> {
            if (failure == null) {
                own.complete(null);
            } else {
                own.completeExceptionally(failure);
            }
        });
        return own;
    }

    // ---- the loop: requests to batches

    private void drain() {
        for (var arrived = queue.take(); arrived != null; arrived = arrived.next()) {
            if (!queue.park(arrived.item())) {
                accept(arrived.item(), refusal);
            }
        }
        pump();
    }

    /** Ends this writer after an unexpected exception on its loop. */
    void onBroken(RuntimeException bug) {
        chain.onBroken(bug);
    }

    private void accept(AppendRequest request, @Nullable Function<Outcome, StreamException> why) {
        try {
            place(request, why);
        } catch (RuntimeException bug) {
            // The request may be in neither the queue nor a batch, where ending the writer would find it.
            onBroken(bug);
            request.completeExceptionally(endFailure(Outcome.NOT_APPLIED));
        }
    }

    private StreamException endFailure(Outcome outcome) {
        return Objects.requireNonNull(refusal, "the writer has not ended").apply(outcome);
    }

    private void place(AppendRequest request, @Nullable Function<Outcome, StreamException> why) {
        if (request.refusal == null) {
            request.refusal = why != null ? why.apply(Outcome.NOT_APPLIED) : checkInOrder(request);
        }
        if (request.stores()) {
            assign(request);
            if (batches.isLarge()) {
                send();
            }
        } else if (request.count > 0 || request.refusal != null) {
            queue.release(request.size);
            if (request.known != null) {
                // Only the bookies can tell that the stream has not been deleted since the first attempt.
                place(barrierRequest(), null);
            }
            follow(request);
        } else {
            flushing = true;
            request.firstOffset = assignedOffset.get();
            if (request.note == null) {
                follow(request);
            } else {
                batches.add(request, request.note, request.firstOffset);
                chain.start();
            }
        }
    }

    /** Checks the conditions of a request. In ordered mode, also rejects every append after a rejected one. */
    private @Nullable StreamException checkInOrder(AppendRequest request) {
        if (!ordered || request.count == 0) {
            return violated(request);
        }
        if (firstRejection != null) {
            return OrderedMode.stopped(env.name(), firstRejection);
        }
        firstRejection = violated(request);
        return firstRejection;
    }

    /** Why the request may not follow those before it, or null. */
    private @Nullable StreamException violated(AppendRequest request) {
        ProducerSequence number = request.options.producer();
        if (number != null) {
            StreamException refused = env.producers().refusal(number, env.name());
            request.known = refused == null ? env.producers().known(number) : null;
            if (refused != null || request.known != null) {
                return refused;
            }
        }
        long fence = request.options.fence();
        if (fence == AppendOptions.NO_FENCE && request.count > 0 && env.config().fenceRequired()) {
            return new StreamException.Invalid(
                    "stream %s takes no append without a fence; name it in the options".formatted(env.name()));
        }
        if (fence != AppendOptions.NO_FENCE && fence < batches.fence()) {
            return new StreamException.FenceRejected(
                    batches.fence(),
                    "stream %s has seen fence %d and takes nothing under %d any more"
                            .formatted(env.name(), batches.fence(), fence));
        }
        long expected = request.options.expectedOffset();
        long next = assignedOffset.get();
        if (expected != AppendOptions.ANY_OFFSET && expected != next) {
            return new StreamException.ConditionFailed(
                    next,
                    "an append to stream %s expected offset %d but would get %d".formatted(env.name(), expected, next));
        }
        if (ownTxids) {
            long last = assignedTxid;
            EncodedRecords encoded = request.encodedRecords(); // in order among themselves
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

    /** Answers {@code request}, which adds nothing, once everything before it is known. */
    private void follow(AppendRequest request) {
        if (batches.follow(request)) {
            return;
        }
        if (request.refusal != null) {
            request.completeExceptionally(request.refusal);
        } else if (request.known != null) {
            request.complete(request.known);
        } else {
            long next = assignedOffset.get();
            request.complete(new AppendResult(next, next - 1, 0));
        }
    }

    /** Gives {@code request} the next offsets and a place in a batch. */
    private void assign(AppendRequest request) {
        long offset = assignedOffset.get();
        ProducerSequence producer = request.options.producer();
        if (producer != null) {
            env.producers().assign(producer, offset, request.count);
        }
        if (ownTxids) {
            EncodedRecords encoded = request.encodedRecords();
            assignedTxid = encoded == null
                    ? request.record(request.count - 1).txid()
                    : encoded.body().lastTxid();
        }
        boolean first = batches.add(request, offset);
        assignedOffset.lazySet(offset + request.count); // others may see it a moment later
        if (first) {
            linger();
            chain.start();
        }
    }

    private void linger() {
        if (lingering == null && !env.settings().linger().isZero()) {
            lingering = loop.schedule(env.settings().linger().toNanos(), () -> {
                lingering = null;
                lingered = true;
                pump();
            });
        }
    }

    // ---- the loop: batches to the segments

    /** Sends what may go now, and accepts what has waited for room. */
    private void pump() {
        boolean admitted;
        do {
            send();
            admitted = false;
            for (AppendRequest p = queue.admitted(); p != null; p = queue.admitted()) {
                accept(p, closing ? null : refusal); // it was handed in before the end
                admitted = true;
            }
        } while (admitted);
        if (closing && batches.isEmpty() && !queue.hasWaiting()) {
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
            if (!chain.hasRoom()) {
                return;
            }
            PendingBatch batch = batches.next(closing || flushing || lingered || chain.inFlight() < inflightMin);
            if (batch == null) {
                return;
            }
            lingered = false;
            try {
                chain.send(batch);
            } catch (RuntimeException bug) {
                onBroken(bug);
                if (!batch.answered()) { // it had not reached the segment
                    batch.fail(this::endFailure, Outcome.NOT_APPLIED);
                }
            }
            queue.release(batch.requestBytes());
        }
        flushing = false;
        lingered = false;
    }

    // ---- the end

    /** All that was sent has failed: so does the rest, in order. */
    private void onEnd(Function<Outcome, StreamException> why, @Nullable StreamException failure) {
        refusal = why;
        closing = false;
        if (lingering != null) {
            lingering.cancel();
        }
        for (PendingBatch batch : batches.takeAll()) {
            queue.release(batch.requestBytes());
            batch.fail(why, Outcome.NOT_APPLIED);
        }
        drain();
        for (AppendRequest p = queue.expelled(); p != null; p = queue.expelled()) { // those that wait for room
            p.completeExceptionally(why.apply(Outcome.NOT_APPLIED));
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
