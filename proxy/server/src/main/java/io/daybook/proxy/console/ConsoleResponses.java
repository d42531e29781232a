package io.daybook.proxy.console;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The JSON responses of {@link ConsoleApi}. The fields are documented in the admin API's openapi.json, and must never
 * be renamed. Offsets are strings, because JavaScript rounds large integers.
 */
final class ConsoleResponses {
    private ConsoleResponses() {}

    record StreamList(boolean current, StreamTotals totals, int matching, List<StreamRow> streams) {}

    /** The sums over the {@code measured} streams, which are those that have been read at least once. */
    record StreamTotals(int streams, int measured, long bytes, double recordsPerSecond, int consumers, long lag) {}

    /** A stream. {@code status} is null until the stream has been read; {@code problem} is why the last read failed. */
    record StreamRow(
            String name,
            @Nullable StreamStatus status,
            @Nullable Double recordsPerSecond,
            @Nullable String problem,
            @Nullable PartitionCounts partitions) {}

    /** Marks a row as the sum over the {@code included} partitions of a topic that has {@code total} of them. */
    record PartitionCounts(int total, int included) {}

    record TopicDetails(
            StreamRow topic,
            List<PartitionRow> partitions,
            List<ConsumerRow> consumers,
            @Nullable String groupsProblem) {}

    /** A partition. Its offsets are null until it has been read; {@code group} is the offset of the requested group. */
    record PartitionRow(
            int partition,
            StreamRow stream,
            @Nullable String head,
            @Nullable String tail,
            @Nullable ConsumerRow group) {}

    /** The state of a stream at {@code time}. {@code lag} is the largest lag of its consumers. */
    record StreamStatus(
            long time,
            String id,
            boolean sealed,
            long records,
            long bytes,
            String replication,
            long retentionMillis,
            long retentionBytes,
            int consumers,
            long lag) {}

    record StreamDetails(
            StreamRow stream,
            List<ConsumerRow> consumers,
            List<StreamSample> history,
            @Nullable String groupsProblem) {}

    record StreamSample(long time, @Nullable Double recordsPerSecond, long bytes, long lag) {}

    record ConsumerList(
            boolean current,
            int matching,
            List<ConsumerRow> consumers,
            @Nullable String groupsProblem) {}

    /**
     * A cursor, or a Kafka consumer group in one stream or topic. Only a group has {@code members}. Its total in a topic
     * has {@code partitions} instead of {@code offset}. {@code uncommitted} counts the partitions in which a group has no
     * offset, and whose records all count as lag.
     */
    record ConsumerRow(
            String stream,
            String name,
            String kind,
            String state,
            @Nullable String holder,
            @Nullable Integer members,
            @Nullable String offset,
            long lag,
            long truncated,
            long updated,
            @Nullable Long oldestUnread,
            @Nullable PartitionCounts partitions,
            @Nullable Integer uncommitted) {

        ConsumerRow withOldestUnread(long millis) {
            return new ConsumerRow(
                    stream,
                    name,
                    kind,
                    state,
                    holder,
                    members,
                    offset,
                    lag,
                    truncated,
                    updated,
                    millis,
                    partitions,
                    uncommitted);
        }
    }

    record ClusterHistory(long time, List<ClusterSample> samples) {}

    /** The state of the cluster at {@code time}. A null component could not be measured. */
    record ClusterSample(
            long time,
            @Nullable Double recordsPerSecond,
            @Nullable Long lag,
            @Nullable Long bytes,
            @Nullable Double appendP50Millis,
            @Nullable Double appendP99Millis,
            @Nullable Double syncP50Millis,
            @Nullable Double syncP99Millis,
            @Nullable Double diskUsedPercent) {}
}
