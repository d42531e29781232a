package io.daybook.namespace;

import io.daybook.base.Internal;
import io.daybook.stream.Retention;
import io.daybook.stream.StreamConfig;

/**
 * The configuration of a topic.
 *
 * @param stream the configuration of the partitions, whose retention applies only if {@code cleanup} allows it
 * @param cleanup whether retention deletes records
 * @hidden
 */
@Internal
public record TopicConfig(StreamConfig stream, Cleanup cleanup) {

    /**
     * Kafka's cleanup policies. Streams are never compacted: each key keeps all its values until retention deletes them.
     *
     * @hidden
     */
    public enum Cleanup {
        DELETE,
        /** Suspends the retention, because the last value of each key must be kept. */
        COMPACT,
        COMPACT_AND_DELETE
    }

    /** Returns the configuration that the streams of the partitions have. */
    public StreamConfig effective() {
        return cleanup == Cleanup.COMPACT ? stream.withRetention(Retention.FOREVER) : stream;
    }
}
