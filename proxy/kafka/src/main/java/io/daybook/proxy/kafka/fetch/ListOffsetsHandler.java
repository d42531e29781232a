package io.daybook.proxy.kafka.fetch;

import io.daybook.base.exec.Async;
import io.daybook.base.time.Deadline;
import io.daybook.proxy.ends.End;
import io.daybook.proxy.ends.EndOffsets;
import io.daybook.proxy.kafka.api.ApiHandler;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.proxy.kafka.fetch.TimestampSearch.Found;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.service.Action;
import io.daybook.stream.ArchiveStatus;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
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
    private static final Duration ARCHIVE_TIMEOUT = Duration.ofSeconds(5);
    /** Limits a lookup during a metadata outage. Long enough for the bookies to report the end of an open segment. */
    private static final Duration OUTAGE_TIMEOUT = Duration.ofMillis(1_500);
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
    private final EndOffsets ends;
    private final ProxyComponents components;

    ListOffsetsHandler(PartitionStreams streams, EndOffsets ends, ProxyComponents components) {
        this.streams = streams;
        this.ends = ends;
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
                lookups.add(() -> topic.thenCompose(
                                known -> find(known, partition.partition(), query.timestamp(), lastStart))
                        .thenApply(found -> result.setOffset(found.offset()).setTimestamp(found.timestamp()))
                        .exceptionally(failure -> result.setErrorCode(
                                streams.report(partition, failure).code())));
            }
        }
        return Async.forEach(components.loop(), lookups, PARALLELISM, Supplier::get)
                .thenApply(done -> new ListOffsetsResponse(response));
    }

    private CompletableFuture<Found> find(Topic topic, int index, long timestamp, Deadline lastStart) {
        LogStream stream = streams.stream(topic, index);
        if (isOutage()
                && topic.partitions().get(index).owner().isEmpty()
                && !ends.isKnown(stream)
                && components
                        .owned()
                        .acknowledgedTail(stream.name(), stream.id())
                        .isEmpty()) {
            throw needsZooKeeper();
        }
        if (lastStart.expired(components.loop().clock())) {
            throw new KafkaStorageException("the earlier partitions of the request took too long");
        }
        if (timestamp == ListOffsetsRequest.LATEST_TIMESTAMP) {
            CompletableFuture<Long> end = ends.latest(stream).thenApply(End::offset);
            return limitDuringOutage(ends.orLastKnown(stream, end, true, StreamInfo::tail))
                    .thenApply(Found::withoutTime);
        }
        if (timestamp < 0 && timestamp != ListOffsetsRequest.MAX_TIMESTAMP) {
            return limitDuringOutage(ends.orLastKnown(stream, streams.describe(stream), false, info -> info))
                    .thenApply(info -> Found.withoutTime(boundary(info, timestamp)));
        }
        // Finding the latest offset also makes all acknowledged records visible to the search.
        return limitDuringOutage(ends.latest(stream).thenCompose(end -> {
            TimestampSearch search = new TimestampSearch(stream, end.offset(), components);
            Duration remaining = Duration.ofNanos(
                    Math.max(0, lastStart.remainingNanos(components.loop().clock())));
            return timestamp == ListOffsetsRequest.MAX_TIMESTAMP
                    ? limitIfEvicted(stream, remaining, search.largest(lastStart))
                    : limitIfEvicted(stream, ARCHIVE_TIMEOUT, search.firstFrom(timestamp));
        }));
    }

    /** Returns the head, or one of the offsets of tiered storage. */
    private static long boundary(StreamInfo info, long timestamp) {
        ArchiveStatus archive = info.archive();
        if (timestamp == ListOffsetsRequest.EARLIEST_TIMESTAMP) {
            return info.head();
        }
        if (timestamp == ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP) {
            return archive == null ? info.head() : archive.localOffset();
        }
        if (timestamp == ListOffsetsRequest.LATEST_TIERED_TIMESTAMP) {
            return archive != null && archive.copiedOffset() > info.head()
                    ? archive.copiedOffset() - 1
                    : Found.NOTHING.offset();
        }
        return archive != null && info.config().archive().enabled() ? archive.copiedOffset() : Found.NOTHING.offset();
    }

    /**
     * Fails a slow search in a stream with evicted segments, so that a wait for the archive does not delay the response
     * for the other partitions. The search's downloads continue, and serve the client's retry.
     */
    private CompletableFuture<Found> limitIfEvicted(
            LogStream stream, Duration timeout, CompletableFuture<Found> search) {
        return Async.withTimeout(components.loop(), timeout, "finding an offset", search)
                .recoverWith(
                        TimeoutException.class,
                        slow -> streams.describe(stream).thenCompose(info -> {
                            ArchiveStatus archive = info.archive();
                            return search.isDone() || archive == null || archive.evictedBytes() == 0
                                    ? search
                                    : CompletableFuture.failedFuture(
                                            new KafkaStorageException("the archive has not responded in time"));
                        }));
    }

    /** Fails a lookup that is slow during a metadata outage, because the fetches of its connection wait behind it. */
    private <T> CompletableFuture<T> limitDuringOutage(CompletableFuture<T> lookup) {
        return Async.withTimeout(components.loop(), OUTAGE_TIMEOUT, "finding an offset", lookup)
                .recoverWith(TimeoutException.class, slow -> {
                    if (lookup.isDone()) {
                        return lookup;
                    }
                    return isOutage() ? CompletableFuture.failedFuture(needsZooKeeper()) : limitDuringOutage(lookup);
                });
    }

    private boolean isOutage() {
        return components.namespace().cache().areEventsInterrupted();
    }

    private static KafkaStorageException needsZooKeeper() {
        return new KafkaStorageException("its offsets cannot be found without ZooKeeper");
    }
}
