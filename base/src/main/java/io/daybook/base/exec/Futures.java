package io.daybook.base.exec;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Helpers for futures: unwrapping failures, and registering callbacks whose exceptions are not lost. */
public final class Futures {
    private static final Logger LOG = LoggerFactory.getLogger(Futures.class);

    private Futures() {}

    /** Returns the underlying failure, without {@link CompletionException} or {@link ExecutionException} wrappers. */
    public static Throwable cause(Throwable failure) {
        Throwable cause = failure;
        while ((cause instanceof CompletionException || cause instanceof ExecutionException)
                && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause;
    }

    /**
     * Returns a function for {@link CompletableFuture#exceptionallyCompose} that works like
     * {@link Promise#recoverWith}: it continues with {@code fallback} if the unwrapped failure has the given type.
     */
    public static <T extends @Nullable Object, E extends Throwable> Function<Throwable, CompletionStage<T>> on(
            Class<E> type, Function<E, CompletionStage<T>> fallback) {
        return failure -> type.isInstance(cause(failure))
                ? fallback.apply(type.cast(cause(failure)))
                : CompletableFuture.failedFuture(failure);
    }

    /** Waits for all {@code futures}. Completes with their values in order, or with one of their failures. */
    public static <T extends @Nullable Object> CompletableFuture<List<T>> all(List<CompletableFuture<T>> futures) {
        return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> futures.stream().map(CompletableFuture::join).toList());
    }

    /**
     * Returns a copy of {@code future} for an application. The copy has unwrapped failures, and completing or
     * cancelling it does not affect the original.
     */
    public static <T extends @Nullable Object> CompletableFuture<T> own(CompletableFuture<T> future) {
        return own(future, unwanted -> {});
    }

    /**
     * Returns a copy of {@code future} for an application, with unwrapped failures. If the application has already
     * completed or cancelled the copy, the value is passed to {@code unwanted}, which can release it.
     */
    public static <T extends @Nullable Object> CompletableFuture<T> own(
            CompletableFuture<T> future, Consumer<T> unwanted) {
        CompletableFuture<T> own = new LoopFuture<>();
        future.whenComplete((value, failure) -> {
            if (failure != null) {
                own.completeExceptionally(cause(failure));
            } else if (!own.complete(value)) {
                unwanted.accept(value);
            }
        });
        return own;
    }

    /**
     * Calls {@code next} with the value or the unwrapped failure when {@code future} completes. An exception from
     * {@code next} is a bug. It is rethrown on {@code loop}, so that it is not lost in an unobserved stage.
     */
    public static <T extends @Nullable Object> void whenDone(
            CompletableFuture<T> future, Loop loop, BiConsumer<@Nullable T, @Nullable Throwable> next) {
        future.whenComplete((value, failure) -> {
            Bugs.check(loop, failure);
            try {
                next.accept(value, failure == null ? null : cause(failure));
            } catch (RuntimeException | Error bug) {
                Bugs.check(loop, bug);
                loop.execute(() -> {
                    throw bug;
                });
            }
        });
    }

    /** Implements {@link Promise#onComplete} for any stage. */
    static <T extends @Nullable Object> void whenDoneOnLoop(
            CompletionStage<? extends T> stage,
            Loop loop,
            Consumer<? super T> onSuccess,
            Consumer<? super Throwable> onFailure) {
        stage.whenComplete((value, failure) -> runCallback(loop, () -> {
            if (failure == null) {
                onSuccess.accept(value);
            } else {
                Bugs.check(loop, failure);
                onFailure.accept(cause(failure));
            }
        }));
    }

    /** Runs {@code callback} on {@code loop}, or on the current thread if the loop has ended. Never throws. */
    static void runCallback(Loop loop, Runnable callback) {
        if (!loop.inLoop() && tryExecute(loop, callback)) {
            return;
        }
        try {
            callback.run();
        } catch (RuntimeException | Error bug) {
            Bugs.check(loop, bug);
            Runnable rethrow = () -> {
                throw bug;
            };
            if (!tryExecute(loop, rethrow)) {
                // Callbacks that try to schedule more work are expected to be rejected during shutdown.
                Level level = bug instanceof RejectedExecutionException ? Level.DEBUG : Level.ERROR;
                LOG.atLevel(level)
                        .setCause(bug)
                        .log("a callback failed after its loop had ended: loop={}", loop.name());
            }
        }
    }

    /** Submits {@code task} to {@code loop}; returns false if the loop has ended. */
    static boolean tryExecute(Loop loop, Runnable task) {
        try {
            loop.execute(task);
            return true;
        } catch (RejectedExecutionException ended) {
            return false;
        }
    }
}
