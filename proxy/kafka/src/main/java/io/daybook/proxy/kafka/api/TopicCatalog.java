package io.daybook.proxy.kafka.api;

import io.daybook.stream.StreamException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;

/**
 * A cached view of the topics. It does not check permissions, and never opens a writer. A future fails with
 * {@link StreamException.NotFound} if the topic does not exist, with {@link StreamException.Invalid} if Kafka does not
 * allow its name, and with {@link StreamException.Unavailable} if the metadata is neither cached nor readable. The
 * future of a cached topic is already complete.
 *
 * <p>Thread safety: thread-safe.
 */
public interface TopicCatalog {

    /** Returns the topic with a name. */
    CompletableFuture<Topic> topic(String name);

    /** Returns the topic with an id. */
    CompletableFuture<Topic> topic(Uuid id);

    /**
     * Returns all topics, sorted by name, for background work. After the first call, reads are rate-limited, and a topic
     * can be outdated. The callbacks later report a change of its id or partition count.
     */
    CompletableFuture<List<Topic>> all();

    /** Finds out whether a metadata restore is in progress, during which a missing topic may return. */
    CompletableFuture<Boolean> isRestoring();

    /** Finds out whether an operator has confirmed the name of a topic since the last restore. */
    CompletableFuture<Boolean> keepsName(Uuid id);

    /** Discards what is cached about a topic, after a change or after a failure that shows the entry to be outdated. */
    void invalidate(String name);

    /** Registers a callback that runs, on any thread, after unknown topics may have been created, grown or deleted. */
    void onChange(Runnable callback);

    /** Registers a callback that receives, on any thread, the name of a topic that may have been created, grown or deleted. */
    default void onTopicChange(Consumer<String> callback) {}

    /** Registers a callback that receives, on any thread, each partition that has been added to a cached topic. */
    default void onPartitionAdded(Consumer<Topic.Partition> callback) {}

    /** Returns whether the callbacks miss no change. */
    default boolean reportsAllChanges() {
        return false;
    }
}
