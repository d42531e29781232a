package io.daybook.cli.support;

import io.daybook.base.exec.Blocking;
import io.daybook.base.exec.Threads;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Lets a server run until the process is told to end, and lets that end wait, at most a minute, until the server has closed: make it before the server,
 * so that it is closed after it.
 */
public final class ShutdownSignal implements AutoCloseable {
    private final CompletableFuture<@Nullable Void> told = new CompletableFuture<>();
    private final CountDownLatch closed = new CountDownLatch(1);

    public ShutdownSignal() {
        Threads.onExit(() -> {
            told.complete(null);
            try {
                if (!closed.await(60, TimeUnit.SECONDS)) {
                    System.err.println("daybook: not everything had closed after a minute; ending all the same");
                }
            } catch (InterruptedException e) {
                System.err.println("daybook: interrupted while closing; ending all the same");
            }
        });
    }

    /** Returns when the process is told to end, by Ctrl-C or a signal. */
    public void await() {
        await(told);
    }

    /** As {@link #await()}, but returns or fails with {@code other} too. */
    public void await(CompletableFuture<?> other) {
        Blocking.await(
                CompletableFuture.anyOf(told, other), e -> new CommandFailure(ExitCode.INTERRUPTED, "interrupted", e));
    }

    /** Whether the process was told to end. */
    public boolean told() {
        return told.isDone();
    }

    /** Lets the process end. */
    @Override
    public void close() {
        closed.countDown();
    }
}
