package io.daybook.proxy.kafka.api;

import io.daybook.proxy.service.Action;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.jspecify.annotations.Nullable;

/** Serves the requests of one Kafka API. */
@FunctionalInterface
public interface ApiHandler {

    /**
     * Serves a request. Runs on the connection's thread, in the order of arrival, and must not block. Consecutive
     * Produce requests of a connection may be in flight together, and so may consecutive OffsetCommit requests. Any
     * other request starts after the earlier ones have completed.
     *
     * @return the response, or null if the client expects none. The future may complete on any thread. If it fails, the
     *     connection is closed. It is cancelled if the connection closes first.
     */
    CompletableFuture<? extends @Nullable AbstractResponse> handle(KafkaRequest request);

    /** Returns a handler that refuses the whole request unless the caller may perform an action on the cluster. */
    static ApiHandler requiring(Action action, ApiHandler handler) {
        return request -> request.caller().tryAuthorize(action, "")
                ? handler.handle(request)
                : CompletableFuture.completedFuture(
                        request.message().getErrorResponse(0, Errors.CLUSTER_AUTHORIZATION_FAILED.exception()));
    }
}
