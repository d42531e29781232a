package io.daybook.namespace;

import io.daybook.base.exec.Blocking;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.LoopFuture;
import io.daybook.stream.StreamException;
import io.daybook.stream.WriterOptions;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Helpers for the futures of the public API. Unlike plain stages, these futures fail with the exception itself instead
 * of a {@code CompletionException}, and cancelling one cancels the operation.
 */
final class Waiting {
    /** The options that are used when the application acquires a stream without passing any. */
    static final WriterOptions WAIT_FOR_OWNER = WriterOptions.ORDERED.withOrdered(false);

    private Waiting() {}

    /** Starts {@code operation} and waits for its result. On an I/O thread, throws without starting the operation. */
    static <T> T call(Supplier<CompletableFuture<T>> operation) {
        Blocking.checkMayBlock();
        return await(operation.get());
    }

    /** Blocks until {@code result} completes, and returns its value or throws its unwrapped failure. */
    static <T> T await(CompletableFuture<T> result) {
        return Blocking.await(
                result,
                e -> new StreamException.Interrupted("the thread was interrupted while it waited for a response", e));
    }

    /** Returns a future with the outcome of {@code stage}. */
    static <T> CompletableFuture<T> unwrapped(CompletableFuture<T> stage) {
        return map(stage, value -> value, unused -> {});
    }

    /** Like {@code thenApply}. {@code discard} releases a result that arrives after the caller has cancelled. */
    static <T, R> CompletableFuture<R> map(CompletableFuture<T> source, Function<T, R> convert, Consumer<R> discard) {
        CompletableFuture<R> result = new LoopFuture<>();
        forward(source, source.thenApply(convert), result, discard);
        return result;
    }

    /** Like {@code thenCompose}. {@code discard} releases a result that arrives after the caller has cancelled. */
    static <T, R> CompletableFuture<R> compose(
            CompletableFuture<T> source, Function<T, CompletableFuture<R>> next, Consumer<R> discard) {
        CompletableFuture<R> result = new LoopFuture<>();
        forward(source, source.thenCompose(value -> cancelledWith(result, next.apply(value))), result, discard);
        return result;
    }

    private static <R> void forward(
            CompletableFuture<?> source, CompletableFuture<R> stage, CompletableFuture<R> result, Consumer<R> discard) {
        cancelledWith(result, source);
        stage.whenComplete((value, failure) -> {
            if (failure != null) {
                result.completeExceptionally(Futures.cause(failure));
            } else if (!result.complete(value)) {
                discard.accept(value);
            }
        });
    }

    /** Cancels {@code step} if the caller completes {@code result} first, by cancelling it or with a timeout. */
    private static <T> CompletableFuture<T> cancelledWith(CompletableFuture<?> result, CompletableFuture<T> step) {
        result.whenComplete((value, failure) -> {
            if (!step.isDone()) {
                step.cancel(false);
            }
        });
        return step;
    }
}
