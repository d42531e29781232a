package io.daybook.cli.proxy;

import io.daybook.base.config.ConfigTree;
import io.daybook.base.config.DataSize;
import io.daybook.base.seam.HostPort;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.cli.config.ClientOptions;
import io.daybook.cli.config.ConfigOptions;
import io.daybook.cli.config.JanitorSettings;
import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.EnsembleWait;
import io.daybook.cli.connection.MetadataOption;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.output.JsonOutput;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.CommandGroup;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.Ports;
import io.daybook.cli.support.ShutdownSignal;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.proxy.client.ProxyClientConfig;
import io.daybook.proxy.peer.ProxyCalls;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.proxy.wire.ProxyLinks;
import io.daybook.proxy.wire.ProxyState;
import io.daybook.stream.archive.ArchiveConfig;
import io.daybook.stream.writer.WriterConfig;
import io.daybook.zookeeper.ZooKeeperConfig;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code daybook proxy …}: runs and administers proxies. */
@Command(
        name = "proxy",
        description = "Runs and administers proxies, which serve streams over HTTP and gRPC.",
        subcommands = {
            ProxyCommand.Start.class,
            ProxyCommand.ListAll.class,
            ProxyCommand.Streams.class,
            ProxyCommand.Drain.class,
            ProxyCommand.Move.class
        })
public final class ProxyCommand extends CommandGroup {

    @Command(
            name = "start",
            description =
                    "Runs a proxy until it is interrupted. It prints a 'ready' line as soon as it accepts requests.",
            footer = {"", "Example: daybook proxy start --port 3180 --set proxy.idle-release=1min"})
    static final class Start implements Callable<Integer> {
        @Mixin
        private final MetadataOption metadata = new MetadataOption();

        @Mixin
        private final ConfigOptions config = new ConfigOptions();

        @Mixin
        private final NamespaceOptions namespace = new NamespaceOptions();

        @Mixin
        private final OutputOptions output = new OutputOptions();

        @Option(
                names = "--port",
                paramLabel = "PORT",
                description = "port to listen on, or 0 for any free port (default: 3180)")
        private @Nullable Integer port;

        record Ready(boolean ready, String http, @Nullable String kafka, String admin, long pid) {}

        @Override
        public Integer call() {
            namespace.check();
            Map<String, String> flags = new LinkedHashMap<>();
            if (port != null) {
                flags.put("proxy.port", Integer.toString(Ports.check("--port", port)));
            }
            ConfigTree tree = config.tree(flags);
            ProxyConfig settings = ProxyConfig.from(tree.section("proxy"));
            ClientConfig client = ClientConfig.fromRoot(tree);
            WriterConfig streams = WriterConfig.from(tree.section("client").section("stream"));
            ArchiveConfig archive = ArchiveConfig.from(tree.section("client").section("archive"));
            // The file may also hold a bookie's settings. The proxy uses 'memory' only if it is set explicitly, because
            // its default is meant for a bookie.
            DataSize memory = BookieConfig.from(tree).memory();
            if (tree.settings().stream()
                    .anyMatch(each ->
                            each.path().equals("memory") && !each.origin().equals("default"))) {
                settings = settings.toBuilder().memory(memory).build();
            }
            ProxyClientConfig.from(tree.section("client"));
            ZooKeeperConfig.from(tree.section("zookeeper"));
            JanitorSettings janitor = JanitorSettings.from(tree.section("janitor"));
            tree.check();
            String configured = ClientOptions.cluster(tree.settings());
            String cluster = configured != null && config.sets("metadata.uri") && !metadata.onCommandLine()
                    ? configured
                    : metadata.choose(configured);
            NamespaceConfig served = NamespaceConfig.DEFAULT
                    .withStreamRoot(namespace.root)
                    .withNamespace(namespace.name)
                    .withWriter(streams)
                    .withArchive(archive);
            EnsembleWait.await(cluster, client);
            try (ShutdownSignal shutdown = new ShutdownSignal();
                    ProxyProcess proxy = Connection.startProxy(
                            cluster, client, served, settings, janitor.scan(), janitor.rewrite())) {
                if (output.json()) {
                    JsonOutput.print(new Ready(
                            true,
                            proxy.address().toString(),
                            proxy.kafkaAddress().map(HostPort::toString).orElse(null),
                            proxy.adminAddress().toString(),
                            ProcessHandle.current().pid()));
                } else {
                    System.out.println("ready http=" + proxy.address()
                            + proxy.kafkaAddress()
                                    .map(kafka -> " kafka=" + kafka)
                                    .orElse(""));
                    System.err.println("the console is at %s://%s/"
                            .formatted(settings.admin().tls() ? "https" : "http", proxy.adminAddress()));
                }
                shutdown.await();
            }
            return ExitCode.OK;
        }
    }

    /** A connection to one proxy, for administrative calls. */
    private record ProxyConnection(ProxyLinks links, ProxyCalls proxies, String url) implements AutoCloseable {

        /** Connects to {@code address}. Fails with a usage error if it is not of the form host:port. */
        static ProxyConnection open(String address, ClientOptions client) {
            if (!HostPort.isInUrl(address)) {
                throw new CommandFailure(ExitCode.USAGE, "'%s' is not of the form host:port".formatted(address));
            }
            ProxyLinks links = client.read().proxies().links();
            return new ProxyConnection(links, ProxyCalls.forCommand(links), links.url(address));
        }

