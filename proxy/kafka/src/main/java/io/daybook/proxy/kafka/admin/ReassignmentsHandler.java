package io.daybook.proxy.kafka.admin;

import io.daybook.proxy.kafka.api.ApiHandler;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.service.Action;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.TopicOperations;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.errors.NoReassignmentInProgressException;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignablePartitionResponse;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignableTopicResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AlterPartitionReassignmentsRequest;
import org.apache.kafka.common.requests.AlterPartitionReassignmentsResponse;
import org.apache.kafka.common.requests.ApiError;

/**
 * Serves AlterPartitionReassignments, which sets the replication factor of a topic and moves nothing.
 *
 * <p>Without this API, Terraform's provider deletes a topic and creates it again if it lists fewer replicas than it
 * should. That is the case whenever too few proxies run.
 */
final class ReassignmentsHandler implements ApiHandler {
    private final TopicOperations topics;
    private final TopicCatalog catalog;
    private final ReplicaAssignments assignments;

    ReassignmentsHandler(TopicOperations topics, TopicCatalog catalog, ReplicaAssignments assignments) {
        this.topics = topics;
        this.catalog = catalog;
        this.assignments = assignments;
    }

    @Override
    public CompletableFuture<AlterPartitionReassignmentsResponse> handle(KafkaRequest request) {
        return RequestItems.serveDistinct(
                        request.message(AlterPartitionReassignmentsRequest.class)
                                .data()
                                .topics(),
                        ReassignableTopic::name,
                        topic -> reassign(request.caller(), topic),
                        (topic, failure) -> result(topic, AdminErrors.of(failure, Errors.INVALID_REPLICA_ASSIGNMENT)))
                .thenApply(
                        results -> new AlterPartitionReassignmentsResponse(new AlterPartitionReassignmentsResponseData()
                                .setErrorMessage(null)
                                .setResponses(results)));
    }

    private CompletableFuture<ReassignableTopicResponse> reassign(Caller caller, ReassignableTopic topic) {
        AdminErrors.checkTopic(caller, Action.REASSIGN, topic.name());
        return topics.reassign(
                        caller,
                        topic.name(),
                        found -> replicationFactor(
                                topic.partitions(), found.partitions().size()))
                .whenComplete((changed, failure) -> catalog.invalidate(topic.name()))
                .thenApply(changed -> result(topic, ApiError.NONE));
    }

    private int replicationFactor(List<ReassignablePartition> named, int partitions) {
        if (named.stream().anyMatch(partition -> partition.replicas() == null)) {
            throw new NoReassignmentInProgressException(
                    "a reassignment completes immediately, and cannot be cancelled");
        }
        List<Integer> indexes = named.stream()
                .map(ReassignablePartition::partitionIndex)
                .sorted()
                .toList();
        if (!indexes.equals(IntStream.range(0, partitions).boxed().toList())) {
            throw new InvalidReplicaAssignmentException(
                    "a reassignment only sets the replication factor of a whole topic; name each of its %d partitions once"
                            .formatted(partitions));
        }
        return assignments.factor(
                named.stream().map(ReassignablePartition::replicas).toList());
    }

    private static ReassignableTopicResponse result(ReassignableTopic topic, ApiError error) {
        ReassignableTopicResponse result = new ReassignableTopicResponse().setName(topic.name());
        for (ReassignablePartition partition : topic.partitions()) {
            // A message for each partition would make the response much larger than the request.
            result.partitions()
                    .add(new ReassignablePartitionResponse()
                            .setPartitionIndex(partition.partitionIndex())
                            .setErrorCode(error.error().code())
                            .setErrorMessage(result.partitions().isEmpty() ? error.message() : null));
        }
        return result;
    }
}
