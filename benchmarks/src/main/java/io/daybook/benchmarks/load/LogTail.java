package io.daybook.benchmarks.load;

import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The base class of the tailing readers for ledgers and streams. It handles the races between opening, failing and
 * closing the underlying reader of type {@code R}.
 *
 * <p>Thread safety: {@link #next} runs on the thread that completes the reader's futures. The other methods may be
 * called from any thread.
 */
abstract class LogTail<R> implements LoadTarget.Subscription {
    private final Consumer<R> closeReader;
    private final CompletableFuture<Throwable> failed = new CompletableFuture<>();

    private volatile boolean closed;
    // Guarded by this object's monitor, because opening can race with closing.
    private @Nullable R reader;

    /**
     * @param closeReader closes a reader; must be idempotent, because it can be called twice
     */
    LogTail(Consumer<R> closeReader) {
        this.closeReader = closeReader;
    }

    /** Reads and delivers the next records, and repeats until {@link #closed} returns true. */
    abstract void next(R source);

    /** Handles the result of opening the reader. */
    final void opened(@Nullable R opened, @Nullable Throwable failure) {
        if (opened == null) {
            fail(failure);
            return;
        }
        synchronized (this) {
            if (!closed) {
                reader = opened;
            }
        }
        if (closed) {
            closeReader.accept(opened);
        } else {
            next(opened);
        }
    }

    final boolean closed() {
        return closed;
    }

    final void fail(@Nullable Throwable failure) {
        failed.complete(
                failure == null
                        ? new IllegalStateException("the read completed with neither a result nor a failure")
                        : failure);
    }

    @Override
    public final CompletableFuture<Throwable> failed() {
        return failed;
    }

    @Override
    public final void close() {
        R open;
        synchronized (this) {
            closed = true;
            open = reader;
        }
        if (open != null) {
            closeReader.accept(open);
        }
    }
}
