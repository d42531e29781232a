package io.daybook.base.exec;

import io.daybook.base.Internal;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A future that is completed by a loop, and that guards against deadlock. Blocking on an I/O thread could stall the
 * very thread that has to complete the future. {@link #join} and {@link #get} therefore throw
 * {@link IllegalStateException} on such a thread, unless the future is already complete. The same applies to all
 * dependent stages.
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

    /** Returns whether blocking the calling thread could cause a deadlock or stall other connections. */
    boolean mustNotBlock() {
        return Threads.onIoThread();
    }

    private void checkMayWait() {
        if (!isDone() && mustNotBlock()) {
            throw new IllegalStateException(
                    "%s cannot wait here: it is an I/O thread that completes futures, so blocking it would deadlock; continue with thenCompose() instead of join() or get(), or run this stage on an executor of your own, as with thenApplyAsync(stage, executor)"
                            .formatted(Thread.currentThread().getName()));
        }
    }
}
