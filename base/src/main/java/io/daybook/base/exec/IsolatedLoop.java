package io.daybook.base.exec;

import io.daybook.base.time.Clock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A view of a shared {@link Loop} for one stream or ledger. Tasks run on the shared loop, but a
 * {@link RuntimeException} thrown by a task goes to the handler of this view and does not stop the loop.
 *
 * <p>This also covers callbacks registered with {@link Futures#whenDone} and {@link Promise#onComplete}, because they
 * rethrow in a task. An {@link Error} still stops the shared loop, as does an exception from the handler itself.
 *
 * <p>Thread safety: as for {@link Loop}. The handler runs on the loop.
 */
public final class IsolatedLoop implements Loop {
    private final Loop shared;
    private volatile @Nullable Consumer<RuntimeException> handler;

    /** Creates a view of {@code loop}. Exceptions end the shared loop until {@link #onFailure} sets a handler. */
    public IsolatedLoop(Loop loop) {
        this.shared = unwrap(loop);
    }

    /** Returns the shared loop of a view, or {@code loop} itself if it is not a view. */
    public static Loop unwrap(Loop loop) {
        return loop instanceof IsolatedLoop view ? view.shared : loop;
    }

    /** Replaces the handler. It must stop the stream or ledger, and may be called again for later tasks. */
    public void onFailure(Consumer<RuntimeException> next) {
        handler = next;
    }

    @Override
    public void execute(Runnable task) {
        shared.execute(() -> runIsolated(task));
    }

    @Override
    public Timer schedule(long delayNanos, Runnable task) {
        return shared.schedule(delayNanos, () -> runIsolated(task));
    }

    @Override
    public void afterPass(Runnable task) {
        shared.afterPass(() -> runIsolated(task));
    }

    @Override
    public void run(Runnable task) {
        if (inLoop()) {
            runIsolated(task);
        } else {
            execute(task);
        }
    }

    private void runIsolated(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException failure) {
            Consumer<RuntimeException> current = handler;
            // A rejection means that the shared loop is ending, which is not a failure of this stream or ledger.
            if (current == null || failure instanceof RejectedExecutionException) {
                throw failure;
            }
            reportBug(failure);
            current.accept(failure);
        }
    }

    @Override
    public String name() {
        return shared.name();
    }

    @Override
    public boolean inLoop() {
        return shared.inLoop();
    }

    @Override
    public boolean mayBlock() {
        return shared.mayBlock();
    }

    @Override
    public Clock clock() {
        return shared.clock();
    }

    @Override
    public void keep(Promise<?> promise) {
        shared.keep(promise);
    }

    @Override
    public void forget(Promise<?> promise) {
        shared.forget(promise);
    }

    @Override
    public void reportBug(Throwable bug) {
        shared.reportBug(bug);
    }

    @Override
    public void await(CompletableFuture<?> done, Duration timeout) {
        shared.await(done, timeout);
    }

    @Override
    public String toString() {
        return shared.toString();
    }
}
