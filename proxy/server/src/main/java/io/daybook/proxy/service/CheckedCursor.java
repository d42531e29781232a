package io.daybook.proxy.service;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.ends.EndOffsets;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Wraps a cursor that this proxy holds for a client. A commit or reset fails with Unavailable, so that the client
 * retries, if the proxy is cut off from the bookies or cannot yet read up to a valid offset. Thread-safe.
 */
record CheckedCursor(StreamCursor held, LogStream stream, EndOffsets ends, ReadGate gate) implements StreamCursor {
    @Override
    public CompletableFuture<Void> commit(long offset) {
        return move(offset, () -> held.commit(offset));
    }

    @Override
    public CompletableFuture<Void> reset(long offset) {
        return move(offset, () -> held.reset(offset));
    }

    private CompletableFuture<Void> move(long offset, Supplier<CompletableFuture<Void>> move) {
        return gate.commit(() -> move.get()
                .exceptionallyCompose(Futures.on(
                        StreamException.OffsetBeyondTail.class,
                        failure -> ends.isBeyondEnd(stream, offset)
                                .thenCompose(beyond -> CompletableFuture.<Void>failedFuture(
                                        beyond ? failure : StartPositionCheck.outdated(stream, offset))))));
    }

    @Override
    public String name() {
        return held.name();
    }

    @Override
    public long offset() {
        return held.offset();
    }

    @Override
    public long leaseEpoch() {
        return held.leaseEpoch();
    }

    @Override
    public CompletableFuture<Void> release() {
        return held.release();
    }

    @Override
    public void releaseAfter(Duration grace) {
        held.releaseAfter(grace);
    }

    @Override
    public void releaseUnlessResumed() {
        held.releaseUnlessResumed();
    }

    @Override
    public CompletableFuture<Void> closed() {
        return held.closed();
    }

    @Override
    public void close() {
        held.close();
    }
}
