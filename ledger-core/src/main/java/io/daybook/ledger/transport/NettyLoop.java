package io.daybook.ledger.transport;

import io.daybook.base.error.Check;
import io.daybook.base.exec.FailureHandler;
import io.daybook.base.exec.TaskLoop;
import io.daybook.base.time.Clock;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * A {@code Loop} on a Netty event loop. The same thread serves connections, so a request can be handled without a
 * thread handoff. Tasks must not block.
 *
 * <p>A <i>pass</i> is one round over the ready connections, or over the tasks that were queued when the round began.
 * This class has its own task queue, because Netty would keep running newly arriving tasks without flushing any output.
 *
 * <p>An exception that escapes from a task stops the loop: the failure handler is called, later tasks are dropped,
 * pending promises fail, and the loop's connections are closed.
 */
final class NettyLoop extends TaskLoop {
    private final FailureHandler failureHandler;
    private final SingleThreadIoEventLoop events;

    private final Runnable drain = this::drain;
    private final BooleanSupplier stopping = () -> events().isShuttingDown();
    private final Runnable afterIteration = this::afterIteration;
    private volatile boolean failed;
    // Confined to the loop.
    private boolean afterPassScheduled;

    NettyLoop(String name, Clock clock, FailureHandler failureHandler, SingleThreadIoEventLoop events) {
        super(name, clock);
        this.failureHandler = failureHandler;
        this.events = events;
    }

    SingleThreadIoEventLoop events() {
        return events;
    }

    @Override
    public boolean inLoop() {
        return events.inEventLoop();
    }

    @Override
    public void execute(Runnable task) {
        if (failed || events.isShutdown()) {
            throw new RejectedExecutionException(name() + (failed ? " has failed and is closed" : " is closed"));
        }
        if (submitted.put(task)) {
            events.execute(drain);
        }
    }

    /**
     * Runs the tasks that are queued now. Tasks that arrive meanwhile run in the next pass, after I/O has been polled.
     */
    private void drain() {
        runPassInSlices(events, stopping);
    }

    @Override
    public Timer schedule(long delayNanos, Runnable task) {
        Check.argument(delayNanos >= 0, "the delay must be 0 ns or more, not %d", delayNanos);
        ScheduledFuture<?> future = events.schedule(() -> perform(task), delayNanos, TimeUnit.NANOSECONDS);
        return () -> future.cancel(false);
    }

    @Override
    public void afterPass(Runnable task) {
        super.afterPass(task);
        if (!afterPassScheduled) {
            afterPassScheduled = true;
            events.executeAfterEventLoopIteration(afterIteration);
        }
    }

    private void afterIteration() {
        afterPassScheduled = false;
        runAfterPass();
    }

    @Override
    public boolean mayBlock() {
        return false;
    }

    @Override
    protected void perform(Runnable task) {
        if (failed) {
            return;
        }
        try {
            task.run();
        } catch (Throwable failure) {
            // This is the loop's top-level exception handler. After a bug, no further task may run.
            fail(failure);
        }
    }

    /** Stops the loop because of a bug. Must be called on the loop. */
    // No caller waits for the shutdown.
    @SuppressWarnings("FutureReturnValueIgnored")
    void fail(Throwable failure) {
        if (!failed) {
            failed = true;
            try {
                failureHandler.onFailure(name(), failure);
            } finally {
                promises.end(new RejectedExecutionException(name() + " ended because of a failure", failure));
                events.shutdownGracefully(0, 0, TimeUnit.SECONDS);
            }
        }
    }

    /** Fails the pending promises. Called on the event loop's thread when it terminates. */
    void onTerminated() {
        promises.end(new RejectedExecutionException(name() + " is closed"));
    }
}
