package io.daybook.proxy.kafka.group;

import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.service.Action;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatResponse;
import org.apache.kafka.common.requests.HeartbeatRequest;
import org.apache.kafka.common.requests.HeartbeatResponse;
import org.apache.kafka.common.requests.JoinGroupRequest;
import org.apache.kafka.common.requests.JoinGroupResponse;
import org.apache.kafka.common.requests.LeaveGroupRequest;
import org.apache.kafka.common.requests.LeaveGroupResponse;
import org.apache.kafka.common.requests.SyncGroupRequest;
import org.apache.kafka.common.requests.SyncGroupResponse;
import org.apache.kafka.common.utils.internals.BufferSupplier;

/** Serves the requests with which members join a group, stay in it and leave it, in both group protocols. */
final class MembershipHandlers {
    private final TopicCatalog catalog;

    MembershipHandlers(TopicCatalog catalog) {
        this.catalog = catalog;
    }

    CompletableFuture<AbstractResponse> join(CoordinatorRequest request) {
        JoinGroupRequestData data = request.message(JoinGroupRequest.class).data();
        return request.ifPermitted(
                Action.CONSUME_IN_GROUP,
                data.groupId(),
                () -> request.coordinator()
                        .joinGroup(request.context(), data, BufferSupplier.NO_CACHING)
                        .thenApply(response -> new JoinGroupResponse(response, request.version())));
    }

    CompletableFuture<AbstractResponse> sync(CoordinatorRequest request) {
        SyncGroupRequest sync = request.message(SyncGroupRequest.class);
        if (!sync.areMandatoryProtocolTypeAndNamePresent()) {
            return request.fail(Errors.INCONSISTENT_GROUP_PROTOCOL);
        }
        return request.ifPermitted(
                Action.CONSUME_IN_GROUP,
                sync.data().groupId(),
                () -> request.coordinator()
                        .syncGroup(request.context(), sync.data(), BufferSupplier.NO_CACHING)
                        .thenApply(SyncGroupResponse::new));
    }

    CompletableFuture<AbstractResponse> heartbeat(CoordinatorRequest request) {
        HeartbeatRequestData data = request.message(HeartbeatRequest.class).data();
        return request.ifPermitted(
                Action.CONSUME_IN_GROUP,
                data.groupId(),
                () -> request.coordinator().heartbeat(request.context(), data).thenApply(HeartbeatResponse::new));
    }

    CompletableFuture<AbstractResponse> leave(CoordinatorRequest request) {
        LeaveGroupRequestData data = request.message(LeaveGroupRequest.class).normalizedData();
        return request.ifPermitted(
                Action.CONSUME_IN_GROUP,
                data.groupId(),
                () -> request.coordinator()
                        .leaveGroup(request.context(), data)
                        .thenApply(response -> new LeaveGroupResponse(response, request.version())));
    }

    CompletableFuture<AbstractResponse> consumerHeartbeat(CoordinatorRequest request) {
        ConsumerGroupHeartbeatRequestData data =
                request.message(ConsumerGroupHeartbeatRequest.class).data();
        // The names are sent only when the subscription changes.
        List<String> names = Objects.requireNonNullElse(data.subscribedTopicNames(), List.of());
        return request.ifPermitted(
                Action.CONSUME_IN_GROUP,
                data.groupId(),
                () -> NamedTopics.lookUp(catalog, request.caller(), Action.DESCRIBE, names.stream())
                        .thenCompose(topics -> topics.any(Errors.TOPIC_AUTHORIZATION_FAILED)
                                ? request.fail(Errors.TOPIC_AUTHORIZATION_FAILED)
                                : request.running()
                                        .topics()
                                        .include(topics.found())
                                        .thenCompose(included ->
                                                request.coordinator().consumerGroupHeartbeat(request.context(), data))
                                        .thenApply(ConsumerGroupHeartbeatResponse::new)));
    }
}
