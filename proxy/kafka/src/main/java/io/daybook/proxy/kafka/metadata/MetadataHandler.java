package io.daybook.proxy.kafka.metadata;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.proxy.kafka.api.ApiHandler;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.kafka.api.Listener;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.proxy.service.Action;
import io.daybook.proxy.service.Caller;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves Metadata: the brokers, and the leaders of the requested topics.
 *
 * <p>If the metadata store does not respond, a topic that is not cached gets {@code LEADER_NOT_AVAILABLE}. A request
 * for all topics has no error code, so its connection is closed if the list of names is not cached. An incomplete list
 * would make consumers give up the missing topics.
 */
final class MetadataHandler implements ApiHandler {
    private static final Logger LOG = LoggerFactory.getLogger(MetadataHandler.class);
    private static final int FIRST_VERSION_WITH_IDS = 12;
    private static final int NO_LEADER = -1;
    private static final int NO_LEADER_EPOCH = -1;

    /** Cached topics with a draining owner expire quickly, because producers wait for Metadata to name the next. */
    private static final Duration MOVING_MAX_AGE = Duration.ofMillis(50);

    private final CachingTopicCatalog catalog;
    private final RegisteredBrokers brokers;
    private final @Nullable AutoCreation autoCreation;
    private final Loop loop;

    /** @param autoCreation creates missing topics, or null if they are not created */
    MetadataHandler(
            CachingTopicCatalog catalog, RegisteredBrokers brokers, @Nullable AutoCreation autoCreation, Loop loop) {
        this.catalog = catalog;
        this.brokers = brokers;
        this.autoCreation = autoCreation;
        this.loop = loop;
    }

    @Override
    public CompletableFuture<MetadataResponse> handle(KafkaRequest request) {
        MetadataRequest message = request.message(MetadataRequest.class);
        Lookup lookup = new Lookup(request.caller(), request.listener(), message);
        return (message.isAllTopics() ? lookup.all() : lookup.requested())
                .thenApply(topics -> new MetadataResponse(response(request, topics), request.version()));
    }

    private MetadataResponseData response(KafkaRequest request, List<MetadataResponseTopic> topics) {
        MetadataResponseData response = new MetadataResponseData()
                .setClusterId(brokers.clusterId())
                .setControllerId(brokers.self().id());
        if (request.message(MetadataRequest.class).data().includeClusterAuthorizedOperations()) {
            response.setClusterAuthorizedOperations(AuthorizedOperations.onCluster(request.caller()));
        }
        for (Node node : brokers.all(request.listener())) {
            response.brokers()
                    .add(new MetadataResponseBroker()
                            .setNodeId(node.id())
                            .setHost(node.host())
                            .setPort(node.port())
                            .setRack(node.rack()));
        }
        response.topics().addAll(topics);
        return response;
    }

    private boolean isMoving(Topic topic) {
        return topic.partitions().stream().anyMatch(partition -> brokers.isDraining(partition.owner()));
    }

    private MetadataResponsePartition describe(Topic.Partition partition, int replicationFactor, Listener listener) {
        MetadataResponsePartition described = new MetadataResponsePartition()
                .setPartitionIndex(partition.index())
                .setLeaderEpoch(NO_LEADER_EPOCH);
        return brokers.leaderOf(partition)
                .filter(leader -> brokers.on(listener, leader).isPresent())
                .map(leader -> brokers.withListener(
                        listener, brokers.replicas(partition.stream().name(), leader, replicationFactor)))
                .map(replicas -> described
                        .setLeaderId(replicas.get(0))
                        .setReplicaNodes(replicas)
                        .setIsrNodes(replicas))
                .orElseGet(() -> described.setLeaderId(NO_LEADER).setErrorCode(Errors.LEADER_NOT_AVAILABLE.code()));
    }

    /** Looks up the topics of one request. */
    private final class Lookup {
        private final Caller caller;
        private final Listener listener;
        private final MetadataRequest message;

        /** Whether a read has timed out. The remaining topics then come from memory, so that timeouts do not add up. */
        private volatile boolean storeUnavailable;

        Lookup(Caller caller, Listener listener, MetadataRequest message) {
            this.listener = listener;
            this.caller = caller;
            this.message = message;
        }

        CompletableFuture<List<MetadataResponseTopic>> all() {
            return catalog.names()
                    .thenCompose(names -> forEach(
                            names.stream()
                                    .filter(name -> caller.permits(Action.DESCRIBE, name))
                                    .toList(),
                            name -> describe(name, topic(name, CachingTopicCatalog.LIST_MAX_AGE))))
                    .thenApply(topics -> topics.stream()
                            .filter(topic -> topic.errorCode() != Errors.UNKNOWN_TOPIC_OR_PARTITION.code())
                            .toList());
        }

