package io.daybook.cli.dev;

import io.daybook.admin.bookie.BookieAdmin;
import io.daybook.base.config.ConfigTree;
import io.daybook.base.error.FileReason;
import io.daybook.base.file.FileTrees;
import io.daybook.base.net.PortReservations;
import io.daybook.base.seam.HostPort;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.bookie.embedded.LastAddress;
import io.daybook.bookie.server.AdminConfig;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.cli.backup.BackupCalls;
import io.daybook.cli.config.ClientOptions;
import io.daybook.cli.config.ConfigOptions;
import io.daybook.cli.config.JanitorSettings;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.DevDiscovery;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.Ports;
import io.daybook.cli.support.ShutdownSignal;
import io.daybook.cli.tls.DevCertificates;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.metadata.RestoreState;
import io.daybook.ledger.metadata.Rollback;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.proxy.server.AdminSettings;
import io.daybook.proxy.server.NamespaceSurvey;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.stream.writer.WriterConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code daybook dev}: a local cluster in one process. */
@Command(
        name = "dev",
        description =
                "Runs a local development cluster until it is interrupted. ZooKeeper, the bookies and a proxy share one process, and other commands find the cluster automatically.",
        footer = {"", "Example: daybook dev --data data --bookies 4"})
public final class DevCommand implements Callable<Integer> {
    // The standard ports, which the examples in the documentation use.
    private static final int ZOOKEEPER_PORT = 2181;
    private static final int PROXY_PORT = 3180;
    private static final int KAFKA_PORT = 9092;

    @Option(
            names = "--data",
            paramLabel = "DIR",
            description = "data directory (default: a temporary directory that is deleted on exit)")
    private @Nullable Path data;

    @Option(
            names = "--bookies",
            paramLabel = "N",
            defaultValue = "3",
            description = "number of bookies, 1 to 16 (default: ${DEFAULT-VALUE})")
    private int bookies;

    @Option(
            names = "--zookeeper-port",
            paramLabel = "PORT",
            description = "port of ZooKeeper, or 0 for any free port (default: " + ZOOKEEPER_PORT
                    + " if it is free, otherwise any free port)")
    private @Nullable Integer zooKeeperPort;

    @Option(
            names = "--bookie-port",
            paramLabel = "PORT",
            defaultValue = "0",
            description =
                    "port of the first bookie, with the other bookies on the following ports (default: any free ports)")
    private int bookiePort;

    @Option(
            names = "--http-port",
            paramLabel = "PORT",
            description = "port of the proxy, or 0 for any free port (default: " + PROXY_PORT
                    + " if it is free, otherwise any free port)")
    private @Nullable Integer httpPort;

    @Option(
            names = "--kafka-port",
            paramLabel = "PORT",
            description = "port for Kafka clients, or 0 for any free port (default: " + KAFKA_PORT
                    + " if it is free, otherwise any free port)")
    private @Nullable Integer kafkaPort;

    @Option(
            names = "--tls",
            description = "use TLS for connections to bookies and ZooKeeper, with automatically generated certificates")
    private boolean tls;

    @Option(
            names = "--no-archive",
            description =
                    "do not create an archive in the data directory, so that 'archive init' can choose another store")
    private boolean noArchive;

    @Option(
            names = "--set",
            paramLabel = "KEY=VALUE",
            description =
                    "override a setting of the bookies (memory=256MiB), the proxy (proxy.cors.origins=http://localhost:5173) or the proxy's client (client.stream.read-grace=1s); may be repeated")
    private Map<String, String> settings = new LinkedHashMap<>();

    @Mixin
    private final OutputOptions output = new OutputOptions();

    @Override
    public Integer call() throws Exception {
        if (bookies < 1 || bookies > 16) {
            throw new CommandFailure(
                    ExitCode.USAGE, "--bookies is %d; one process runs 1 to 16 bookies".formatted(bookies));
        }
        Ports.check("--zookeeper-port", Objects.requireNonNullElse(zooKeeperPort, 0));
        checkProxyPort("--http-port", httpPort, "proxy.port");
        checkProxyPort("--kafka-port", kafkaPort, "proxy.kafka.port");
        Ports.check("--bookie-port", bookiePort == 0 ? 0 : bookiePort + bookies - 1);
        ClientOptions.Settings clientSettings = ClientOptions.of(selectSettings(true));
        boolean temporary = data == null;
        Path directory = data == null ? Files.createTempDirectory("daybook-dev-") : data.toAbsolutePath();
        try (ShutdownSignal shutdown = new ShutdownSignal()) {
            try (PortReservations ports = new PortReservations()) {
                run(shutdown, directory, clientSettings, ports);
            } finally {
                if (temporary) {
                    FileTrees.delete(directory);
                }
            }
        }
        return ExitCode.OK;
    }

