package io.daybook.proxy.kafka.admin;

import static java.util.Objects.requireNonNull;

import io.daybook.base.config.Secret;
import io.daybook.base.tls.TlsConfig;
import io.daybook.namespace.ProcessRegistry.Registration;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Changes consumer groups for the command line and the console. It sends Kafka's own calls to the running coordinator,
 * which applies its usual checks and permissions, and continues to serve its other groups.
 *
 * <p>The methods block, and fail with {@link StreamException}. Not thread-safe.
 */
public final class GroupAdminClient implements AutoCloseable {
    private static final Comparator<TopicPartition> ORDER =
            Comparator.comparing(TopicPartition::topic).thenComparingInt(TopicPartition::partition);

    private final AdminConnection connection;

    /**
     * The change of one offset.
     *
     * @param previous the committed offset, or null if the group has none in this partition
     */
    public record OffsetReset(
            String topic, int partition, @Nullable Long previous, long offset) {}

    /**
     * Connects to the proxies among {@code processes} that have a Kafka port.
     *
     * @param tls the TLS settings for proxies, or null for plaintext
     */
    public GroupAdminClient(List<Registration> processes, @Nullable TlsConfig tls, @Nullable Secret token) {
        this(new AdminConnection(processes, tls, token, AdminConnection.Remedies.COMMAND));
    }

    private GroupAdminClient(AdminConnection connection) {
        this.connection = connection;
    }

    /** Connects with the credentials of a proxy. Its error messages refer to the proxy's settings. */
    public static GroupAdminClient ofProxy(
            List<Registration> processes, @Nullable TlsConfig tls, @Nullable Secret token) {
        return new GroupAdminClient(new AdminConnection(processes, tls, token, AdminConnection.Remedies.PROXY));
    }

    /** Returns the failure for a group that does not exist. */
    public static StreamException notFound(String group) {
        return new StreamException.NotFound(
                "there is no consumer group '%s'; 'daybook group list' shows the groups".formatted(group));
    }

    /**
     * Checks that a group has no members, and returns whether it exists.
     *
     * @throws StreamException.CursorFenced if it has members, as for a cursor that a consumer holds
     */
    public boolean checkStopped(String group) {
        ConsumerGroupDescription description = read(
                "describe the group",
                admin -> admin.describeConsumerGroups(List.of(group))
                        .describedGroups()
                        .get(group));
        if (!description.members().isEmpty()) {
            throw new StreamException.CursorFenced(
                    "group '%s' has members (%d); stop its consumers, and retry. One that has crashed counts until its session expires"
                            .formatted(group, description.members().size()));
        }
        return description.groupState() != GroupState.DEAD;
    }

    /**
     * Computes new offsets for a group, and changes nothing.
     *
     * @param topics the topics, or an empty list for those in which the group has an offset
     * @param partition the only partition of each topic, or null for all
     * @param position the head, the tail, an offset, or a time that is compared with the records' Kafka timestamps
     */
    public List<OffsetReset> planReset(
            String group, List<String> topics, @Nullable Integer partition, StartPosition position) {
        Map<TopicPartition, OffsetAndMetadata> committed = read(
                "read the offsets of the group",
                admin -> admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata());
        Set<String> names = new TreeSet<>(topics);
        if (topics.isEmpty()) {
            committed.keySet().forEach(each -> names.add(each.topic()));
        }
        List<TopicPartition> partitions = new ArrayList<>();
        names.forEach(name -> partitions.addAll(partitions(name, partition)));
        Map<TopicPartition, Long> offsets = resolve(partitions, position);
        return partitions.stream()
                .sorted(ORDER)
                .map(each -> {
                    OffsetAndMetadata previous = committed.get(each);
                    return new OffsetReset(
                            each.topic(),
                            each.partition(),
                            previous == null ? null : previous.offset(),
                            requireNonNull(offsets.get(each)));
                })
                .toList();
    }

