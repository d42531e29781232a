package io.daybook.cli.group;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandGroup;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.TopicInfo;
import io.daybook.namespace.summary.ConsumerGroups;
import io.daybook.namespace.summary.GroupOffset;
import io.daybook.namespace.summary.GroupTopic;
import io.daybook.proxy.kafka.admin.GroupAdminClient;
import io.daybook.proxy.kafka.group.StoredGroups;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code daybook group …}: shows and changes Kafka consumer groups. Showing them needs no proxy. */
@Command(
        name = "group",
        description = "Shows Kafka consumer groups and their lag, resets their offsets, and deletes them.",
        subcommands = {
            GroupCommand.ListAll.class,
            GroupCommand.Describe.class,
            GroupAdmin.Reset.class,
            GroupAdmin.Delete.class
        })
public final class GroupCommand extends CommandGroup {

    /** Base class of the commands that read the groups of a namespace. */
    abstract static class Base extends ConnectedCommand {
        @Mixin
        private final NamespaceOptions namespace = new NamespaceOptions();

        @Override
        protected final void check() {
            namespace.check();
        }

        @Override
        protected final int run(Connection connection) {
            Loop loop = connection.loop();
            try (Namespace opened = connection.namespace(namespace.root, namespace.name)) {
                return run(opened, new StoredGroups(opened, loop).read().join(), loop);
            }
        }

        abstract int run(Namespace namespace, ConsumerGroups groups, Loop loop);

        /** Returns the offsets of groups in all partitions of their topics, whether they are committed or not. */
        static List<GroupOffset> offsets(Namespace namespace, List<GroupTopic> topics) {
            Map<String, List<StreamId>> named = new HashMap<>();
            List<GroupOffset> offsets = new ArrayList<>();
            for (GroupTopic topic : topics) {
                List<StreamId> ids = topic.streamIds().isEmpty()
                        ? named.computeIfAbsent(topic.topic(), name -> streamIds(namespace, name))
                        : topic.streamIds();
                for (int partition = 0; partition < ids.size(); partition++) {
                    offsets.add(Objects.requireNonNull(topic.offsetIn(partition, ids.get(partition))));
                }
            }
            return offsets;
        }

        /** Returns no ids for a topic that has been deleted since it was assigned. */
        private static List<StreamId> streamIds(Namespace namespace, String topic) {
            try {
                return namespace.topics().find(topic).join().partitions().stream()
                        .map(TopicInfo.Partition::id)
                        .toList();
            } catch (CompletionException e) {
                if (Futures.cause(e) instanceof StreamException.NotFound) {
                    return List.of();
                }
                throw e;
            }
        }
    }

    @Command(
            name = "list",
            description =
                    "Lists the Kafka consumer groups, with their members and their total lag in records. The lag includes all records of the partitions in which a group has not committed; the column uncommitted counts these partitions.",
            footer = {"", "Example: daybook group list"})
    static final class ListAll extends Base {
        /** {@code topics} and {@code partitions} count those with a committed offset. */
        record GroupRow(
                String group,
                String protocol,
                int members,
                long topics,
                int partitions,
                @Nullable Long lag,
                int uncommitted) {}

        @Override
        int run(Namespace namespace, ConsumerGroups groups, Loop loop) {
            List<GroupOffset> all = offsets(namespace, groups.topics());
            PartitionEnds ends = PartitionEnds.read(namespace, all, loop);
            Map<ConsumerGroups.Group, List<GroupOffset>> byGroup =
                    all.stream().collect(Collectors.groupingBy(GroupOffset::group));
            Table<GroupRow> table = new Table<>(GroupRow.class);
            for (ConsumerGroups.Group group : groups.groups()) {
                List<GroupOffset> offsets = byGroup.getOrDefault(group, List.of());
                List<GroupOffset> committed =
                        offsets.stream().filter(GroupOffset::isCommitted).toList();
                table.add(new GroupRow(
                        // Clients choose the name, and a terminal would interpret its control characters.
                        output.json() ? group.name() : group.name().replaceAll("\\p{Cc}", "?"),
                        group.protocol(),
                        group.members(),
                        committed.stream().map(GroupOffset::topic).distinct().count(),
                        committed.size(),
                        ends.lag(offsets),
                        offsets.size() - committed.size()));
            }
            output.print(table);
            return ends.exitCode();
        }
    }

    @Command(
            name = "describe",
            aliases = "info",
            description =
                    "Shows the committed offset, the end and the lag of each partition of the topics that a Kafka consumer group consumes. Without a committed offset, all records of a partition count as lag.",
            footer = {"", "Example: daybook group describe billing -o json"})
    static final class Describe extends Base {
        @Parameters(index = "0", paramLabel = "GROUP", description = "the group's id")
        private String name = "";

        /** A row in JSON output. {@code offset} and {@code committed} are absent if the group has not committed. */
        record PartitionJson(
                String topic,
                int partition,
                @Nullable Long offset,
                @Nullable Long end,
                @Nullable Long lag,
                @Nullable String committed) {

            PartitionRow toRow() {
                return new PartitionRow(
                        topic, partition, Objects.toString(offset, "-"), end, lag, Objects.toString(committed, "-"));
            }
        }

        record PartitionRow(
                String topic,
                int partition,
                String offset,
                @Nullable Long end,
                @Nullable Long lag,
                String committed) {}

        @Override
        int run(Namespace namespace, ConsumerGroups groups, Loop loop) {
            if (groups.groups().stream().noneMatch(group -> group.name().equals(name))) {
                throw GroupAdminClient.notFound(name);
            }
            List<GroupOffset> offsets = offsets(
                    namespace,
                    groups.topics().stream()
                            .filter(topic -> topic.group().name().equals(name))
                            .toList());
            PartitionEnds ends = PartitionEnds.read(namespace, offsets, loop);
            List<PartitionJson> rows =
                    offsets.stream().map(offset -> row(offset, ends)).toList();
            if (output.json()) {
                output.print(new Table<>(PartitionJson.class, rows));
            } else {
                output.print(new Table<>(
                        PartitionRow.class,
                        rows.stream().map(PartitionJson::toRow).toList()));
            }
            return ends.exitCode();
        }

        private static PartitionJson row(GroupOffset offset, PartitionEnds ends) {
            return new PartitionJson(
                    offset.topic(),
                    offset.partition(),
                    offset.isCommitted() ? offset.offset() : null,
                    ends.end(offset),
                    ends.lag(List.of(offset)),
                    offset.isCommitted()
                            ? Instant.ofEpochMilli(offset.committedMillis()).toString()
                            : null);
        }
    }
}
