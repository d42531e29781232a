package io.daybook.proxy.kafka.fetch;

import io.daybook.base.exec.Futures;
import io.daybook.base.seam.ObjectStoreException;
import io.daybook.proxy.kafka.api.Brokers;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.service.Action;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.ReadOperations;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds the streams of partitions, and translates the failures of reading them. Thread-safe. */
final class PartitionStreams {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionStreams.class);

    private final TopicCatalog catalog;
    private final Brokers brokers;
    private final ReadOperations reads;

    PartitionStreams(TopicCatalog catalog, Brokers brokers, ReadOperations reads) {
        this.brokers = brokers;
        this.catalog = catalog;
        this.reads = reads;
    }

    /** Finds a topic on which {@code caller} may perform {@code action}. A denial is reported immediately. */
    CompletableFuture<Topic> topic(Caller caller, Action action, String name) {
        try {
            caller.authorize(action, name);
        } catch (StreamException refused) {
            return CompletableFuture.failedFuture(refused);
        }
        return catalog.topic(name);
    }

    /** Finds a topic by id. The permission is that for its current name. */
    CompletableFuture<Topic> topic(Caller caller, Action action, Uuid id) {
        return catalog.topic(id).thenApply(topic -> {
            caller.authorize(action, topic.name());
            return topic;
        });
    }

    /** Returns the stream of a partition, or throws if the topic has no such partition. */
    LogStream stream(Topic topic, int index) {
        Topic.Partition partition = topic.partition(index);
        if (partition == null) {
            throw new UnknownTopicOrPartitionException("topic %s has no partition %d".formatted(topic.name(), index));
        }
        return reads.stream(partition.stream());
    }

    boolean isLeader(Topic.Partition partition) {
        return brokers.leader(partition.stream().name(), partition.owner()).equals(Optional.of(brokers.self()));
    }

    boolean isLedByAnotherBroker(Topic.Partition partition) {
        return brokers.leader(partition.stream().name(), partition.owner())
                .filter(leader -> !leader.equals(brokers.self()))
                .isPresent();
    }

    boolean isOwnedByAnotherBroker(Topic.Partition partition) {
        return brokers.at(partition.owner())
                .filter(owner -> !owner.equals(brokers.self()))
                .isPresent();
    }

    /** See {@link Brokers#readReplica}. */
    Optional<Node> readReplica(Topic topic, Topic.Partition partition, String rack) {
        return brokers.readReplica(partition, topic.settings().replicationFactor(), rack);
    }

    /** Returns whether {@code node} is still registered. */
    boolean isBroker(Node node) {
        return brokers.all().contains(node);
    }

    /** See {@link ReadOperations#describe}. */
    CompletableFuture<StreamInfo> describe(LogStream stream) {
        return reads.describe(stream);
    }

    /**
     * Returns the error code for a failure, and logs the failures that an operator must know about. The code is one
     * that consumers expect in a Fetch response.
     */
    Errors report(TopicPartition partition, Throwable thrown) {
        Throwable failure = Futures.cause(thrown);
        Errors error = error(failure);
        if (failure instanceof StreamException.Deleted) {
            catalog.invalidate(partition.topic());
        } else if (error == Errors.CORRUPT_MESSAGE) {
            LOG.error("cannot read partition {} for a Kafka client: {}", partition, failure.getMessage());
        } else if (error == Errors.UNKNOWN_SERVER_ERROR) {
            LOG.error("cannot serve partition {} to a Kafka client", partition, failure);
        } else if (error == Errors.KAFKA_STORAGE_ERROR) {
            LOG.debug("partition {} is unavailable: {}", partition, failure.getMessage());
        }
        return error;
    }

    static Errors error(Throwable failure) {
        if (failure instanceof ApiException kafka) {
            return Errors.forException(kafka);
        }
        if (failure instanceof RejectedExecutionException) {
            return Errors.NOT_LEADER_OR_FOLLOWER;
        }
        if (!(failure instanceof StreamException known)) {
            return Errors.UNKNOWN_SERVER_ERROR;
        }
        if (known instanceof StreamException.Unsupported && known.getCause() instanceof ObjectStoreException) {
            // The records are intact, but this proxy lacks the module for the archive's store.
            return Errors.KAFKA_STORAGE_ERROR;
        }
        return switch (known.code()) {
            case NOT_FOUND, DELETED, INVALID -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
            case DENIED, UNAUTHENTICATED -> Errors.TOPIC_AUTHORIZATION_FAILED;
            case OFFSET_TRUNCATED -> Errors.OFFSET_OUT_OF_RANGE;
            case CORRUPT, DATA_LOSS, UNSUPPORTED -> Errors.CORRUPT_MESSAGE;
            case OWNED, OWNERSHIP_LOST, CLOSED -> Errors.NOT_LEADER_OR_FOLLOWER;
            // The tail that a reader reports is only a lower bound, so OffsetBeyondTail must not reset a consumer.
            case UNAVAILABLE, READ_STALLED, THROTTLED, LIMIT_EXCEEDED, INTERRUPTED, OFFSET_BEYOND_TAIL ->
                Errors.KAFKA_STORAGE_ERROR;
            default -> Errors.UNKNOWN_SERVER_ERROR;
        };
    }
}
