package io.daybook.proxy.kafka.group;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.service.Action;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.OffsetFetchRequest;
import org.apache.kafka.common.requests.OffsetFetchResponse;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves OffsetFetch. Offsets are looked up by the current id of their topic, because the coordinator can still hold
 * offsets of a deleted topic with the same name, if their shard was not loaded at the time of the deletion.
 */
final class OffsetFetchHandler {
    private static final Logger LOG = LoggerFactory.getLogger(OffsetFetchHandler.class);

    private final TopicCatalog catalog;
    private final RestoreCheck restore;
    private final CoordinatorElections elections;

    OffsetFetchHandler(TopicCatalog catalog, CoordinatorElections elections) {
        this.elections = elections;
        this.catalog = catalog;
        this.restore = new RestoreCheck(catalog::isRestoring, LOG::warn);
    }

    CompletableFuture<AbstractResponse> fetch(CoordinatorRequest request) {
        List<CompletableFuture<OffsetFetchResponseGroup>> groups =
                request.message(OffsetFetchRequest.class).groups().stream()
                        .map(group -> fetch(request, group))
                        .toList();
        return Futures.all(groups).thenApply(all -> new OffsetFetchResponse.Builder(all).build(request.version()));
    }

    private CompletableFuture<OffsetFetchResponseGroup> fetch(
            CoordinatorRequest request, OffsetFetchRequestGroup group) {
        if (!request.caller().tryAuthorize(Action.DESCRIBE_GROUP, group.groupId())) {
            return fail(request, group, Errors.GROUP_AUTHORIZATION_FAILED);
        }
        return OffsetFetchRequest.requestAllOffsets(group) ? fetchAll(request, group) : fetchNamed(request, group);
    }

    /** The coordinator does not compare topic ids when it lists all offsets, so they are fetched again by name. */
    private CompletableFuture<OffsetFetchResponseGroup> fetchAll(
            CoordinatorRequest request, OffsetFetchRequestGroup group) {
        return read(request, group).thenCompose(all -> {
            if (all.errorCode() != Errors.NONE.code()) {
                return CompletableFuture.completedFuture(all);
            }
            List<OffsetFetchRequestTopics> visible = all.topics().stream()
                    .filter(topic -> request.caller().permits(Action.DESCRIBE, topic.name()))
                    .map(topic -> new OffsetFetchRequestTopics()
                            .setName(topic.name())
                            .setPartitionIndexes(topic.partitions().stream()
                                    .map(OffsetFetchResponsePartitions::partitionIndex)
                                    .toList()))
                    .toList();
            return fetchNamed(request, group.duplicate().setTopics(visible))
                    .thenApply(OffsetFetchHandler::withoutMissing);
        });
    }

    private CompletableFuture<OffsetFetchResponseGroup> fetchNamed(
            CoordinatorRequest request, OffsetFetchRequestGroup group) {
        Stream<String> names = group.topics().stream().map(OffsetFetchRequestTopics::name);
        Stream<TopicPartition> partitions = group.topics().stream()
                .flatMap(topic ->
                        topic.partitionIndexes().stream().map(index -> new TopicPartition(topic.name(), index)));
        return NamedTopics.lookUp(catalog, request.caller(), Action.DESCRIBE, names)
                .thenCompose(topics -> elections.hideSuperseded(topics, group.groupId(), partitions))
                .thenCompose(topics ->
                        errorOfMissing(topics).thenCompose(missing -> fetchFound(request, group, topics, missing)));
    }

    /** Fails missing topics retriably during a restore. They may return, so consumers must not reset their position. */
    private CompletableFuture<Errors> errorOfMissing(NamedTopics topics) {
        return topics.any(Errors.UNKNOWN_TOPIC_OR_PARTITION)
                ? restore.error(Errors.UNSTABLE_OFFSET_COMMIT, Errors.UNSTABLE_OFFSET_COMMIT)
                : CompletableFuture.completedFuture(Errors.NONE);
    }

    private static CompletableFuture<OffsetFetchResponseGroup> fetchFound(
            CoordinatorRequest request, OffsetFetchRequestGroup group, NamedTopics topics, Errors missing) {
        // Fail the whole group. Reporting that there are no offsets would make consumers reset their position.
        if (topics.coordinatorError() != Errors.NONE) {
            return fail(request, group, topics.coordinatorError());
        }
        List<OffsetFetchRequestTopics> found = new ArrayList<>();
        List<OffsetFetchResponseTopics> others = new ArrayList<>();
        for (OffsetFetchRequestTopics topic : group.topics()) {
            Errors error = topics.error(topic.name());
            if (error == Errors.NONE) {
                found.add(topic.setTopicId(topics.id(topic.name())));
            } else {
                others.add(noOffsets(topic, error == Errors.UNKNOWN_TOPIC_OR_PARTITION ? missing : error));
            }
        }
        return read(request, group.duplicate().setTopics(found))
                .thenCompose(offsets -> offsets.errorCode() != Errors.NONE.code()
                        ? fail(request, group, Errors.forCode(offsets.errorCode()))
                        : CompletableFuture.completedFuture(
                                offsets.setTopics(Stream.concat(offsets.topics().stream(), others.stream())
                                        .toList())));
    }

    private static CompletableFuture<OffsetFetchResponseGroup> read(
            CoordinatorRequest request, OffsetFetchRequestGroup group) {
        boolean stable = request.message(OffsetFetchRequest.class).requireStable();
        return request.coordinator()
                .fetchOffsets(request.context(), group, stable)
                .exceptionallyCompose(
                        Futures.on(ApiException.class, refused -> fail(request, group, Errors.forException(refused))));
    }

    private static CompletableFuture<OffsetFetchResponseGroup> fail(
            CoordinatorRequest request, OffsetFetchRequestGroup group, Errors error) {
        return CompletableFuture.completedFuture(OffsetFetchResponse.groupError(group, error, request.version()));
    }

    private static OffsetFetchResponseTopics noOffsets(OffsetFetchRequestTopics topic, Errors error) {
        return new OffsetFetchResponseTopics()
                .setName(topic.name())
                .setPartitions(topic.partitionIndexes().stream()
                        .map(index -> new OffsetFetchResponsePartitions()
                                .setPartitionIndex(index)
                                .setCommittedOffset(OffsetFetchResponse.INVALID_OFFSET)
                                .setMetadata(OffsetFetchResponse.NO_METADATA)
                                .setErrorCode(error.code()))
                        .toList());
    }

    private static OffsetFetchResponseGroup withoutMissing(OffsetFetchResponseGroup group) {
        return group.setTopics(group.topics().stream()
                .map(topic -> topic.setPartitions(topic.partitions().stream()
                        .filter(partition -> partition.committedOffset() != OffsetFetchResponse.INVALID_OFFSET)
                        .toList()))
                .filter(topic -> !topic.partitions().isEmpty())
                .toList());
    }
}
