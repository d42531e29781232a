package io.daybook.proxy.kafka.group;

import io.daybook.proxy.grouplog.GroupLogs;
import io.daybook.proxy.kafka.api.ApiHandler;
import io.daybook.proxy.kafka.api.KafkaRequest;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ConsumerGroupDescribeRequest;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest;
import org.apache.kafka.common.requests.DeleteGroupsRequest;
import org.apache.kafka.common.requests.DescribeGroupsRequest;
import org.apache.kafka.common.requests.HeartbeatRequest;
import org.apache.kafka.common.requests.JoinGroupRequest;
import org.apache.kafka.common.requests.LeaveGroupRequest;
import org.apache.kafka.common.requests.OffsetCommitRequest;
import org.apache.kafka.common.requests.OffsetDeleteRequest;
import org.apache.kafka.common.requests.OffsetFetchRequest;
import org.apache.kafka.common.requests.SyncGroupRequest;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Withholds a response of the group coordinator until this proxy has confirmed that it still owns the groups' logs. A
 * proxy that was replaced without noticing would otherwise report old offsets and assignments, or reject members whose
 * heartbeats go to its successor. Without a confirmation, the client gets a retriable error. Thread-safe.
 */
final class ConfirmingHandler implements ApiHandler {
    private static final Logger LOG = LoggerFactory.getLogger(ConfirmingHandler.class);

    /** A commit with these results needs no confirmation: it was stored, which proves ownership, or will be retried. */
    private static final Set<Errors> SAFE_COMMIT_RESULTS =
            Set.of(Errors.NONE, Errors.NOT_COORDINATOR, Errors.COORDINATOR_NOT_AVAILABLE);

    private final CoordinatorElections elections;
    private final ApiHandler handler;

    ConfirmingHandler(CoordinatorElections elections, ApiHandler handler) {
        this.elections = elections;
        this.handler = handler;
    }

    @Override
    public CompletableFuture<AbstractResponse> handle(KafkaRequest request) {
        List<Integer> indexes = shardIndexes(request).boxed().toList();
        List<GroupShard> before = shards(indexes).toList();
        return handler.handle(request)
                .thenCompose(response ->
                        // An election can happen during the request, and the response can then come from either shard.
                        confirm(
                                request.message(),
                                Objects.requireNonNull(response),
                                Stream.concat(before.stream(), shards(indexes))));
    }

    private static CompletableFuture<AbstractResponse> confirm(
            AbstractRequest request, AbstractResponse response, Stream<GroupShard> shards) {
        if (request.apiKey() == ApiKeys.OFFSET_COMMIT
                && SAFE_COMMIT_RESULTS.containsAll(response.errorCounts().keySet())) {
            return CompletableFuture.completedFuture(response);
        }
        CompletableFuture<?>[] confirmations = shards.distinct()
                .filter(GroupShard::isLoaded)
                .map(shard -> shard.log().confirmOwnership())
                .toArray(CompletableFuture<?>[]::new);
        return CompletableFuture.allOf(confirmations)
                .thenApply(confirmed -> response)
                .exceptionally(failure -> {
                    LOG.debug("cannot confirm that this proxy is the coordinator: api={}", request.apiKey(), failure);
                    // Clients do not repeat a listing after NOT_COORDINATOR.
                    Errors error = request.apiKey() == ApiKeys.LIST_GROUPS
                            ? Errors.COORDINATOR_NOT_AVAILABLE
                            : Errors.NOT_COORDINATOR;
                    return request.getErrorResponse(0, error.exception());
                });
    }

    private Stream<GroupShard> shards(List<Integer> indexes) {
        return indexes.stream().flatMap(index -> elections.elected(index).stream());
    }

    private static IntStream shardIndexes(KafkaRequest request) {
        return request.message().apiKey() == ApiKeys.LIST_GROUPS
                ? IntStream.range(0, GroupLogs.COUNT)
                : groups(request.message()).stream()
                        .mapToInt(GroupShard::indexOf)
                        .distinct();
    }

    private static List<String> groups(AbstractRequest request) {
        return switch (request.apiKey()) {
            case JOIN_GROUP -> List.of(((JoinGroupRequest) request).data().groupId());
            case SYNC_GROUP -> List.of(((SyncGroupRequest) request).data().groupId());
            case HEARTBEAT -> List.of(((HeartbeatRequest) request).data().groupId());
            case LEAVE_GROUP -> List.of(((LeaveGroupRequest) request).data().groupId());
            case CONSUMER_GROUP_HEARTBEAT ->
                List.of(((ConsumerGroupHeartbeatRequest) request).data().groupId());
            case OFFSET_COMMIT -> List.of(((OffsetCommitRequest) request).data().groupId());
            case OFFSET_DELETE -> List.of(((OffsetDeleteRequest) request).data().groupId());
            case OFFSET_FETCH ->
                ((OffsetFetchRequest) request)
                        .groups().stream().map(group -> group.groupId()).toList();
            case DESCRIBE_GROUPS -> ((DescribeGroupsRequest) request).data().groups();
            case CONSUMER_GROUP_DESCRIBE ->
                ((ConsumerGroupDescribeRequest) request).data().groupIds();
            case DELETE_GROUPS -> ((DeleteGroupsRequest) request).data().groupsNames();
            default -> throw new IllegalArgumentException("%s is not a request for groups".formatted(request.apiKey()));
        };
    }
}
