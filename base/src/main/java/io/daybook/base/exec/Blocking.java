package io.daybook.base.exec;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;

/** Waits for futures on application threads. Waiting on an I/O thread is rejected by {@link LoopFuture}. */
public final class Blocking {
    private Blocking() {}

    /**
     * Throws {@link IllegalStateException} on an I/O thread. A blocking call must check this before it starts its
     * operation, so that a refused call has no effect.
     */
    public static void checkMayBlock() {
        if (Threads.onIoThread()) {
            throw new IllegalStateException(
                    "%s cannot wait here: it is an I/O thread that completes futures, so blocking it would deadlock; the call had no effect; use the asynchronous API, or run this stage on an executor of your own, as with thenApplyAsync(stage, executor)"
                            .formatted(Thread.currentThread().getName()));
        }
    }

    /**
     * Waits for {@code result} and returns its value. A failure is thrown unwrapped, with the waiting thread's stack
     * trace attached as a suppressed exception.
     *
     * @param whenInterrupted creates the exception to throw on an interrupt; the thread's interrupt flag is restored,
     *     and {@code result} is cancelled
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
                // The result arrived at the same time as the interrupt.
                return result.join();
            }
            throw whenInterrupted.apply(e);
        }
    }
}
