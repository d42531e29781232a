package io.daybook.namespace.metadata;

import io.daybook.namespace.TopicCompaction;
import io.daybook.namespace.TopicConfig;
import io.daybook.namespace.TopicConfig.Cleanup;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.TopicMetadata;
import io.daybook.stream.metadata.proto.TopicCleanup;
import java.util.Map;

/** Converts the configuration of a topic to and from the metadata of a partition. */
final class TopicConfigFormat {
    private TopicConfigFormat() {}

    static TopicConfig read(StreamMetadata first) {
        return read(first, first);
    }

    /** Until a stream has compaction settings of its own, it has those that partition 0 declares. */
    static TopicConfig read(StreamMetadata partition, StreamMetadata first) {
        TopicConfig stored = readStored(partition);
        return stored.stream().compaction().equals(CompactionPolicy.OFF)
                ? stored.withCompaction(
                        TopicCompaction.apply(CompactionPolicy.OFF, TopicMetadata.declaredConfigs(first)))
                : stored;
    }

    static TopicConfig readStored(StreamMetadata partition) {
        return new TopicConfig(
                TopicMetadata.requestedConfig(partition),
                switch (TopicMetadata.cleanup(partition)) {
                    case CLEANUP_DELETE -> Cleanup.DELETE;
                    case CLEANUP_COMPACT -> TopicMetadata.hasEmptyPolicy(partition) ? Cleanup.NONE : Cleanup.COMPACT;
                    case CLEANUP_COMPACT_AND_DELETE -> Cleanup.COMPACT_AND_DELETE;
                    case UNRECOGNIZED ->
                        throw new StreamException.Unsupported(
                                "stream '%s' has a cleanup policy of a later release; upgrade this process"
                                        .formatted(partition.name()),
                                null);
                },
                TopicMetadata.declaredConfigs(partition),
                TopicMetadata.replicationFactor(partition),
                StreamFeature.KAFKA_BATCHES.isSetIn(partition));
    }

    static StreamMetadata write(StreamMetadata partition, TopicConfig config) {
        boolean first = TopicMetadata.partition(partition) == 0;
        // A copy of the configs in each partition could exceed the size of the transaction that creates the topic.
        Map<String, String> declared = first ? config.declared() : Map.of();
        return TopicMetadata.configured(
                TopicMetadata.declared(
                        config.kafkaBatches() ? StreamFeature.KAFKA_BATCHES.addedTo(partition) : partition,
                        declared,
                        first ? config.replicationFactor() : 1,
                        config.cleanup() == Cleanup.NONE),
                config.effective(),
                config.stream(),
                switch (config.cleanup()) {
                    case DELETE -> TopicCleanup.CLEANUP_DELETE;
                    // Earlier releases reject an unknown policy, and keep every record under this one.
                    case COMPACT, NONE -> TopicCleanup.CLEANUP_COMPACT;
                    case COMPACT_AND_DELETE -> TopicCleanup.CLEANUP_COMPACT_AND_DELETE;
                });
    }
}
