package io.daybook.base.exec;

import io.daybook.base.Internal;
import io.daybook.base.error.BrokenInvariantException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A future that belongs to a {@link Loop} and is completed on it, so that dependent stages run on that loop. It fails
 * if the loop stops first.
 *
 * <p>A completion from another thread is posted to the loop. As with any {@link CompletableFuture}, a stage that is
 * added after completion runs immediately on the thread that adds it. Inside Daybook, that thread is the loop.
 *
 * <p>The stage methods return promises of the same loop, except the {@code *Async} variants, which leave the loop. A
 * stage that waits for a second future, as {@link #thenCompose} does, completes on the thread that completes the second
 * future. If the second future completes on another thread, wrap it with {@link Loop#adopt} first.
 *
 * <p>A failure that indicates a bug is also passed to {@link Loop#reportBug}, even if no stage observes it.
 *
 * @hidden
 */
@Internal
public class Promise<T> extends LoopFuture<T> {
    private final Loop loop;

    @Nullable
    // The neighbours of this promise in the loop's list of incomplete promises (OpenPromises).
    Promise<?> older;

    @Nullable
    // Null while this promise is not tracked by the loop.
    Promise<?> newer;

    /** Creates an untracked promise. Use {@link Loop#promise} for one that fails when the loop stops. */
    public Promise(Loop loop) {
        this.loop = loop;
    }

    /** Returns the loop on which this promise completes. */
    public Loop loop() {
        return loop;
    }

    /**
     * Completes this promise: immediately if called on the loop, and otherwise in a task posted to the loop. The value
     * may be null for a {@code Void} or nullable type.
     *
     * @return false if the promise was already complete; from another thread, true does not guarantee that this
     *     completion wins
     */
    @Override
    public boolean complete(@Nullable T value) {
        if (loop.inLoop()) {
            forget();
            return super.complete(value);
        }
        if (isDone()) {
            return false;
        }
        return post(() -> complete(value)) || super.complete(value);
    }

    /** Fails this promise, with the same threading rules as {@link #complete}. */
    @Override
    public boolean completeExceptionally(Throwable failure) {
        Bugs.check(loop, failure);
        if (loop.inLoop()) {
            forget();
            return super.completeExceptionally(failure);
        }
        if (isDone()) {
            return false;
        }
        // A TimeoutException may come from the caller's own orTimeout(). Like a cancellation, it takes effect
        // immediately, so that a busy loop cannot delay it.
        if (failure instanceof TimeoutException) {
            post(this::forget);
            return super.completeExceptionally(failure);
        }
        return post(() -> completeExceptionally(failure)) || super.completeExceptionally(failure);
    }

    /** Completes this promise with the outcome of {@code other}, whichever thread completes that stage. */
    public final void follow(CompletionStage<? extends T> other) {
        other.whenComplete((value, failure) -> {
            if (failure == null) {
                complete(value);
            } else {
                completeExceptionally(Futures.cause(failure));
            }
        });
    }

    /** Cancels this promise immediately, from any thread. The underlying operation is not stopped. */
    @Override
    public boolean cancel(boolean mayInterruptIfRunning) {
        boolean cancelled = super.cancel(mayInterruptIfRunning);
        if (loop.inLoop()) {
            forget();
        } else if (newer != null) {
            post(this::forget);
        }
        return cancelled;
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new Promise<>(loop);
    }

    /**
     * Calls exactly one of two callbacks when this promise completes. Use it to end a chain of stages.
     *
     * <p>The callback runs on the loop, or on the current thread if the loop has ended. An exception that it throws is
     * a bug and is rethrown on the loop; it is not passed to {@code onFailure}.
     *
     * @param onSuccess receives the value
     * @param onFailure receives the failure, {@linkplain Futures#cause unwrapped}
     */
    public final void onComplete(Consumer<? super T> onSuccess, Consumer<? super Throwable> onFailure) {
        Objects.requireNonNull(onSuccess, "onSuccess");
        Objects.requireNonNull(onFailure, "onFailure");
        Futures.whenDoneOnLoop(this, loop, onSuccess, onFailure);
    }

    /**
     * Returns a promise that replaces failures of one type with a value. Values and other failures pass through.
     *
     * @param type the failures to replace, matched against the {@linkplain Futures#cause unwrapped} failure
     * @param fallback computes the value; if it throws, the returned promise fails with that exception
     */
    public final <E extends Throwable> Promise<T> recover(Class<E> type, Function<? super E, ? extends T> fallback) {
        Objects.requireNonNull(fallback, "fallback");
        return recoverWith(type, failure -> CompletableFuture.completedFuture(fallback.apply(failure)));
    }

    /**
     * Returns a promise that continues with another asynchronous step after failures of one type. Values and other
     * failures pass through.
     *
     * @param type the failures to handle, matched against the {@linkplain Futures#cause unwrapped} failure
     * @param fallback starts the step; it may return {@link Loop#failed} to keep or translate the failure
     */
    public final <E extends Throwable> Promise<T> recoverWith(
            Class<E> type, Function<? super E, ? extends CompletionStage<T>> fallback) {
        Objects.requireNonNull(type, "type");
        Objects.requireNonNull(fallback, "fallback");
        return exceptionallyCompose(failure -> {
            Throwable cause = Futures.cause(failure);
            return type.isInstance(cause) ? fallback.apply(type.cast(cause)) : this;
        });
    }

    /** Continues as {@link #recoverWith} does, after the unwrapped failures that {@code condition} accepts. */
    public final Promise<T> recoverIf(
            Predicate<Throwable> condition, Function<Throwable, ? extends CompletionStage<T>> fallback) {
        return recoverWith(Throwable.class, failure -> condition.test(failure) ? fallback.apply(failure) : this);
    }

    @Override
    public <U> Promise<U> thenApply(Function<? super T, ? extends U> fn) {
        return asPromise(super.thenApply(Bugs.checkedFunction(loop, fn)));
    }

    @Override
    public Promise<Void> thenAccept(Consumer<? super T> action) {
        return asPromise(super.thenAccept(Bugs.checkedConsumer(loop, action)));
    }

    @Override
    public Promise<Void> thenRun(Runnable action) {
        return asPromise(super.thenRun(Bugs.checkedRunnable(loop, action)));
    }

    @Override
    public <U> Promise<U> thenCompose(Function<? super T, ? extends CompletionStage<U>> fn) {
        return asPromise(super.thenCompose(Bugs.checkedFunction(loop, fn)));
    }

    @Override
    public <U, V> Promise<V> thenCombine(
            CompletionStage<? extends U> other, BiFunction<? super T, ? super U, ? extends V> fn) {
        return asPromise(super.thenCombine(other, Bugs.checkedBiFunction(loop, fn)));
    }

    @Override
    public <U> Promise<Void> thenAcceptBoth(
            CompletionStage<? extends U> other, BiConsumer<? super T, ? super U> action) {
        return asPromise(super.thenAcceptBoth(other, Bugs.checkedBiConsumer(loop, action)));
    }

    @Override
    public Promise<Void> runAfterBoth(CompletionStage<?> other, Runnable action) {
        return asPromise(super.runAfterBoth(other, Bugs.checkedRunnable(loop, action)));
    }

    @Override
    public <U> Promise<U> applyToEither(CompletionStage<? extends T> other, Function<? super T, U> fn) {
        return asPromise(super.applyToEither(other, Bugs.checkedFunction(loop, fn)));
    }

    @Override
    public Promise<Void> acceptEither(CompletionStage<? extends T> other, Consumer<? super T> action) {
        return asPromise(super.acceptEither(other, Bugs.checkedConsumer(loop, action)));
    }

    @Override
    public Promise<Void> runAfterEither(CompletionStage<?> other, Runnable action) {
        return asPromise(super.runAfterEither(other, Bugs.checkedRunnable(loop, action)));
    }

    @Override
    public <U> Promise<U> handle(BiFunction<? super T, Throwable, ? extends U> fn) {
        return asPromise(super.handle(Bugs.checkedHandler(loop, fn)));
    }

    @Override
    public Promise<T> whenComplete(BiConsumer<? super T, ? super Throwable> action) {
        return asPromise(super.whenComplete(Bugs.checkedObserver(loop, action)));
    }

    @Override
    public Promise<T> exceptionally(Function<Throwable, ? extends T> fn) {
        return asPromise(super.exceptionally(Bugs.checkedFallback(loop, fn)));
    }

    @Override
    public Promise<T> exceptionallyCompose(Function<Throwable, ? extends CompletionStage<T>> fn) {
        return asPromise(super.exceptionallyCompose(Bugs.checkedFallback(loop, fn)));
    }

    @Override
    public Promise<T> copy() {
        return asPromise(super.copy());
    }

    /**
     * Converts a dependent stage to a promise. The stage normally is one already, unless a subclass overrides
     * {@link #newIncompleteFuture}.
     */
    private <U> Promise<U> asPromise(CompletableFuture<U> stage) {
        return stage instanceof Promise<U> promise ? promise : loop.adopt(stage);
    }

    /**
     * Runs the first step of the operation that this promise represents. Must be called on the loop. An exception from
     * the step may be the caller's mistake, so it fails this promise and not the loop. Only a
     * {@link BrokenInvariantException} fails both.
     */
    public final void begin(Runnable step) {
        try {
            step.run();
        } catch (RuntimeException | Error failure) {
            completeExceptionally(failure);
            if (failure instanceof BrokenInvariantException) {
                throw failure;
            }
        }
    }

    /**
     * Returns the exception with which this promise fails if its loop stops. {@code reason} is the exception with which
     * the stopped loop rejects tasks.
     */
    protected Throwable onLoopEnded(RejectedExecutionException reason) {
        return reason;
    }

    @Override
    boolean mustNotBlock() {
        return loop.inLoop() || super.mustNotBlock();
    }

    private void forget() {
        if (newer != null) {
            loop.forget(this);
        }
    }

    /** Submits a task to the loop. Returns false if the loop has stopped; the caller then completes the promise. */
    private boolean post(Runnable task) {
        return Futures.tryExecute(loop, task);
    }
}