    private void checkProxyPort(String option, @Nullable Integer port, String setting) {
        if (Ports.check(option, Objects.requireNonNullElse(port, 0)) != 0 && settings.containsKey(setting)) {
            throw new CommandFailure(
                    ExitCode.USAGE, "%s and --set %s are the same setting; keep one".formatted(option, setting));
        }
    }

    /** Chooses a port of the proxy. If {@code --set} has the port's setting, the standard port does not apply. */
    private PortChoice chooseProxyPort(@Nullable Integer requested, String setting, int standardPort) {
        return PortChoice.of(settings.containsKey(setting) ? Integer.valueOf(0) : requested, standardPort);
    }

    private void run(
            ShutdownSignal shutdown, Path directory, ClientOptions.Settings clientSettings, PortReservations ports)
            throws Exception {
        DevCertificates certificates = tls ? DevCertificates.openOrCreate(directory.resolve("certificates")) : null;
        PortChoice zooKeeperChoice = PortChoice.of(zooKeeperPort, ZOOKEEPER_PORT);
        PortChoice proxyChoice = chooseProxyPort(httpPort, "proxy.port", PROXY_PORT);
        PortChoice kafkaChoice = chooseProxyPort(kafkaPort, "proxy.kafka.port", KAFKA_PORT);
        EmbeddedBookies.Options options = EmbeddedBookies.Options.of(bookies)
                .in(directory)
                .ports(zooKeeperChoice.port(), bookiePort)
                .tuned(chosen -> bookieConfig(chosen, certificates));
        ClientConfig client = certificates == null
                ? clientSettings.client()
                : clientSettings.client().toBuilder()
                        .tls(DevCertificates.clientSettings(certificates.directory()))
                        .metadataTls(DevCertificates.clientSettings(certificates.directory()))
                        .build();
        LastAddress lastAddress = new LastAddress(directory.resolve("proxy-endpoint"));
        LastAddress lastKafkaAddress = new LastAddress(directory.resolve("kafka-endpoint"));
        ProxyConfig proxyConfig = proxyConfig(
                directory,
                proxyChoice.port() != 0 ? proxyChoice.port() : ports.reserveIfFree(lastAddress.port()),
                kafkaChoice.port() != 0 ? kafkaChoice.port() : ports.reserveIfFree(lastKafkaAddress.port()));
        try (AdminServers admins = new AdminServers();
                EmbeddedBookies cluster = EmbeddedBookies.start(
                        options.tuned(admins::listen), certificates == null ? null : certificates.zooKeeperFiles());
                ProxyProcess proxy =
                        startProxy(cluster.uri().toString(), client, clientSettings, proxyConfig, directory)) {
            admins.serve(cluster);
            lastAddress.save(proxy.address());
            Optional<HostPort> kafka = proxy.kafkaAddress();
            kafka.ifPresent(lastKafkaAddress::save);
            List<String> addresses =
                    cluster.addresses().stream().map(HostPort::toString).toList();
            String uri = cluster.uri().toString();
            String http = proxy.address().toString();
            String proxyAdmin = proxy.adminAddress().toString();
            boolean published = publish(directory, uri, http, proxyAdmin, addresses, admins.addresses(), certificates);
            new ReadyMessage(uri, http, kafka.map(HostPort::toString).orElse(null), addresses).print(output);
            zooKeeperChoice
                    .notice("ZooKeeper", cluster.uri().servers().get(0).port())
                    .ifPresent(System.err::println);
            proxyChoice.notice("the proxy", proxy.address().port()).ifPresent(System.err::println);
            kafka.flatMap(address -> kafkaChoice.notice("the proxy's server for Kafka clients", address.port()))
                    .ifPresent(System.err::println);
            System.err.println(consoleNotice(proxyConfig.admin(), proxyAdmin));
            try {
                shutdown.await(cluster.ended());
            } finally {
                if (published) {
                    DevDiscovery.remove(directory);
                }
            }
        }
    }

    /**
     * A directory that was copied while it was in use can have metadata that is older than its bookies. No proxy starts
     * on such metadata.
     */
    private ProxyProcess startProxy(
            String uri, ClientConfig client, ClientOptions.Settings clientSettings, ProxyConfig proxy, Path directory)
            throws IOException {
        WriterConfig streams = clientSettings.streams();
        try (Connection connection = Connection.open(uri, client, streams, clientSettings.archive())) {
            DevArchive archive = new DevArchive(connection, directory);
            archive.relocate();
            if (BackupCalls.rollback(connection) != Rollback.NONE) {
                BackupCalls.repair(connection, streams, false);
                System.err.println(
                        "the metadata was older than the bookies; 'daybook cluster restore-report' shows the next step");
            }
            RestoreState restore = RestoreState.read(connection.store(), connection.layout(), connection.loop())
                    .join();
            if (restore != null && !restore.reconciled()) {
                System.err.println("some streams reject writers until you run " + BackupCalls.restoreCommand(restore));
            }
            if (noArchive) {
                archive.checkAbsent();
            } else {
                archive.createIfPermitted();
            }
        }
        // These settings were validated with those of the bookies.
        JanitorSettings janitor = JanitorSettings.from(
                new ConfigOptions().tree(selectSettings(false)).section("janitor"));
        return Connection.startProxy(
                uri,
                client,
                NamespaceConfig.DEFAULT.withWriter(streams).withArchive(clientSettings.archive()),
                proxy,
                janitor.scan(),
                janitor.rewrite());
    }

