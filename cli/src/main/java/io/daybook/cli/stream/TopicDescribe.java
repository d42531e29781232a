package io.daybook.cli.stream;

import io.daybook.cli.output.Table;
import io.daybook.cli.stream.TopicTotals.GroupRow;
import io.daybook.cli.stream.TopicTotals.PartitionRow;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.summary.ConsumerGroups;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code daybook topic describe}: prints the totals, the partitions and the consumer groups of a topic. */
@Command(
        name = "describe",
        aliases = "info",
        description = "Shows the totals of a topic, its partitions, and its consumer groups with their total lag.",
        footer = {"", "Example: daybook topic describe orders -o json"})
final class TopicDescribe extends TopicCommand.Base {
    @Parameters(index = "0", paramLabel = "TOPIC", description = "the topic's name")
    private String name = "";

    /** The result, in which null stands for an unknown value. */
    record Description(
            String name,
            @Nullable Long records,
            @Nullable Long bytes,
            @Nullable String retention,
            @Nullable String compaction,
            @Nullable String archive,
            @Nullable String warning,
            List<PartitionRow> partitions,
            @Nullable List<GroupRow> groups) {}

    @Override
    int run(Namespace namespace) {
        TopicTotals topic = TopicTotals.of(name, partitionCount(namespace, name).join());
        ConsumerGroups all = readGroups(namespace);
        measure(namespace, List.of(topic));
        if (topic.isDeleted()) {
            throw new CommandFailure(
                    ExitCode.NOT_FOUND,
                    "topic '%s' has just been deleted; 'daybook topic list' shows the topics".formatted(name));
        }
        List<PartitionRow> partitions =
                topic.partitions().stream().map(TopicTotals.Partition::row).toList();
        List<GroupRow> groups = all == null ? null : topic.groups(all);
        output.printFields(new Description(
                name,
                topic.records(),
                topic.bytes(),
                topic.retention(),
                topic.setting(config -> CompactionOptions.text(config.compaction())),
                topic.setting(config -> ArchiveOptions.text(config.archive())),
                topic.warning(),
                partitions,
                groups));
        if (!output.json()) {
            System.out.println();
            output.print(new Table<>(PartitionRow.class, partitions));
            if (groups != null && !groups.isEmpty()) {
                System.out.println();
                output.print(new Table<>(
                        GroupRow.class,
                        groups.stream().map(TopicDescribe::printable).toList()));
            }
        }
        return exitCode();
    }

    /** Clients choose the name of a group, and a terminal would interpret its control characters. */
    private static GroupRow printable(GroupRow row) {
        return new GroupRow(
                row.group().replaceAll("\\p{Cc}", "?"), row.members(), row.partitions(), row.lag(), row.uncommitted());
    }
}
