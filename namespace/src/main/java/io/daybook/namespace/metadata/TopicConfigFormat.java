package io.daybook.namespace.metadata;

import io.daybook.namespace.TopicConfig;
import io.daybook.namespace.TopicConfig.Cleanup;
import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.TopicMetadata;
import io.daybook.stream.metadata.proto.TopicCleanup;

/** Converts the configuration of a topic to and from the metadata of a partition. */
final class TopicConfigFormat {
    private TopicConfigFormat() {}

    static TopicConfig read(StreamMetadata partition) {
        return new TopicConfig(
                TopicMetadata.requestedConfig(partition),
                switch (TopicMetadata.cleanup(partition)) {
                    case CLEANUP_DELETE -> Cleanup.DELETE;
                    case CLEANUP_COMPACT -> Cleanup.COMPACT;
                    case CLEANUP_COMPACT_AND_DELETE -> Cleanup.COMPACT_AND_DELETE;
                    case UNRECOGNIZED ->
                        throw new StreamException.Unsupported(
                                "stream '%s' has a cleanup policy of a later release; upgrade this process"
                                        .formatted(partition.name()),
                                null);
                });
    }

    static StreamMetadata write(StreamMetadata partition, TopicConfig config) {
        return TopicMetadata.configured(
                partition,
                config.effective(),
                config.stream(),
                switch (config.cleanup()) {
                    case DELETE -> TopicCleanup.CLEANUP_DELETE;
                    case COMPACT -> TopicCleanup.CLEANUP_COMPACT;
                    case COMPACT_AND_DELETE -> TopicCleanup.CLEANUP_COMPACT_AND_DELETE;
                });
    }
}
