package io.daybook.base.exec;

import io.daybook.base.Internal;
import io.daybook.base.time.Clock;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An event loop: a single thread with a task queue and timers. Each stateful object in Daybook belongs to one loop, and
 * is accessed only by that loop's tasks.
 *
 * <p>Thread safety: {@link #execute}, {@link #schedule}, {@link #inLoop} and {@link #promise} may be called from any
 * thread. Tasks submitted by one thread run in submission order.
 *
 * <p>An exception thrown by a task is a bug. The loop passes it to its failure handler and stops. All of its incomplete
 * promises then fail, so that no caller waits forever.
 *
 * @hidden
 */
@Internal
public interface Loop extends Executor {

    /** Returns a short name for logs, such as {@code db-loop-3}. */
    String name();

    /** Returns whether the calling thread is this loop's thread. */
    boolean inLoop();

    /**
     * Runs {@code task} later on this loop, never inside this call.
     *
     * @throws java.util.concurrent.RejectedExecutionException if the loop is closed
     */
    @Override
    void execute(Runnable task);

    /**
     * Runs {@code task} on this loop after at least {@code delayNanos} (not negative), unless the timer is cancelled.
     */
    Timer schedule(long delayNanos, Runnable task);

    /**
     * Runs {@code task} once at the end of the current <em>pass</em>, which is one iteration over the ready events and
     * tasks. This is used to flush output once per pass instead of once per write. Must be called on this loop.
     */
    void afterPass(Runnable task);

    /** Returns whether tasks on this loop may block, so that disk operations can run synchronously. */
    boolean mayBlock();

    /** Returns the clock of this loop, which is simulated in the simulator. */
    Clock clock();

    /** Creates a promise that completes on this loop, and fails if the loop stops first. */
    default <T> Promise<T> promise() {
        Promise<T> promise = new Promise<>(this);
        keep(promise);
        return promise;
    }

    /** Returns a promise that is already completed with {@code value}. Must be called on this loop. */
    default <T extends @Nullable Object> Promise<T> completed(@Nullable T value) {
        Promise<T> promise = new Promise<>(this);
        promise.complete(value);
        return promise;
    }

    /** Returns a promise that fails with the {@linkplain Futures#cause unwrapped} {@code failure}. Thread-safe. */
    default <T extends @Nullable Object> Promise<T> failed(Throwable failure) {
        Objects.requireNonNull(failure, "failure");
        Promise<T> promise = promise();
        promise.completeExceptionally(Futures.cause(failure));
        return promise;
    }

    /**
     * Returns a promise that completes on this loop with the outcome of {@code stage}, whichever thread completes that
     * stage. The promise fails if the loop stops first. Cancelling it does not cancel {@code stage}. Thread-safe.
     */
    default <T extends @Nullable Object> Promise<T> adopt(CompletionStage<? extends T> stage) {
        Objects.requireNonNull(stage, "stage");
        Promise<T> promise = promise();
        // Promise.follow() is not used here, because it would deliver a TimeoutException on the stage's thread instead
        // of on this loop.
        Futures.<T>whenDoneOnLoop(stage, this, promise::complete, promise::completeExceptionally);
        return promise;
    }

    /** Registers a promise of this loop, so that it fails if the loop stops before it completes. Thread-safe. */
    default void keep(Promise<?> promise) {}

    /** Unregisters a promise that was passed to {@link #keep} and is being completed. Must be called on this loop. */
    default void forget(Promise<?> promise) {}

    /**
     * Records an unexpected exception that was caught, so that this loop continues. The caller still has to fail the
     * affected operation. The same exception may be reported more than once. Thread-safe.
     *
     * <p>A real loop logs the stack trace at DEBUG level, and a simulated loop fails the simulation.
     */
    default void reportBug(Throwable bug) {
        Bugs.log(this, bug);
    }

    /** Blocks until {@code done} completes or {@code timeout} expires. Must not be called on an I/O thread. */
    default void await(CompletableFuture<?> done, Duration timeout) {
        done.handle((value, failure) -> true)
                .completeOnTimeout(false, timeout.toNanos(), TimeUnit.NANOSECONDS)
                .join();
    }

    /** Runs {@code task} immediately if called on this loop, and otherwise submits it to this loop. */
    default void run(Runnable task) {
        if (inLoop()) {
            task.run();
        } else {
            execute(task);
        }
    }

    /**
     * A handle for a scheduled task.
     *
     * @hidden
     */
    interface Timer {

        /**
         * Cancels the task if it has not started. From a thread other than the loop, this races with the task's start.
         */
        void cancel();
    }
}
