package io.daybook.namespace.client;

import io.daybook.base.exec.Closing;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.Deadline;
import io.daybook.namespace.ownership.Instances;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the calls in flight and the open writers, readers and cursors of a namespace, and ends them when the namespace
 * is closed.
 *
 * <p>Thread safety: all methods may be called from any thread. The steps of {@link #close} block, so {@link Closing}
 * runs them on a separate thread if the caller is an I/O thread.
 */
final class NamespaceLifecycle {
    private static final Logger LOG = LoggerFactory.getLogger(NamespaceLifecycle.class);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration LOOP_RESPONSE_TIMEOUT = Duration.ofSeconds(3);

    private final Instances instances;
    private final Loops loops;
    private final Loop mainLoop;
    private final Closing closing;
    private final Set<Promise<?>> pendingCalls = ConcurrentHashMap.newKeySet();
    private final Set<StreamWriter> writers = ConcurrentHashMap.newKeySet();
    private final Set<StreamCursor> cursors = ConcurrentHashMap.newKeySet();

    private final Set<StreamCursor> leases = ConcurrentHashMap.newKeySet();

    /** Readers are referenced weakly, because a reader does not report that it has been closed. */
    private final Set<StreamReader> readers =
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    private volatile boolean closed;

    /** @param closeAfter the resources to close after the namespace, in this order */
    NamespaceLifecycle(NamespaceComponents components, List<Runnable> closeAfter) {
        this.instances = components.instances();
        this.loops = components.loops();
        this.mainLoop = components.loop();
        List<Runnable> steps =
                new ArrayList<>(List.of(this::closeHandles, components.clock()::close, this::deregister));
        steps.addAll(closeAfter);
        this.closing = new Closing("a namespace", steps, mainLoop);
    }

    /** Runs a call on the main loop, if its result holds no resources. */
    <T> CompletableFuture<T> call(Supplier<CompletableFuture<? extends T>> operation) {
        return callOn(mainLoop, operation);
    }

    /** Runs a call on {@code loop}, if its result holds no resources. */
    <T> CompletableFuture<T> callOn(Loop loop, Supplier<CompletableFuture<? extends T>> operation) {
        return callOn(loop, result -> operation.get(), unclaimed -> {});
    }

    /** Runs a call on the main loop. See {@link #callOn(Loop, Function, Consumer)}. */
    <T> CompletableFuture<T> call(
            Function<CompletableFuture<T>, CompletableFuture<? extends T>> operation, Consumer<T> discard) {
        return callOn(mainLoop, operation, discard);
    }

    /**
     * Runs a call of the application on {@code loop}. The returned future fails with the unwrapped failure of the
     * operation, or with Closed if the namespace is closed first.
     *
     * @param operation starts the call; it receives the returned future, so that it can react to a cancellation
     * @param discard releases the result if the caller has stopped waiting for it
     */
    <T> CompletableFuture<T> callOn(
            Loop loop, Function<CompletableFuture<T>, CompletableFuture<? extends T>> operation, Consumer<T> discard) {
        if (closed) {
            return CompletableFuture.failedFuture(closedFailure(Outcome.NOT_APPLIED));
        }
        Promise<T> result = new CallResult<>(loop);
        Consumer<T> deliver = value -> {
            if (!result.complete(value)) {
                discard.accept(value);
            }
        };
        loop.keep(result);
        pendingCalls.add(result);
        result.whenComplete((value, failure) -> pendingCalls.remove(result));
        try {
            loop.run(() -> result.begin(
                    () -> loop.<T>adopt(operation.apply(result)).onComplete(deliver, result::completeExceptionally)));
        } catch (RejectedExecutionException loopEnded) {
            return CompletableFuture.failedFuture(closedFailure(Outcome.NOT_APPLIED));
        }
        return result;
    }

    /** Tracks a new writer and returns it. Aborts the writer if the namespace was closed meanwhile. */
    StreamWriter trackWriter(StreamWriter writer) {
        instances.opened(writer);
        writers.add(writer);
        writer.closed().whenComplete((done, failure) -> writers.remove(writer));
        if (closed) {
            writer.abort();
        }
        return writer;
    }

    /** Tracks a new reader and returns it. Closes the reader if the namespace was closed meanwhile. */
    StreamReader trackReader(StreamReader reader) {
        readers.add(reader);
        if (closed) {
            reader.close();
        }
        return reader;
    }

    /** Tracks a new cursor and returns it. Closes the cursor if the namespace was closed meanwhile. */
    StreamCursor trackCursor(StreamCursor cursor) {
        return track(cursor, cursors);
    }

    /** Tracks the lease of a leader. Releases it if the namespace was closed meanwhile. */
    void trackLease(StreamCursor lease) {
        track(lease, leases);
    }

    private StreamCursor track(StreamCursor cursor, Set<StreamCursor> open) {
        open.add(cursor);
        cursor.closed().whenComplete((done, failure) -> open.remove(cursor));
        if (closed) {
            cursor.close();
        }
        return cursor;
    }

    /** Rejects new calls, closes all handles, fails the calls in flight, and deregisters this process. Idempotent. */
    void close() {
        closed = true;
        closing.close();
    }

    static StreamException closedFailure(Outcome outcome) {
        return new StreamException.Closed(outcome, "the namespace was closed; open another");
    }

    private void closeHandles() {
        List.copyOf(readers).forEach(reader -> unlessLoopEnded(reader::close));
        List<CompletableFuture<Void>> releases = new ArrayList<>();
        writers.forEach(writer -> unlessLoopEnded(() -> {
            writer.close();
            releases.add(writer.closed());
        }));
        // A standby would fence the last appends of a leader that released its lease first.
        CompletableFuture<?> writersClosed = CompletableFuture.allOf(releases.toArray(new CompletableFuture<?>[0]))
                .handle((done, reportedByWriter) -> true);
        leases.forEach(lease -> releases.add(writersClosed.thenCompose(done -> lease.release())));
        cursors.forEach(cursor -> releases.add(cursor.release()));
        CompletableFuture<Void> released = CompletableFuture.allOf(releases.toArray(new CompletableFuture<?>[0]));
        Deadline deadline = Deadline.after(mainLoop.clock(), CLOSE_TIMEOUT);
        while (!await(released, LOOP_RESPONSE_TIMEOUT)) {
            if (deadline.expired(mainLoop.clock())
                    || !loops.all().stream().allMatch(NamespaceLifecycle::isResponsive)) {
                LOG.warn("a namespace was closed before its writers and cursors were released; "
                        + "the streams will be recovered, and the leases of the cursors will expire");
                writers.forEach(writer -> unlessLoopEnded(writer::abort));
                return;
            }
        }
    }

    private void deregister() {
        pendingCalls.forEach(call -> call.completeExceptionally(closedFailure(Outcome.UNKNOWN)));
        if (isResponsive(mainLoop)) {
            unlessLoopEnded(() -> await(instances.close(), CLOSE_TIMEOUT));
        }
    }

    /** Returns false if the loop has ended or is blocked in a callback, in which case waiting for it is futile. */
    private static boolean isResponsive(Loop loop) {
        try {
            return await(CompletableFuture.runAsync(() -> {}, loop), LOOP_RESPONSE_TIMEOUT);
        } catch (RejectedExecutionException loopEnded) {
            return false;
        }
    }

    private static void unlessLoopEnded(Runnable step) {
        try {
            step.run();
        } catch (RejectedExecutionException loopEnded) {
            LOG.debug("a loop ended before its namespace was closed", loopEnded);
        }
    }

    /** Blocks until {@code future} succeeds or fails. Returns false if {@code timeout} elapses first. */
    private static boolean await(CompletableFuture<?> future, Duration timeout) {
        CompletableFuture<Boolean> inTime = new CompletableFuture<>();
        future.whenComplete((done, failure) -> inTime.complete(true));
        return inTime.completeOnTimeout(false, timeout.toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }

    /** The future of one call. If the loop ends first, the call fails with Closed, as it does after a close. */
    private static final class CallResult<T> extends Promise<T> {
        CallResult(Loop loop) {
            super(loop);
        }

        @Override
        protected Throwable onLoopEnded(RejectedExecutionException rejection) {
            StreamException closed = closedFailure(Outcome.UNKNOWN);
            closed.addSuppressed(rejection);
            return closed;
        }
    }
}
