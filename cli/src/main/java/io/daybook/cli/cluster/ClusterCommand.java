package io.daybook.cli.cluster;

import io.daybook.cli.backup.BackupCommand;
import io.daybook.cli.backup.RestoreCommand;
import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.prepare.PrepareCommand;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.CommandGroup;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.namespace.metadata.NamespaceLayout;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code daybook cluster …}: initializes and administers the cluster as a whole. */
@Command(
        name = "cluster",
        description = "Prepares, initializes, audits and administers the cluster as a whole.",
        subcommands = {
            PrepareCommand.class,
            ClusterCommand.Init.class,
            ClusterCommand.Bind.class,
            EnableCommand.class,
            JanitorCommand.class,
            StatusCommand.class,
            FreeSpaceCommand.class,
            RebalanceCommand.class,
            AuditCommand.class,
            OperationsCommand.class,
            PasswordCommand.class,
            RepairCommand.class,
            BackupCommand.class,
            RestoreCommand.class,
            RestoreReportCommand.class,
            ResumeGcCommand.class
        })
public final class ClusterCommand extends CommandGroup {
    /** The result of {@code cluster init}. */
    record Initialized(String root, String instanceId) {}

    /** The result of {@code cluster bind}: the ZooKeeper paths of the namespace and its cluster. */
    record Binding(String namespace, String cluster) {}

    @Command(
            name = "init",
            description = "Initializes the metadata of a new cluster. Does nothing if the cluster already exists.",
            footer = {"", "Example: daybook cluster init --metadata zk+hierarchical://127.0.0.1:2181/ledgers"})
    static final class Init extends ConnectedCommand {
        @Option(
                names = "--acl",
                description =
                        "restrict the metadata with ZooKeeper ACLs to clients that have its credentials; also works on a running cluster. The metadata URI specifies the credentials file: zk://HOST/ledgers?credentials=FILE. With metadata.sasl.*, the SASL identity is used")
        private boolean acl;

        @Option(
                names = "--stream-root",
                paramLabel = "PATH",
                defaultValue = NamespaceOptions.DEFAULT_ROOT,
                description = "with --acl: ZooKeeper path of the stream metadata (default: ${DEFAULT-VALUE})")
        private String streamRoot = NamespaceOptions.DEFAULT_ROOT;

        @Override
        protected void check() {
            CommandFailure.checkUsage(() -> NamespaceLayout.of(streamRoot, NamespaceOptions.DEFAULT_NAME));
            if (!acl && !streamRoot.equals(NamespaceOptions.DEFAULT_ROOT)) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "--stream-root applies only with --acl: a cluster does not store its stream root; pass it to each proxy and stream command");
            }
        }

        @Override
        protected int run(Connection connection) {
            ClusterLayout layout = connection.init();
            if (acl) {
                connection.protect(streamRoot);
            }
            String instanceId = Objects.requireNonNullElse(layout.instanceId(), "none");
            output.print(
                    new Initialized(layout.root(), instanceId),
                    "cluster %s at %s".formatted(instanceId, layout.root()));
            return ExitCode.OK;
        }
    }

    @Command(
            name = "bind",
            description =
                    "Assigns a namespace that an earlier release created to this cluster. This is needed only if several clusters share a ZooKeeper, and the namespace's ledgers do not show which cluster it belongs to.",
            footer = {"", "Example: daybook cluster bind --namespace default"})
    static final class Bind extends ConnectedCommand {
        @Mixin
        private final NamespaceOptions namespace = new NamespaceOptions();

        @Override
        protected void check() {
            namespace.check();
        }

        @Override
        protected int run(Connection connection) {
            NamespaceLayout bound =
                    connection.binding(namespace.root, namespace.name).adopt().join();
            output.printFields(new Binding(bound.root(), connection.layout().root()));
            return ExitCode.OK;
        }
    }
}
