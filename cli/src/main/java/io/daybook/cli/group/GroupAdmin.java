package io.daybook.cli.group;

import io.daybook.base.time.SystemClock;
import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ConfirmOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.Topics;
import io.daybook.proxy.client.ProxyClientConfig;
import io.daybook.proxy.kafka.admin.GroupAdminClient;
import io.daybook.proxy.kafka.admin.GroupAdminClient.OffsetReset;
import io.daybook.proxy.wire.TokenFile;
import io.daybook.stream.StartPosition;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code group} commands that change a group. They need a proxy with a Kafka port, which is its coordinator. */
final class GroupAdmin {
    private GroupAdmin() {}

    /** Base class of the commands that change one group. */
    abstract static class Base extends ConnectedCommand {
        @Parameters(index = "0", paramLabel = "GROUP", description = "the group's id")
        String name = "";

        @Mixin
        private final NamespaceOptions namespace = new NamespaceOptions();

        @Mixin
        final ConfirmOptions confirm = new ConfirmOptions();

        @Override
        protected void check() {
            namespace.check();
            if (name.isEmpty()) {
                throw new CommandFailure(
                        ExitCode.USAGE, "the group's id is empty; 'daybook group list' shows the groups");
            }
        }

        @Override
        protected final int run(Connection connection) {
            ProxyClientConfig proxies = client.read().proxies();
            Path tokenFile = proxies.tokenFile();
            try (Namespace opened = connection.namespace(namespace.root, namespace.name);
                    GroupAdminClient groups = new GroupAdminClient(
                            opened.registry().registrations().join(),
                            proxies.tls(),
                            tokenFile == null ? null : new TokenFile(tokenFile, SystemClock.INSTANCE).get())) {
                run(groups, groups.checkStopped(name));
                return ExitCode.OK;
            }
        }

        /** Changes a group that has no members. */
        abstract void run(GroupAdminClient groups, boolean exists);
    }

    @Command(
            name = "reset",
            description =
                    "Sets the offsets from which a Kafka consumer group continues. Stop its consumers first. The command uses the proxies' Kafka ports, with the settings client.proxy.*.",
            footer = {"", "Example: daybook group reset billing --to -1h --dry-run"})
    static final class Reset extends Base {
        private static final Set<StartPosition.Kind> KINDS = EnumSet.of(
                StartPosition.Kind.HEAD, StartPosition.Kind.TAIL, StartPosition.Kind.OFFSET, StartPosition.Kind.TIME);

        @Option(
                names = "--to",
                required = true,
                paramLabel = "POSITION",
                description =
                        "head, tail, an offset, or a time such as 2026-12-18T02:37:00Z or -10m, which is compared with the records' Kafka timestamps")
        private StartPosition position = StartPosition.head();

        @Option(
                names = "--topic",
                paramLabel = "TOPIC",
                description =
                        "reset the offsets in this topic, also for a new group; may be repeated (default: the topics in which the group has offsets, as far as the caller may describe them)")
        private List<String> topics = new ArrayList<>();

        @Option(names = "--partition", paramLabel = "N", description = "reset only this partition; needs --topic")
        private @Nullable Integer partition;

        @Override
        protected void check() {
            super.check();
            topics.forEach(Topics::checkName);
            if (!KINDS.contains(position.kind())) {
                throw new CommandFailure(ExitCode.USAGE, "--to must be head, tail, an offset or a time");
            }
            if (partition != null && topics.isEmpty()) {
                throw new CommandFailure(ExitCode.USAGE, "--partition needs --topic");
            }
        }

        @Override
        void run(GroupAdminClient groups, boolean exists) {
            if (!exists && topics.isEmpty()) {
                throw GroupAdminClient.notFound(name);
            }
            List<OffsetReset> resets = groups.planReset(name, topics, partition, position);
            if (resets.isEmpty()) {
                throw new CommandFailure(
                        ExitCode.NOT_FOUND,
                        "group '%s' has no offsets in topics that the caller may describe; name its topics with --topic"
                                .formatted(name));
            }
            if (confirm.proceed("%s group '%s' in %d %s"
                    .formatted(
                            exists ? "replace the offsets of" : "create",
                            name,
                            resets.size(),
                            resets.size() == 1 ? "partition" : "partitions"))) {
                groups.reset(name, resets);
                if (!exists) {
                    System.err.printf("created group '%s', which did not exist%n", name);
                }
            }
            output.print(new Table<>(OffsetReset.class, resets));
        }
    }

    @Command(
            name = "delete",
            description =
                    "Deletes a Kafka consumer group and its offsets. Stop its consumers first. The command uses the proxies' Kafka ports, with the settings client.proxy.*.",
            footer = {"", "Example: daybook group delete billing --yes"})
    static final class Delete extends Base {
        record Deletion(String group, boolean deleted) {}

        @Override
        void run(GroupAdminClient groups, boolean exists) {
            if (!exists) {
                throw GroupAdminClient.notFound(name);
            }
            boolean proceed = confirm.proceed("delete group '%s' and its offsets".formatted(name));
            if (proceed) {
                groups.delete(name);
                System.err.printf("deleted group '%s' and its offsets%n", name);
            }
            output.printIfJson(new Deletion(name, proceed));
        }
    }
}
