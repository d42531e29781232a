package io.daybook.proxy.kafka.fetch;

import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;

/**
 * A partition as a Fetch request names it.
 *
 * @param index the index of the partition in its topic
 */
record FetchTarget(TopicKey topic, int index) {

    /** A topic by name, with a zero id, or from version 13 on by id, with an empty name. */
    record TopicKey(String name, Uuid id) {}

    FetchTarget(String name, Uuid id, int index) {
        this(new TopicKey(name, id), index);
    }

    /** Where a consumer reads a partition, and how many bytes of it a response may have. */
    record Position(long offset, int bytesMax) {}

    /** Returns whether a version of Fetch identifies topics by id. */
    static boolean usesIds(short version) {
        return version >= 13;
    }

    /** Returns the partitions that a request lists, in its order. */
    static Map<FetchTarget, Position> listedIn(FetchRequestData request) {
        Map<FetchTarget, Position> listed = new LinkedHashMap<>();
        for (FetchTopic topic : request.topics()) {
            for (FetchPartition partition : topic.partitions()) {
                listed.put(
                        new FetchTarget(topic.topic(), topic.topicId(), partition.partition()),
                        new Position(partition.fetchOffset(), partition.partitionMaxBytes()));
            }
        }
        return listed;
    }
}
