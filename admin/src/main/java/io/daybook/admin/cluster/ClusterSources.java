package io.daybook.admin.cluster;

import io.daybook.admin.AdminClient;
import io.daybook.base.seam.HostPort;
import io.daybook.ledger.metadata.MetadataUri;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/**
 * The sources of a snapshot other than the metadata of ledgers and bookies. Each request must complete or fail within a
 * few seconds.
 *
 * @param adminGet requests a path from an admin port
 * @param zooKeeperServers the servers in the metadata URI
 * @param zooKeeperProbe requests the state of a ZooKeeper server; closed with the view that uses it
 * @param namespaces reads the proxies and janitors
 */
record ClusterSources(
        BiFunction<HostPort, String, CompletableFuture<byte[]>> adminGet,
        List<HostPort> zooKeeperServers,
        ZooKeeperProbe zooKeeperProbe,
        NamespaceSource namespaces) {

    /** Returns the sources of a real cluster. */
    static ClusterSources of(MetadataUri uri, AdminClient client, NamespaceSource namespaces) {
        return new ClusterSources(client::get, uri.servers(), new SrvrProbe(uri.security()), namespaces);
    }
}
