package io.daybook.stream;

import io.daybook.base.Internal;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * A named, durable consumer offset. One consumer holds a cursor at a time; acquiring it fences the previous holder.
 *
 * <p>Committing an offset states that all records before it have been processed. A consumer that restarts resumes at
 * the last committed offset, so it receives the records that it processed after that commit again.
 *
 * <p><b>Threads.</b> All methods are thread-safe. Futures complete on an I/O thread and fail with a
 * {@link StreamException}.
 *
 * <p><b>Not for implementation by applications.</b> Daybook provides the implementations, and later releases add
 * methods. Default methods keep existing implementations working, but may only report that an operation is unsupported.
 */
public interface StreamCursor extends AutoCloseable {

    /** Returns the name of the cursor. */
    String name();

    /** Returns the last offset that this holder knows to be committed. */
    long offset();

    /**
     * Commits an offset with one metadata write. Commits that arrive while a write is in flight share the next write.
     *
     * @param offset the offset of the first record that has not been processed
     * @return a future that completes when the offset is durable. It fails with Invalid if a larger offset has been
     *     committed, with CursorFenced if another consumer has taken the cursor, and with Deleted if it was deleted.
     */
    CompletableFuture<Void> commit(long offset);

    /**
     * Moves the cursor to any offset, including one before the committed offset.
     *
     * @param offset the offset of the first record that the next consumer receives
     * @return a future that completes when the offset is durable. It fails with CursorFenced if another consumer has
     *     taken the cursor, and with Deleted if it was deleted.
     */
    CompletableFuture<Void> reset(long offset);

    /**
     * Writes the pending commits and releases the cursor, so that the next consumer does not wait for the lease to
     * expire. Closing the namespace releases its cursors too.
     *
     * @return a future that completes when the cursor is released
     */
    CompletableFuture<Void> release();

    /**
     * Returns a future that completes when this object no longer holds the cursor. It completes normally after a
     * release. It fails with CursorFenced when another consumer takes the cursor, and with Deleted when the cursor is
     * deleted, even if no commit is pending.
     */
    default CompletableFuture<Void> closed() {
        return new CompletableFuture<>();
    }

    /**
     * Returns the number of this acquisition, for {@link LogStream#resumeCursor}; 0 if it is not known.
     *
     * @hidden
     */
    @Internal
    default long leaseEpoch() {
        return 0;
    }

    /**
     * Releases the cursor once the metadata store is reachable and {@code grace} has passed. Until then a consumer can
     * {@linkplain LogStream#resumeCursor resume} the cursor without competing with those that wait for it.
     *
     * @hidden
     */
    @Internal
    default void releaseAfter(Duration grace) {
        close();
    }

    /**
     * Calls {@link #releaseAfter} with the time that the client of a proxy has to resume a cursor.
     *
     * @hidden
     */
    @Internal
    default void releaseUnlessResumed() {
        releaseAfter(Duration.ofSeconds(5));
    }

    /** Starts to {@linkplain #release release} the cursor, without waiting for the result. */
    @Override
    default void close() {
        release();
    }
}