    /** Names the file of the admin token too, because the user does not know a temporary data directory. */
    private static String consoleNotice(AdminSettings admin, String address) {
        Path folder = admin.folder();
        return "the console is at %s://%s/".formatted(admin.tls() ? "https" : "http", address)
                + (folder == null ? "" : " (admin token: %s)".formatted(folder.resolve("admin-token")));
    }

    /**
     * Returns the proxy's configuration. The {@code proxy.*} settings of the command line override this command's
     * defaults.
     */
    private ProxyConfig proxyConfig(Path directory, int port, int portForKafka) {
        Map<String, String> flags = new LinkedHashMap<>();
        flags.put("proxy.port", Integer.toString(port));
        flags.put("proxy.kafka.port", Integer.toString(portForKafka));

        flags.put("proxy.admin.folder", directory.toString());
        settings.forEach((key, value) -> {
            if (key.startsWith("proxy.")) {
                flags.put(key, value);
            }
        });
        ConfigTree tree = ConfigTree.of("--set", flags);
        ProxyConfig config = ProxyConfig.from(tree.section("proxy"));
        tree.check();
        return config;
    }

    /** The admin HTTP servers of the bookies, in the order of the bookies. */
    private static final class AdminServers implements AutoCloseable {
        private final List<BookieAdmin> all = new ArrayList<>();

        /**
         * Starts the admin server of the next bookie and returns the bookie's configuration with that address. The
         * servers use consecutive ports, starting at the configured port. If the configured port is 0, they use any
         * free ports.
         */
        BookieConfig listen(BookieConfig bookie) {
            if (!bookie.admin().on()) {
                return bookie;
            }
            int firstPort = bookie.admin().bind().port();
            AdminConfig adminConfig = bookie.admin().listening(firstPort == 0 ? 0 : firstPort + all.size());
            BookieAdmin admin = BookieAdmin.listen(bookie.withAdmin(adminConfig));
            all.add(admin);
            return admin.published();
        }

        void serve(EmbeddedBookies cluster) {
            for (int k = 0; k < all.size(); k++) {
                all.get(k).serve(cluster.bookie(k), new NamespaceSurvey(NamespaceOptions.DEFAULT_ROOT));
            }
        }

        List<String> addresses() {
            return all.stream().map(admin -> admin.address().toString()).toList();
        }

        @Override
        public void close() {
            all.forEach(BookieAdmin::close);
        }
    }

    /**
     * Publishes the cluster's endpoints for other commands, and returns whether that succeeded. A failure is only a
     * warning, because the cluster can still be selected with {@code --metadata}.
     */
    private static boolean publish(
            Path directory,
            String uri,
            String http,
            String proxyAdmin,
            List<String> addresses,
            List<String> admins,
            @Nullable DevCertificates certificates) {
        try {
            DevDiscovery.write(
                    directory,
                    uri,
                    http,
                    proxyAdmin,
                    addresses,
                    admins,
                    certificates == null ? null : certificates.directory());
            return true;
        } catch (IOException e) {
            System.err.println(
                    "cannot register this cluster for other commands in %s (%s); pass them --metadata %s, or set XDG_RUNTIME_DIR to a writable directory"
                            .formatted(DevDiscovery.file(), FileReason.of(e), uri));
            return false;
        }
    }

    /**
     * Returns a bookie's configuration. The settings of the command line override those that the embedded cluster
     * chose.
     */
    private BookieConfig bookieConfig(BookieConfig chosen, @Nullable DevCertificates certificates) {
        Map<String, String> flags = new LinkedHashMap<>();
        flags.put("bookie.port", Integer.toString(chosen.bind().port()));
        flags.put("bookie.journal.directory", chosen.journal().directory().toString());
        flags.put(
                "bookie.storage.directories",
                chosen.storage().directories().get(0).toString());
        flags.put("metadata.uri", chosen.metadata().toString());
        flags.put("memory", chosen.memory().toString());
        // The proxy's settings are validated here too, and some of them need its Kafka port.
        flags.put("proxy.kafka.port", "0");
        if (certificates != null) {
            flags.putAll(certificates.nextBookieSettings(chosen.layout()));
        }
        flags.putAll(selectSettings(false));
        return new ConfigOptions().bookie(flags);
    }

    private Map<String, String> selectSettings(boolean forClient) {
        Map<String, String> selected = new LinkedHashMap<>(settings);
        selected.keySet().removeIf(key -> ConfigOptions.isClientSetting(key) != forClient);
        return selected;
    }
}
