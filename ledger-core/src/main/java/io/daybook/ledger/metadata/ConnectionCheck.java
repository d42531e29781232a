package io.daybook.ledger.metadata;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a check once for each connection to the metadata store. Concurrent callers share a run. A run that fails, or whose result is false, is repeated for the next caller.
 *
 * <p>Thread safety: may be called from any thread.
 */
final class ConnectionCheck {
    private long connection;
    private @Nullable CompletableFuture<Boolean> last;

    /**
     * Completes on {@code loop} with the result of the check.
     *
     * @param run starts the check on {@code loop}
     */
    Promise<Boolean> result(long connectionId, Supplier<Promise<Boolean>> run, Loop loop) {
        CompletableFuture<Boolean> started = new CompletableFuture<>();
        CompletableFuture<Boolean> shared = share(connectionId, started);
        if (shared == started) {
            Async.on(loop, run)
                    .onComplete(
                            passed -> {
                                if (!passed) {
                                    forget(started);
                                }
                                started.complete(passed);
                            },
                            failure -> {
                                forget(started);
                                started.completeExceptionally(failure);
                            });
        }
        return loop.adopt(shared.copy());
    }

    private synchronized CompletableFuture<Boolean> share(long connectionId, CompletableFuture<Boolean> next) {
        if (last == null || connection != connectionId) {
            connection = connectionId;
            last = next;
        }
        return last;
    }

    private synchronized void forget(CompletableFuture<Boolean> run) {
        if (last == run) {
            last = null;
        }
    }
}
