package io.daybook.namespace.metadata;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.namespace.StreamName;
import io.daybook.namespace.TopicConfig;
import io.daybook.namespace.TopicInfo;
import io.daybook.namespace.Topics;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.TopicMetadata;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads topics from the metadata of their partitions. The failures are those of {@link Topics}.
 *
 * <p>Thread safety: confined to one loop.
 */
public final class TopicLookups {
    private static final int PARALLELISM = 32;

    private final StreamNodes streams;
    private final StreamDirectory directory;
    private final Loop loop;

    public TopicLookups(StreamNodes streams, StreamDirectory directory, Loop loop) {
        this.streams = streams;
        this.directory = directory;
        this.loop = loop;
    }

    /** See {@link Topics#find(String)}. */
    public Promise<TopicInfo> find(String name) {
        Topics.checkName(name);
        return directory.find(new StreamName(name)).thenCompose(id -> {
            if (id == null) {
                throw notFound(name);
            }
            return describe(name, id);
        });
    }

    /** See {@link Topics#find(StreamId)}. */
    public Promise<TopicInfo> find(StreamId id) {
        return describe(null, id);
    }

    /** See {@link Topics#findFirstPartition}. */
    public Promise<TopicInfo.FirstPartition> findFirstPartition(String name, StreamId id) {
        return MetadataRetry.read(loop, "look up topic " + name, () -> readFirst(name, id))
                .thenApply(Versioned::value)
                .thenApply(first -> new TopicInfo.FirstPartition(
                        TopicConfigFormat.read(first),
                        1 + TopicMetadata.furtherPartitions(first).size(),
                        first.owner()));
    }

    /** See {@link Topics#checkVacant}. */
    public Promise<Void> checkVacant(String name, int from, int to) {
        return findLeftovers(name, from, to).thenAccept(leftovers -> {});
    }

    /**
     * Checks the names of new partitions, and fails with AlreadyExists if one is in use.
     *
     * @return a promise of the streams that have such a name only because the deletion of their topic is unfinished
     */
    Promise<List<StreamId>> findLeftovers(String name, int from, int to) {
        List<StreamId> leftovers = new ArrayList<>();
        return Async.forEach(
                        loop,
                        IntStream.range(from, to).boxed().toList(),
                        PARALLELISM,
                        index -> directory
                                .find(new StreamName(Topics.streamName(name, index)))
                                .thenCompose(id -> id == null
                                        ? loop.<Void>completed(null)
                                        : checkLeftover(name, index, id).thenRun(() -> leftovers.add(id))))
                .thenApply(done -> leftovers);
    }

    private Promise<Void> checkLeftover(String name, int index, StreamId id) {
        if (index == 0) {
            return loop.failed(new StreamException.AlreadyExists("there is a topic '%s' already".formatted(name)));
        }
        return MetadataRetry.read(
                        loop,
                        "read the metadata of stream " + id,
                        () -> streams.readLinearizable(id, loop)
                                .thenCompose(found -> found == null
                                        ? loop.<@Nullable Versioned<StreamMetadata>>completed(null)
                                        : streams.readLinearizable(TopicMetadata.topicId(found.value()), loop)))
                .thenAccept(first -> {
                    if (first != null && StreamDirectory.isLive(first)) {
                        throw new StreamException.AlreadyExists(
                                first.value().name().equals(name)
                                        ? "there is a topic '%s' with a partition %d already".formatted(name, index)
                                        : "partition %d of topic '%s' needs the name of the stream '%s'; rename or delete that stream"
                                                .formatted(index, name, Topics.streamName(name, index)));
                    }
                });
    }

    private Promise<TopicInfo> describe(@Nullable String name, StreamId id) {
        return MetadataRetry.read(loop, "look up topic " + label(name, id), () -> readAll(name, id))
                .thenApply(all -> info(all.stream().map(Versioned::value).toList()));
    }

    static TopicInfo info(List<StreamMetadata> partitions) {
        StreamMetadata first = partitions.get(0);
        // Partitions rarely differ, so they share their configurations to save memory.
        Map<TopicConfig, TopicConfig> distinct = new LinkedHashMap<>();
        List<TopicInfo.Partition> described = new ArrayList<>();
        for (StreamMetadata each : partitions) {
            TopicConfig config = distinct.computeIfAbsent(TopicConfigFormat.read(each, first), Function.identity());
            described.add(new TopicInfo.Partition(
                    TopicMetadata.partition(each), each.name(), each.id(), each.owner(), config));
        }
        return new TopicInfo(first.name(), described.get(0).config(), described);
    }

    /** Makes one attempt to read partition 0. If {@code name} is given, the topic must still have that name. */
    Promise<Versioned<StreamMetadata>> readFirst(@Nullable String name, StreamId id) {
        return streams.readLinearizable(id, loop).thenApply(found -> {
            if (found == null
                    || !StreamDirectory.isLive(found)
                    || !Topics.isValidName(found.value().name())
                    || (name != null && !name.equals(found.value().name()))) {
                throw notFound(label(name, id));
            }
            return found;
        });
    }

    /** Makes one attempt to read all partitions, in the order of their indexes. */
    Promise<List<Versioned<StreamMetadata>>> readAll(@Nullable String name, StreamId id) {
        return readFirst(name, id)
                .thenCompose(first -> Async.map(
                                loop,
                                TopicMetadata.furtherPartitions(first.value()),
                                PARALLELISM,
                                partition -> readFurther(first.value(), partition))
                        .thenApply(further -> {
                            List<Versioned<StreamMetadata>> all = new ArrayList<>(List.of(first));
                            all.addAll(further);
                            return all;
                        }));
    }

    private Promise<Versioned<StreamMetadata>> readFurther(StreamMetadata first, StreamId partition) {
        // A plain read sees at least the state that the linearizable read of partition 0 saw.
        return streams.read(partition, loop).thenCompose(found -> {
            if (found != null && StreamDirectory.isLive(found)) {
                return loop.completed(found);
            }
            // Partition 0 is deleted first, so reading it again reports a concurrent deletion as NotFound.
            return readFirst(first.name(), first.id()).thenApply(stillLive -> {
                throw new StreamException.Corrupt(
                        "the stream %s, a partition of topic '%s', does not exist".formatted(partition, first.name()),
                        null);
            });
        });
    }

    private static String label(@Nullable String name, StreamId id) {
        return name == null ? id.toString() : name;
    }

    static StreamException notFound(String topic) {
        return new StreamException.NotFound(
                "there is no topic '%s'; check the name, or list the topics".formatted(topic));
    }
}
