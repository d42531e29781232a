package io.daybook.cli.dev;

import io.daybook.admin.AdminServer;
import io.daybook.base.config.ConfigTree;
import io.daybook.base.metrics.Metrics;
import io.daybook.cli.config.ConfigFile;
import io.daybook.cli.config.ConfigOptions;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.Ports;
import io.daybook.cli.support.ShutdownSignal;
import io.daybook.zookeeper.ZooKeeperConfig;
import io.daybook.zookeeper.ZooKeeperNode;
import java.nio.file.Path;
import java.security.Security;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code daybook zookeeper}: runs a ZooKeeper server, standalone or as a member of an ensemble. */
@Command(
        name = "zookeeper",
        description = {
            "Runs a ZooKeeper server until it is interrupted. It prints a 'ready' line as soon as it serves clients.",
            "The server is standalone, unless zookeeper.servers lists the members of an ensemble. See docs/operate/zookeeper.md."
        },
        footer = {
            "",
            "Exits with 1 if the server stops because of an error, such as a full disk.",
            "",
            "Example: daybook zookeeper --data zk --port 2181",
            "Example: daybook zookeeper --config zookeeper.yaml --set zookeeper.id=2"
        })
public final class ZooKeeperCommand implements Callable<Integer> {
    private static final int DNS_CACHE_SECONDS = 2;

    @Option(names = "--data", paramLabel = "DIR", description = "data directory; created if missing")
    private @Nullable Path data;

    @Option(
            names = "--port",
            paramLabel = "PORT",
            description = "port to listen on, or 0 for any free port (default: 2181)")
    private @Nullable Integer port;

    @Mixin
    private final ConfigOptions config = new ConfigOptions();

    @Mixin
    private final OutputOptions output = new OutputOptions();

    /** The first line of output. It has the fields of a {@link ReadyMessage}, and the server's role and admin port. */
    record Ready(
            boolean ready,
            String metadata,
            @Nullable String http,
            List<String> bookies,
            long pid,
            String role,
            @Nullable String admin) {}

    @Override
    public Integer call() {
        // A restarted member may have a new address. By default, the JVM would use the old one for 30 s.
        Security.setProperty("networkaddress.cache.ttl", Integer.toString(DNS_CACHE_SECONDS));
        Security.setProperty("networkaddress.cache.negative.ttl", Integer.toString(DNS_CACHE_SECONDS));
        ZooKeeperConfig settings = readSettings();
        try (ShutdownSignal shutdown = new ShutdownSignal();
                ZooKeeperNode server = ZooKeeperNode.start(settings);
                AdminServer admin = openAdminPort(settings, server)) {
            if (admin != null && !output.json()) {
                boolean https = Objects.requireNonNull(settings.admin()).tls();
                System.err.printf("the admin port is at %s://%s%n", https ? "https" : "http", admin.address());
            }
            shutdown.await(CompletableFuture.anyOf(server.serving(), server.ended()));
            if (server.serving().isDone()) {
                printReady(settings, server, admin);
            }
            shutdown.await(server.ended());
        }
        return ExitCode.OK;
    }

    private ZooKeeperConfig readSettings() {
        Map<String, String> flags = new LinkedHashMap<>();
        if (data != null) {
            flags.put("zookeeper.data", data.toAbsolutePath().toString());
        }
        if (port != null) {
            flags.put("zookeeper.port", Integer.toString(Ports.check("--port", port)));
        }
        ConfigTree tree = config.tree(flags);
        // The file and the environment may also hold the settings of other processes.
        ConfigFile.settings(tree).stream()
                .filter(setting ->
                        config.sets(setting.path()) && !setting.path().startsWith("zookeeper."))
                .forEach(setting -> tree.problem(setting.path(), "has no effect on a ZooKeeper server"));
        tree.check();
        ZooKeeperConfig settings = ZooKeeperConfig.from(tree.section("zookeeper"));
        if (settings.data() == null) {
            throw new CommandFailure(
                    ExitCode.USAGE, "the data directory is missing; pass --data DIR, or set zookeeper.data");
        }
        return settings;
    }

    private static @Nullable AdminServer openAdminPort(ZooKeeperConfig settings, ZooKeeperNode server) {
        ZooKeeperConfig.AdminPort port = settings.admin();
        if (port == null) {
            return null;
        }
        Metrics metrics = new Metrics();
        server.register(metrics);
        AdminServer.Builder builder = AdminServer.builder()
                .bind(port.bind())
                .withoutConsole()
                .name(settings.advertisedHost())
                .check("zookeeper", server::problem)
                .metrics(metrics);
        port.names().forEach(builder::name);
        if (port.tls()) {
            builder.tls(Objects.requireNonNull(settings.tls()));
        }
        AdminServer admin = builder.open();
        admin.refuseChanges("the admin port of a ZooKeeper server is read-only; use that of a bookie or proxy");
        return admin;
    }

    private void printReady(ZooKeeperConfig settings, ZooKeeperNode server, @Nullable AdminServer admin) {
        Ready ready = new Ready(
                true,
                server.uri().toString(),
                null,
                List.of(),
                ProcessHandle.current().pid(),
                server.role(),
                admin == null ? null : admin.address().toString());
        output.print(
                ready,
                "ready metadata=" + ready.metadata()
                        + (settings.isEnsemble() ? " id=" + settings.id() + " role=" + ready.role() : ""));
    }
}
