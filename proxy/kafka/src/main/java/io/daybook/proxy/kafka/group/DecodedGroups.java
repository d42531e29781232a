package io.daybook.proxy.kafka.group;

import io.daybook.namespace.TopicInfo;
import io.daybook.namespace.summary.ConsumerGroups;
import io.daybook.namespace.summary.ConsumerGroups.Group;
import io.daybook.namespace.summary.GroupOffset;
import io.daybook.namespace.summary.GroupTopic;
import io.daybook.proxy.grouplog.GroupRecord;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMemberMetadataKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupTargetAssignmentMemberKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupTargetAssignmentMemberValue;
import org.apache.kafka.coordinator.group.generated.CoordinatorRecordType;
import org.apache.kafka.coordinator.group.generated.GroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.GroupMetadataValue;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;
import org.jspecify.annotations.Nullable;

/** The groups and offsets in the current state of the group logs, decoded but with their topics not yet looked up. */
final class DecodedGroups {
    private static final String CLASSIC = "classic";
    private static final String CONSUMER = "consumer";

    private static final Set<Short> NEEDED_TYPES = Set.of(
            CoordinatorRecordType.OFFSET_COMMIT.id(),
            CoordinatorRecordType.GROUP_METADATA.id(),
            CoordinatorRecordType.CONSUMER_GROUP_METADATA.id(),
            CoordinatorRecordType.CONSUMER_GROUP_MEMBER_METADATA.id(),
            CoordinatorRecordType.CONSUMER_GROUP_TARGET_ASSIGNMENT_MEMBER.id());

    private record Commit(GroupRecord stored, OffsetCommitKey key, StreamId topicId, OffsetCommitValue value) {
        GroupRecord withOffset(long offset) {
            short version =
                    ByteBuffer.wrap(Objects.requireNonNull(stored.value())).getShort();
            return new GroupRecord(
                    stored.key(),
                    MessageUtil.toVersionPrefixedBytes(
                            version, value.duplicate().setOffset(offset)));
        }

        boolean belongsTo(@Nullable TopicInfo topic) {
            return topic != null
                    && topic.name().equals(key.topic())
                    && key.partition() < topic.partitions().size();
        }
    }

    private record TopicById(String group, StreamId topicId) {}

    private record TopicByName(String group, String topic) {}

    private final Map<String, Group> groups = new HashMap<>();
    private final List<Commit> commits = new ArrayList<>();
    private final Set<TopicById> assignedById = new HashSet<>();
    private final Set<TopicByName> assignedByName = new HashSet<>();

    /** Decodes records without tombstones. Throws {@code Corrupt} if a record cannot be decoded. */
    DecodedGroups(List<GroupRecord> records) {
        for (GroupRecord stored : records) {
            try {
                if (NEEDED_TYPES.contains(ByteBuffer.wrap(stored.key()).getShort())) {
                    CoordinatorRecord record = GroupShard.decode(stored);
                    add(
                            stored,
                            record.key(),
                            Objects.requireNonNull(record.value()).message());
                }
            } catch (RuntimeException malformed) {
                throw new StreamException.Corrupt(
                        "cannot decode a record of the Kafka consumer groups; if a later release wrote it, upgrade this program",
                        malformed);
            }
        }
    }

    private void add(GroupRecord stored, ApiMessage key, ApiMessage value) {
        if (key instanceof OffsetCommitKey partition && value instanceof OffsetCommitValue commit) {
            addMembers(partition.group(), CLASSIC, 0);
            StreamId topicId = Topic.streamOf(commit.topicId());
            // Clients take a negative offset to mean that there is none.
            if (topicId != null && commit.offset() >= 0 && partition.partition() >= 0) {
                commits.add(new Commit(stored, partition, topicId, commit));
            }
        } else if (key instanceof GroupMetadataKey group && value instanceof GroupMetadataValue metadata) {
            addMembers(group.group(), CLASSIC, metadata.members().size());
            AssignedTopics.names(metadata).forEach(topic -> assignedByName.add(new TopicByName(group.group(), topic)));
        } else if (key instanceof ConsumerGroupMetadataKey group) {
            addMembers(group.groupId(), CONSUMER, 0);
        } else if (key instanceof ConsumerGroupMemberMetadataKey member) {
            addMembers(member.groupId(), CONSUMER, 1);
        } else if (key instanceof ConsumerGroupTargetAssignmentMemberKey member
                && value instanceof ConsumerGroupTargetAssignmentMemberValue assignment) {
            addMembers(member.groupId(), CONSUMER, 0);
            AssignedTopics.ids(assignment).forEach(id -> assignedById.add(new TopicById(member.groupId(), id)));
        }
    }

