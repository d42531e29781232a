package io.daybook.proxy.kafka.admin;

import io.daybook.base.exec.Futures;
import io.daybook.namespace.TopicConfig;
import io.daybook.namespace.Topics;
import io.daybook.proxy.kafka.api.ApiHandler;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.service.Action;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.TopicOperations;
import io.daybook.stream.StreamException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicConfigs;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.CreateTopicsRequest;
import org.apache.kafka.common.requests.CreateTopicsResponse;

/** Serves CreateTopics. */
final class CreateTopicsHandler implements ApiHandler {
    /** The limit of a Kafka broker. It also bounds the response, which lists all configs of each topic. */
    private static final int REQUEST_PARTITIONS_MAX = 10_000;

    private final TopicOperations topics;
    private final TopicCatalog catalog;
    private final ReplicaAssignments assignments;
    private final int defaultPartitions;

    CreateTopicsHandler(
            TopicOperations topics, TopicCatalog catalog, ReplicaAssignments assignments, int defaultPartitions) {
        this.defaultPartitions = defaultPartitions;
        this.topics = topics;
        this.catalog = catalog;
        this.assignments = assignments;
    }

    @Override
    public CompletableFuture<CreateTopicsResponse> handle(KafkaRequest request) {
        CreateTopicsRequestData data =
                request.message(CreateTopicsRequest.class).data();
        CompletableFuture<TopicDefaults> defaults = TopicDefaults.read(topics, request.caller());
        // A count that is invalid by itself fails only its topic.
        long partitions = data.topics().stream()
                .mapToLong(topic -> partitions(topic) > Topics.PARTITIONS_MAX ? 1 : Math.max(partitions(topic), 1))
                .sum();
        return RequestItems.serveDistinct(
                        data.topics(),
                        CreatableTopic::name,
                        topic -> {
                            check(request.caller(), topic, partitions);
                            return defaults.thenCompose(
                                            config -> create(request.caller(), topic, config, data.validateOnly()))
                                    .thenApply(result -> hideConfigsUnlessPermitted(request.caller(), result))
                                    .exceptionallyCompose(failure -> failAsExisting(request.caller(), topic, failure));
                        },
                        CreateTopicsHandler::failed)
                .thenApply(results -> {
                    CreateTopicsResponseData response = new CreateTopicsResponseData();
                    response.topics().addAll(results);
                    return new CreateTopicsResponse(response);
                });
    }

    private int partitions(CreatableTopic topic) {
        if (!topic.assignments().isEmpty()) {
            return topic.assignments().size();
        }
        return topic.numPartitions() == CreateTopicsRequest.NO_NUM_PARTITIONS
                ? defaultPartitions
                : topic.numPartitions();
    }

    private static void check(Caller caller, CreatableTopic topic, long requestPartitions) {
        AdminErrors.checkTopic(caller, Action.CREATE, topic.name());
        if (requestPartitions > REQUEST_PARTITIONS_MAX) {
            throw new PolicyViolationException("one request can create at most %d partitions; split the request"
                    .formatted(REQUEST_PARTITIONS_MAX));
        }
    }

    /** Reports an existing topic rather than invalid arguments, because applications ignore only the former error. */
    private CompletableFuture<CreatableTopicResult> failAsExisting(
            Caller caller, CreatableTopic topic, Throwable failure) {
        Throwable cause = Futures.cause(failure);
        return cause instanceof ApiException || cause instanceof StreamException.Invalid
                ? topics.validateCreate(caller, topic.name(), 1)
                        .thenCompose(vacant -> CompletableFuture.failedFuture(cause))
                : CompletableFuture.failedFuture(cause);
    }

    private static void checkReplicas(CreatableTopic topic) {
        if (!topic.assignments().isEmpty()) {
            checkAssignments(topic);
        }
        // The replication of the namespace applies. Any factor is accepted, because Kafka Connect requests three
        // replicas however many brokers there are.
        if (topic.replicationFactor() < 1 && topic.replicationFactor() != CreateTopicsRequest.NO_REPLICATION_FACTOR) {
            throw new InvalidReplicationFactorException(
                    "the replication factor must be positive, or -1 for the default");
        }
    }

