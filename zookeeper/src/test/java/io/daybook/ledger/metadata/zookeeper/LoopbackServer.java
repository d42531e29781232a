package io.daybook.ledger.metadata.zookeeper;

import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.JvmHost;
import io.daybook.ledger.metadata.LedgerTree;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.zookeeper.StandaloneServer;
import java.nio.file.Path;
import java.util.List;

/** Daybook's standalone ZooKeeper server on loopback, for tests of the client. */
record LoopbackServer(StandaloneServer server, HostPort address) implements AutoCloseable {
    private static final String HOST = "127.0.0.1";

    static LoopbackServer start(Path directory, int port) {
        var server = StandaloneServer.start(directory, new HostPort(HOST, port), null, false, JvmHost.filesLeft());
        return new LoopbackServer(server, new HostPort(HOST, server.port()));
    }

    MetadataUri uri() {
        return new MetadataUri(List.of(address), LedgerTree.HIERARCHICAL, "/ledgers");
    }

    @Override
    public void close() {
        server.close();
        server.ended().join();
    }
}
