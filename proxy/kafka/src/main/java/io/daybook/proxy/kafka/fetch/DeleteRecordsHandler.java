package io.daybook.proxy.kafka.fetch;

import io.daybook.proxy.ends.EndOffsets;
import io.daybook.proxy.kafka.api.ApiHandler;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.proxy.service.Action;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.StreamOperations;
import io.daybook.proxy.service.StreamRef;
import io.daybook.stream.LogStream;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.OffsetOutOfRangeException;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsTopicResult;
import org.apache.kafka.common.requests.DeleteRecordsRequest;
import org.apache.kafka.common.requests.DeleteRecordsResponse;

/** Serves DeleteRecords, which truncates the streams of partitions. */
final class DeleteRecordsHandler implements ApiHandler {
    private final PartitionStreams streams;
    private final EndOffsets ends;
    private final StreamOperations operations;

    DeleteRecordsHandler(PartitionStreams streams, EndOffsets ends, StreamOperations operations) {
        this.streams = streams;
        this.ends = ends;
        this.operations = operations;
    }

    @Override
    public CompletableFuture<DeleteRecordsResponse> handle(KafkaRequest request) {
        DeleteRecordsResponseData response = new DeleteRecordsResponseData();
        List<CompletableFuture<?>> truncations = new ArrayList<>();
        for (DeleteRecordsTopic wanted :
                request.message(DeleteRecordsRequest.class).data().topics()) {
            CompletableFuture<Topic> topic = streams.topic(request.caller(), Action.TRUNCATE, wanted.name());
            DeleteRecordsTopicResult results = new DeleteRecordsTopicResult().setName(wanted.name());
            response.topics().add(results);
            for (DeleteRecordsPartition before : wanted.partitions()) {
                TopicPartition partition = new TopicPartition(wanted.name(), before.partitionIndex());
                DeleteRecordsPartitionResult result = new DeleteRecordsPartitionResult()
                        .setPartitionIndex(before.partitionIndex())
                        .setLowWatermark(DeleteRecordsResponse.INVALID_LOW_WATERMARK);
                results.partitions().add(result);
                truncations.add(topic.thenCompose(known -> truncate(
                                request.caller(), streams.stream(known, partition.partition()), before.offset()))
                        .thenApply(info -> result.setLowWatermark(info.head()))
                        .exceptionally(failure -> result.setErrorCode(
                                streams.report(partition, failure).code())));
            }
        }
        return CompletableFuture.allOf(truncations.toArray(CompletableFuture[]::new))
                .thenApply(done -> new DeleteRecordsResponse(response));
    }

    private CompletableFuture<StreamInfo> truncate(Caller caller, LogStream stream, long offset) {
        return ends.latest(stream).thenCompose(end -> {
            long before = offset == DeleteRecordsRequest.HIGH_WATERMARK ? end.offset() : offset;
            if (before < 0 || before > end.offset()) {
                throw new OffsetOutOfRangeException(
                        "offset %d is not between 0 and the tail, which is %d".formatted(before, end.offset()));
            }
            return operations.truncate(
                    caller,
                    StreamRef.of(stream.name(), stream.id()),
                    StartPosition.offset(before),
                    true,
                    OptionalLong.empty());
        });
    }
}
