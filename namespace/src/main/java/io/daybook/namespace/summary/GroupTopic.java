package io.daybook.namespace.summary;

import io.daybook.stream.StreamId;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A topic that a Kafka consumer group consumes: the group has an offset in it, or a member is assigned a partition of
 * it. All partitions of the topic count towards the group's lag, including those that are added later.
 *
 * @param group the group
 * @param topic the name of the topic
 * @param streamIds the ids of the partitions when the topic was looked up, which distinguish it from a later topic of
 *     the same name; empty if the group knows the topic only by its name
 * @param committed the committed offsets, by partition
 */
public record GroupTopic(
        ConsumerGroups.Group group, String topic, List<StreamId> streamIds, Map<Integer, GroupOffset> committed) {

    public GroupTopic {
        streamIds = List.copyOf(streamIds);
        committed = Map.copyOf(committed);
    }

    /**
     * Returns the group's offset in a partition, which need not be committed.
     *
     * @param partition the index of the partition
     * @param id the id of its stream
     * @return the offset, or null if the stream belongs to another topic of the same name
     */
    public @Nullable GroupOffset offsetIn(int partition, StreamId id) {
        GroupOffset offset = committed.get(partition);
        if (offset != null) {
            return offset.streamId().equals(id) ? offset : null;
        }
        return partition >= streamIds.size() || streamIds.get(partition).equals(id)
                ? GroupOffset.uncommitted(group, topic, partition, id)
                : null;
    }
}