    private List<TopicPartition> partitions(String topic, @Nullable Integer only) {
        int count = read(
                        "describe topic " + topic,
                        admin -> admin.describeTopics(List.of(topic))
                                .topicNameValues()
                                .get(topic))
                .partitions()
                .size();
        if (only == null) {
            return IntStream.range(0, count)
                    .mapToObj(index -> new TopicPartition(topic, index))
                    .toList();
        }
        if (only < 0 || only >= count) {
            throw new StreamException.NotFound(
                    "topic %s has no partition %d; choose 0 to %d".formatted(topic, only, count - 1));
        }
        return List.of(new TopicPartition(topic, only));
    }

    private Map<TopicPartition, Long> resolve(List<TopicPartition> partitions, StartPosition position) {
        return switch (position.kind()) {
            case HEAD -> offsets(partitions, OffsetSpec.earliest());
            case TAIL -> offsets(partitions, OffsetSpec.latest());
            case TIME -> offsetsAtTime(partitions, position.value());
            case OFFSET -> checkedOffset(partitions, position.value());
            default ->
                throw new StreamException.Invalid("a group can be reset only to head, tail, an offset or a time");
        };
    }

    /** The tails are read first, so that a record that is appended during the search is not skipped. */
    private Map<TopicPartition, Long> offsetsAtTime(List<TopicPartition> partitions, long millis) {
        Map<TopicPartition, Long> offsets = offsets(partitions, OffsetSpec.latest());
        // Negative timestamps have other meanings in Kafka's protocol.
        offsets(partitions, OffsetSpec.forTimestamp(Math.max(0, millis))).forEach((partition, found) -> {
            if (found >= 0) {
                offsets.put(partition, found);
            }
        });
        return offsets;
    }

    /** Consumers would replace an offset that is out of range according to their {@code auto.offset.reset}. */
    private Map<TopicPartition, Long> checkedOffset(List<TopicPartition> partitions, long offset) {
        Map<TopicPartition, Long> heads = offsets(partitions, OffsetSpec.earliest());
        Map<TopicPartition, Long> tails = offsets(partitions, OffsetSpec.latest());
        for (TopicPartition each : partitions) {
            long head = requireNonNull(heads.get(each));
            long tail = requireNonNull(tails.get(each));
            if (offset < head || offset > tail) {
                throw new StreamException.Invalid(
                        "partition %d of topic %s has no offset %d; choose %d to %d, or select other partitions"
                                .formatted(each.partition(), each.topic(), offset, head, tail));
            }
        }
        return partitions.stream().collect(Collectors.toMap(each -> each, each -> offset));
    }

    private Map<TopicPartition, Long> offsets(List<TopicPartition> partitions, OffsetSpec spec) {
        Map<TopicPartition, OffsetSpec> query =
                partitions.stream().collect(Collectors.toMap(each -> each, each -> spec));
        Map<TopicPartition, Long> offsets = new HashMap<>();
        read("look up the offsets", admin -> admin.listOffsets(query).all())
                .forEach((partition, found) -> offsets.put(partition, found.offset()));
        return offsets;
    }

    /**
     * Commits new offsets. Fails with Invalid if the group has members. The coordinator checks that in the same step as
     * the commit, so a consumer that joins meanwhile either prevents the reset or starts at the new offsets.
     */
    public void reset(String group, List<OffsetReset> resets) {
        Map<TopicPartition, OffsetAndMetadata> offsets = resets.stream()
                .collect(Collectors.toMap(
                        each -> new TopicPartition(each.topic(), each.partition()),
                        each -> new OffsetAndMetadata(each.offset())));
        connection.call(
                "reset the offsets",
                Outcome.UNKNOWN,
                admin -> admin.alterConsumerGroupOffsets(group, offsets).all());
    }

    /** Deletes a group with its offsets. Fails with Invalid if it has members. */
    public void delete(String group) {
        connection.call(
                "delete the group",
                Outcome.UNKNOWN,
                admin -> admin.deleteConsumerGroups(List.of(group)).all());
    }

    private <T> T read(String action, Function<Admin, KafkaFuture<T>> request) {
        return connection.call(action, Outcome.NOT_APPLIED, request);
    }

    @Override
    public void close() {
        connection.close();
    }
}
