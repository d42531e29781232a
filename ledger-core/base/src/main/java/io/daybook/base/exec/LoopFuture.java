package io.daybook.base.exec;

import io.daybook.base.Internal;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A future that a loop completes. To wait for it on a thread that serves connections would stop the very thread that has to complete it, for ever: {@link
 * #join} and {@link #get} throw IllegalStateException there unless the result has come already. So do those of the stages made from it.
 *
 * @hidden
 */
@Internal
public class LoopFuture<T> extends CompletableFuture<T> {

    @Override
    public T join() {
        checkMayWait();
        return super.join();
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        checkMayWait();
        return super.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        checkMayWait();
        return super.get(timeout, unit);
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new LoopFuture<>();
    }

    /** Whether the calling thread would wait for itself, or keep others waiting. */
    boolean neededHere() {
        return Threads.serving();
    }

    private void checkMayWait() {
        if (!isDone() && neededHere()) {
            throw new IllegalStateException(
                    "%s cannot wait here: it is the thread that brings results, so this one would never come; go on with thenCompose() instead of join() or get(), or run this stage on an executor of your own, as with thenApplyAsync(stage, executor)"
                            .formatted(Thread.currentThread().getName()));
        }
    }
}
