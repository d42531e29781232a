package io.daybook.proxy.service;

import io.daybook.base.exec.Futures;
import io.daybook.namespace.MetadataCache.View;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.owned.TailWait;
import io.daybook.stream.LogStream;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Asks the metadata store before a start position is rejected as beyond the tail. A consumer gives up a rejected position,
 * so the cached tail must not decide: it can come from bookies that the writer has replaced.
 *
 * <p>Thread safety: thread-safe.
 */
final class StartPositionCheck {
    private final Namespace namespace;

    StartPositionCheck(Namespace namespace) {
        this.namespace = namespace;
    }

    /** Compares an offset with the uncached tail. Fails with Deleted or Unavailable. */
    CompletableFuture<Boolean> isBeyondTail(LogStream stream, long offset) {
        return namespace.stream(stream.name(), stream.id(), OptionalLong.empty())
                .tail()
                .thenApply(tail -> offset > tail);
    }

    /**
     * Runs a read that starts at {@code from}. If the read rejects a valid position, it is repeated once with a newer view,
     * and then fails with Unavailable.
     */
    <T> CompletableFuture<T> run(View view, StartPosition from, Function<View, CompletableFuture<T>> read) {
        return read.apply(view)
                .exceptionallyCompose(failure -> rejects(failure, from)
                        ? isBeyondTail(view.stream(), from.value())
                                .thenCompose(beyond ->
                                        beyond ? CompletableFuture.failedFuture(failure) : repeat(view, from, read))
                        : CompletableFuture.failedFuture(failure));
    }

    private static <T> CompletableFuture<T> repeat(
            View view, StartPosition from, Function<View, CompletableFuture<T>> read) {
        return view.latest()
                .thenCompose(read)
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        rejects(failure, from) ? outdated(view.stream(), from) : failure));
    }

    private static boolean rejects(Throwable failure, StartPosition from) {
        // A read fails with the same exception if only its minimum offset is beyond the tail.
        return TailWait.isBeyondTail(failure, from)
                && from.value() > ((StreamException.OffsetBeyondTail) Futures.cause(failure)).actual();
    }

    private static StreamException outdated(LogStream stream, StartPosition from) {
        return new StreamException.Unavailable(
                Outcome.NOT_APPLIED,
                "offset %d of stream %s is valid, but this proxy cannot read it yet; retry the request"
                        .formatted(from.value(), stream.name()),
                null);
    }
}
