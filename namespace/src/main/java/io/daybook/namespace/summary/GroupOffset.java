package io.daybook.namespace.summary;

import io.daybook.namespace.Topics;
import io.daybook.stream.StreamId;

/**
 * The offset of a Kafka consumer group in one partition of a topic that it consumes.
 *
 * @param group the group
 * @param topic the name of the topic
 * @param partition the index of the partition
 * @param streamId the id of the partition's stream
 * @param offset the offset of the next record to consume, or -1 if the group has not committed one
 * @param committedMillis the time of the commit in milliseconds since the epoch, or 0 without a commit
 * @param metadata the text that the consumer has committed with the offset, which is usually empty
 */
public record GroupOffset(
        ConsumerGroups.Group group,
        String topic,
        int partition,
        StreamId streamId,
        long offset,
        long committedMillis,
        String metadata) {

    /** A cursor with this prefix and the name of a group is a copy of the group's offset, which retention waits for. */
    public static final String CURSOR_PREFIX = "kafka/";

    /** Creates an offset without metadata. The parameters are the record's components. */
    public GroupOffset(
            ConsumerGroups.Group group,
            String topic,
            int partition,
            StreamId streamId,
            long offset,
            long committedMillis) {
        this(group, topic, partition, streamId, offset, committedMillis, "");
    }

    static GroupOffset uncommitted(ConsumerGroups.Group group, String topic, int partition, StreamId streamId) {
        return new GroupOffset(group, topic, partition, streamId, -1, 0);
    }

    /** Returns whether the group has committed an offset in the partition. */
    public boolean isCommitted() {
        return offset >= 0;
    }

    /** Returns the name of the partition's stream. */
    public String stream() {
        return Topics.streamName(topic, partition);
    }
}