        @Override
        public void close() {
            links.close();
        }
    }

    record ProxyRow(String proxy, String state, long streams, long bytesPerS) {}

    record StreamRow(String stream) {}

    private static void print(List<ProxyState> proxies, OutputOptions output) {
        Table<ProxyRow> table = new Table<>(ProxyRow.class);
        for (ProxyState proxy : proxies.stream()
                .sorted(Comparator.comparing(ProxyState::address))
                .toList()) {
            table.add(new ProxyRow(
                    proxy.address().replaceFirst("^https?://", ""),
                    proxy.draining() ? "DRAINING" : "UP",
                    proxy.streams(),
                    proxy.bytesPerSecond()));
        }
        output.print(table);
    }

    @Command(
            name = "list",
            description =
                    "Lists the proxies of the cluster. It shows how many streams each one owns, and its append rate over the last minute.",
            footer = {"", "Example: daybook proxy list --proxy 10.0.0.7:3180"})
    static final class ListAll extends ConnectedCommand {
        @Mixin
        private final NamespaceOptions namespace = new NamespaceOptions();

        @Option(
                names = "--proxy",
                paramLabel = "HOST:PORT",
                description = "get the list from this proxy instead of from the metadata store")
        private @Nullable String proxy;

        @Override
        public Integer call() throws Exception {
            if (proxy == null) {
                return super.call();
            }
            namespace.checkForProxy(metadata);
            try (ProxyConnection target = ProxyConnection.open(proxy, client)) {
                return list(target);
            }
        }

        @Override
        protected void check() {
            namespace.check();
        }

        @Override
        protected int run(Connection connection) {
            try (Namespace opened = connection.namespace(namespace.root, namespace.name)) {
                List<String> proxies = opened.processes().join().stream()
                        .filter(address -> ProxyLinks.isUrl(address))
                        .toList();
                for (String each : proxies) {
                    try (ProxyConnection target = ProxyConnection.open(each.replaceFirst("^https?://", ""), client)) {
                        return list(target);
                    } catch (CompletionException unreachable) {
                        // The proxy may have just stopped, so try the next one.
                        if (each.equals(proxies.getLast())) {
                            throw unreachable;
                        }
                    }
                }
            }
            print(List.of(), output);
            return ExitCode.OK;
        }

        private int list(ProxyConnection target) {
            print(target.proxies().states(target.url()).join(), output);
            return ExitCode.OK;
        }
    }

    @Command(
            name = "streams",
            description = "Lists the streams that a proxy currently owns.",
            footer = {"", "Example: daybook proxy streams 10.0.0.7:3180"})
    static final class Streams implements Callable<Integer> {
        @Parameters(index = "0", paramLabel = "HOST:PORT", description = "address of the proxy")
        private String proxy = "";

        @Mixin
        private final ClientOptions client = new ClientOptions();

        @Mixin
        private final OutputOptions output = new OutputOptions();

        @Override
        public Integer call() {
            Table<StreamRow> table = new Table<>(StreamRow.class);
            try (ProxyConnection target = ProxyConnection.open(proxy, client)) {
                target.proxies().owned(target.url()).join().forEach(stream -> table.add(new StreamRow(stream)));
            }
            output.print(table);
            return ExitCode.OK;
        }
    }

    @Command(
            name = "drain",
            description =
                    "Makes a proxy hand its streams over to the other proxies and accept no new ones. Use it before you stop the proxy for a long time.",
            footer = {"", "Example: daybook proxy drain 10.0.0.7:3180"})
    static final class Drain implements Callable<Integer> {
        @Parameters(index = "0", paramLabel = "HOST:PORT", description = "address of the proxy")
        private String proxy = "";

        @Option(names = "--end", description = "let the proxy accept streams again")
        private boolean end;

        @Mixin
        private final ClientOptions client = new ClientOptions();

        @Mixin
        private final OutputOptions output = new OutputOptions();

        @Override
        public Integer call() {
            try (ProxyConnection target = ProxyConnection.open(proxy, client)) {
                print(List.of(target.proxies().drain(target.url(), end).join()), output);
            }
            return ExitCode.OK;
        }
    }

    @Command(
            name = "move",
            description = "Moves a stream to a proxy, even if another proxy owns it.",
            footer = {"", "Example: daybook proxy move orders 10.0.0.8:3180"})
    static final class Move implements Callable<Integer> {
        @Parameters(index = "0", paramLabel = "NAME", description = "the stream's name")
        private String stream = "";

        @Parameters(index = "1", paramLabel = "HOST:PORT", description = "address of the proxy that becomes the owner")
        private String proxy = "";

        @Mixin
        private final ClientOptions client = new ClientOptions();

        @Mixin
        private final OutputOptions output = new OutputOptions();

        @Override
        public Integer call() {
            try (ProxyConnection to = ProxyConnection.open(proxy, client)) {
                to.proxies().fetch(to.url(), stream).join();
                print(List.of(to.proxies().state(to.url()).join()), output);
            }
            return ExitCode.OK;
        }
    }
}
