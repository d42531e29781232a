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
 * One thread at a time with a queue of tasks and timers; the owner of all state that is pinned to it.
 *
 * <p><b>Threads.</b> {@link #execute}, {@link #schedule}, {@link #inLoop}, {@link #promise} are safe from any thread.
 * Tasks of one submitting thread run in the order they were submitted. An exception that leaves a task is a bug: the loop
 * hands it to its owner's failure handler, and ends. Its promises fail then, so that nobody waits for ever.
 *
 * @hidden
 */
@Internal
public interface Loop extends Executor {

    /** A short name for logs, such as {@code db-loop-3}. */
    String name();

    /** True when the calling thread is this loop. */
    boolean inLoop();

    /** Runs {@code task} later on this loop, never inside this call. Throws RejectedExecutionException once closed. */
    @Override
    void execute(Runnable task);

    /** Runs {@code task} on this loop after at least {@code delayNanos} (0 or more), unless cancelled before. */
    Timer schedule(long delayNanos, Runnable task);

    /**
     * Runs {@code task} once, at the end of the current pass over the queued events; only from this loop. This is where
     * output is flushed: once per pass, however many events wrote something.
     */
    void afterPass(Runnable task);

    /** True for a loop made for blocking disk work, where a disk operation may run inside the call that asks for it. */
    boolean mayBlock();

    /** The clock of this loop's node. */
    Clock clock();

    /** A future that completes on this loop only, and fails when the loop ends. */
    default <T> Promise<T> promise() {
        Promise<T> promise = new Promise<>(this);
        keep(promise);
        return promise;
    }

    /** A promise that is complete already; only from this loop. */
    default <T extends @Nullable Object> Promise<T> completed(@Nullable T value) {
        Promise<T> promise = new Promise<>(this);
        promise.complete(value);
        return promise;
    }

    /** Returns a promise that fails with the {@linkplain Futures#cause unwrapped} {@code failure}; any thread. */
    default <T extends @Nullable Object> Promise<T> failed(Throwable failure) {
        Objects.requireNonNull(failure, "failure");
        Promise<T> promise = promise();
        promise.completeExceptionally(Futures.cause(failure));
        return promise;
    }

    /**
     * Returns a promise that completes on this loop with the outcome of {@code stage}, whichever thread completes that
     * stage; any thread. The promise fails if the loop ends first. Cancelling it does not cancel {@code stage}.
     */
    default <T extends @Nullable Object> Promise<T> adopt(CompletionStage<? extends T> stage) {
        Objects.requireNonNull(stage, "stage");
        Promise<T> promise = promise();
        // Not Promise.follow(), which would deliver a TimeoutException on the stage's thread.
        Futures.<T>whenDoneOnLoop(stage, this, promise::complete, promise::completeExceptionally);
        return promise;
    }

    /** Fails {@code promise}, which is one of this loop, if it is not complete when the loop ends; any thread. */
    default void keep(Promise<?> promise) {}

    /** A promise that is kept is being completed; only from this loop. */
    default void forget(Promise<?> promise) {}

    /** Keeps the calling thread, which serves no connections, until {@code done} is complete or {@code most} has passed. */
    default void await(CompletableFuture<?> done, Duration most) {
        done.handle((value, failure) -> true)
                .completeOnTimeout(false, most.toNanos(), TimeUnit.NANOSECONDS)
                .join();
    }

    /** Runs {@code task} now when already on this loop, else later on it. */
    default void run(Runnable task) {
        if (inLoop()) {
            task.run();
        } else {
            execute(task);
        }
    }

    /**
     * A task waiting for its time.
     *
     * @hidden
     */
    interface Timer {

        /** Forgets the task if it has not started; only effective without a race when called on the loop itself. */
        void cancel();
    }
}
