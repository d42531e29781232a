package io.daybook.namespace;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.LoopFuture;
import io.daybook.stream.AppendAttempt;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.ImmutableRecords;
import io.daybook.stream.LeaderSession;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.OrderedMode;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterClaim;
import io.daybook.stream.WriterCommand;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.memory.WriterAccount;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A writer that continues after an outage. It passes requests to a direct or proxy writer, the <em>delegate</em>. If
 * the delegate fails a request with Unavailable, this class opens a new delegate, finds out which of the failed appends
 * were stored, and sends the others once more, in their original order. It does the same if the janitor has recovered the
 * stream. If another writer has come between, the stream is not reopened, and all requests fail with OwnershipLost.
 *
 * <p>This class also charges the appends to the client's memory budget, because it holds them across delegates.
 *
 * <pre>
 * ACTIVE     requests go straight to the delegate             → RECOVERING when one fails with Unavailable
 * RECOVERING collects the results of the requests in flight,  → RESENDING
 *            reopens the stream and resolves unknown outcomes
 * RESENDING  sends the backlog as the delegate has space      → ACTIVE, or RECOVERING after another failure
 * </pre>
 *
 * <p>Thread safety: the mutable fields are guarded by this. The lock is never held during a call of the delegate, which
 * can block in ordered mode, or while a future is completed.
 */
final class RecoveringWriter implements StreamWriter {
    private static final int SENDS_MAX = 2;
    private static final long BACKLOG_BYTES_MAX = 64 << 20;

    /** The bytes that a record counts towards the backlog limit, in addition to its content. */
    private static final long RECORD_OVERHEAD_BYTES = 128;

    private enum State {
        ACTIVE,
        RECOVERING,
        RESENDING
    }

    private final LogStream stream;
    private final WriterOptions options;
    private final WriterAccount account;

    /** Null unless this is the writer of an exclusive leader. */
    private final @Nullable LeaderSession session;

    /** Held while a property change is numbered and submitted, so that the numbers have the order of the requests. */
    private final Object propertyOrder = new Object();

    private long propertySequence;

    /** The epoch of the first delegate, which identifies this writer when it reopens the stream. */
    private final long firstEpoch;

    private final CompletableFuture<Void> ended = new LoopFuture<>();

    /** Completed by the thread that calls close, seal or abort, to wake the appends that wait for a recovery. */
    private final CompletableFuture<Void> closeRequested = new CompletableFuture<>();

    /** The result of the first seal, which later ones share. */
    private final AtomicReference<@Nullable CompletableFuture<Void>> sealResult = new AtomicReference<>();

    private volatile StreamWriter delegate;
    private volatile State state = State.ACTIVE;
    /** Whether the delegate has stopped, so that it fails every request. */
    private volatile boolean delegateStopped;

    /** Why the stream can never be reopened, or null. */
    private volatile @Nullable StreamException lost;

    /** Whether {@link #depose} has aborted the delegate, whose requests then fail with Closed. */
    private volatile boolean deposed;

    /** The largest fencing token that the application has used. It guards truncate and seal. */
    private long fence = AppendOptions.NO_FENCE;

    private long nextNumber;

    /** The number of requests that the delegate has not completed, plus one while the backlog is being sent. */
    private int inFlight;

    /** The requests whose results arrived during RECOVERING, and are withheld until the stream has been reopened. */
    private final List<Request<?>> withheld = new ArrayList<>();

    /** The requests to send to the next delegate, oldest first. */
    private final ArrayDeque<Request<?>> backlog = new ArrayDeque<>();

    private long backlogBytes;

    /** Completes when the state is ACTIVE again. */
    private CompletableFuture<Void> resumed = CompletableFuture.completedFuture(null);

    /**
     * The request number of the last append that was stored although another request failed. An earlier append must not
     * be resent, because its records would then follow those of this append.
     */
    private long lastStoredNumber = -1;

    /** The request number of the first close or seal, or -1 after an abort. Later requests do not reopen the stream. */
    private long closeRequestNumber = Long.MAX_VALUE;

    /** The earliest failed append, if the options make the writer stop there. All later appends fail. */
    private @Nullable Stop stop;

    private record Stop(long number, Throwable cause) {}