    /** Daybook places partitions itself, so assignments only give the numbers of partitions and replicas. */
    private static void checkAssignments(CreatableTopic topic) {
        if (topic.numPartitions() != CreateTopicsRequest.NO_NUM_PARTITIONS
                || topic.replicationFactor() != CreateTopicsRequest.NO_REPLICATION_FACTOR) {
            throw new InvalidRequestException(
                    "with replica assignments, the number of partitions and the replication factor must be -1");
        }
        for (int index = 0; index < topic.assignments().size(); index++) {
            if (topic.assignments().find(index) == null) {
                throw new InvalidReplicaAssignmentException(
                        "partition %d has no assignment; number the partitions consecutively from 0".formatted(index));
            }
        }
    }

    private int replicationFactor(CreatableTopic topic) {
        return topic.assignments().isEmpty()
                ? Math.max(topic.replicationFactor(), 1)
                : assignments.factor(topic.assignments().stream()
                        .map(each -> each.brokerIds())
                        .toList());
    }

    private CompletableFuture<CreatableTopicResult> create(
            Caller caller, CreatableTopic topic, TopicDefaults defaults, boolean validateOnly) {
        checkReplicas(topic);
        int partitions = partitions(topic);
        TopicConfig config = config(topic, defaults);
        return validateOnly
                ? topics.validateCreate(caller, topic.name(), partitions)
                        .thenApply(valid -> result(topic, partitions, config, defaults))
                : topics.create(caller, topic.name(), partitions, config)
                        .whenComplete((created, failure) -> catalog.invalidate(topic.name()))
                        .thenApply(created -> result(
                                        topic,
                                        partitions,
                                        config.withKafkaBatches(created.config().kafkaBatches()),
                                        defaults)
                                .setTopicId(Topic.idOf(created.id())));
    }

    private static CreatableTopicResult result(
            CreatableTopic topic, int partitions, TopicConfig config, TopicDefaults defaults) {
        CreatableTopicResult result = new CreatableTopicResult()
                .setName(topic.name())
                .setErrorMessage(null)
                .setNumPartitions(partitions)
                .setReplicationFactor((short) config.replicationFactor());
        for (TopicSetting setting : TopicSettingTable.all(defaults.archive())) {
            result.configs()
                    .add(new CreatableTopicConfigs()
                            .setName(setting.name())
                            .setValue(setting.value(config))
                            .setConfigSource(
                                    setting.source(config, defaults.config()).id()));
        }
        return result;
    }

    private static CreatableTopicResult hideConfigsUnlessPermitted(Caller caller, CreatableTopicResult result) {
        return caller.permits(Action.DESCRIBE_TOPIC_CONFIGS, result.name())
                ? result
                : new CreatableTopicResult()
                        .setName(result.name())
                        .setTopicId(result.topicId())
                        .setErrorMessage(null)
                        .setTopicConfigErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code());
    }

    private TopicConfig config(CreatableTopic topic, TopicDefaults defaults) {
        int replicationFactor = replicationFactor(topic);
        List<TopicChange.Edit> edits = topic.configs().stream()
                .map(each -> new TopicChange.Edit(each.name(), OpType.SET, each.value()))
                .toList();
        try {
            return TopicChange.of(edits).newConfig(defaults).withReplicationFactor(replicationFactor);
        } catch (StreamException.Invalid invalid) {
            throw new InvalidConfigurationException(invalid.getMessage());
        }
    }

    private static CreatableTopicResult failed(CreatableTopic topic, Throwable failure) {
        ApiError error = AdminErrors.of(failure, Errors.INVALID_PARTITIONS);
        return new CreatableTopicResult()
                .setName(topic.name())
                .setErrorCode(error.error().code())
                .setErrorMessage(error.message());
    }
}
