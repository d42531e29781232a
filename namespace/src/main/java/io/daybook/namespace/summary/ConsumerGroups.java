package io.daybook.namespace.summary;

import io.daybook.stream.StreamInfo;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The Kafka consumer groups of a namespace, with their topics and offsets, at one moment. Immutable. */
public final class ConsumerGroups {
    private static final Comparator<GroupTopic> BY_GROUP_AND_TOPIC = Comparator.<GroupTopic, String>comparing(
                    topic -> topic.group().name())
            .thenComparing(GroupTopic::topic);

    /** The state of a namespace without groups. */
    public static final ConsumerGroups EMPTY = new ConsumerGroups(List.of(), List.of());

    /**
     * A group.
     *
     * @param name the group id
     * @param protocol the group protocol, as in the consumer setting {@code group.protocol}
     * @param members the number of members. A dead member counts until its session has expired, and a consumer that
     *     assigns partitions to itself is not a member.
     */
    public record Group(String name, String protocol, int members) {}

    private final List<Group> groups;
    private final List<GroupTopic> topics;
    private final List<GroupOffset> offsets;
    private final Map<String, List<GroupTopic>> byTopic;

    /**
     * Creates a snapshot.
     *
     * @param groups all groups, including those without offsets
     * @param topics the topics that these groups consume
     */
    public ConsumerGroups(List<Group> groups, List<GroupTopic> topics) {
        this.groups = groups.stream().sorted(Comparator.comparing(Group::name)).toList();
        this.topics = topics.stream().sorted(BY_GROUP_AND_TOPIC).toList();
        this.offsets = this.topics.stream()
                .flatMap(topic ->
                        topic.committed().values().stream().sorted(Comparator.comparingInt(GroupOffset::partition)))
                .toList();
        this.byTopic =
                this.topics.stream().collect(Collectors.groupingBy(GroupTopic::topic, Collectors.toUnmodifiableList()));
    }

    /** Returns the groups, sorted by name. */
    public List<Group> groups() {
        return groups;
    }

    /** Returns the topics of all groups, sorted by group and topic. */
    public List<GroupTopic> topics() {
        return topics;
    }

    /** Returns the groups that consume a topic, sorted by name. */
    public List<GroupTopic> consumersOf(String topic) {
        return byTopic.getOrDefault(topic, List.of());
    }

    /** Returns all committed offsets, sorted by group, topic and partition. */
    public List<GroupOffset> offsets() {
        return offsets;
    }

    /**
     * Returns the offsets in one stream of the groups that consume its topic, committed or not, sorted by group. For
     * Kafka clients, a renamed stream is another topic.
     */
    List<GroupOffset> offsetsIn(StreamInfo stream, String name) {
        StreamInfo.TopicPartition place = stream.topic();
        int partition = place == null ? 0 : place.partition();
        Map<String, GroupOffset> byGroup = new TreeMap<>();
        for (GroupTopic consumed : consumersOf(place == null ? name : place.name())) {
            GroupOffset offset = consumed.offsetIn(partition, stream.id());
            if (offset != null && offset.stream().equals(name)) {
                // Until the offsets of a deleted topic are removed, a group can have two topics of this name.
                byGroup.merge(offset.group().name(), offset, (first, second) -> first.isCommitted() ? first : second);
            }
        }
        return List.copyOf(byGroup.values());
    }
}
