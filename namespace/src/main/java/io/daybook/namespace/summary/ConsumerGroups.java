package io.daybook.namespace.summary;

import io.daybook.stream.StreamId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The Kafka consumer groups of a namespace and their committed offsets at one moment. Immutable. */
public final class ConsumerGroups {
    private static final Comparator<GroupOffset> BY_GROUP_AND_PARTITION = Comparator.<GroupOffset, String>comparing(
                    offset -> offset.group().name())
            .thenComparing(GroupOffset::topic)
            .thenComparingInt(GroupOffset::partition);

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
    private final List<GroupOffset> offsets;
    private final Map<StreamId, List<GroupOffset>> byStream = new TreeMap<>();

    /**
     * Creates a snapshot.
     *
     * @param groups all groups, including those without offsets
     * @param offsets the offsets of these groups
     */
    public ConsumerGroups(List<Group> groups, List<GroupOffset> offsets) {
        this.groups = groups.stream().sorted(Comparator.comparing(Group::name)).toList();
        this.offsets = offsets.stream().sorted(BY_GROUP_AND_PARTITION).toList();
        this.offsets.forEach(offset -> byStream.computeIfAbsent(offset.streamId(), id -> new ArrayList<>())
                .add(offset));
    }

    /** Returns the groups, sorted by name. */
    public List<Group> groups() {
        return groups;
    }

    /** Returns all offsets, sorted by group, topic and partition. */
    public List<GroupOffset> offsets() {
        return offsets;
    }

    /** Returns the offsets in one stream, sorted by group. For Kafka clients, a renamed stream is another topic. */
    List<GroupOffset> offsetsIn(StreamId id, String name) {
        return byStream.getOrDefault(id, List.of()).stream()
                .filter(offset -> offset.stream().equals(name))
                .toList();
    }
}
