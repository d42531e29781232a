package io.daybook.proxy.kafka.api;

import io.daybook.proxy.service.StreamRef;
import io.daybook.stream.StreamConfig;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * A topic as it was when its metadata was read.
 *
 * @param name the name of the topic, and of the stream of partition 0
 * @param id the id that Kafka clients see
 * @param config the configuration of partition 0, which the other partitions share
 * @param partitions the partitions, by index
 */
public record Topic(String name, Uuid id, StreamConfig config, List<Partition> partitions) {

    /**
     * A partition of a topic.
     *
     * @param stream the name and id of the partition's stream
     * @param owner the address of the stream's owner, or empty if it has none
     */
    public record Partition(int index, StreamRef stream, String owner) {}

    /** Returns a partition, or null if the topic has none with this index. */
    public @Nullable Partition partition(int index) {
        return index >= 0 && index < partitions.size() ? partitions.get(index) : null;
    }
}