    RecoveringWriter(LogStream stream, StreamWriter delegate, WriterOptions options, WriterAccount account) {
        this(stream, delegate, options, account, null);
    }

    /**
     * Creates the writer of an exclusive leader. The writer and the lease end together, and they end at the first failed
     * append. A leader that can append no more would otherwise keep its standbys waiting.
     */
    static RecoveringWriter ofLeader(LogStream stream, LeaderSession session, WriterAccount account) {
        RecoveringWriter writer =
                new RecoveringWriter(stream, session.writer(), LeaderSession.WRITER_OPTIONS, account, session);
        session.replaced().thenAccept(writer::depose);
        return writer;
    }

    private RecoveringWriter(
            LogStream stream,
            StreamWriter delegate,
            WriterOptions options,
            WriterAccount account,
            @Nullable LeaderSession session) {
        this.session = session;
        this.account = account;
        this.firstEpoch = delegate.epoch();
        this.stream = stream;
        this.options = options;
        this.delegate = delegate;
        watch(delegate, true);
    }

    @Override
    public CompletableFuture<AppendResult> append(LogRecord record) {
        return append(List.of(Objects.requireNonNull(record, "the record must not be null")), AppendOptions.DEFAULT);
    }

    @Override
    public CompletableFuture<AppendResult> append(List<LogRecord> records, AppendOptions appendOptions) {
        return append(records, appendOptions, false);
    }

    /** @param blocking whether the caller waits for the result, and so can wait for memory as well */
    CompletableFuture<AppendResult> append(List<LogRecord> records, AppendOptions appendOptions, boolean blocking) {
        Objects.requireNonNull(appendOptions, "the append options must not be null");
        Append append = new Append(ImmutableRecords.copyOf(records), appendOptions);
        StreamException rejection = null;
        boolean waited = false;
        if (options.ordered() ? state != State.ACTIVE || !account.hasSpace() : blocking && !account.admits(true)) {
            try {
                waited = OrderedMode.awaitSpace(writable(), closeRequested);
                if (closeRequested.isDone()) {
                    rejection = OrderedMode.closedWhileFull(stream.name());
                }
            } catch (StreamException.Interrupted e) {
                rejection = e;
            }
        }
        if (rejection == null
                && !waited
                && !account.admits(appendOptions.mayWait())
                && !account.usePermit()
                && !ended.isDone()) {
            rejection = new StreamException.Throttled(
                    "an append to stream %s was refused: the queues of this client are full, at a quarter of the heap; wait for writable() before each append"
                            .formatted(stream.name()));
        }
        if (rejection == null) {
            append.charged = WriterAccount.bytesOf(append.records);
            account.add(append.charged);
        }
        return submit(append, rejection);
    }

    @Override
    public CompletableFuture<Void> writable() {
        if (account.hasSpace() || ended.isDone()) {
            account.grantPermit();
            return queueWritable();
        }
        CompletableFuture<Void> space = account.whenSpace();
        if (ended.isDone()) {
            account.wake();
        }
        return space.thenCompose(done -> {
            account.grantPermit();
            return queueWritable();
        });
    }

    private CompletableFuture<Void> queueWritable() {
        if (state == State.ACTIVE) {
            return delegate.writable();
        }
        CompletableFuture<Void> active;
        synchronized (this) {
            active = resumed;
        }
        return active.thenCompose(done -> writable());
    }

    @Override
    public CompletableFuture<Void> flush() {
        return call(Kind.FLUSH, StreamWriter::flush);
    }

    @Override
    public CompletableFuture<Long> barrier() {
        return call(Kind.CONTROL, StreamWriter::barrier);
    }

    @Override
    public CompletableFuture<Long> fence(long value) {
        synchronized (this) {
            fence = Math.max(fence, value);
        }
        return call(Kind.CONTROL, writer -> writer.fence(value));
    }

    @Override
    public CompletableFuture<Long> lastSequence(long producer) {
        return call(Kind.CONTROL, writer -> writer.lastSequence(producer));
    }

    @Override
    public CompletableFuture<Optional<AppendResult>> resolve(AppendAttempt attempt) {
        Objects.requireNonNull(attempt, "the attempt must not be null");
        return call(Kind.CONTROL, writer -> writer.resolve(attempt));
    }

