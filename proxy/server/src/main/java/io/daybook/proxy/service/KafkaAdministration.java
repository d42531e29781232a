package io.daybook.proxy.service;

import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The changes of topics and consumer groups that the admin port offers. The Kafka port implements them with the code
 * that serves Kafka's admin calls and the command line. They are not authorized, and fail with {@link StreamException}.
 *
 * <p>Thread safety: thread-safe. Futures complete on an I/O thread.
 */
public interface KafkaAdministration {

    /**
     * The configs of a topic, sorted by name.
     *
     * @param id the stream id of partition 0
     */
    record TopicConfigs(String name, String id, int partitions, List<Config> configs) {}

    /**
     * One of Kafka's topic configs.
     *
     * @param overridden whether the value is set on the topic, and is not the default
     * @param effective false if the config is only stored for Kafka's tools
     */
    record Config(String name, String value, String defaultValue, boolean overridden, boolean effective) {}

    /**
     * A request to reset the offsets of a group in one topic.
     *
     * @param partition the only partition to reset, or null for all
     * @param dryRun whether to compute the offsets without committing them
     */
    record GroupReset(String group, @Nullable Integer partition, StartPosition position, boolean dryRun) {}

    /** The old and the new offset in a partition. They are strings, because JavaScript rounds large integers. */
    record OffsetChange(int partition, @Nullable String previous, String offset) {}

    /**
     * Creates a topic.
     *
     * @param partitions the number of partitions, or null for the default of the Kafka port
     */
    CompletableFuture<TopicConfigs> createTopic(
            String topic, @Nullable Integer partitions, Map<String, String> configs);

    /**
     * Reads the configs of a topic.
     *
     * @param id the id that one of the topic's partitions must have, or null
     */
    CompletableFuture<TopicConfigs> configs(String topic, @Nullable StreamId id);

    /**
     * Changes the configs of all partitions of a topic, and returns the result.
     *
     * @param id as for {@link #configs}
     * @param deleted the configs to reset to their defaults
     */
    CompletableFuture<TopicConfigs> configureTopic(
            String topic, @Nullable StreamId id, Map<String, String> added, List<String> deleted);

    /**
     * Resets the offsets of an existing group that has no members. Blocks until its coordinator has responded.
     *
     * @param id as for {@link #configs}
     */
    List<OffsetChange> resetGroup(String topic, @Nullable StreamId id, GroupReset reset);
}
