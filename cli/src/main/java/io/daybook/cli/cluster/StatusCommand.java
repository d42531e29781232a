package io.daybook.cli.cluster;

import io.daybook.admin.AdminClient;
import io.daybook.admin.cluster.ClusterNode;
import io.daybook.admin.cluster.ClusterStatus;
import io.daybook.admin.cluster.Finding;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.time.SystemClock;
import io.daybook.cli.config.ClientOptions;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.MetadataOption;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.proxy.server.NamespaceSurvey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code daybook cluster status}: the health, the nodes and the next steps on one screen. */
@Command(
        name = "status",
        description = {
            "Shows the health of the cluster, its nodes with their versions, and what to do about each problem.",
            "Exits with 0 if the health is OK, with 7 if it is WARNING or CRITICAL, and with 5 if the metadata store is unavailable."
        },
        footer = {"", "Example: daybook cluster status"})
final class StatusCommand implements Callable<Integer> {
    private static final Duration LAYOUT_TIMEOUT = Duration.ofSeconds(5);

    @Mixin
    private final MetadataOption metadata = new MetadataOption();

    @Mixin
    private final ClientOptions client = new ClientOptions();

    @Mixin
    private final OutputOptions output = new OutputOptions();

    @Option(
            names = "--stream-root",
            paramLabel = "PATH",
            defaultValue = NamespaceOptions.DEFAULT_ROOT,
            description =
                    "ZooKeeper path of the stream metadata, where proxies and janitors register (default: ${DEFAULT-VALUE})")
    private String streamRoot = NamespaceOptions.DEFAULT_ROOT;

    record NodeRow(String kind, String node, String state, String version, String details) {}

    @Override
    public Integer call() {
        CommandFailure.checkUsage(() -> NamespaceLayout.of(streamRoot, NamespaceOptions.DEFAULT_NAME));
        ClientOptions.Settings settings = client.read();
        ClusterStatus status = check(metadata.choose(settings.cluster()), settings.client());
        output.print(status, output.json() ? "" : text(status));
        return !status.current()
                ? ExitCode.UNAVAILABLE
                : status.health().equals("OK") ? ExitCode.OK : ExitCode.PROBLEMS;
    }

    private ClusterStatus check(String uri, ClientConfig config) {
        Connection connection;
        try {
            connection = Connection.open(uri, config);
        } catch (CommandFailure failure) {
            if (failure.exitCode() != ExitCode.UNAVAILABLE) {
                throw failure;
            }
            client.reportVariable();
            System.err.println("daybook: " + failure.getMessage());
            try (ThreadLoop loop = ThreadLoop.start("db-status", SystemClock.INSTANCE)) {
                return ClusterStatus.withoutMetadata(
                                MetadataUri.parse(uri).withSecurity(config.metadataSecurity()), loop)
                        .join();
            }
        }
        try (connection;
                AdminClient admin = AdminClient.open(config.tls())) {
            return check(connection, admin).join();
        }
    }

    private Promise<ClusterStatus> check(Connection connection, AdminClient admin) {
        Loop loop = connection.loop();
        MetadataUri uri = connection.uri();
        return Async.withTimeout(
                        loop, LAYOUT_TIMEOUT, "opening the cluster", ClusterLayout.open(connection.store(), uri, loop))
                .thenCompose(layout -> ClusterStatus.check(
                        connection.store(), layout, uri, admin, new NamespaceSurvey(streamRoot), loop))
                .recoverWith(TimeoutException.class, timeout -> ClusterStatus.withoutMetadata(uri, loop));
    }

    private static String text(ClusterStatus status) {
        List<String> lines = new ArrayList<>(List.of("health   " + status.health()));
        if (status.cluster() != null) {
            lines.add("cluster  " + status.cluster());
        }
        if (!status.versions().isEmpty()) {
            lines.add("version  " + String.join(", ", status.versions())
                    + (status.versions().size() > 1 ? " (mixed)" : ""));
        }
        lines.add("");
        lines.addAll(new Table<>(
                        NodeRow.class,
                        status.nodes().stream().map(StatusCommand::row).toList())
                .textLines());
        // Findings with the same remedy share it, so that a problem of many bookies still fits on the screen.
        Map<List<String>, List<Finding>> byRemedy = status.findings().stream()
                .collect(Collectors.groupingBy(
                        finding -> List.of(finding.advice(), finding.command()),
                        LinkedHashMap::new,
                        Collectors.toList()));
        for (List<Finding> group : byRemedy.values()) {
            lines.add("");
            group.forEach(finding -> lines.add("%s: %s".formatted(finding.severity(), finding.sentence())));
            Finding first = group.get(0);
            if (!first.advice().isEmpty()) {
                lines.add("  " + first.advice());
            }
            if (!first.command().isEmpty()) {
                lines.add("    " + first.command());
            }
        }
        return String.join("\n", lines.stream().map(String::stripTrailing).toList());
    }

    private static NodeRow row(ClusterNode node) {
        List<@Nullable String> details = new ArrayList<>();
        details.add(node.id().equals(node.address()) ? null : node.address());
        details.addAll(node.roles());
        details.add(node.namespace() == null ? null : "namespace " + node.namespace());
        details.add(node.labels());
        details.add(node.problem());
        details.removeIf(Objects::isNull);
        return new NodeRow(
                node.kind().name().toLowerCase(Locale.ROOT),
                node.id(),
                node.state(),
                Objects.requireNonNullElse(node.version(), node.state().equals("DOWN") ? "" : "unknown"),
                String.join(", ", details));
    }
}
