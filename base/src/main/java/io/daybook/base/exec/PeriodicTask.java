package io.daybook.base.exec;

import io.daybook.base.error.BrokenInvariantException;
import io.daybook.base.error.Check;
import io.daybook.base.error.DaybookException;
import io.daybook.base.time.Deadline;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs an asynchronous action repeatedly on a loop, and earlier when it is triggered. Runs never overlap. The interval
 * is measured from the end of one run to the start of the next, so a slow run causes no backlog.
 *
 * <pre>
 * NEW     -> WAITING  start()
 * NEW     -> QUEUED   trigger()
 * WAITING -> QUEUED   trigger(), or the timer fires
 * QUEUED  -> RUNNING  the loop starts the run
 * RUNNING -> WAITING  the run ends
 * RUNNING -> QUEUED   the run ends, and trigger() was called during it
 * any     -> STOPPED  close(); a run in flight ends first
 * </pre>
 *
 * <p>A failed run does not stop the task. The first failure of a series is logged as a warning, the others at debug
 * level. An {@link Error}, a {@link BrokenInvariantException} or an invalid interval is a bug: it stops the task and is
 * rethrown on the loop.
 *
 * <p>Thread safety: all methods may be called from any thread. The action and the interval supplier run on the loop,
 * never inside a call of these methods.
 */
