package io.daybook.differential;

import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/** Looks up offsets, and deletes the records before an offset. */
final class OffsetSteps {
    private final BrokerPair pair;
    private final Draws draws;
    private final TopicSteps topics;

    OffsetSteps(BrokerPair pair, Draws draws, TopicSteps topics) {
        this.pair = pair;
        this.draws = draws;
        this.topics = topics;
    }

    void list() throws Exception {
        PartitionModel partition = draws.of(topics.somePartitions(1));
        int version = pair.version(ApiKeys.LIST_OFFSETS);
        List<Long> times = new ArrayList<>(List.of(
                ListOffsetsRequest.EARLIEST_TIMESTAMP,
                ListOffsetsRequest.LATEST_TIMESTAMP,
                0L,
                draws.timestamp(),
                Long.MAX_VALUE));
        // Append times depend on the clock. For deleted records, see ListedDifference.LARGEST_TIMESTAMP.
        if (version >= 7 && !partition.appendTime && partition.start == 0) {
            times.add(ListOffsetsRequest.MAX_TIMESTAMP);
        }
        pair.read("ListOffsets v%s %s".formatted(version, partition), (broker, seen) -> {
            for (long time : times) {
                var wanted = new ListOffsetsTopic().setName(partition.id.topic());
                wanted.partitions()
                        .add(new ListOffsetsPartition()
                                .setPartitionIndex(partition.id.partition())
                                .setTimestamp(time));
                var request = new ListOffsetsRequestData()
                        .setReplicaId(-1)
                        .setTopics(List.of(wanted))
                        .setTimeoutMs(TopicSteps.TIMEOUT_MILLIS);
                var found = broker.call(request, version, ListOffsetsResponseData.class)
                        .topics()
                        .get(0)
                        .partitions()
                        .get(0);
                seen.status(time, found.errorCode());
                seen.put(time + " offset", found.offset());
                seen.put(
                        time + " timestamp", partition.appendTime ? Long.signum(found.timestamp()) : found.timestamp());
            }
        });
    }

    void deleteRecords() throws Exception {
        PartitionModel partition = draws.of(topics.somePartitions(1));
        // See ListedDifference.COMPACTED_TRUNCATION.
        if (partition.compacted) {
            return;
        }
        int offset =
                draws.oneIn(3) ? draws.of(List.of(-2, -1, partition.end() + 1)) : draws.between(0, partition.end());
        int version = pair.version(ApiKeys.DELETE_RECORDS);
        Observations result =
                pair.change("DeleteRecords v%s %s before %s".formatted(version, partition, offset), (broker, seen) -> {
                    var deleted = delete(broker, partition.id, offset, version);
                    seen.status(partition.id, deleted.errorCode());
                    seen.put("log start", deleted.lowWatermark());
                });
        if (result.succeeded(partition.id)) {
            partition.start = Integer.parseInt(result.get("log start"));
        }
    }

    static DeleteRecordsPartitionResult delete(ComparedBroker broker, TopicPartition id, int offset, int version) {
        var wanted = new DeleteRecordsTopic().setName(id.topic());
        wanted.partitions()
                .add(new DeleteRecordsPartition()
                        .setPartitionIndex(id.partition())
                        .setOffset(offset));
        var request = new DeleteRecordsRequestData().setTopics(List.of(wanted)).setTimeoutMs(TopicSteps.TIMEOUT_MILLIS);
        return broker.call(request, version, DeleteRecordsResponseData.class)
                .topics()
                .find(id.topic())
                .partitions()
                .find(id.partition());
    }
}
