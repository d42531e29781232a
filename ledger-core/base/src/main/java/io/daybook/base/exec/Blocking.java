package io.daybook.base.exec;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;

/** For threads of applications, which may wait: those that serve connections are refused it. */
public final class Blocking {
    private Blocking() {}

    /**
     * The result once it is there. Throws the failure itself, with a note of who waited.
     *
     * @param whenInterrupted what to throw if the thread is interrupted meanwhile; it stays so, and the result is cancelled, since nobody will ever take it
     */
    public static <T> T await(
            CompletableFuture<T> result, Function<InterruptedException, RuntimeException> whenInterrupted) {
        try {
            return result.get();
        } catch (ExecutionException e) {
            if (Futures.cause(e) instanceof RuntimeException failure) {
                failure.addSuppressed(new IllegalStateException("the caller waited here"));
                throw failure;
            }
            throw new IllegalStateException(Futures.cause(e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            if (!result.cancel(false) && !result.isCompletedExceptionally()) {
                return result.join(); // it came in the same moment
            }
            throw whenInterrupted.apply(e);
        }
    }
}