    @Override
    public CompletableFuture<Long> execute(WriterCommand command) {
        WriterCommand guarded = command.withGuard(guard());
        return call(
                switch (command.kind()) {
                    case TRUNCATE -> Kind.TRUNCATE;
                    case SET_PROPERTY -> Kind.SET_PROPERTY;
                    default -> Kind.CONTROL;
                },
                writer -> writer.execute(guarded));
    }

    @Override
    public CompletableFuture<Void> setProperty(String key, @Nullable String value) {
        Objects.requireNonNull(key, "the key must not be null");
        synchronized (propertyOrder) {
            WriterCommand.Property property = new WriterCommand.Property(key, value, ++propertySequence);
            return Waiting.unwrapped(
                    execute(WriterCommand.of(property, guard())).thenRun(() -> {}));
        }
    }

    LogStream logStream() {
        return stream;
    }

    /** Returns options with the largest fencing token that the application has used. */
    synchronized AppendOptions guard() {
        return AppendOptions.DEFAULT.withFence(fence);
    }

    @Override
    public CompletableFuture<Void> roll() {
        return call(Kind.CONTROL, StreamWriter::roll);
    }

    @Override
    public CompletableFuture<Void> close() {
        return endWith(call(Kind.CLOSE, StreamWriter::close));
    }

    @Override
    public CompletableFuture<Void> seal() {
        CompletableFuture<Void> result = new LoopFuture<>();
        CompletableFuture<Void> earlier = sealResult.compareAndExchange(null, result);
        if (earlier == null) {
            startSeal().whenComplete((done, failure) -> {
                if (failure == null) {
                    result.complete(null);
                } else {
                    result.completeExceptionally(failure);
                }
            });
        }
        return Waiting.unwrapped((earlier == null ? result : earlier).copy());
    }

    private CompletableFuture<Void> startSeal() {
        AppendOptions guard = guard();
        CompletableFuture<Void> sealed = call(
                Kind.SEAL,
                writer -> guard.fence() == AppendOptions.NO_FENCE
                        ? writer.seal()
                        : writer.execute(WriterCommand.of(WriterCommand.Kind.SEAL, guard))
                                .thenRun(() -> {}));
        // A seal that is refused closes the writer too.
        return endWith(sealed.exceptionallyCompose(
                refused -> call(Kind.CLOSE, StreamWriter::close).handle((closed, alsoFailed) -> {
                    throw new CompletionException(Futures.cause(refused));
                })));
    }

    private CompletableFuture<Void> endWith(CompletableFuture<Void> last) {
        boolean aborted = isAborted();
        closeRequested.complete(null);
        return Waiting.unwrapped(last.whenComplete((done, failure) -> {
                    end(failure);
                    if (session != null && !aborted && lost == null) {
                        session.resign().run();
                    }
                })
                .copy());
    }

    private synchronized boolean isAborted() {
        return closeRequestNumber < 0;
    }

    @Override
    public void abort() {
        closeRequested.complete(null);
        synchronized (this) {
            closeRequestNumber = -1;
        }
        StreamWriter aborted = delegate;
        aborted.abort();
        aborted.closed().whenComplete((done, earlierFailure) -> end(null));
    }

    /** Stops a leader that has lost its lease or its stream. Its successor may not have fenced it yet. */
    private void depose(StreamException reason) {
        // A leader that is closing may see its own resignation.
        if (!closeRequested.isDone() && !ended.isDone()) {
            lost = reason;
            deposed = true;
            end(reason);
            abort();
        }
    }

    @Override
    public CompletableFuture<Void> closed() {
        return Waiting.unwrapped(ended.copy());
    }

    @Override
    public StreamId stream() {
        return stream.id();
    }

    @Override
    public long epoch() {
        return delegate.epoch();
    }

    @Override
    public long assignedTail() {
        return delegate.assignedTail();
    }

    @Override
    public long committedTail() {
        return delegate.committedTail();
    }

    // ---- sending

    private <T> CompletableFuture<T> call(Kind kind, Function<StreamWriter, CompletableFuture<T>> operation) {
        return submit(new Call<>(kind, operation), null);
    }

