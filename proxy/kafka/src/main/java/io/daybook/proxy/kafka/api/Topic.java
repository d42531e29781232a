package io.daybook.proxy.kafka.api;

import io.daybook.namespace.TopicConfig;
import io.daybook.proxy.service.StreamRef;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamId;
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
 * @param settings the configuration as Kafka clients have set it
 */
public record Topic(String name, Uuid id, StreamConfig config, List<Partition> partitions, TopicConfig settings) {
    public static final String MAX_MESSAGE_BYTES = "max.message.bytes";
    public static final String TIMESTAMP_TYPE = "message.timestamp.type";

    private static final long RECORD_BYTES_MAX = 4 << 20;
    private static final int KAFKA_MESSAGE_BYTES_DEFAULT = 1_048_588;

    /** The upper half of every topic id: "Daybook" in ASCII. */
    private static final long ID_PREFIX = 0x44_61_79_62_6F_6F_6B_00L;

    /** Creates a topic in which a Kafka client has set nothing. */
    public Topic(String name, Uuid id, StreamConfig config, List<Partition> partitions) {
        this(name, id, config, partitions, new TopicConfig(config, TopicConfig.Cleanup.DELETE));
    }

    /** Returns the record size limit that a stream gets for a value of {@code max.message.bytes}. */
    public static long recordSizeFor(long maxMessageBytes) {
        return Math.max(1, Math.min(maxMessageBytes, RECORD_BYTES_MAX));
    }

    /** Returns the {@code max.message.bytes} of a stream on which no Kafka client has set it. */
    public static int maxMessageBytesOf(StreamConfig stream) {
        return stream.recordSizeMax().equals(StreamConfig.DEFAULT.recordSizeMax())
                ? KAFKA_MESSAGE_BYTES_DEFAULT
                : Math.toIntExact(stream.recordSizeMax().bytes());
    }

    /** Returns {@code max.message.bytes} as it was set, unless the stream's record size limit was changed later. */
    public int maxMessageBytes() {
        String declared = settings.declared().get(MAX_MESSAGE_BYTES);
        return declared != null
                        && recordSizeFor(Integer.parseInt(declared))
                                == config.recordSizeMax().bytes()
                ? Integer.parseInt(declared)
                : maxMessageBytesOf(config);
    }

    /**
     * Returns whether a Kafka client has put {@code compact} into {@code cleanup.policy}, which applies to all
     * partitions.
     */
    public boolean compacted() {
        return settings.cleanup().compacts();
    }

    /** Returns whether new records get the time of their append instead of the producer's timestamp. */
    public boolean logAppendTime() {
        return !config.eventTimes()
                || settings.declared().getOrDefault(TIMESTAMP_TYPE, "").equals("LogAppendTime");
    }

    /** Returns the id of the topic whose partition 0 is {@code stream}. */
    public static Uuid idOf(StreamId stream) {
        return new Uuid(ID_PREFIX, stream.value());
    }

    /** Returns the stream of partition 0 of a topic, or null if {@code id} cannot be the id of a topic. */
    public static @Nullable StreamId streamOf(Uuid id) {
        return id.getMostSignificantBits() == ID_PREFIX && id.getLeastSignificantBits() != 0
                ? new StreamId(id.getLeastSignificantBits())
                : null;
    }

    /**
     * A partition of a topic.
     *
     * @param stream the name and id of the partition's stream
     * @param owner the address of the stream's owner, or empty if it has none
     * @param ownerInstance the instance id of the owner, or empty if it is unknown
     */
    public record Partition(int index, StreamRef stream, String owner, String ownerInstance) {
        /** Creates a partition whose owner is known only by its address. */
        public Partition(int index, StreamRef stream, String owner) {
            this(index, stream, owner, "");
        }
    }

    /** Returns a partition, or null if the topic has none with this index. */
    public @Nullable Partition partition(int index) {
        return index >= 0 && index < partitions.size() ? partitions.get(index) : null;
    }
}
