package io.daybook.cli.stream;

import io.daybook.cli.output.Table;
import io.daybook.cli.stream.TopicTotals.GroupRow;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.Topics;
import io.daybook.namespace.summary.ConsumerGroups;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code daybook topic list}: prints one row of totals for each topic. */
@Command(
        name = "list",
        description =
                "Lists the topics, with their partitions, their records, the stored size of one replica, their consumer groups, and the total lag of the slowest group in records.",
        footer = {"", "Example: daybook topic list --prefix orders -o json"})
final class TopicList extends TopicCommand.Base {
    @Option(names = "--prefix", paramLabel = "TEXT", description = "list only names with this prefix")
    private String prefix = "";

    /** A row in text output, in which "?" is an unknown figure. */
    record TopicRow(
            String name, int partitions, String records, String size, String groups, String lag, String retention) {}

    /** A row in JSON output. Unknown figures are null, and so is the lag of a topic without groups. */
    record TopicJson(
            String name,
            int partitions,
            @Nullable Long records,
            @Nullable Long bytes,
            @Nullable Integer groups,
            @Nullable Long lag,
            @Nullable String retention) {

        TopicRow toRow() {
            return new TopicRow(
                    name,
                    partitions,
                    Objects.toString(records, "?"),
                    bytes == null ? "?" : StreamTable.roundedSize(bytes),
                    Objects.toString(groups, "?"),
                    groups != null && groups == 0 ? "-" : Objects.toString(lag, "?"),
                    Objects.toString(retention, "?"));
        }
    }

    @Override
    int run(Namespace namespace) {
        List<TopicTotals> topics = findTopics(namespace);
        ConsumerGroups groups = readGroups(namespace);
        measure(namespace, topics);
        List<TopicJson> rows = topics.stream()
                .filter(topic -> !topic.isDeleted())
                .map(topic -> row(topic, groups))
                .toList();
        if (output.json()) {
            output.print(new Table<>(TopicJson.class, rows));
        } else {
            output.print(new Table<>(
                    TopicRow.class, rows.stream().map(TopicJson::toRow).toList()));
        }
        return exitCode();
    }

    private List<TopicTotals> findTopics(Namespace namespace) {
        List<String> names = namespace.list(prefix).join();
        Set<String> streams = new HashSet<>(names);
        List<TopicTotals> topics = new ArrayList<>();
        PipelinedReads.forEach(
                names.stream().filter(Topics::isValidName).toList(),
                // Only the metadata says whether the stream NAME/1 is a partition, but without it there is no other.
                name -> streams.contains(Topics.streamName(name, 1))
                        ? partitionCount(namespace, name)
                        : CompletableFuture.completedFuture(1),
                (name, count) -> {
                    try {
                        topics.add(TopicTotals.of(name, count.join()));
                    } catch (CompletionException e) {
                        if (!isGone(e)) {
                            report("topic " + name, e);
                        }
                    }
                });
        return topics;
    }

    private static TopicJson row(TopicTotals topic, @Nullable ConsumerGroups all) {
        List<GroupRow> groups = all == null ? null : topic.groups(all);
        return new TopicJson(
                topic.name(),
                topic.partitions().size(),
                topic.records(),
                topic.bytes(),
                groups == null ? null : groups.size(),
                groups == null ? null : largestLag(groups),
                topic.retention());
    }

    private static @Nullable Long largestLag(List<GroupRow> groups) {
        List<Long> known =
                groups.stream().map(GroupRow::lag).filter(Objects::nonNull).toList();
        return known.size() < groups.size()
                ? null
                : known.stream().max(Long::compare).orElse(null);
    }
}
