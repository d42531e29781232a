package io.daybook.cli.stream;

import io.daybook.namespace.Topics;
import io.daybook.namespace.summary.ConsumerGroups;
import io.daybook.namespace.summary.GroupLag;
import io.daybook.namespace.summary.GroupOffset;
import io.daybook.namespace.summary.GroupTopic;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamInfo;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The partitions of a topic and their sums. A sum is null if it includes a partition that has not been read. Not
 * thread-safe.
 */
record TopicTotals(String name, List<Partition> partitions) {

    /** A partition, whose figures are null until it has been read. */
    static final class Partition {
        private final int index;
        private final String stream;
        private @Nullable StreamInfo info;
        private boolean deleted;

        private Partition(String topic, int index) {
            this.index = index;
            this.stream = Topics.streamName(topic, index);
        }

        String stream() {
            return stream;
        }

        void measured(StreamInfo described) {
            info = described;
        }

        void markDeleted() {
            deleted = true;
        }

        PartitionRow row() {
            if (info == null) {
                return new PartitionRow(index, stream, null, null, null, null);
            }
            long bytes = info.segments().stream()
                    .mapToLong(StreamInfo.Segment::bytes)
                    .sum();
            return new PartitionRow(index, stream, info.head(), info.tail(), info.recordCount(), bytes);
        }
    }

    record PartitionRow(
            int partition,
            String stream,
            @Nullable Long head,
            @Nullable Long tail,
            @Nullable Long records,
            @Nullable Long bytes) {}

    /** A group with its total lag. It has an offset in {@code partitions} partitions, and none in the others. */
    record GroupRow(
            String group,
            int members,
            int partitions,
            @Nullable Long lag,
            int uncommitted) {}

    static TopicTotals of(String name, int partitionCount) {
        return new TopicTotals(
                name,
                IntStream.range(0, partitionCount)
                        .mapToObj(index -> new Partition(name, index))
                        .toList());
    }

    boolean isDeleted() {
        return partitions.stream().anyMatch(partition -> partition.deleted);
    }

    @Nullable
    Long records() {
        return sum(partitions, partition -> partition.row().records());
    }

    @Nullable
    Long bytes() {
        return sum(partitions, partition -> partition.row().bytes());
    }

    /** Returns the retention of partition 0. */
    @Nullable
    String retention() {
        return setting(config -> RetentionOptions.text(config.retention()));
    }

    /** Returns a text about the configuration of partition 0, or null if that has not been read. */
    @Nullable
    String setting(Function<StreamConfig, String> text) {
        StreamInfo first = partitions.get(0).info;
        return first == null ? null : text.apply(first.config());
    }

    /** Returns what a user should know about the settings of the partitions that have been read, or null. */
    @Nullable
    String warning() {
        return TopicDetails.warning(
                name,
                partitions.stream()
                        .map(partition -> partition.info)
                        .filter(Objects::nonNull)
                        .map(StreamInfo::config)
                        .toList());
    }

    /** Returns the groups that consume this topic, in the order of their names. */
    List<GroupRow> groups(ConsumerGroups groups) {
        return groups.consumersOf(name).stream().map(this::row).toList();
    }

    private GroupRow row(GroupTopic consumed) {
        int committed = (int) partitions.stream()
                .filter(partition -> consumed.committed().containsKey(partition.index))
                .count();
        return new GroupRow(
                consumed.group().name(),
                consumed.group().members(),
                committed,
                sum(partitions, partition -> lag(consumed, partition)),
                partitions.size() - committed);
    }

    private static @Nullable Long lag(GroupTopic consumed, Partition partition) {
        StreamInfo info = partition.info;
        if (info == null) {
            return null;
        }
        GroupOffset offset = consumed.offsetIn(partition.index, info.id());
        return offset == null ? null : GroupLag.of(offset, info).records();
    }

    private static <T> @Nullable Long sum(List<T> parts, Function<T, @Nullable Long> figure) {
        long sum = 0;
        for (T part : parts) {
            Long value = figure.apply(part);
            if (value == null) {
                return null;
            }
            sum += value;
        }
        return sum;
    }
}
