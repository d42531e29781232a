package io.daybook.proxy.kafka.fetch;

import io.daybook.base.exec.Async;
import io.daybook.base.time.Deadline;
import io.daybook.proxy.kafka.api.ApiHandler;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.proxy.kafka.fetch.TimestampSearch.Found;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.service.Action;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.ListOffsetsResponse;

/** Serves ListOffsets, which finds the earliest offset of a partition, its latest offset, or the offset of a time. */
final class ListOffsetsHandler implements ApiHandler {
    private static final Duration START_TIMEOUT = Duration.ofSeconds(25);
    /** Thousands of simultaneous lookups would be so slow that each is repeated in the metadata store. */
    private static final int PARALLELISM = 64;

    /** The special timestamps, each with the first version that has it. */
    private static final Map<Long, Integer> FIRST_VERSIONS = Map.of(
            ListOffsetsRequest.LATEST_TIMESTAMP, 1,
            ListOffsetsRequest.EARLIEST_TIMESTAMP, 1,
            ListOffsetsRequest.MAX_TIMESTAMP, 7,
            ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP, 8,
            ListOffsetsRequest.LATEST_TIERED_TIMESTAMP, 9,
            ListOffsetsRequest.EARLIEST_PENDING_UPLOAD_TIMESTAMP, 11);

    private final PartitionStreams streams;
    private final LatestOffsets latest;
    private final HighWatermarks watermarks;
    private final ProxyComponents components;

    ListOffsetsHandler(
            PartitionStreams streams, LatestOffsets latest, HighWatermarks watermarks, ProxyComponents components) {
        this.watermarks = watermarks;
        this.streams = streams;
        this.latest = latest;
        this.components = components;
    }

    @Override
    public CompletableFuture<ListOffsetsResponse> handle(KafkaRequest request) {
        ListOffsetsRequest message = request.message(ListOffsetsRequest.class);
        Deadline lastStart = Deadline.after(components.loop().clock(), START_TIMEOUT);
        ListOffsetsResponseData response = new ListOffsetsResponseData();
        List<Supplier<CompletableFuture<?>>> lookups = new ArrayList<>();
        for (ListOffsetsTopic wanted : message.topics()) {
            CompletableFuture<Topic> topic = streams.topic(request.caller(), Action.DESCRIBE, wanted.name());
            ListOffsetsTopicResponse results = new ListOffsetsTopicResponse().setName(wanted.name());
            response.topics().add(results);
            for (ListOffsetsPartition query : wanted.partitions()) {
                TopicPartition partition = new TopicPartition(wanted.name(), query.partitionIndex());
                ListOffsetsPartitionResponse result = new ListOffsetsPartitionResponse()
                        .setPartitionIndex(query.partitionIndex())
                        .setOffset(Found.NOTHING.offset())
                        .setTimestamp(Found.NOTHING.timestamp());
                results.partitions().add(result);
                if (message.duplicatePartitions().contains(partition)) {
                    result.setErrorCode(Errors.INVALID_REQUEST.code());
                    continue;
                }
                if (query.timestamp() < 0
                        && request.version() < FIRST_VERSIONS.getOrDefault(query.timestamp(), Integer.MAX_VALUE)) {
                    result.setErrorCode(Errors.UNSUPPORTED_VERSION.code());
                    continue;
                }
                lookups.add(() -> topic.thenCompose(known ->
                                find(streams.stream(known, partition.partition()), query.timestamp(), lastStart))
                        .thenApply(found -> result.setOffset(found.offset()).setTimestamp(found.timestamp()))
                        .exceptionally(failure -> result.setErrorCode(
                                streams.report(partition, failure).code())));
            }
        }
        return Async.forEach(components.loop(), lookups, PARALLELISM, Supplier::get)
                .thenApply(done -> new ListOffsetsResponse(response));
    }

    private CompletableFuture<Found> find(LogStream stream, long timestamp, Deadline lastStart) {
        if (lastStart.expired(components.loop().clock())) {
            throw new KafkaStorageException("the earlier partitions of the request took too long");
        }
        if (timestamp == ListOffsetsRequest.EARLIEST_TIMESTAMP
                || timestamp == ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP) {
            return watermarks
                    .orLastKnown(stream, streams.describe(stream), info -> info)
                    .thenApply(info -> Found.withoutTime(info.head()));
        }
        if (timestamp == ListOffsetsRequest.LATEST_TIMESTAMP) {
            return watermarks
                    .orLastKnown(stream, latest.find(stream).thenApply(LatestOffsets.Latest::offset), StreamInfo::tail)
                    .thenApply(Found::withoutTime);
        }
        if (timestamp < 0 && timestamp != ListOffsetsRequest.MAX_TIMESTAMP) {
            // The remaining special timestamps concern tiered storage.
            return CompletableFuture.completedFuture(Found.NOTHING);
        }
        // Finding the latest offset also makes all acknowledged records visible to the search.
        return latest.find(stream).thenCompose(end -> {
            TimestampSearch search = new TimestampSearch(stream, end.offset(), components);
            return timestamp == ListOffsetsRequest.MAX_TIMESTAMP
                    ? search.largest(lastStart)
                    : search.firstFrom(timestamp);
        });
    }
}
