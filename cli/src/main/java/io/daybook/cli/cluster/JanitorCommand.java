package io.daybook.cli.cluster;

import io.daybook.admin.AdminServer;
import io.daybook.base.config.ConfigSetting;
import io.daybook.base.config.ConfigTree;
import io.daybook.base.config.DataSize;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.tls.TlsConfig;
import io.daybook.base.tls.TlsMode;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.cli.config.ClientOptions;
import io.daybook.cli.config.ConfigFile;
import io.daybook.cli.config.ConfigOptions;
import io.daybook.cli.config.JanitorSettings;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.EnsembleWait;
import io.daybook.cli.connection.MetadataOption;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.ShutdownSignal;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.metadata.SessionGauge;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.retention.Janitor;
import io.daybook.namespace.summary.NamespaceMetrics;
import io.daybook.proxy.kafka.group.StoredGroups;
import io.daybook.stream.archive.ArchiveConfig;
import io.daybook.stream.reader.ReaderConfig;
import io.daybook.stream.writer.WriterConfig;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code daybook cluster janitor}: runs a janitor without a proxy, with an admin port for its metrics. */
@Command(
        name = "janitor",
        description =
                "Runs a janitor for a namespace until it is interrupted. The janitor applies retention, deletes the ledgers of truncated and deleted streams, and exports the lag of cursors and Kafka consumer groups as metrics. If several janitors run, one is elected to do the work.",
        footer = {
            "",
            "Example: daybook cluster janitor --metadata zk+hierarchical://127.0.0.1:2181/ledgers --set janitor.admin.port=8083"
        })
final class JanitorCommand implements Callable<Integer> {
    private static final List<String> SECTIONS = List.of("janitor.", "client.", "metadata.");

    /** The lag in time needs only the first unread record, so reading ahead would waste bandwidth. */
    private static final ReaderConfig ONE_RECORD = ReaderConfig.DEFAULT.withReadAheadSize(DataSize.kibibytes(64));

    @Mixin
    private final MetadataOption metadata = new MetadataOption();

    @Mixin
    private final ConfigOptions config = new ConfigOptions();

    @Mixin
    private final NamespaceOptions namespace = new NamespaceOptions();

    @Mixin
    private final OutputOptions output = new OutputOptions();

    record Ready(boolean ready, String admin, long pid) {}

    @Override
    public Integer call() {
        namespace.check();
        ConfigTree tree = config.tree(Map.of());
        // The file may also hold the settings of other servers.
        ConfigFile.settings(tree).stream()
                .map(ConfigSetting::path)
                .filter(key -> config.sets(key) && SECTIONS.stream().noneMatch(key::startsWith))
                .forEach(key -> tree.problem(key, "has no effect on a janitor"));
        // The systemd service reads the bookie's file. A janitor that cannot reach the bookies could still win the
        // election, and would then keep a working one idle.
        if (BookieConfig.from(tree).security().tls().mode() == TlsMode.REQUIRED
                && !ClientConfig.fromRoot(tree).tls().on()) {
            tree.problem(
                    "client.tls.mode",
                    "is off, but the bookies require TLS; set it to required, and give the janitor a client certificate in client.tls");
        }
        tree.check();
        JanitorSettings settings = JanitorSettings.from(tree.section("janitor"));
        String cluster = metadata.choose(ClientOptions.cluster(tree.settings()));
        ClientConfig client = ClientConfig.fromRoot(tree);
        EnsembleWait.await(cluster, client);
        try (Connection connection = Connection.open(
                cluster,
                client,
                WriterConfig.from(tree.section("client").section("stream")),
                ArchiveConfig.from(tree.section("client").section("archive")))) {
            run(connection, settings);
        }
        return ExitCode.OK;
    }

    private void run(Connection connection, JanitorSettings settings) {
        Metrics metrics = connection.ledgers().metrics();
        SessionGauge.register(connection.store(), metrics, connection.loop());
        try (ShutdownSignal shutdown = new ShutdownSignal();
                Namespace streams = connection.namespace(namespace.root, namespace.name, ONE_RECORD);
                Janitor janitor = connection.janitor(namespace.root, namespace.name);
                NamespaceMetrics scan = new NamespaceMetrics(
                        streams,
                        new StoredGroups(streams, connection.loop()),
                        namespace.name,
                        settings.scan(),
                        janitor::isActive,
                        connection.loop());
                AdminServer admin = openAdmin(settings, metrics, scan)) {
            janitor.start(settings.rewrite());
            janitor.archiveNamespace(new StoredGroups(streams, connection.loop()), streams);
            scan.start();
            System.err.printf(
                    "running a janitor for the streams of %s; its metrics are at %s://%s/metrics%n",
                    connection
                            .binding(namespace.root, namespace.name)
                            .resolve()
                            .join()
                            .root(),
                    settings.tls() == null ? "http" : "https",
                    admin.address());
            output.printIfJson(new Ready(
                    true, admin.address().toString(), ProcessHandle.current().pid()));
            shutdown.await();
        }
    }

    private static AdminServer openAdmin(JanitorSettings settings, Metrics metrics, NamespaceMetrics scan) {
        AdminServer.Builder builder = AdminServer.builder()
                .withoutConsole()
                .bind(settings.bind())
                .metrics(metrics)
                .metricsSnapshot(scan::addTo);
        settings.names().forEach(builder::name);
        TlsConfig tls = settings.tls();
        if (tls != null) {
            builder.tls(tls);
        }
        AdminServer admin = builder.open();
        admin.refuseChanges("the admin port of a janitor is read-only; use that of a bookie or proxy");
        return admin;
    }
}