        CompletableFuture<List<MetadataResponseTopic>> requested() {
            return forEach(message.data().topics().stream().distinct().toList(), this::requested);
        }

        private <T> CompletableFuture<List<MetadataResponseTopic>> forEach(
                List<T> items, Function<T, CompletableFuture<MetadataResponseTopic>> describe) {
            return Async.map(loop, items, CachingTopicCatalog.READ_PARALLELISM, describe);
        }

        private CompletableFuture<MetadataResponseTopic> requested(MetadataRequestTopic asked) {
            if (asked.name() != null && asked.topicId().equals(Uuid.ZERO_UUID)) {
                return byName(asked.name());
            }
            // Versions 10 and 11 have the field for the id, but their responses require a name.
            return message.version() >= FIRST_VERSION_WITH_IDS
                    ? byId(asked.topicId())
                    : CompletableFuture.completedFuture(
                            failed(asked.name() == null ? "" : asked.name(), Errors.INVALID_REQUEST));
        }

        private CompletableFuture<MetadataResponseTopic> byName(String name) {
            try {
                caller.authorize(Action.DESCRIBE, name);
            } catch (StreamException.Denied denied) {
                return CompletableFuture.completedFuture(failed(name, Errors.TOPIC_AUTHORIZATION_FAILED));
            }
            AutoCreation creation = message.allowAutoTopicCreation() ? autoCreation : null;
            return describe(
                    name,
                    topic(name, CachingTopicCatalog.MAX_AGE)
                            .exceptionallyCompose(failure ->
                                    creation != null && Futures.cause(failure) instanceof StreamException.NotFound
                                            ? creation.create(caller, name)
                                            : CompletableFuture.failedFuture(failure)));
        }

        private CompletableFuture<MetadataResponseTopic> byId(Uuid id) {
            if (storeUnavailable) {
                return CompletableFuture.completedFuture(
                        failed(null, Errors.LEADER_NOT_AVAILABLE).setTopicId(id));
            }
            return catalog.topic(id)
                    .thenApply(topic -> {
                        caller.authorize(Action.DESCRIBE, topic.name());
                        return describe(topic);
                    })
                    .exceptionally(failure -> {
                        Errors error = error(id.toString(), failure);
                        return failed(
                                        null,
                                        error == Errors.UNKNOWN_TOPIC_OR_PARTITION ? Errors.UNKNOWN_TOPIC_ID : error)
                                .setTopicId(id);
                    });
        }

        private CompletableFuture<Topic> topic(String name, Duration maxAge) {
            Topic known = catalog.peek(name);
            if (!storeUnavailable) {
                return catalog.topic(name, known != null && isMoving(known) ? MOVING_MAX_AGE : maxAge);
            }
            return known != null
                    ? CompletableFuture.completedFuture(known)
                    : CompletableFuture.failedFuture(
                            StreamException.Unavailable.notApplied("the metadata store does not respond"));
        }

        private CompletableFuture<MetadataResponseTopic> describe(String name, CompletableFuture<Topic> topic) {
            return topic.thenApply(this::describe).exceptionally(failure -> failed(name, error(name, failure)));
        }

        private MetadataResponseTopic describe(Topic topic) {
            return new MetadataResponseTopic()
                    .setName(topic.name())
                    .setTopicId(topic.id())
                    .setPartitions(topic.partitions().stream()
                            .map(partition -> MetadataHandler.this.describe(
                                    partition, topic.settings().replicationFactor(), listener))
                            .toList())
                    .setTopicAuthorizedOperations(
                            message.data().includeTopicAuthorizedOperations()
                                    ? AuthorizedOperations.onTopic(caller, topic.name())
                                    : AuthorizedOperations.NOT_REQUESTED);
        }

        private Errors error(String topic, Throwable thrown) {
            Throwable failure = Futures.cause(thrown);
            if (failure instanceof StreamException.NotFound) {
                return Errors.UNKNOWN_TOPIC_OR_PARTITION;
            } else if (failure instanceof StreamException.Invalid) {
                return Errors.INVALID_TOPIC_EXCEPTION;
            } else if (failure instanceof StreamException.Denied) {
                return Errors.TOPIC_AUTHORIZATION_FAILED;
            } else if (failure instanceof StreamException.Unavailable) {
                storeUnavailable = true;
            } else if (failure instanceof StreamException) {
                LOG.warn("cannot describe topic {} to a Kafka client: {}", topic, failure.getMessage());
            } else {
                LOG.error("cannot describe topic {} to a Kafka client", topic, failure);
            }
            return Errors.LEADER_NOT_AVAILABLE;
        }
    }

    private static MetadataResponseTopic failed(@Nullable String name, Errors error) {
        return new MetadataResponseTopic().setName(name).setErrorCode(error.code());
    }
}
