package io.daybook.proxy.kafka.group;

import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.service.Action;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.OffsetDeleteRequest;
import org.apache.kafka.common.requests.OffsetDeleteResponse;
import org.apache.kafka.common.utils.internals.BufferSupplier;

/** Serves OffsetDelete. Only the partitions that exist and that the caller may read are passed on. */
final class OffsetDeleteHandler {
    private final TopicCatalog catalog;
    private final CoordinatorElections elections;

    OffsetDeleteHandler(TopicCatalog catalog, CoordinatorElections elections) {
        this.catalog = catalog;
        this.elections = elections;
    }

    CompletableFuture<AbstractResponse> delete(CoordinatorRequest request) {
        OffsetDeleteRequestData data =
                request.message(OffsetDeleteRequest.class).data();
        Stream<String> names = data.topics().stream().map(OffsetDeleteRequestTopic::name);
        Stream<TopicPartition> partitions = data.topics().stream()
                .flatMap(topic -> topic.partitions().stream()
                        .map(partition -> new TopicPartition(topic.name(), partition.partitionIndex())));
        return request.ifPermitted(
                Action.DELETE_GROUP,
                data.groupId(),
                () -> NamedTopics.lookUp(catalog, request.caller(), Action.READ, names)
                        .thenCompose(topics -> elections.hideSuperseded(topics, data.groupId(), partitions))
                        .thenCompose(topics -> delete(request, data, topics)));
    }

    private static CompletableFuture<AbstractResponse> delete(
            CoordinatorRequest request, OffsetDeleteRequestData data, NamedTopics topics) {
        if (topics.coordinatorError() != Errors.NONE) {
            return request.fail(topics.coordinatorError());
        }
        OffsetDeleteResponse.Builder response = new OffsetDeleteResponse.Builder();
        OffsetDeleteRequestData accepted = new OffsetDeleteRequestData().setGroupId(data.groupId());
        for (OffsetDeleteRequestTopic topic : data.topics()) {
            List<OffsetDeleteRequestPartition> partitions = new ArrayList<>();
            for (OffsetDeleteRequestPartition partition : topic.partitions()) {
                Errors error = topics.error(topic.name(), partition.partitionIndex());
                if (error == Errors.NONE) {
                    partitions.add(partition);
                } else {
                    response.addPartition(topic.name(), partition.partitionIndex(), error);
                }
            }
            if (!partitions.isEmpty()) {
                accepted.topics()
                        .add(new OffsetDeleteRequestTopic()
                                .setName(topic.name())
                                .setPartitions(partitions));
            }
        }
        return request.coordinator()
                .deleteOffsets(request.context(), accepted, BufferSupplier.NO_CACHING)
                .thenApply(deleted -> response.merge(deleted).build());
    }
}
