package io.daybook.proxy.kafka.group;

import io.daybook.proxy.grouplog.GroupRecord;
import io.daybook.proxy.kafka.api.Topic;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.generated.CoordinatorRecordType;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;

/**
 * Indexes the durable offsets of a {@link GroupShard} by partition. Kafka's coordinator finds them only by group.
 *
 * <p>Thread safety: thread-safe. The log's loop writes, and {@link OffsetCursors} reads.
 */
final class CommittedOffsets {
    /** A group's first offset for a partition of the topic with {@code topicId}, or the removal of its offset. */
    record Change(TopicPartition partition, Uuid topicId, String group, boolean removed) {}

    private record Committed(Uuid topicId, long offset) {}

    private final Map<TopicPartition, Map<String, Committed>> partitions = new HashMap<>();

    /** Applies a record of any type. Returns a change if the record adds or removes the offset of a group. */
    synchronized Optional<Change> apply(GroupRecord stored) {
        if (ByteBuffer.wrap(stored.key()).getShort() != CoordinatorRecordType.OFFSET_COMMIT.id()) {
            return Optional.empty();
        }
        CoordinatorRecord record = GroupShard.decode(stored);
        OffsetCommitKey key = (OffsetCommitKey) record.key();
        TopicPartition partition = new TopicPartition(key.topic(), key.partition());
        Map<String, Committed> groups = partitions.computeIfAbsent(partition, absent -> new HashMap<>());
        if (record.value() == null) {
            Committed removed = groups.remove(key.group());
            if (groups.isEmpty()) {
                partitions.remove(partition);
            }
            return Optional.ofNullable(removed).map(last -> new Change(partition, last.topicId(), key.group(), true));
        }
        OffsetCommitValue value = (OffsetCommitValue) record.value().message();
        Committed previous = groups.put(key.group(), new Committed(value.topicId(), value.offset()));
        boolean added = previous == null || !previous.topicId().equals(value.topicId());
        return added ? Optional.of(new Change(partition, value.topicId(), key.group(), false)) : Optional.empty();
    }

    /** Returns whether the offset of a group in a partition belongs to another topic of the same name. */
    synchronized boolean isOfOtherTopic(String group, TopicPartition partition, Uuid topicId) {
        Committed committed = partitions.getOrDefault(partition, Map.of()).get(group);
        return committed != null && !committed.topicId().equals(topicId);
    }

    /** Returns the offsets of a partition by group, without those of an earlier topic with the same name. */
    synchronized Map<String, Long> of(Topic topic, int partition) {
        Map<String, Long> offsets = new TreeMap<>();
        partitions
                .getOrDefault(new TopicPartition(topic.name(), partition), Map.of())
                .forEach((group, committed) -> {
                    if (committed.topicId().equals(topic.id())) {
                        offsets.put(group, committed.offset());
                    }
                });
        return offsets;
    }
}
