package io.daybook.namespace;

import io.daybook.base.Internal;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/**
 * The topics of a namespace. A topic is a list of streams, its partitions: partition 0 of the topic {@code orders} is
 * the stream {@code orders}, and partition k is {@code orders/k}. Every stream with a {@linkplain #isValidName valid
 * topic name} is therefore a topic. Lookups read only metadata, and are not cached.
 *
 * <p>Futures fail with {@code NotFound} if the topic does not exist, with {@code Invalid} for an invalid name or count,
 * and with {@code Unavailable} during an outage.
 *
 * <p>Thread safety: all methods may be called from any thread. Futures complete on an I/O thread.
 *
 * @hidden
 */
@Internal
public interface Topics {
    /** The largest number of partitions. All of them must fit into one transaction of the metadata store. */
    int PARTITIONS_MAX = 500;

    /** The length of the longest name that Kafka allows. */
    int NAME_LENGTH_MAX = 249;

    /** Returns whether both Kafka and Daybook allow a name. */
    static boolean isValidName(String name) {
        return !name.isEmpty()
                && name.length() <= NAME_LENGTH_MAX
                && name.charAt(0) != '.'
                && name.chars().allMatch(c -> c < 128 && (Character.isLetterOrDigit(c) || "._-".indexOf(c) >= 0));
    }

    /** Throws {@link StreamException.Invalid} unless {@code name} is a valid topic name. */
    static void checkName(String name) {
        if (!isValidName(name)) {
            throw new StreamException.Invalid(
                    "'%s' is not a topic name: use 1 to %d of the characters a-z, A-Z, 0-9, '.', '_' and '-', and do not start with '.'"
                            .formatted(name, NAME_LENGTH_MAX));
        }
    }

    /** Throws {@link StreamException.Invalid} unless a topic can have this number of partitions. */
    static void checkPartitionCount(int partitions) {
        if (partitions < 1 || partitions > PARTITIONS_MAX) {
            throw new StreamException.Invalid(
                    "a topic cannot have %d partitions; choose 1 to %d".formatted(partitions, PARTITIONS_MAX));
        }
    }

    /**
     * Throws {@link StreamException.Invalid} unless a topic can grow from {@code current} partitions to {@code next}.
     */
    static void checkGrowth(String name, int current, int next) {
        if (next <= current) {
            throw new StreamException.Invalid(
                    "topic '%s' has %d partitions and can only grow, so it cannot be changed to %d"
                            .formatted(name, current, next));
        }
        checkPartitionCount(next);
    }

    /** Returns the name of a partition's stream. */
    static String streamName(String topic, int partition) {
        return partition == 0 ? topic : topic + "/" + partition;
    }

    /** Returns the topic of which a stream would be a partition, judging only by its name; or else that name. */
    static String topicName(String stream) {
        int slash = stream.indexOf('/');
        String index = slash < 0 ? "" : stream.substring(slash + 1);
        boolean partition =
                !index.isEmpty() && index.charAt(0) != '0' && index.chars().allMatch(c -> c >= '0' && c <= '9');
        return partition ? stream.substring(0, slash) : stream;
    }

    /** Returns the topic with a name. */
    CompletableFuture<TopicInfo> find(String name);

    /** Returns the topic whose partition 0 has this stream id. */
    CompletableFuture<TopicInfo> find(StreamId id);

    /** Reads only partition 0 of the topic that has this name and id. */
    CompletableFuture<TopicInfo.FirstPartition> findFirstPartition(String name, StreamId id);

    /** Returns the names of all topics, sorted. */
    CompletableFuture<List<String>> names();

    /** Checks whether the metadata was restored, and {@code cluster resume-gc} has not been run since. */
    CompletableFuture<Boolean> isRestoring();

    /**
     * Checks whether an operator has renamed a topic to its own name since the last restore, so that no other stream
     * will get that name back.
     */
    CompletableFuture<Boolean> keepsName(StreamId id);

    /** Checks whether a topic is compacted if it gets a cleanup policy with {@code compact} from now on. */
    CompletableFuture<Boolean> permitsCompaction();

    /** Checks whether topics can be archived. */
    CompletableFuture<ArchiveSupport> archiveSupport();

    /** Creates a topic atomically. Fails with {@code AlreadyExists} if a stream has the name of a partition. */
    CompletableFuture<TopicInfo> create(String name, int partitions, TopicConfig config);

    /**
     * Fails with {@code AlreadyExists} if a stream has the name of one of the partitions from {@code from} to
     * {@code to}, exclusive. Changes nothing.
     */
    CompletableFuture<Void> checkVacant(String name, int from, int to);

    /**
     * Adds partitions atomically, with the configuration of partition 0. Fails with {@code Invalid} unless
     * {@code partitions} is more than the topic has, and with {@code AlreadyExists} if a stream has the name of a new
     * partition.
     */
    CompletableFuture<Void> grow(String name, StreamId id, int partitions);

    /**
     * Changes the configuration of all partitions. The change is atomic, unless their metadata is too large for one
     * transaction. After a failure, repeat the call to complete the change. Fails with {@code Unsupported} if the
     * change turns compaction on, and the writer of a partition lacks that feature.
     *
     * @param change an idempotent function, which is applied to each partition's configuration, possibly repeatedly
     */
    CompletableFuture<Void> configure(String name, StreamId id, UnaryOperator<TopicConfig> change);

    /**
     * Deletes a topic, starting with partition 0. If the call is interrupted, the janitor deletes the others. Of
     * concurrent calls, one succeeds, and the others fail with {@code NotFound}.
     */
    CompletableFuture<Void> delete(String name, StreamId id);
}