    /** Sends a request or adds it to the backlog. If {@code rejection} is not null, fails the request instead. */
    private <T> CompletableFuture<T> submit(Request<T> request, @Nullable StreamException rejection) {
        StreamException failure;
        StreamWriter target = null;
        synchronized (this) {
            request.number = nextNumber++;
            if (request.kind == Kind.CLOSE || request.kind == Kind.SEAL) {
                closeRequestNumber = Math.min(closeRequestNumber, request.number);
            }
            if (request instanceof Append append) {
                fence = Math.max(fence, append.options.fence());
            }
            failure = rejection != null ? rejection : stoppedFailure(request);
            if (failure == null && state == State.ACTIVE) {
                inFlight++;
                target = delegate;
            } else if (failure == null && request.kind == Kind.APPEND && backlogBytes >= BACKLOG_BYTES_MAX) {
                failure = new StreamException.Throttled(
                        "an append to stream %s was refused: the writer is reopening the stream, and its queue is full; wait for writable() before each append"
                                .formatted(stream.name()));
            } else if (failure == null) {
                backlog.add(request);
                backlogBytes += request.bytes();
            }
        }
        if (failure != null) {
            request.refused = true;
            fail(request, failure);
        } else if (target != null) {
            send(request, target, false);
        }
        return request.result;
    }

    private <T> void send(Request<T> request, StreamWriter target, boolean fromBacklog) {
        request.sendCount++;
        request.sentToStopped = delegateStopped;
        CompletableFuture<T> sent = request.sendTo(target, fromBacklog);
        request.refused = sent.isCompletedExceptionally();
        sent.whenComplete(
                (value, failure) -> onResult(request, value, failure == null ? null : Futures.cause(failure)));
    }

    private <T> void onResult(Request<T> request, @Nullable T value, @Nullable Throwable failure) {
        request.value = value;
        request.failure = failure;
        boolean withhold;
        synchronized (this) {
            if (state != State.RECOVERING && needsRecovery(request)) {
                resumed = state == State.ACTIVE ? new LoopFuture<>() : resumed;
                state = State.RECOVERING;
            }
            boolean stored = request.kind == Kind.APPEND && failure == null;
            withhold = state == State.RECOVERING && !stored;
            if (withhold) {
                withheld.add(request);
            } else if (state == State.RECOVERING) {
                lastStoredNumber = Math.max(lastStoredNumber, request.number);
            }
        }
        if (!withhold) {
            report(request);
        }
        decrementInFlight();
    }

    private boolean needsRecovery(Request<?> request) {
        return request.failure instanceof StreamException failure
                && isOutage(failure, request.sentToStopped)
                && lost == null
                && request.kind != Kind.CLOSE
                && request.number <= closeRequestNumber
                && (failure.attempt() != null || request.isSafeToResend());
    }

    /** @param repeated whether the delegate only repeats the failure with which it had stopped earlier */
    private static boolean isOutage(@Nullable Throwable failure, boolean repeated) {
        return failure instanceof StreamException.Unavailable unavailable
                ? repeated || !unavailable.isFinal()
                : mayResume(failure);
    }

    private static boolean mayResume(@Nullable Throwable failure) {
        return failure instanceof StreamException.OwnershipLost evicted && evicted.mayResume();
    }

    private void decrementInFlight() {
        List<Request<?>> requests;
        synchronized (this) {
            if (--inFlight > 0 || state != State.RECOVERING) {
                return;
            }
            requests = new ArrayList<>(withheld);
            withheld.clear();
        }
        requests.sort(Comparator.comparingLong(request -> request.number));
        recover(requests);
    }

    /** Completes a request with the result that the delegate gave. */
    private <T> void report(Request<T> request) {
        Throwable failure = request.failure;
        if (failure == null && request.kind == Kind.FLUSH) {
            failure = stoppedFailure(request);
        }
        // A close has nothing left to do if the janitor has closed the segment and released the stream.
        if (failure == null || (request.kind == Kind.CLOSE && lost == null && mayResume(failure))) {
            release(request);
            request.result.complete(request.value);
        } else {
            fail(request, finalForm(failure));
        }
    }

