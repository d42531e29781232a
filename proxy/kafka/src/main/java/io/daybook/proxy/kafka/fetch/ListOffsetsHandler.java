package io.daybook.proxy.kafka.fetch;

import io.daybook.base.exec.Async;
import io.daybook.base.time.Deadline;
import io.daybook.proxy.kafka.api.ApiHandler;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.daybook.proxy.memory.ProxyMemory;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.service.Action;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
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
    private static final Duration MEMORY_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration START_TIMEOUT = Duration.ofSeconds(25);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(10);
    /** Thousands of simultaneous lookups would be so slow that each is repeated in the metadata store. */
    private static final int PARALLELISM = 64;

    private static final Found NOTHING =
            new Found(ListOffsetsResponse.UNKNOWN_OFFSET, ListOffsetsResponse.UNKNOWN_TIMESTAMP);

    private final PartitionStreams streams;
    private final LatestOffsets latest;
    private final ProxyComponents components;

    private record Found(long offset, long timestamp) {
        static Found withoutTime(long offset) {
            return new Found(offset, ListOffsetsResponse.UNKNOWN_TIMESTAMP);
        }
    }

    ListOffsetsHandler(PartitionStreams streams, LatestOffsets latest, ProxyComponents components) {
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
                        .setOffset(NOTHING.offset())
                        .setTimestamp(NOTHING.timestamp());
                results.partitions().add(result);
                if (message.duplicatePartitions().contains(partition)) {
                    result.setErrorCode(Errors.INVALID_REQUEST.code());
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
        if (timestamp == ListOffsetsRequest.EARLIEST_TIMESTAMP) {
            return streams.describe(stream).thenApply(info -> Found.withoutTime(info.head()));
        }
        if (timestamp == ListOffsetsRequest.LATEST_TIMESTAMP) {
            return latest.find(stream).thenApply(end -> Found.withoutTime(end.offset()));
        }
        if (timestamp < 0) {
            throw new UnsupportedVersionException("the special timestamp %d is not supported".formatted(timestamp));
        }
        // Finding the latest offset also makes all acknowledged records visible to the search.
        return latest.find(stream).thenCompose(end -> search(stream, timestamp, end.offset()));
    }

    private CompletableFuture<Found> search(LogStream stream, long timestamp, long end) {
        Reservation memory = components.tails().memory().readers().newReservation();
        return memory.reserve(ProxyMemory.READER_BYTES, MEMORY_TIMEOUT, components.loop(stream.id()))
                .thenCompose(granted -> granted
                        ? stream.openReader(StartPosition.eventTime(timestamp))
                        : CompletableFuture.failedFuture(memory.rejection()))
                .thenCompose(
                        reader -> readFirst(reader, timestamp, end).whenComplete((found, failure) -> reader.close()))
                .whenComplete((found, failure) -> memory.close());
    }

    /**
     * Returns the first record before offset {@code end} whose time is at least {@code timestamp}. If the search found
     * none, the reader starts at the tail, where records with earlier times may have been appended since. They are
     * skipped.
     */
    private static CompletableFuture<Found> readFirst(StreamReader reader, long timestamp, long end) {
        if (reader.offset() >= end) {
            return CompletableFuture.completedFuture(NOTHING);
        }
        return reader.next(1, 1, READ_TIMEOUT).thenCompose(records -> {
            if (records.isEmpty()) {
                throw new KafkaStorageException("offset %d was not read in time".formatted(reader.offset()));
            }
            ReadRecord first = records.records().get(0);
            return first.eventTimeOrTimestamp() >= timestamp
                    ? CompletableFuture.completedFuture(new Found(first.offset(), first.eventTimeOrTimestamp()))
                    : readFirst(reader, timestamp, end);
        });
    }
}
