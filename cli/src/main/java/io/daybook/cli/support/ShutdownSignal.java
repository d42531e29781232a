package io.daybook.cli.support;

import io.daybook.base.exec.Blocking;
import io.daybook.base.exec.Threads;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Lets a command wait for Ctrl-C or SIGTERM, and then shut down gracefully.
 *
 * <p>A shutdown hook delays the exit of the JVM until this object is closed, for at most a minute. Declare it before
 * the servers in a try-with-resources statement, so that it is closed after them.
 */
public final class ShutdownSignal implements AutoCloseable {
    private final CompletableFuture<@Nullable Void> received = new CompletableFuture<>();
    private final CountDownLatch closed = new CountDownLatch(1);

    public ShutdownSignal() {
        Threads.onExit(() -> {
            received.complete(null);
            try {
                if (!closed.await(60, TimeUnit.SECONDS)) {
                    System.err.println("daybook: the shutdown did not finish within a minute; exiting anyway");
                }
            } catch (InterruptedException e) {
                System.err.println("daybook: interrupted during shutdown; exiting anyway");
            }
        });
    }

    /** Blocks until the process receives a shutdown signal. */
    public void await() {
        await(received);
    }

    /**
     * Blocks until the process receives a shutdown signal or {@code other} completes. Throws if {@code other} fails.
     */
    public void await(CompletableFuture<?> other) {
        Blocking.await(
                CompletableFuture.anyOf(received, other),
                e -> new CommandFailure(ExitCode.INTERRUPTED, "interrupted", e));
    }

    /** Returns whether the process has received a shutdown signal. */
    public boolean received() {
        return received.isDone();
    }

    /** Lets the process exit. */
    @Override
    public void close() {
        closed.countDown();
    }
}
