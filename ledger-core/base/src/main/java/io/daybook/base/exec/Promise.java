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
import org.jspecify.annotations.Nullable;

/**
 * A future made by a {@link Loop} and completed only on it, so that plain stages run on the owner's loop. When the loop ends first, it fails.
 *
 * <p>A completion from another thread is posted to the loop. A stage added after completion runs at once on the thread
 * that adds it, as with any {@link CompletableFuture}; inside Daybook that thread is the loop.
 *
 * <p>The stage methods return promises of the same loop, except the {@code *Async} variants, which leave the loop. A
 * stage that waits for a second future, as {@link #thenCompose} does, completes on the thread that completes that
 * future. Pass a future of another thread through {@link Loop#adopt} first.
 *
 * @hidden
 */
@Internal
public class Promise<T> extends LoopFuture<T> {
    private final Loop loop;

    @Nullable
    Promise<?> older; // this and newer: links of the OpenPromises it is in

    @Nullable
    Promise<?> newer; // null while it is in none

    /** An incomplete promise; {@link Loop#promise} makes one that fails when the loop ends. */
    public Promise(Loop loop) {
        this.loop = loop;
    }

    /** The loop this promise completes on. */
    public Loop loop() {
        return loop;
    }

    /**
     * Completes on the loop: inside the call when on it, else by a posted task. Null is for promises of nothing and of nullable values.
     *
     * @return false if it was already complete; true does not yet mean that a posted completion wins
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

    /** Fails on the loop; see {@link #complete}. */
    @Override
    public boolean completeExceptionally(Throwable failure) {
        if (loop.inLoop()) {
            forget();
            return super.completeExceptionally(failure);
        }
        if (isDone()) {
            return false;
        }
        // A timeout from orTimeout() is the caller's own, like a cancellation, so a busy loop must not delay it.
        if (failure instanceof TimeoutException) {
            post(this::forget);
            return super.completeExceptionally(failure);
        }
        return post(() -> completeExceptionally(failure)) || super.completeExceptionally(failure);
    }

    /** Completes as {@code other} does, wherever that is. */
    public final void follow(CompletionStage<? extends T> other) {
        other.whenComplete((value, failure) -> {
            if (failure == null) {
                complete(value);
            } else {
                completeExceptionally(Futures.cause(failure));
            }
        });
    }

    /** Ends the wait at once, on any thread; what was asked for goes on. */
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

    @Override
    public <U> Promise<U> thenApply(Function<? super T, ? extends U> fn) {
        return asPromise(super.thenApply(fn));
    }

    @Override
    public Promise<Void> thenAccept(Consumer<? super T> action) {
        return asPromise(super.thenAccept(action));
    }

    @Override
    public Promise<Void> thenRun(Runnable action) {
        return asPromise(super.thenRun(action));
    }

    @Override
    public <U> Promise<U> thenCompose(Function<? super T, ? extends CompletionStage<U>> fn) {
        return asPromise(super.thenCompose(fn));
    }

    @Override
    public <U, V> Promise<V> thenCombine(
            CompletionStage<? extends U> other, BiFunction<? super T, ? super U, ? extends V> fn) {
        return asPromise(super.thenCombine(other, fn));
    }

    @Override
    public <U> Promise<Void> thenAcceptBoth(
            CompletionStage<? extends U> other, BiConsumer<? super T, ? super U> action) {
        return asPromise(super.thenAcceptBoth(other, action));
    }

    @Override
    public Promise<Void> runAfterBoth(CompletionStage<?> other, Runnable action) {
        return asPromise(super.runAfterBoth(other, action));
    }

    @Override
    public <U> Promise<U> applyToEither(CompletionStage<? extends T> other, Function<? super T, U> fn) {
        return asPromise(super.applyToEither(other, fn));
    }

    @Override
    public Promise<Void> acceptEither(CompletionStage<? extends T> other, Consumer<? super T> action) {
        return asPromise(super.acceptEither(other, action));
    }

    @Override
    public Promise<Void> runAfterEither(CompletionStage<?> other, Runnable action) {
        return asPromise(super.runAfterEither(other, action));
    }

    @Override
    public <U> Promise<U> handle(BiFunction<? super T, Throwable, ? extends U> fn) {
        return asPromise(super.handle(fn));
    }

    @Override
    public Promise<T> whenComplete(BiConsumer<? super T, ? super Throwable> action) {
        return asPromise(super.whenComplete(action));
    }

    @Override
    public Promise<T> exceptionally(Function<Throwable, ? extends T> fn) {
        return asPromise(super.exceptionally(fn));
    }

    @Override
    public Promise<T> exceptionallyCompose(Function<Throwable, ? extends CompletionStage<T>> fn) {
        return asPromise(super.exceptionallyCompose(fn));
    }

    @Override
    public Promise<T> copy() {
        return asPromise(super.copy());
    }

    /** A stage is a promise already, unless a subclass makes {@link #newIncompleteFuture} return something else. */
    private <U> Promise<U> asPromise(CompletableFuture<U> stage) {
        return stage instanceof Promise<U> promise ? promise : loop.adopt(stage);
    }

    /**
     * Runs the first step of what a caller asked for, on the loop. An exception that leaves it is the caller's, whose mistake it may be: it fails this promise
     * and not the loop. Only a broken invariant does both.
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

    /** What it fails with when its loop ends before it is complete; {@code why} is what a task gets that comes too late. */
    protected Throwable onLoopEnded(RejectedExecutionException why) {
        return why;
    }

    @Override
    boolean neededHere() {
        return loop.inLoop() || super.neededHere();
    }

    private void forget() {
        if (newer != null) {
            loop.forget(this);
        }
    }

    /** False if the loop has ended: then whoever completes the promise does it itself. */
    private boolean post(Runnable task) {
        return Futures.tryExecute(loop, task);
    }
}
