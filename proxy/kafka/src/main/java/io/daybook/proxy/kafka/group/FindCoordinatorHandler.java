package io.daybook.proxy.kafka.group;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.grouplog.GroupLogs;
import io.daybook.proxy.kafka.api.ApiHandler;
import io.daybook.proxy.kafka.api.Brokers;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.service.Action;
import io.daybook.stream.StreamException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorRequest;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.apache.kafka.common.requests.FindCoordinatorResponse;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves FindCoordinator: the coordinator of a group is the proxy that owns the group's log. */
final class FindCoordinatorHandler implements ApiHandler {
    private static final Logger LOG = LoggerFactory.getLogger(FindCoordinatorHandler.class);
    private static final String NO_TRANSACTIONS = "Daybook has no transactions";

    private final GroupLogs logs;
    private final Brokers brokers;

    FindCoordinatorHandler(GroupLogs logs, Brokers brokers) {
        this.logs = logs;
        this.brokers = brokers;
    }

    @Override
    public CompletableFuture<FindCoordinatorResponse> handle(KafkaRequest request) {
        FindCoordinatorRequestData data =
                request.message(FindCoordinatorRequest.class).data();
        boolean batched = request.version() >= FindCoordinatorRequest.MIN_BATCHED_VERSION;
        List<String> keys = batched ? data.coordinatorKeys() : List.of(data.key());
        if (data.keyType() == CoordinatorType.TRANSACTION.id()) {
            // The Java client drops the message of the error.
            LOG.warn(
                    "refused a transactional Kafka producer at {}: {}; remove transactional.id from its settings",
                    request.context().clientAddress().getHostAddress(),
                    NO_TRANSACTIONS);
        }
        Map<Integer, CompletableFuture<String>> owners = new HashMap<>();
        List<CompletableFuture<Coordinator>> found = keys.stream()
                .map(key -> find(request, data.keyType(), key, owners))
                .toList();
        return Futures.all(found).thenApply(coordinators -> {
            return new FindCoordinatorResponse(
                    batched
                            ? new FindCoordinatorResponseData().setCoordinators(coordinators)
                            : unbatched(coordinators.get(0)));
        });
    }

    /** Finds one coordinator. {@code owners} holds the lookups of the request by shard, so that each is done once. */
    private CompletableFuture<Coordinator> find(
            KafkaRequest request, byte type, String key, Map<Integer, CompletableFuture<String>> owners) {
        if (type == CoordinatorType.TRANSACTION.id()) {
            return CompletableFuture.completedFuture(
                    error(key, Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, NO_TRANSACTIONS));
        }
        if (type != CoordinatorType.GROUP.id()) {
            return CompletableFuture.completedFuture(
                    error(key, Errors.INVALID_REQUEST, "Daybook coordinates only consumer groups"));
        }
        if (!request.caller().tryAuthorize(Action.DESCRIBE_GROUP, key)) {
            return CompletableFuture.completedFuture(error(
                    key,
                    Errors.GROUP_AUTHORIZATION_FAILED,
                    "a group requires an ACL, or the permission 'cursor' on .groups/GROUP"));
        }
        return owners.computeIfAbsent(GroupShard.indexOf(key), logs::coordinator)
                .handle((owner, failure) -> {
                    if (failure == null) {
                        return brokers.at(owner)
                                .flatMap(node -> brokers.on(request.listener(), node))
                                .map(node -> FindCoordinatorResponse.prepareCoordinatorResponse(Errors.NONE, key, node))
                                .orElseGet(() -> error(
                                        key,
                                        Errors.COORDINATOR_NOT_AVAILABLE,
                                        "the group's owner is not a broker on this listener"));
                    }
                    if (Futures.cause(failure) instanceof StreamException unavailable) {
                        return error(key, Errors.COORDINATOR_NOT_AVAILABLE, unavailable.getMessage());
                    }
                    throw new CompletionException(Futures.cause(failure));
                });
    }

    private static Coordinator error(String key, Errors error, @Nullable String message) {
        return FindCoordinatorResponse.prepareCoordinatorResponse(error, key, Node.noNode())
                .setErrorMessage(message);
    }

    private static FindCoordinatorResponseData unbatched(Coordinator coordinator) {
        return new FindCoordinatorResponseData()
                .setErrorCode(coordinator.errorCode())
                .setErrorMessage(coordinator.errorMessage())
                .setNodeId(coordinator.nodeId())
                .setHost(coordinator.host())
                .setPort(coordinator.port());
    }
}