public final class PeriodicTask implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PeriodicTask.class);

    private enum State {
        NEW,
        WAITING,
        QUEUED,
        RUNNING,
        STOPPED
    }

    private final Loop loop;
    private final String name;
    private final Supplier<Duration> interval;
    private final Supplier<? extends CompletionStage<?>> action;
    private final Promise<Void> stopped;

    private volatile boolean closed;

    private State state = State.NEW;
    private Loop.@Nullable Timer timer;
    private boolean triggeredDuringRun;
    private boolean failing;

    /** The outcome of the next run, if a caller of {@link #runNow} waits for it. */
    private @Nullable Promise<Void> nextRun;

    /**
     * Creates a task with a fixed interval. It does nothing until it is started or triggered.
     *
     * @param name names the task in log messages
     * @param action starts one run, which lasts until the returned stage completes
     * @throws IllegalArgumentException if {@code interval} is not positive
     */
    public PeriodicTask(Loop loop, String name, Duration interval, Supplier<? extends CompletionStage<?>> action) {
        this(loop, name, constant(interval), action);
    }

    /**
     * Creates a task whose interval can change from run to run. It does nothing until it is started or triggered.
     *
     * @param name names the task in log messages
     * @param interval called after a run for the delay before the next one, which must not be negative
     * @param action starts one run, which lasts until the returned stage completes
     */
    public PeriodicTask(
            Loop loop, String name, Supplier<Duration> interval, Supplier<? extends CompletionStage<?>> action) {
        this.loop = Objects.requireNonNull(loop, "loop");
        this.name = Objects.requireNonNull(name, "name");
        this.interval = Objects.requireNonNull(interval, "interval");
        this.action = Objects.requireNonNull(action, "action");
        this.stopped = loop.promise();
    }

    private static Supplier<Duration> constant(Duration interval) {
        Check.positive("interval", interval);
        return () -> interval;
    }

    /**
     * Schedules the first run. Does nothing if the task has already been started, triggered or closed.
     *
     * @throws IllegalArgumentException if {@code initialDelay} is negative
     */
    public void start(Duration initialDelay) {
        Check.notNegative("initial delay", initialDelay);
        Async.runFor(stopped, () -> {
            if (state == State.NEW) {
                scheduleRun(initialDelay);
            }
        });
    }

    /**
     * Requests a run that starts after this call: now, or when the run in flight has ended. All requests before that
     * run starts are served by it. Does nothing once the task is closed.
     */
    public void trigger() {
        Async.runFor(stopped, this::requestRun);
    }

    /**
     * Requests a run as {@link #trigger} does, and returns a promise with the outcome of that run. The promise fails
     * with {@link RejectedExecutionException} if the task is closed before the run starts, or if the loop ends.
     */
    public Promise<Void> runNow() {
        Promise<Void> result = loop.promise();
        Async.runFor(result, () -> {
            if (isClosed()) {
                result.completeExceptionally(closedException());
                return;
            }
            if (nextRun == null) {
                nextRun = loop.promise();
            }
            result.follow(nextRun);
            requestRun();
        });
        return result;
    }

    /** Restarts the interval if the task is waiting for its next run. Does nothing in any other state. */
    public void postpone() {
        Async.runFor(stopped, () -> {
            if (state == State.WAITING) {
                scheduleRun(Check.notNegative("interval", interval.get()));
            }
        });
    }

    /** Returns whether the task is closed or its loop has ended. A long run should check this between its steps. */
    public boolean isClosed() {
        return closed || stopped.isDone();
    }

    /** Returns a promise that completes when the task is closed and no run is in flight, or fails if the loop ends. */
    public Promise<Void> stopped() {
        return loop.adopt(stopped);
    }

    /** Prevents further runs. It neither cancels nor waits for a run in flight; see {@link #stopped}. Idempotent. */
    @Override
    public void close() {
        closed = true;
        Async.runFor(stopped, () -> {
            if (state != State.RUNNING) {
                stop();
            }
        });
    }

    private void requestRun() {
        switch (state) {
            case NEW, WAITING -> scheduleRun(Duration.ZERO);
            case RUNNING -> triggeredDuringRun = true;
            case QUEUED, STOPPED -> {}
        }
    }

    private void scheduleRun(Duration delay) {
        cancelTimer();
        try {
            if (delay.isZero()) {
                state = State.QUEUED;
                loop.execute(this::run);
            } else {
                state = State.WAITING;
                timer = loop.schedule(Deadline.nanos(delay), this::requestRun);
            }
        } catch (RejectedExecutionException loopEnded) {
            stopped.completeExceptionally(loopEnded);
            stop();
        }
    }

    private void run() {
        if (isClosed()) {
            stop();
            return;
        }
        state = State.RUNNING;
        triggeredDuringRun = false;
        Promise<Void> outcome = nextRun == null ? loop.promise() : nextRun;
        nextRun = null;
        Async.<Object>startStep(action)
                .whenComplete((value, failure) -> Async.runFor(outcome, () -> {
                    Throwable cause = failure == null ? null : Futures.cause(failure);
                    Futures.runCallback(loop, () -> afterRun(cause));
                    if (cause == null) {
                        outcome.complete(null);
                    } else {
                        outcome.completeExceptionally(cause);
                    }
                }));
    }

    private void afterRun(@Nullable Throwable failure) {
        try {
            report(failure);
            if (isClosed()) {
                stop();
            } else {
                scheduleRun(triggeredDuringRun ? Duration.ZERO : Check.notNegative("interval", interval.get()));
            }
        } catch (RuntimeException | Error bug) {
            stop();
            throw bug;
        }
    }

    private void report(@Nullable Throwable failure) {
        if (failure instanceof Error bug) {
            throw bug;
        }
        if (failure instanceof BrokenInvariantException bug) {
            throw bug;
        }
        if (failure == null) {
            if (failing) {
                LOG.info("{} has recovered", name);
            }
        } else if (failing || isClosed()) {
            LOG.debug("{} failed", name, failure);
        } else if (isExpected(failure)) {
            LOG.warn(
                    "{} failed and will be retried: {}",
                    name,
                    Futures.cause(failure).getMessage());
        } else {
            LOG.warn("{} failed and will be retried", name, failure);
        }
        failing = failure != null;
    }

    /** Returns whether a failure has a known cause, such as an outage. Its stack trace would suggest a bug. */
    static boolean isExpected(Throwable failure) {
        Throwable cause = Futures.cause(failure);
        return cause instanceof DaybookException || cause instanceof TimeoutException;
    }

    private void stop() {
        closed = true;
        state = State.STOPPED;
        cancelTimer();
        if (nextRun != null) {
            nextRun.completeExceptionally(closedException());
        }
        stopped.complete(null);
    }

    private void cancelTimer() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }

    private RejectedExecutionException closedException() {
        return new RejectedExecutionException(name + " is closed");
    }
}
