package io.daybook.proxy.kafka.group;

import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.service.Action;
import io.daybook.proxy.service.Caller;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.coordinator.group.GroupCoordinator;

/**
 * A request for the coordinator of this proxy.
 *
 * @param request the request of the client
 * @param running the coordinator, which responds with NOT_COORDINATOR for the groups of other proxies
 */
record CoordinatorRequest(KafkaRequest request, RunningCoordinator running) {

    GroupCoordinator coordinator() {
        return running.service();
    }

    Caller caller() {
        return request.caller();
    }

    CallerContext context() {
        return new CallerContext(request.context(), request.caller());
    }

    short version() {
        return request.version();
    }

    <T extends AbstractRequest> T message(Class<T> type) {
        return request.message(type);
    }

    /** Returns the response that reports an error for the whole request. */
    CompletableFuture<AbstractResponse> fail(Errors error) {
        return CompletableFuture.completedFuture(request.message().getErrorResponse(0, error.exception()));
    }

    /** Serves the request if the caller may perform an action on the group. */
    CompletableFuture<AbstractResponse> ifPermitted(
            Action action, String group, Supplier<CompletableFuture<AbstractResponse>> serve) {
        return caller().tryAuthorize(action, group) ? serve.get() : fail(Errors.GROUP_AUTHORIZATION_FAILED);
    }
}
