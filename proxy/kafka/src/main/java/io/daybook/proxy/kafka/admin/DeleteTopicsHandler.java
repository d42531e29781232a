package io.daybook.proxy.kafka.admin;

import io.daybook.proxy.kafka.api.ApiHandler;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.service.Action;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.TopicOperations;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DeleteTopicsRequest;
import org.apache.kafka.common.requests.DeleteTopicsResponse;
import org.jspecify.annotations.Nullable;

/** Serves DeleteTopics, which addresses each topic by name or by id. */
final class DeleteTopicsHandler implements ApiHandler {
    private final TopicOperations topics;
    private final TopicCatalog catalog;

    DeleteTopicsHandler(TopicOperations topics, TopicCatalog catalog) {
        this.topics = topics;
        this.catalog = catalog;
    }

    @Override
    public CompletableFuture<DeleteTopicsResponse> handle(KafkaRequest request) {
        return RequestItems.serveDistinct(
                        request.message(DeleteTopicsRequest.class).topics(),
                        topic -> Arrays.asList(topic.name(), topic.topicId()),
                        topic -> delete(request.caller(), topic),
                        DeleteTopicsHandler::failed)
                .thenApply(results -> {
                    DeleteTopicsResponseData response = new DeleteTopicsResponseData();
                    response.responses().addAll(results);
                    return new DeleteTopicsResponse(response);
                });
    }

    private CompletableFuture<DeletableTopicResult> delete(Caller caller, DeleteTopicState topic) {
        boolean byId = !topic.topicId().equals(Uuid.ZERO_UUID);
        if (byId == (topic.name() != null)) {
            throw new InvalidRequestException("give either the name or the id of a topic");
        }
        return byId ? deleteById(caller, topic.topicId()) : deleteByName(caller, topic.name());
    }

    private CompletableFuture<DeletableTopicResult> deleteByName(Caller caller, String name) {
        AdminErrors.checkExistingTopic(caller, Action.DELETE_TOPIC, name);
        return topics.delete(caller, name)
                .whenComplete((deleted, failure) -> catalog.invalidate(name))
                .thenApply(deleted -> new DeletableTopicResult().setName(name).setTopicId(Topic.idOf(deleted.id())));
    }

    private CompletableFuture<DeletableTopicResult> deleteById(Caller caller, Uuid id) {
        return catalog.topic(id)
                .thenCompose(topic -> topics.delete(
                                caller,
                                topic.name(),
                                topic.partitions().get(0).stream().id().orElseThrow())
                        .whenComplete((deleted, failure) -> catalog.invalidate(topic.name()))
                        .handle((deleted, failure) -> resultById(caller, topic.name(), id, failure)));
    }

    /** A failure names the topic only to a caller who may describe it. */
    private static DeletableTopicResult resultById(Caller caller, String name, Uuid id, @Nullable Throwable failure) {
        DeletableTopicResult result = failure == null
                ? new DeletableTopicResult().setTopicId(id)
                : failed(new DeleteTopicState().setTopicId(id), failure);
        return result.setName(failure == null || caller.permits(Action.DESCRIBE, name) ? name : null);
    }

    private static DeletableTopicResult failed(DeleteTopicState topic, Throwable failure) {
        ApiError error = AdminErrors.of(failure, Errors.INVALID_TOPIC_EXCEPTION);
        if (topic.name() == null && error.is(Errors.UNKNOWN_TOPIC_OR_PARTITION)) {
            error = new ApiError(Errors.UNKNOWN_TOPIC_ID);
        } else if (topic.name() == null && error.is(Errors.TOPIC_AUTHORIZATION_FAILED)) {
            // The message of the denial would reveal the name of the topic.
            error = new ApiError(Errors.TOPIC_AUTHORIZATION_FAILED);
        }
        return new DeletableTopicResult()
                .setName(topic.name())
                .setTopicId(topic.topicId())
                .setErrorCode(error.error().code())
                .setErrorMessage(error.message());
    }
}
