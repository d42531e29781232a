package io.daybook.stream;

import io.daybook.base.Internal;
import io.daybook.base.exec.Blocking;
import io.daybook.base.exec.Threads;
import java.util.concurrent.CompletableFuture;

/**
 * The parts of the {@linkplain WriterOptions#withOrdered ordered mode} that all writers share.
 *
 * @hidden
 */
@Internal
public final class OrderedMode {
    private OrderedMode() {}

    /**
     * Blocks until a writer has free space or is being closed, unless the caller is an I/O thread.
     *
     * @param writable the result of {@link StreamWriter#writable}
     * @param closeRequested completes when the application closes the writer
     * @return whether {@code writable} has completed
     * @throws StreamException.Interrupted if the thread is interrupted while it waits
     */
    public static boolean awaitSpace(CompletableFuture<Void> writable, CompletableFuture<?> closeRequested) {
        if (writable.isDone() || Threads.onIoThread()) {
            return writable.isDone();
        }
        // The future fails only if the client was closed. Ignore that failure here, because the append reports it.
        Blocking.await(
                CompletableFuture.anyOf(writable, closeRequested).handle((space, closed) -> true),
                e -> new StreamException.Interrupted(
                        "the thread was interrupted while it waited for space in the writer's queue", e));
        return writable.isDone();
    }

    /** Returns the failure of an append to {@code stream} whose writer was closed before it had space for the append. */
    public static StreamException closedWhileFull(String stream) {
        return new StreamException.Closed(
                StreamException.Outcome.NOT_APPLIED,
                "cannot append to stream %s: the writer was closed while its queue was full; open another"
                        .formatted(stream));
    }

    /** Returns the failure of an append to {@code stream} whose writer has stopped because of {@code earlier}. */
    public static StreamException stopped(String stream, Throwable earlier) {
        return stopped("append to", stream, earlier);
    }

    /** Returns the failure of an operation, such as "flush", on a writer that has stopped because of {@code earlier}. */
    public static StreamException stopped(String operation, String stream, Throwable earlier) {
        return new StreamException.Closed(
                StreamException.Outcome.NOT_APPLIED,
                "cannot %s stream %s: the writer has stopped because an earlier append failed (%s); close it, and resume with that append on a new writer"
                        .formatted(operation, stream, earlier.getMessage()));
    }
}
