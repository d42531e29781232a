package io.daybook.stream;

import java.util.concurrent.CompletableFuture;

/**
 * A named place in a stream that the cluster keeps, for a consumer that may go on elsewhere. One process holds it at a time; who takes it ends the right of whoever had it.
 *
 * <p>To commit an offset says that everything before it is done. So a consumer that stops starts again behind its last commit, and meets what it had done since once more.
 *
 * <p><b>Threads.</b> Safe from any thread; futures complete on a loop and fail with {@link StreamException}.
 *
 * <p><b>Not for implementation by applications.</b> Daybook provides the implementations, and later releases add
 * methods. Default methods keep existing implementations working, but may only report that an operation is unsupported.
 */
public interface StreamCursor extends AutoCloseable {

    String name();

    /** The offset committed last, as far as this process knows. */
    long offset();

    /**
     * Everything before {@code offset} is done. Commits that follow each other quickly are written together, once a second; the future tells when. Fails with Invalid if the
     * cursor stands further on, and with CursorFenced if somebody else holds it now.
     */
    CompletableFuture<Void> commit(long offset);

    /** Puts the cursor anywhere, also back. */
    CompletableFuture<Void> reset(long offset);

    /** Writes what was committed and gives the cursor back, so that another process need not wait for it; completes when that is done. */
    CompletableFuture<Void> release();

    /** As {@link #release}, without waiting. */
    @Override
    default void close() {
        release();
    }
}
