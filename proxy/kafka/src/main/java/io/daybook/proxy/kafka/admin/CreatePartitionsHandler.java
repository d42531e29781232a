package io.daybook.proxy.kafka.admin;

import io.daybook.namespace.TopicInfo;
import io.daybook.proxy.kafka.api.ApiHandler;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.service.Action;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.TopicOperations;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.CreatePartitionsRequest;
import org.apache.kafka.common.requests.CreatePartitionsResponse;

/** Serves CreatePartitions. Replica assignments are only validated, because Daybook places partitions itself. */
final class CreatePartitionsHandler implements ApiHandler {
    private final TopicOperations topics;
    private final TopicCatalog catalog;
    private final ReplicaAssignments assignments;

    CreatePartitionsHandler(TopicOperations topics, TopicCatalog catalog, ReplicaAssignments assignments) {
        this.topics = topics;
        this.catalog = catalog;
        this.assignments = assignments;
    }

    @Override
    public CompletableFuture<CreatePartitionsResponse> handle(KafkaRequest request) {
        CreatePartitionsRequestData data =
                request.message(CreatePartitionsRequest.class).data();
        return RequestItems.serveDistinct(
                        data.topics(),
                        CreatePartitionsTopic::name,
                        topic -> grow(request.caller(), topic, data.validateOnly()),
                        (topic, failure) -> result(topic, AdminErrors.of(failure, Errors.INVALID_PARTITIONS)))
                .thenApply(results ->
                        new CreatePartitionsResponse(new CreatePartitionsResponseData().setResults(results)));
    }

    private CompletableFuture<CreatePartitionsTopicResult> grow(
            Caller caller, CreatePartitionsTopic topic, boolean validateOnly) {
        AdminErrors.checkExistingTopic(caller, Action.ADD_PARTITIONS, topic.name());
        return topics.grow(caller, topic.name(), topic.count(), found -> checkAssignments(topic, found), validateOnly)
                .whenComplete((grown, failure) -> catalog.invalidate(topic.name()))
                .thenApply(grown -> result(topic, ApiError.NONE));
    }

    private void checkAssignments(CreatePartitionsTopic request, TopicInfo topic) {
        if (request.assignments() != null && !request.assignments().isEmpty()) {
            assignments.checkGrowth(
                    topic,
                    request.count(),
                    request.assignments().stream().map(each -> each.brokerIds()).toList());
        }
    }

    private static CreatePartitionsTopicResult result(CreatePartitionsTopic topic, ApiError error) {
        return new CreatePartitionsTopicResult()
                .setName(topic.name())
                .setErrorCode(error.error().code())
                .setErrorMessage(error.message());
    }
}