    /** Returns the failure that the application gets when the stream is not reopened for a request. */
    private Throwable finalForm(Throwable failure) {
        boolean abortedByDepose = deposed && failure instanceof StreamException.Closed;
        if (!abortedByDepose && !isOutage(failure, true)) {
            return failure;
        }
        StreamException outage = (StreamException) failure;
        StreamException reason = lost;
        if (reason == null && !mayResume(outage)) {
            return outage;
        }
        // OwnershipLost promises that no later call succeeds, so it needs a known rival.
        StreamException converted = reason != null
                ? reason.withOutcome(outage.outcome())
                : new StreamException.Unavailable(outage.outcome(), String.valueOf(outage.getMessage()), outage);
        AppendAttempt attempt = outage.attempt();
        return attempt == null ? converted : converted.of(attempt);
    }

    private void release(Request<?> request) {
        long charged = request.charged;
        if (charged > 0) {
            request.charged = 0;
            account.release(charged);
        }
    }

    private void fail(Request<?> request, Throwable failure) {
        boolean refusal = request.refused
                && (failure instanceof StreamException.Throttled
                        || failure instanceof StreamException.TooLarge
                        || failure instanceof StreamException.Invalid);
        if (request.kind == Kind.APPEND && (options.ordered() || (options.stopOnRefusal() && refusal))) {
            synchronized (this) {
                if (stop == null || request.number < stop.number()) {
                    stop = new Stop(request.number, failure);
                }
            }
        }
        release(request);
        request.result.completeExceptionally(failure);
        if (session != null && request.kind == Kind.APPEND && !closeRequested.isDone() && !ended.isDone()) {
            close();
        }
    }

    /** Returns the failure for an append, flush, truncation or seal after the append at which this writer has stopped, or null. */
    private synchronized @Nullable StreamException stoppedFailure(Request<?> request) {
        if (stop == null || request.number <= stop.number()) {
            return null;
        }
        return switch (request.kind) {
            case APPEND -> OrderedMode.stopped(stream.name(), stop.cause());
            case FLUSH -> options.ordered() ? OrderedMode.stopped("flush", stream.name(), stop.cause()) : null;
            case SEAL -> OrderedMode.stopped("seal", stream.name(), stop.cause());
            case TRUNCATE -> OrderedMode.stopped("truncate", stream.name(), stop.cause());
            case SET_PROPERTY ->
                OrderedMode.stopped(WriterCommand.Kind.SET_PROPERTY.verb(), stream.name(), stop.cause());
            case CONTROL, CLOSE -> null;
        };
    }

    // ---- recovery

    private void recover(List<Request<?>> requests) {
        List<AppendAttempt> attempts = requests.stream()
                .flatMap(request -> Optional.ofNullable(request.attempt()).stream())
                .sorted(Comparator.comparingLong(AppendAttempt::firstOffset))
                .toList();
        // The claim fails if another writer has acquired the stream during the outage, even if it has closed since.
        stream.openWriter(options, WriterClaim.resume(firstEpoch))
                .thenCompose(next -> {
                    replaceDelegate(next);
                    return findStoredEnd(next, attempts, 0, attempts.size());
                })
                .whenComplete((storedEnd, failure) -> {
                    if (failure == null) {
                        requeue(requests, storedEnd);
                    } else {
                        giveUp(requests, Futures.cause(failure));
                    }
                    synchronized (this) {
                        state = State.RESENDING;
                        inFlight++;
                    }
                    // Only Unavailable takes time to arrive, so repeating any other failure would be a busy loop.
                    watch(delegate, failure == null || Futures.cause(failure) instanceof StreamException.Unavailable);
                    sendBacklog();
                });
    }

    private void replaceDelegate(StreamWriter next) {
        StreamWriter previous = delegate;
        boolean aborted;
        synchronized (this) {
            delegate = next;
            delegateStopped = false;
            aborted = closeRequestNumber < 0;
        }
        // After a failure, a direct writer has already stopped, but a proxy writer stays open. Closing it would end its
        // leadership.
        previous.abort();
        if (aborted) {
            next.abort();
        }
    }

