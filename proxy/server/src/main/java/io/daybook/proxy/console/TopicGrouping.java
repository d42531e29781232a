package io.daybook.proxy.console;

import io.daybook.namespace.Topics;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Groups the tracked streams into topics. The metadata of partition 0 decides which streams belong to a topic, because
 * an ordinary stream can also have a name such as {@code orders/1}. Confined to the loop of the tracker.
 */
final class TopicGrouping {
    private static final Pattern PARTITION_NAME = Pattern.compile("([^/]+)/[1-9][0-9]{0,2}");

    private final StreamTracker tracker;

    TopicGrouping(StreamTracker tracker) {
        this.tracker = tracker;
    }

    /** Returns the topic whose partition 0 is {@code first}. It has only that stream if there are no others. */
    TrackedTopic topicOf(TrackedStream first) {
        return new TrackedTopic(IntStream.range(0, first.partitionCount())
                .mapToObj(index -> index == 0 ? first : tracker.track(Topics.streamName(first.name(), index)))
                .toList());
    }

    /** Returns all topics and all other streams, in the order of their names. */
    List<TrackedTopic> all() {
        List<TrackedTopic> topics = new ArrayList<>();
        Set<TrackedStream> grouped = new HashSet<>();
        // Partition 0 comes first, because its name is a prefix of the other names.
        for (TrackedStream stream : List.copyOf(tracker.streams())) {
            if (!grouped.remove(stream)) {
                TrackedTopic topic = topicOf(stream);
                topics.add(topic);
                grouped.addAll(topic.partitions().subList(1, topic.partitions().size()));
            }
        }
        return topics;
    }

    /**
     * Returns the streams that must be read to group the others: each may be partition 0 of a topic that is new, has
     * grown, or has been replaced.
     */
    Set<TrackedStream> undecided() {
        Set<TrackedStream> undecided = new LinkedHashSet<>();
        for (TrackedTopic topic : all()) {
            TrackedStream stream = topic.first();
            if (!topic.partitions().stream().skip(1).allMatch(TrackedStream::isPartition)) {
                undecided.add(stream);
            } else if (stream.isPartition() || stream.readMillis() < 0) {
                Matcher name = PARTITION_NAME.matcher(stream.name());
                TrackedStream parent = name.matches() ? tracker.find(name.group(1)) : null;
                if (parent != null) {
                    undecided.add(parent);
                }
            }
        }
        return undecided;
    }
}
