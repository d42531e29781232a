package io.daybook.proxy.service;

import io.daybook.base.exec.Futures;
import io.daybook.namespace.MetadataCache.View;
import io.daybook.proxy.ends.EndOffsets;
import io.daybook.proxy.follow.TailWait;
import io.daybook.stream.LogStream;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Confirms the end of a stream before a read rejects its start position as beyond the tail. The tail that this proxy
 * sees can be outdated, and a consumer would give up a valid position.
 *
 * <p>Thread safety: thread-safe.
 */
record StartPositionCheck(EndOffsets ends) {

    /**
     * Runs a read that starts at {@code from}. If it rejects a valid position, it is repeated once with a newer view. A
     * second rejection fails with Unavailable.
     */
    <T> CompletableFuture<T> run(View view, StartPosition from, Function<View, CompletableFuture<T>> read) {
        return read.apply(view)
                .exceptionallyCompose(failure -> rejects(failure, from)
                        ? ends.isBeyondEnd(view.stream(), from.value())
                                .thenCompose(beyond ->
                                        beyond ? CompletableFuture.failedFuture(failure) : repeat(view, from, read))
                        : CompletableFuture.failedFuture(failure));
    }

    private static <T> CompletableFuture<T> repeat(
            View view, StartPosition from, Function<View, CompletableFuture<T>> read) {
        return view.latest()
                .thenCompose(read)
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        rejects(failure, from) ? outdated(view.stream(), from.value()) : failure));
    }

    private static boolean rejects(Throwable failure, StartPosition from) {
        // The same exception also reports that only the query's minOffset is beyond the tail, so compare the offsets.
        return TailWait.isBeyondTail(failure, from)
                && from.value() > ((StreamException.OffsetBeyondTail) Futures.cause(failure)).actual();
    }

    /** Returns the retriable failure for a valid offset that this proxy does not see yet. */
    static StreamException outdated(LogStream stream, long offset) {
        return StreamException.Unavailable.notApplied(
                "offset %d of stream %s is valid, but this proxy cannot read it yet; retry the request"
                        .formatted(offset, stream.name()));
    }
}