    /**
     * Finds the offset that separates the stored attempts from the others. If an append was stored, all earlier appends
     * of the same owner were stored too. A binary search between the indexes {@code low} and {@code high} therefore
     * finds the offset with a few lookups.
     */
    private static CompletableFuture<Long> findStoredEnd(
            StreamWriter writer, List<AppendAttempt> attempts, int low, int high) {
        if (low == high) {
            return CompletableFuture.completedFuture(
                    low == attempts.size() ? Long.MAX_VALUE : attempts.get(low).firstOffset());
        }
        int middle = (low + high) >>> 1;
        return writer.resolve(attempts.get(middle))
                .thenCompose(stored -> stored.isPresent()
                        ? findStoredEnd(writer, attempts, middle + 1, high)
                        : findStoredEnd(writer, attempts, low, middle));
    }

    /** Completes the appends that were stored, and puts the requests that may be resent in front of the backlog. */
    private void requeue(List<Request<?>> requests, long storedEnd) {
        long overtakenBelow;
        synchronized (this) {
            requests.stream()
                    .filter(request -> request.isStoredBelow(storedEnd))
                    .forEach(request -> lastStoredNumber = Math.max(lastStoredNumber, request.number));
            overtakenBelow = lastStoredNumber;
        }
        ArrayDeque<Request<?>> newestFirst = new ArrayDeque<>();
        for (Request<?> request : requests) {
            boolean overtaken = request.kind == Kind.APPEND && request.number < overtakenBelow;
            boolean resendable = !overtaken && (request.attempt() != null || request.isSafeToResend());
            if (stoppedFailure(request) != null) {
                report(request);
            } else if (request instanceof Append append && append.isStoredBelow(storedEnd)) {
                release(append);
                append.completeAsDuplicate();
            } else if (request.kind == Kind.CLOSE || (resendable && request.sendCount < SENDS_MAX)) {
                newestFirst.push(request);
            } else {
                report(request);
            }
        }
        synchronized (this) {
            for (Request<?> request : newestFirst) {
                backlog.addFirst(request);
                backlogBytes += request.bytes();
            }
        }
    }

    /** Reports the failures. The next request that fails makes another attempt to reopen the stream, if that can help. */
    private void giveUp(List<Request<?>> requests, Throwable reason) {
        if (reason instanceof StreamException permanent && permanent.endsWriter()) {
            lost = permanent;
            end(permanent);
        }
        for (Request<?> request : requests) {
            if (request.kind == Kind.CLOSE) {
                // The stream may have been reopened, and the new delegate must be closed too.
                synchronized (this) {
                    backlog.addFirst(request);
                }
                continue;
            }
            Throwable failure = request.failure;
            // A proxy writer fails many requests with the same exception instance, so attach the reason only once.
            if (failure != null && !failure.equals(reason) && failure.getSuppressed().length == 0) {
                failure.addSuppressed(reason);
            }
            report(request);
        }
    }

    /** Sends the backlog without blocking. Pauses whenever the delegate's queue is full. */
    private void sendBacklog() {
        while (sendNextOfBacklog()) {
            CompletableFuture<Void> space = delegate.writable();
            if (!space.isDone()) {
                space.whenComplete((done, closed) -> sendBacklog());
                return;
            }
        }
    }

    /**
     * Sends the next request of the backlog. Returns false if another recovery is needed. Also returns false, and
     * switches to ACTIVE, if the backlog is empty.
     */
    private boolean sendNextOfBacklog() {
        Request<?> next;
        CompletableFuture<Void> nowActive = null;
        synchronized (this) {
            next = state == State.RESENDING ? backlog.poll() : null;
            if (next != null) {
                backlogBytes -= next.bytes();
                inFlight++;
            } else if (state == State.RESENDING) {
                state = State.ACTIVE;
                nowActive = resumed;
            }
        }
        if (next == null) {
            decrementInFlight();
            if (nowActive != null) {
                nowActive.complete(null);
            }
            return false;
        }
        StreamException stopped = stoppedFailure(next);
        if (stopped == null) {
            send(next, delegate, true);
        } else {
            onResult(next, null, stopped);
        }
        return true;
    }

    /** Completes {@link #closed} when {@code writer} stops permanently, so that reopening the stream would not help. */
    private void watch(StreamWriter writer, boolean reopensWhenIdle) {
        writer.closed().whenComplete((done, thrown) -> {
            Throwable failure = thrown == null ? null : Futures.cause(thrown);
            if (!writer.equals(delegate)) {
                return;
            }
            delegateStopped = true;
            if (state != State.RECOVERING && !isOutage(failure, true)) {
                end(failure);
            } else if ((mayResume(failure) || session != null) && reopensWhenIdle) {
                resumeOrEnd();
            }
        });
    }

