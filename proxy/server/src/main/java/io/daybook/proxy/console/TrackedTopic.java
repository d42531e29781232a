package io.daybook.proxy.console;

import io.daybook.proxy.console.ConsoleResponses.ConsumerRow;
import io.daybook.proxy.console.ConsoleResponses.PartitionCounts;
import io.daybook.proxy.console.ConsoleResponses.StreamRow;
import io.daybook.proxy.console.ConsoleResponses.StreamStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The streams that share one row of a list: the partitions of a topic, or a single stream. It adds up their last known
 * states. Confined to the loop of their tracker.
 *
 * @param partitions the streams, by index
 */
record TrackedTopic(List<TrackedStream> partitions) {

    TrackedStream first() {
        return partitions.get(0);
    }

    /** Returns the totals of the partitions that have been read, with the id and the settings of partition 0. */
    StreamRow row() {
        StreamRow own = first().row();
        StreamStatus first = own.status();
        if (partitions.size() == 1 || first == null) {
            return own;
        }
        List<StreamRow> rows = partitions.stream().map(TrackedStream::row).toList();
        List<StreamStatus> measured =
                rows.stream().map(StreamRow::status).filter(Objects::nonNull).toList();
        List<ConsumerRow> consumers = consumers();
        StreamStatus total = new StreamStatus(
                measured.stream().mapToLong(StreamStatus::time).min().orElseThrow(),
                first.id(),
                measured.stream().filter(StreamStatus::sealed).count() == rows.size(),
                measured.stream().mapToLong(StreamStatus::records).sum(),
                measured.stream().mapToLong(StreamStatus::bytes).sum(),
                first.replication(),
                first.retentionMillis(),
                first.retentionBytes(),
                consumers.size(),
                consumers.stream().mapToLong(ConsumerRow::lag).max().orElse(0));
        Double rate = rows.stream()
                .map(StreamRow::recordsPerSecond)
                .filter(Objects::nonNull)
                .reduce(Double::sum)
                .orElse(null);
        return new StreamRow(
                own.name(), total, rate, firstProblem(rows), new PartitionCounts(rows.size(), measured.size()));
    }

    private static @Nullable String firstProblem(List<StreamRow> rows) {
        for (int index = 0; index < rows.size(); index++) {
            String problem = rows.get(index).problem();
            if (problem != null) {
                return "partition " + index + ": " + problem;
            }
        }
        return null;
    }

    /** Returns one row for each cursor, which belongs to its partition, and then one for each Kafka consumer group. */
    List<ConsumerRow> consumers() {
        if (partitions.size() == 1) {
            return first().consumers();
        }
        List<ConsumerRow> rows = new ArrayList<>();
        Map<String, List<ConsumerRow>> groups = new TreeMap<>();
        for (TrackedStream partition : partitions) {
            for (ConsumerRow consumer : partition.consumers()) {
                if (consumer.members() == null) {
                    rows.add(consumer);
                } else {
                    groups.computeIfAbsent(consumer.name(), name -> new ArrayList<>())
                            .add(consumer);
                }
            }
        }
        groups.values().forEach(offsets -> rows.add(total(offsets)));
        return rows;
    }

    private ConsumerRow total(List<ConsumerRow> offsets) {
        ConsumerRow group = offsets.get(0);
        return new ConsumerRow(
                first().name(),
                group.name(),
                group.kind(),
                group.state(),
                null,
                group.members(),
                null,
                offsets.stream().mapToLong(ConsumerRow::lag).sum(),
                offsets.stream().mapToLong(ConsumerRow::truncated).sum(),
                offsets.stream().mapToLong(ConsumerRow::updated).max().orElseThrow(),
                null,
                new PartitionCounts(partitions.size(), offsets.size()),
                (int) offsets.stream().filter(row -> row.offset() == null).count());
    }
}
