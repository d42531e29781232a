package io.daybook.proxy.service;

import io.daybook.base.exec.Futures;
import io.daybook.namespace.MetadataCache.View;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.owned.TailWait;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.LogStream;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamOwner;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Asks the metadata store and the stream's owner before a position is rejected as beyond the tail. A consumer gives up a rejected position,
 * so the cached tail must not decide: it can come from bookies that the writer has replaced. The bookies' tail is also only a lower
 * bound, because an owner can fail before they learn of its last acknowledgement.
 *
 * <p>Thread safety: thread-safe.
 */
final class StartPositionCheck {
    private static final Caller CALLER = Caller.unrestricted("position check");

    private final Namespace namespace;
    private final WriteOperations writes;

    StartPositionCheck(Namespace namespace, WriteOperations writes) {
        this.namespace = namespace;
        this.writes = writes;
    }

    /** Compares an offset with the uncached tail, and then with that of the owning proxy. Fails with Deleted or Unavailable. */
    CompletableFuture<Boolean> isBeyondTail(LogStream stream, long offset) {
        LogStream uncached = namespace.stream(stream.name(), stream.id(), OptionalLong.empty());
        return uncached.describe()
                .thenCompose(info -> offset > info.tail() && isAbandoned(info)
                        ? retriable(info, namespace.cache().recoverIfOwnerless(info.id()))
                                .thenCompose(recovered -> uncached.describe())
                        : CompletableFuture.completedFuture(info))
                .thenCompose(info -> offset > info.tail() && isOwnedByProxy(info)
                        ? ownerTail(info)
                        : CompletableFuture.completedFuture(info.tail()))
                .thenApply(tail -> offset > tail);
    }

    /** An owner that gives up releases the stream with an open segment. */
    private static boolean isAbandoned(StreamInfo stream) {
        return stream.owner() == null && stream.segments().stream().anyMatch(segment -> segment.endOffset() < 0);
    }

    private static boolean isOwnedByProxy(StreamInfo stream) {
        StreamOwner owner = stream.owner();
        return owner != null && Redirects.isProxy(owner.address());
    }

    /** If the owner has failed, this request recovers the stream. */
    private CompletableFuture<Long> ownerTail(StreamInfo stream) {
        return retriable(stream, writes.tail(CALLER, StreamRef.of(stream.name(), stream.id())))
                .thenApply(TailInfo::tail);
    }

    private static <T> CompletableFuture<T> retriable(StreamInfo stream, CompletableFuture<T> step) {
        return step.exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                Futures.cause(failure) instanceof StreamException refusal
                                && !(refusal instanceof StreamException.Deleted)
                        ? new StreamException.Unavailable(
                                Outcome.NOT_APPLIED,
                                "cannot check the position against the tail of stream %s; retry the request: %s"
                                        .formatted(stream.name(), refusal.getMessage()),
                                refusal)
                        : failure));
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
                        rejects(failure, from) ? outdated(view.stream(), from.value()) : failure));
    }

    private static boolean rejects(Throwable failure, StartPosition from) {
        // A read fails with the same exception if only its minimum offset is beyond the tail.
        return TailWait.isBeyondTail(failure, from)
                && from.value() > ((StreamException.OffsetBeyondTail) Futures.cause(failure)).actual();
    }

    /** Returns the retriable failure for a valid offset that this proxy does not see yet. */
    static StreamException outdated(LogStream stream, long offset) {
        return new StreamException.Unavailable(
                Outcome.NOT_APPLIED,
                "offset %d of stream %s is valid, but this proxy cannot read it yet; retry the request"
                        .formatted(offset, stream.name()),
                null);
    }
}