    /**
     * Reopens the stream after the delegate has lost it to an unknown process, even if the application is idle. If that
     * process is another writer, the attempt fails {@link #closed}. An exclusive leader does so after any outage.
     */
    private void resumeOrEnd() {
        if (!closeRequested.isDone() && !ended.isDone()) {
            // The stopped delegate fails this request, which starts a recovery. A failed recovery calls this method
            // again.
            submit(new Call<>(Kind.CONTROL, StreamWriter::flush), null);
        }
    }

    private void end(@Nullable Throwable thrown) {
        Throwable failure = thrown == null && session != null ? stopCause() : thrown;
        if (failure == null) {
            ended.complete(null);
        } else {
            ended.completeExceptionally(Futures.cause(failure));
        }
        account.wake();
        if (session != null) {
            session.release().run();
        }
    }

    private synchronized @Nullable Throwable stopCause() {
        return stop == null ? null : stop.cause();
    }

    // ---- requests

    private enum Kind {
        APPEND,
        FLUSH,
        TRUNCATE,
        SET_PROPERTY,
        /** An idempotent operation, such as a barrier or a fence. */
        CONTROL,
        CLOSE,
        SEAL
    }

    /**
     * One call of the application. Only one thread at a time uses the fields; the writer's lock makes them visible to
     * the next thread.
     */
    private abstract static class Request<T> {
        final Kind kind;
        final CompletableFuture<T> result = new LoopFuture<>();

        /** The position of this request in the order of the calls. */
        long number;

        int sendCount;

        /** The bytes that this request holds in the client's memory budget. */
        long charged;

        /** Whether the delegate had stopped before the latest send. */
        boolean sentToStopped;

        /** Whether the request failed before the call that submitted it returned. */
        boolean refused;

        /** The delegate's result for the latest send. */
        @Nullable
        T value;

        @Nullable
        Throwable failure;

        Request(Kind kind) {
            this.kind = kind;
        }

        abstract CompletableFuture<T> sendTo(StreamWriter writer, boolean fromBacklog);

        /** Returns the size that counts towards the backlog limit. */
        abstract long bytes();

        /** Returns whether sending the request again is harmless, without resolving its outcome first. */
        boolean isSafeToResend() {
            // A later change of a property may have overtaken this one, whose refusal would then hide its outcome.
            return (kind != Kind.APPEND && kind != Kind.SET_PROPERTY)
                    || (failure instanceof StreamException known && known.outcome() == Outcome.NOT_APPLIED);
        }

        @Nullable
        AppendAttempt attempt() {
            return kind == Kind.APPEND && failure instanceof StreamException known ? known.attempt() : null;
        }

        boolean isStoredBelow(long storedEnd) {
            AppendAttempt attempt = attempt();
            return attempt != null && attempt.firstOffset() < storedEnd;
        }
    }

    private static final class Append extends Request<AppendResult> {
        private final List<LogRecord> records;
        private final AppendOptions options;

        Append(List<LogRecord> records, AppendOptions options) {
            super(Kind.APPEND);
            this.records = records;
            this.options = options;
        }

        @Override
        CompletableFuture<AppendResult> sendTo(StreamWriter writer, boolean fromBacklog) {
            return writer.append(records, fromBacklog ? options.withMayWait(true) : options);
        }

        @Override
        long bytes() {
            return records.stream()
                    .mapToLong(record -> record.contentBytes() + RECORD_OVERHEAD_BYTES)
                    .sum();
        }

        void completeAsDuplicate() {
            long first = Objects.requireNonNull(attempt()).firstOffset();
            result.complete(new AppendResult(first, first + records.size() - 1, 0, true));
        }
    }

    private static final class Call<T> extends Request<T> {
        private final Function<StreamWriter, CompletableFuture<T>> operation;

        Call(Kind kind, Function<StreamWriter, CompletableFuture<T>> operation) {
            super(kind);
            this.operation = operation;
        }

        @Override
        CompletableFuture<T> sendTo(StreamWriter writer, boolean fromBacklog) {
            return operation.apply(writer);
        }

        @Override
        long bytes() {
            return 0;
        }
    }
}