    /** A group is classic unless it has a record of the consumer protocol. */
    private void addMembers(String name, String protocol, int members) {
        groups.merge(
                name,
                new Group(name, protocol, members),
                (known, added) -> new Group(
                        name, protocol.equals(CONSUMER) ? CONSUMER : known.protocol(), known.members() + members));
    }

    /** Returns the ids of the topics that offsets and assignments refer to. */
    Set<StreamId> topicIds() {
        return Stream.concat(
                        commits.stream().map(Commit::topicId),
                        assignedById.stream().map(TopicById::topicId))
                .collect(Collectors.toSet());
    }

    /** Returns the ids of the topics that are missing in {@code topics}, or lack a partition that has an offset. */
    Set<StreamId> unresolvedTopicIds(Map<StreamId, TopicInfo> topics) {
        return Stream.concat(
                        commits.stream()
                                .filter(commit -> !commit.belongsTo(topics.get(commit.topicId())))
                                .map(Commit::topicId),
                        assignedById.stream().map(TopicById::topicId).filter(id -> !topics.containsKey(id)))
                .collect(Collectors.toSet());
    }

    /**
     * Returns the records that delete the offsets of nonexistent partitions, and that cap the other offsets at a tail.
     *
     * @param tails the tail of each stream whose offsets must be capped
     */
    List<GroupRecord> corrections(Map<StreamId, TopicInfo> topics, Map<StreamId, Long> tails) {
        List<GroupRecord> changes = new ArrayList<>();
        for (Commit commit : commits) {
            TopicInfo topic = topics.get(commit.topicId());
            int partition = commit.key().partition();
            if (topic != null && partition >= topic.partitions().size()) {
                changes.add(new GroupRecord(commit.stored().key(), null));
            } else if (topic != null) {
                long tail = tails.getOrDefault(topic.partitions().get(partition).id(), Long.MAX_VALUE);
                if (commit.value().offset() > tail) {
                    changes.add(commit.withOffset(tail));
                }
            }
        }
        return changes;
    }

    /** Returns the groups with their topics. An offset or assignment is omitted if its id is not in {@code topics}. */
    ConsumerGroups resolve(Map<StreamId, TopicInfo> topics) {
        Map<TopicById, Map<Integer, GroupOffset>> offsets = committedOffsets(topics);
        assignedById.forEach(assigned -> offsets.putIfAbsent(assigned, Map.of()));
        List<GroupTopic> consumed = new ArrayList<>();
        Set<TopicByName> onlyByName = new HashSet<>(assignedByName);
        offsets.forEach((key, committed) -> {
            TopicInfo topic = topics.get(key.topicId());
            if (topic != null) {
                List<StreamId> ids =
                        topic.partitions().stream().map(TopicInfo.Partition::id).toList();
                consumed.add(new GroupTopic(group(key.group()), topic.name(), ids, committed));
                onlyByName.remove(new TopicByName(key.group(), topic.name()));
            }
        });
        onlyByName.forEach(key -> consumed.add(new GroupTopic(group(key.group()), key.topic(), List.of(), Map.of())));
        return new ConsumerGroups(List.copyOf(groups.values()), consumed);
    }

    private Map<TopicById, Map<Integer, GroupOffset>> committedOffsets(Map<StreamId, TopicInfo> topics) {
        Map<TopicById, Map<Integer, GroupOffset>> offsets = new HashMap<>();
        for (Commit commit : commits) {
            TopicInfo topic = topics.get(commit.topicId());
            if (topic != null && commit.belongsTo(topic)) {
                int partition = commit.key().partition();
                GroupOffset offset = new GroupOffset(
                        group(commit.key().group()),
                        topic.name(),
                        partition,
                        topic.partitions().get(partition).id(),
                        commit.value().offset(),
                        commit.value().commitTimestamp(),
                        commit.value().metadata());
                offsets.computeIfAbsent(new TopicById(commit.key().group(), topic.id()), key -> new HashMap<>())
                        .put(partition, offset);
            }
        }
        return offsets;
    }

    private Group group(String name) {
        return Objects.requireNonNull(groups.get(name));
    }
}
