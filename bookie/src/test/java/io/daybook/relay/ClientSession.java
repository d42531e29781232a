package io.daybook.relay;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Awaiting;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.base.time.SystemClock;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.LedgerClients;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.zookeeper.ZooKeeperMetaStore;
import io.daybook.ledger.transport.NettyLoops;
import io.daybook.ledger.transport.NettyTransport;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** A ledger client that can connect to bookies through relays, together with the resources that it runs on. */
record ClientSession(LedgerClient client, NettyTransport transport, ZooKeeperMetaStore store, NettyLoops loops)
        implements AutoCloseable {

    /**
     * Opens a client.
     *
     * @param routes maps a bookie's address to the address of its relay; other bookies are connected directly
     */
    static ClientSession open(MetadataUri cluster, ClientConfig config, Map<HostPort, HostPort> routes) {
        NettyLoops loops = NettyLoops.start("client", 1, SystemClock.INSTANCE);
        NettyTransport transport = NettyTransport.open(loops, config.frameSizeMax());
        ZooKeeperMetaStore store = Awaiting.real(ZooKeeperMetaStore.open(
                cluster, Duration.ofSeconds(10), loops.loops().all().get(0)));
        LedgerClient client = Awaiting.real(LedgerClients.open(
                config, cluster, store, new RelayedTransport(transport, routes), loops.loops(), new SecureEntropy()));
        return new ClientSession(client, transport, store, loops);
    }

    /** Returns the default configuration with the given wire protocol, and the given timeout for adds and reads. */
    static ClientConfig config(ClientConfig.Wire wire, Duration timeout) {
        ClientConfig d = ClientConfig.DEFAULT;
        return new ClientConfig(
                timeout,
                timeout,
                d.windowEntries(),
                d.windowSize(),
                d.bookieBudget(),
                d.readAhead(),
                d.hedgeDelay(),
                d.quarantine(),
                d.ensembleChangesMax(),
                d.frameSizeMax(),
                wire);
    }

    /** Returns the default configuration with the given limit on the bytes that are buffered for a slow bookie. */
    static ClientConfig config(DataSize bookieBudget) {
        ClientConfig d = ClientConfig.DEFAULT;
        return new ClientConfig(
                d.addTimeout(),
                d.readTimeout(),
                d.windowEntries(),
                d.windowSize(),
                bookieBudget,
                d.readAhead(),
                d.hedgeDelay(),
                d.quarantine(),
                d.ensembleChangesMax(),
                d.frameSizeMax(),
                d.wire());
    }

    /** Formats routes as {@code FROM=TO} command-line arguments for another process. */
    static List<String> formatRoutes(Map<HostPort, HostPort> routes) {
        return routes.entrySet().stream()
                .map(route -> route.getKey() + "=" + route.getValue())
                .toList();
    }

    static Map<HostPort, HostPort> parseRoutes(List<String> arguments) {
        return arguments.stream()
                .map(argument -> argument.split("=", 2))
                .collect(Collectors.toMap(
                        ends -> HostPort.parse(ends[0]),
                        ends -> HostPort.parse(ends[1]),
                        (a, b) -> a,
                        LinkedHashMap::new));
    }

    @Override
    public void close() {
        client.close();
        transport.close();
        store.close();
        loops.close();
    }
}
