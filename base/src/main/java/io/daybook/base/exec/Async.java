package io.daybook.base.exec;

import io.daybook.base.error.Check;
import io.daybook.base.time.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Control flow for sequences of asynchronous steps on a {@link Loop}.
 *
 * <p>Thread safety: all methods may be called from any thread. Steps start on the loop, so they may use its state. The
 * returned promises fail if the loop ends first.
 */
public final class Async {
    private Async() {}

    /**
     * Starts a sequence on {@code loop}: inside this call if the caller is on the loop, otherwise in a task.
     *
     * @param first starts the sequence; if it throws, the returned promise fails with that exception
     * @return a promise with the outcome of the sequence
     */
    public static <T extends @Nullable Object> Promise<T> on(Loop loop, Supplier<? extends CompletionStage<T>> first) {
        Promise<Boolean> started = loop.promise();
        Promise<T> result = started.thenCompose(yes -> first.get());
        started.complete(Boolean.TRUE);
        return result;
    }

    /** Runs {@code task} as {@link #on} does. If the loop has ended, the promise fails; this call does not throw. */
    public static Promise<Void> run(Loop loop, Runnable task) {
        return on(loop, () -> {
            task.run();
            return loop.completed(null);
        });
    }

    /**
     * Runs {@code step} for each item, in iteration order, with at most {@code parallelism} steps in flight.
     *
     * <p>A step fails if it throws or if its stage fails. No further step starts after a failure. The returned promise
     * waits for the steps in flight and then fails with the first failure, to which the others are added as
     * suppressed. To continue after a failure, {@linkplain Promise#recover recover} inside the step.
     *
     * <p>Cancelling the returned promise prevents further steps; it does not cancel the steps in flight. A long run of
     * steps that complete immediately does not grow the stack, and yields to the other tasks of the loop.
     *
     * @param items iterated lazily on the loop; must not be modified until the returned promise completes
     * @param step may return a stage that completes on any thread
     * @return a promise that completes on the loop when all steps have completed
     * @throws IllegalArgumentException if {@code parallelism} is less than 1
     */
    public static <T> Promise<Void> forEach(
            Loop loop,
            Iterable<? extends T> items,
            int parallelism,
            Function<? super T, ? extends CompletionStage<?>> step) {
        return forEachWhile(loop, items, parallelism, () -> true, step);
    }

    /**
     * Runs {@code step} for each item until {@code condition} is false. The remaining items are then skipped, which is
     * not a failure. All other rules of {@link #forEach} apply.
     *
     * @param condition checked on the loop before each step
     * @throws IllegalArgumentException if {@code parallelism} is less than 1
     */
    public static <T> Promise<Void> forEachWhile(
            Loop loop,
            Iterable<? extends T> items,
            int parallelism,
            BooleanSupplier condition,
            Function<? super T, ? extends CompletionStage<?>> step) {
        Objects.requireNonNull(items, "items");
        Objects.requireNonNull(condition, "condition");
        Objects.requireNonNull(step, "step");
        Check.argument(parallelism >= 1, "parallelism must be at least 1, but is %d", parallelism);
        Promise<Void> result = loop.promise();
        runFor(result, () -> new BoundedIteration<T>(items.iterator(), parallelism, condition, step, result).advance());
        return result;
    }

    /**
     * Runs {@code step} for each item under the rules of {@link #forEach}, and collects the results in the order of
     * the items.
     *
     * @throws IllegalArgumentException if {@code parallelism} is less than 1
     */
    public static <T, R extends @Nullable Object> Promise<List<R>> map(
            Loop loop,
            Iterable<? extends T> items,
            int parallelism,
            Function<? super T, ? extends CompletionStage<R>> step) {
        Objects.requireNonNull(step, "step");
        List<R> values = new ArrayList<>();
        Promise<Void> steps = forEach(loop, items, parallelism, item -> {
            int index = values.size();
            values.add(null);
            return loop.<R>adopt(step.apply(item)).thenAccept(value -> values.set(index, value));
        });
        Promise<List<R>> result = loop.promise();
        steps.onComplete(done -> result.complete(values), result::completeExceptionally);
        // Passes a cancellation on to the iteration.
        result.whenComplete((value, failure) -> steps.cancel(false));
        return result;
    }

    /**
     * Returns a promise that completes on the loop after {@code delay}, and never inside this call. Cancelling the
     * promise cancels its timer.
     *
     * @throws IllegalArgumentException if {@code delay} is negative
     */
    public static Promise<Void> delay(Loop loop, Duration delay) {
        Check.notNegative("delay", delay);
        Promise<Void> result = loop.promise();
        Runnable complete = () -> result.complete(null);
        if (delay.isZero()) {
            postFor(result, complete);
        } else {
            scheduleFor(result, delay, complete);
        }
        return result;
    }

    /**
     * Returns a promise with the outcome of {@code stage}, which fails with {@link TimeoutException} if that takes
     * longer than {@code timeout}. Unlike {@link CompletableFuture#orTimeout}, it uses the loop's clock and leaves
     * {@code stage} unchanged.
     *
     * <p>The operation continues after a timeout, so its outcome is unknown. If its value must be released, as a buffer
     * must, the caller has to do that through {@code stage}.
     *
     * @param operation names the operation in the exception's message, such as "listing /ledgers"
     * @throws IllegalArgumentException if {@code timeout} is negative
     */
    public static <T extends @Nullable Object> Promise<T> withTimeout(
            Loop loop, Duration timeout, String operation, CompletionStage<T> stage) {
        Check.notNegative("timeout", timeout);
        Objects.requireNonNull(operation, "operation");
        Promise<T> result = loop.adopt(stage);
        scheduleFor(
                result,
                timeout,
                () -> result.completeExceptionally(
                        new TimeoutException("%s timed out after %d ms".formatted(operation, timeout.toMillis()))));
        return result;
    }

    /** Starts a step. An exception, or null instead of a stage, becomes a failed stage. */
    static <T extends @Nullable Object> CompletionStage<? extends T> startStep(
            Supplier<? extends CompletionStage<? extends T>> step) {
        try {
            return Objects.requireNonNull(step.get(), "a step returned null instead of a stage");
        } catch (RuntimeException | Error failure) {
            return CompletableFuture.<T>failedFuture(failure);
        }
    }

    /**
     * Runs {@code task} on the loop of {@code result}, inside this call if possible. Fails {@code result} if the task
     * throws or the loop has ended.
     */
    static void runFor(Promise<?> result, Runnable task) {
        if (result.loop().inLoop()) {
            result.begin(task);
        } else {
            postFor(result, task);
        }
    }

    /** Runs {@code task} later on the loop of {@code result}. Fails {@code result} as {@link #runFor} does. */
    static void postFor(Promise<?> result, Runnable task) {
        try {
            result.loop().execute(() -> result.begin(task));
        } catch (RejectedExecutionException ended) {
            result.completeExceptionally(ended);
        }
    }

    /** Runs {@code task} after {@code delay}, unless {@code result} completes first, which cancels the timer. */
    private static void scheduleFor(Promise<?> result, Duration delay, Runnable task) {
        runFor(result, () -> {
            if (!result.isDone()) {
                Loop.Timer timer = result.loop().schedule(Deadline.nanos(delay), task);
                result.whenComplete((value, failure) -> timer.cancel());
            }
        });
    }
}
