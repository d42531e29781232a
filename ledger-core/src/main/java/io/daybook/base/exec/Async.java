package io.daybook.base.exec;

import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Control flow for sequences of asynchronous steps on a {@link Loop}. */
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
}
