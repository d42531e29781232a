package io.daybook.proxy.kafka.group;

import io.daybook.proxy.kafka.api.ApiHandler;
import io.daybook.proxy.kafka.api.ConnectionState;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.service.Action;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.OffsetCommitRequest;
import org.apache.kafka.common.requests.OffsetCommitResponse;
import org.apache.kafka.common.utils.internals.BufferSupplier;

/**
 * Serves OffsetCommit. The commits of a connection reach the coordinator in their order of arrival, however long the
 * lookup of their topics takes. An asynchronous commit could otherwise overwrite a later one.
 */
final class OffsetCommitHandler implements ApiHandler {
    private final TopicCatalog catalog;
    private final CoordinatorElections elections;

    /** The commits of one connection. */
    private static final class CommitOrder implements ConnectionState.Attachment {
        /** Completes when the latest commit has been passed to the coordinator, or has been rejected. */
        private CompletableFuture<?> submitted = CompletableFuture.completedFuture(null);

        private volatile boolean closed;

        @Override
        public void close() {
            closed = true;
        }
    }

    OffsetCommitHandler(TopicCatalog catalog, CoordinatorElections elections) {
        this.catalog = catalog;
        this.elections = elections;
    }

    @Override
    public CompletableFuture<AbstractResponse> handle(KafkaRequest request) {
        OffsetCommitRequestData data =
                request.message(OffsetCommitRequest.class).data();
        if (!request.caller().tryAuthorize(Action.CONSUME_IN_GROUP, data.groupId())) {
            return CompletableFuture.completedFuture(
                    request.message().getErrorResponse(0, Errors.GROUP_AUTHORIZATION_FAILED.exception()));
        }
        CompletableFuture<NamedTopics> lookup = NamedTopics.lookUp(
                        catalog,
                        request.caller(),
                        Action.READ,
                        data.topics().stream().map(OffsetCommitRequestTopic::name))
                .thenCompose(topics -> elections.hideSuperseded(topics, data.groupId(), partitions(data)));
        CommitOrder order = request.connection().attachment(CommitOrder.class, CommitOrder::new);
        CompletableFuture<CompletableFuture<AbstractResponse>> submitted = order.submitted
                .thenCompose(previous -> elections.coordinator())
                .thenCombine(lookup, (coordinator, topics) -> {
                    CoordinatorRequest commit = new CoordinatorRequest(request, coordinator);
                    // The client may already have committed later offsets through a new connection.
                    return order.closed ? commit.fail(Errors.REQUEST_TIMED_OUT) : submit(commit, data, topics);
                });
        order.submitted = submitted;
        return submitted.thenCompose(response -> response);
    }

    private static Stream<TopicPartition> partitions(OffsetCommitRequestData data) {
        return data.topics().stream()
                .flatMap(topic -> topic.partitions().stream()
                        .map(partition -> new TopicPartition(topic.name(), partition.partitionIndex())));
    }

    /** Passes on the offsets of the partitions that exist and that the caller may read. */
    private static CompletableFuture<AbstractResponse> submit(
            CoordinatorRequest request, OffsetCommitRequestData data, NamedTopics topics) {
        OffsetCommitResponse.Builder response = OffsetCommitResponse.newBuilder(false);
        List<OffsetCommitRequestTopic> accepted = new ArrayList<>();
        for (OffsetCommitRequestTopic topic : data.topics()) {
            // The offsets are stored with the id, so that they do not apply to a later topic with the same name.
            Uuid id = topics.id(topic.name());
            List<OffsetCommitRequestPartition> partitions = new ArrayList<>();
            for (OffsetCommitRequestPartition partition : topic.partitions()) {
                Errors error = topics.error(topic.name(), partition.partitionIndex());
                if (error == Errors.NONE) {
                    partitions.add(partition);
                } else {
                    response.addPartition(id, topic.name(), partition.partitionIndex(), error);
                }
            }
            if (!partitions.isEmpty()) {
                accepted.add(new OffsetCommitRequestTopic()
                        .setName(topic.name())
                        .setTopicId(id)
                        .setPartitions(partitions));
            }
        }
        if (accepted.isEmpty()) {
            return CompletableFuture.completedFuture(response.build());
        }
        return request.coordinator()
                .commitOffsets(request.context(), data.duplicate().setTopics(accepted), BufferSupplier.NO_CACHING)
                .thenApply(committed -> response.merge(committed).build());
    }
}
