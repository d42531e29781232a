package io.daybook.proxy.client;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.TaskLoop;
import io.daybook.base.exec.ThreadCpuTime;
import io.daybook.base.metrics.Timer;
import io.daybook.base.time.Clock;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An event loop of a proxy client. Its daemon thread serves the sockets and runs all tasks, so that a request
 * changes threads only once. Waiting for a promise on this thread fails immediately, as on the loops of the direct
 * client.
 *
 * <p>Thread safety: all methods may be called from any thread.
 */
final class ProxyClientLoop extends TaskLoop {
    private static final Logger LOG = LoggerFactory.getLogger(ProxyClientLoop.class);
    static final String NAME = "db-proxy-client";
    private static final long STOP_TIMEOUT_SECONDS = 5;

    /**
     * How often the task queue is drained between two polls of the sockets. With Netty's default, tasks can starve the
     * sockets for a second.
     */
    private static final int TASK_ROUNDS = 4;

    private final ThreadCpuTime cpuTime = new ThreadCpuTime();
    private final Runnable drain = this::drain;
    private final BooleanSupplier stopping = () -> events().isShuttingDown();
    private final SingleThreadIoEventLoop events;
    private volatile boolean ended;

    ProxyClientLoop(int index, ThreadFactory threads, Clock clock) {
        super(NAME + "-" + index, clock);
        // An event loop group is not used, because its shutdown starts a non-daemon thread that keeps the JVM alive.
        events = new SingleThreadIoEventLoop(null, threads, NioIoHandler.newFactory()) {
            @Override
            protected boolean runAllTasks(long timeoutNanos) {
                return runScheduledAndExecutorTasks(TASK_ROUNDS);
            }

            @Override
            protected void run() {
                cpuTime.attach();
                try {
                    super.run();
                } finally {
                    onEnd();
                }
            }
        };
    }

    static StreamException closedFailure(Outcome outcome) {
        return new StreamException.Closed(outcome, "the connection to the proxies was closed; open another");
    }

    ThreadCpuTime cpuTime() {
        return cpuTime;
    }

    EventLoopGroup events() {
        return events;
    }

    /** Returns a promise that fails with Closed if the loop ends first. */
    @Override
    public <T> Promise<T> promise() {
        Promise<T> promise = new ClientPromise<>(this, ended ? Outcome.NOT_APPLIED : Outcome.UNKNOWN);
        keep(promise);
        return promise;
    }

    /**
     * Queues {@code task}. If the loop has ended, the task is dropped; all promises of the loop have then failed or are
     * about to fail.
     */
    void post(Runnable task) {
        try {
            execute(task);
        } catch (RejectedExecutionException closed) {
            LOG.debug("a task was submitted after the client had been closed", closed);
        }
    }

    /**
     * Queues {@code task}, which must complete the returned promise. If the task throws an exception, the promise
     * fails.
     */
    <T> Promise<T> submit(Consumer<Promise<T>> task) {
        Promise<T> result = promise();
        post(() -> result.begin(() -> task.accept(result)));
        return result;
    }

    /**
     * Starts {@code operation} on the loop and returns its result, with failures unwrapped.
     *
     * @param discard releases a result that arrives after the caller has cancelled
     */
    <T extends @Nullable Object> Promise<T> call(Supplier<CompletableFuture<T>> operation, Consumer<T> discard) {
        return submit(result -> operation.get().whenComplete((value, failure) -> {
            if (failure != null) {
                result.completeExceptionally(Futures.cause(failure));
            } else if (!result.complete(value)) {
                discard.accept(value);
            }
        }));
    }

    /**
     * Returns a new future with the outcome of {@code shared}. Cancelling the new future does not affect
     * {@code shared}.
     */
    <T> CompletableFuture<T> copyOf(Promise<T> shared) {
        if (shared.isDone()) {
            return Futures.own(shared);
        }
        Promise<T> copy = promise();
        copy.follow(shared);
        return copy;
    }

    @Override
    public void execute(Runnable task) {
        if (ended) {
            throw new RejectedExecutionException(name() + " is closed");
        }
        if (submitted.put(task)) {
            events.execute(drain);
        }
    }

    @Override
    public Timer schedule(long delayNanos, Runnable task) {
        ScheduledFuture<?> future = events.schedule(() -> perform(task), delayNanos, TimeUnit.NANOSECONDS);
        return () -> future.cancel(false);
    }

    @Override
    public void afterPass(Runnable task) {
        super.afterPass(task);
        events.execute(drain);
    }

    @Override
    public boolean inLoop() {
        return events.inEventLoop();
    }

    @Override
    public boolean mayBlock() {
        return false;
    }

    @Override
    protected void perform(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error bug) {
            // Keep the loop running, because unrelated streams share it.
            LOG.error("a task of the proxy client failed", bug);
        }
    }

    private void drain() {
        runPassInSlices(events, stopping);
    }

    private void onEnd() {
        ended = true;
        promises.end(new RejectedExecutionException(name() + " is closed"));
    }

    /** Runs the queued tasks, closes the sockets and waits for the thread to end. Must not be called on the loop. */
    // The returned future is the termination future, which is awaited below.
    @SuppressWarnings("FutureReturnValueIgnored")
    void close() {
        events.shutdownGracefully(0, STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        if (!events.terminationFuture().awaitUninterruptibly(STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            LOG.warn("{} does not stop because a stage blocks it; run slow stages on your own executor", name());
        }
    }

    private static final class ClientPromise<T> extends Promise<T> {
        private final Outcome outcomeIfClosed;

        ClientPromise(Loop loop, Outcome outcomeIfClosed) {
            super(loop);
            this.outcomeIfClosed = outcomeIfClosed;
        }

        @Override
        protected Throwable onLoopEnded(RejectedExecutionException why) {
            return closedFailure(outcomeIfClosed);
        }
    }
}
