package io.daybook.namespace.summary;

import io.daybook.namespace.Topics;
import io.daybook.stream.StreamId;

/**
 * The offset that a Kafka consumer group has committed for one partition.
 *
 * @param group the group
 * @param topic the name of the topic
 * @param partition the index of the partition
 * @param streamId the id of the partition's stream
 * @param offset the offset of the next record to consume; never negative
 * @param committedMillis the time of the commit, in milliseconds since the epoch
 */
public record GroupOffset(
        ConsumerGroups.Group group, String topic, int partition, StreamId streamId, long offset, long committedMillis) {

    /** A cursor with this prefix and the name of a group is a copy of the group's offset, which retention waits for. */
    public static final String CURSOR_PREFIX = "kafka/";

    /** Returns the name of the partition's stream. */
    public String stream() {
        return Topics.streamName(topic, partition);
    }
}
