package io.daybook.benchmarks.failover;

import java.util.concurrent.CompletableFuture;

/** A connection that moves streams to one proxy, like {@code daybook proxy move}. */
public interface StreamMover extends AutoCloseable {
    /** Makes the proxy the owner of a stream. */
    CompletableFuture<?> move(String stream);

    @Override
    void close();
}
