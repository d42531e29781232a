package io.daybook.stream.metadata;

import io.daybook.base.Internal;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.metadata.proto.StreamSettings;
import io.daybook.stream.metadata.proto.TopicCleanup;
import io.daybook.stream.metadata.proto.TopicSettings;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads and changes the part of a stream's metadata that makes the stream a partition of a topic.
 *
 * @hidden
 */
@Internal
public final class TopicMetadata {
    private TopicMetadata() {}

    /** Returns the index of the stream in its topic, which is 0 for an ordinary stream. */
    public static int partition(StreamMetadata stream) {
        return stream.stored().getTopic().getPartition();
    }

    /** Returns the ids of the partitions from 1 on if the stream is partition 0, and otherwise an empty list. */
    public static List<StreamId> furtherPartitions(StreamMetadata stream) {
        return stream.stored().getTopic().getPartitionIdsList().stream()
                .map(StreamId::new)
                .toList();
    }

    /** Returns the id of partition 0 of the stream's topic. */
    public static StreamId topicId(StreamMetadata stream) {
        return partition(stream) == 0
                ? stream.id()
                : new StreamId(stream.stored().getTopic().getFirstStreamId());
    }

    /** Returns the name of the stream's topic. */
    public static String topicName(StreamMetadata stream) {
        String name = stream.name();
        return partition(stream) == 0 ? name : name.substring(0, name.lastIndexOf('/'));
    }

    /** Returns whether the stream belongs to a topic with several partitions. */
    public static boolean hasSiblings(StreamMetadata stream) {
        return partition(stream) > 0 || stream.stored().getTopic().getPartitionIdsCount() > 0;
    }

    /** Returns the place of the stream in a topic with several partitions, or null. */
    public static StreamInfo.@Nullable TopicPartition describe(StreamMetadata stream) {
        if (!hasSiblings(stream)) {
            return null;
        }
        int count = partition(stream) == 0 ? stream.stored().getTopic().getPartitionIdsCount() + 1 : 0;
        return new StreamInfo.TopicPartition(topicName(stream), partition(stream), count);
    }

    public static TopicCleanup cleanup(StreamMetadata stream) {
        return stream.stored().getTopic().getCleanup();
    }

    /** Returns the configuration of the stream, with the retention that its cleanup policy has suspended. */
    public static StreamConfig requestedConfig(StreamMetadata stream) {
        TopicSettings topic = stream.stored().getTopic();
        StreamConfig config = stream.config();
        if (!topic.hasSuspendedRetention() || config.retention().limited()) {
            return config;
        }
        return StreamMetadataFormat.config(
                StreamMetadataFormat.settings(config, StreamSettings.getDefaultInstance()).toBuilder()
                        .setRetention(topic.getSuspendedRetention())
                        .build());
    }

    /**
     * Returns the metadata with another configuration and cleanup policy.
     *
     * @param effective the configuration that the stream gets
     * @param requested differs from {@code effective} if the policy suspends the retention
     */
    public static StreamMetadata configured(
            StreamMetadata stream, StreamConfig effective, StreamConfig requested, TopicCleanup cleanup) {
        return changed(stream.with(next -> next.config = effective), topic -> {
            topic.setCleanup(cleanup).clearSuspendedRetention();
            if (!requested.equals(effective)) {
                topic.setSuspendedRetention(
                        StreamMetadataFormat.settings(requested, StreamSettings.getDefaultInstance())
                                .getRetention());
            }
        });
    }

    /** Returns Kafka's topic configs as a client has set them. Only partition 0 has any. */
    public static Map<String, String> declaredConfigs(StreamMetadata stream) {
        Map<String, String> configs = new TreeMap<>();
        for (String config : stream.stored().getTopic().getConfigsList()) {
            String[] parts = config.split("=", 2);
            configs.put(parts[0], parts.length > 1 ? parts[1] : "");
        }
        return configs;
    }

    /** Returns the replication factor that a Kafka client has requested. Only partition 0 has one above 1. */
    public static int replicationFactor(StreamMetadata stream) {
        return Math.max(1, stream.stored().getTopic().getReplicationFactor());
    }

    /** Returns whether {@code CLEANUP_COMPACT} stands for the empty policy, under which no record may be removed. */
    public static boolean hasEmptyPolicy(StreamMetadata stream) {
        return stream.stored().getTopic().getEmptyPolicy();
    }

    /** Returns the metadata with what a Kafka client has declared. */
    public static StreamMetadata declared(
            StreamMetadata stream, Map<String, String> configs, int replicationFactor, boolean emptyPolicy) {
        return changed(stream, topic -> {
            topic.clearConfigs()
                    .setReplicationFactor(replicationFactor > 1 ? replicationFactor : 0)
                    .setEmptyPolicy(emptyPolicy);
            new TreeMap<>(configs).forEach((name, value) -> topic.addConfigs(name + "=" + value));
        });
    }

    /** Returns the metadata of partition 0 with more partitions. */
    public static StreamMetadata grown(StreamMetadata first, List<StreamId> added) {
        return changed(first, topic -> added.forEach(id -> topic.addPartitionIds(id.value())));
    }

    /** Returns the metadata of a new stream as a partition of the topic with the id {@code topicId}. */
    public static StreamMetadata joined(StreamMetadata stream, StreamId topicId, int partition) {
        return changed(stream, topic -> topic.setPartition(partition).setFirstStreamId(topicId.value()));
    }

    private static StreamMetadata changed(StreamMetadata stream, Consumer<TopicSettings.Builder> change) {
        TopicSettings.Builder topic = stream.stored().getTopic().toBuilder();
        change.accept(topic);
        return topic.build().equals(stream.stored().getTopic())
                ? stream
                : stream.with(next ->
                        next.stored = next.stored.toBuilder().setTopic(topic).build());
    }
}
