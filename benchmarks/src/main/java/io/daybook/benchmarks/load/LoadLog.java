package io.daybook.benchmarks.load;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A ledger or stream that a benchmark has opened for appending.
 *
 * <p>Thread safety: methods may be called from any thread. The acknowledgements of one log are delivered in append
 * order, one at a time, on its {@link #callbackExecutor()}.
 */
public interface LoadLog {

    /** Returns the id that identifies this log to {@link LoadTarget#read} and the other methods of the target. */
    String id();

    /**
     * Returns the single-threaded executor on which acknowledgements are delivered. Logs that share a thread return the
     * same object. Appending from that thread is cheapest.
     */
    Executor callbackExecutor();

    /**
     * Appends the record that {@code payloads} generates for the given log number and sequence number.
     *
     * @param number the number that identifies this log within the run
     * @param token an opaque value that is passed to the callback
     * @param callback called exactly once, when the record is durable or the append has failed
     */
    void append(Payloads payloads, int number, long sequence, long token, AppendCallback callback);

    /** Closes the log gracefully after the appends in flight have completed. */
    CompletableFuture<@Nullable Void> close();

    /** Abandons the writer as if it had crashed. Appends in flight may or may not be stored. */
    void abandon();

    /** Receives the outcome of each append. */
    interface AppendCallback {

        /**
         * Called when an append completes.
         *
         * @param number the log number that was passed to {@code append}
         * @param position the zero-based position of the record in the log; undefined if the append failed
         * @param token the token that was passed to {@code append}
         * @param failure the failure, or null on success
         */
        void onComplete(int number, long position, long token, @Nullable Throwable failure);
    }
}
