package io.daybook.proxy.kafka.group;

import io.daybook.proxy.kafka.api.ConnectionState;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * Serves the group requests of one connection one after the other, as a Kafka broker does. Requests look up topics
 * before they reach the coordinator, so an asynchronous commit could otherwise overwrite a later one.
 *
 * <p>Thread safety: confined to the connection's thread.
 */
final class GroupRequestOrder implements ConnectionState.Attachment {
    private CompletableFuture<?> previous = CompletableFuture.completedFuture(null);
    private volatile boolean closed;

    /** Serves a request after the earlier ones have completed, unless the connection is closed by then. */
    CompletableFuture<AbstractResponse> serve(Supplier<CompletableFuture<AbstractResponse>> request) {
        CompletableFuture<AbstractResponse> response = previous.thenCompose(done -> closed
                ? CompletableFuture.failedFuture(new java.util.concurrent.CancellationException())
                : request.get());
        previous = response.exceptionally(closesConnection -> null);
        return response;
    }

    @Override
    public void close() {
        closed = true;
    }
}
