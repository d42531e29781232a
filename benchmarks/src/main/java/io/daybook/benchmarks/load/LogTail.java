package io.daybook.benchmarks.load;

import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The base class of the tailing readers for ledgers and streams. It handles the races between opening, failing and
 * closing the underlying reader of type {@code R}.
 *
 * <p>Thread safety: {@link #readNext} runs on the thread that completes the reader's futures. The other methods may be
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
    abstract void readNext(R source);

    /** Handles the result of opening the reader. */
    final void onOpened(@Nullable R openedReader, @Nullable Throwable failure) {
        if (openedReader == null) {
            fail(failure);
            return;
        }
        synchronized (this) {
            if (!closed) {
                reader = openedReader;
            }
        }
        if (closed) {
            closeReader.accept(openedReader);
        } else {
            readNext(openedReader);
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
