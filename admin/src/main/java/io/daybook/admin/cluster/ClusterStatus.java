package io.daybook.admin.cluster;

import io.daybook.admin.AdminClient;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.MetadataUri;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of one health check, with the same findings and nodes as the console shows.
 *
 * @param health OK, WARNING or CRITICAL, after the most severe finding
 * @param current false if the metadata store is unavailable
 * @param cluster the instance id of the cluster; null if it is unknown
 * @param versions the distinct versions of the running bookies and proxies, which may include "unknown"
 * @param nodes the bookies, the proxies and the ZooKeeper servers
 * @param findings the findings, most severe first
 */
public record ClusterStatus(
        String health,
        boolean current,
        @Nullable String cluster,
        List<String> versions,
        List<ClusterNode> nodes,
        List<Finding> findings) {

    /**
     * Checks a cluster. Completes within seconds, also if servers hang. May be called from any thread.
     *
     * @param store the metadata store
     * @param cluster the paths of the cluster
     * @param uri the URI with the ZooKeeper servers to check
     * @param client the client for the admin ports
     * @param namespaces reads the proxies and janitors
     * @param loop the loop on which the check runs
     */
    public static Promise<ClusterStatus> check(
            MetaStore store,
            ClusterLayout cluster,
            MetadataUri uri,
            AdminClient client,
            NamespaceSource namespaces,
            Loop loop) {
        return Async.on(loop, () -> {
            ClusterSources sources = ClusterSources.of(uri, client, namespaces);
            ClusterView view = new ClusterView(store, cluster, sources, ClusterView.Timeouts.ONCE, loop);
            return view.state()
                    .whenComplete((state, failure) -> view.close())
                    .thenApply(state -> of(state, cluster.instanceId()));
        });
    }

    /**
     * Checks only the ZooKeeper servers, for a cluster whose metadata cannot be read. May be called from any thread.
     *
     * @param uri the URI with the ZooKeeper servers to check
     * @param loop the loop on which the check runs
     */
    public static Promise<ClusterStatus> withoutMetadata(MetadataUri uri, Loop loop) {
        SrvrProbe probe = new SrvrProbe(uri.security());
        NodePoller<ZooKeeperMember> poller = new NodePoller<>(probe::send, Duration.ZERO, loop);
        return Async.on(loop, () -> poller.poll(uri.servers())).thenApply(done -> {
            probe.close();
            List<ZooKeeperMember> members = uri.servers().stream()
                    .map(server -> ZooKeeperMember.of(server, poller.last(server)))
                    .toList();
            return of(ClusterState.withoutMetadata(loop.clock().millis(), members), null);
        });
    }

    private static ClusterStatus of(ClusterState state, @Nullable String cluster) {
        List<Finding> findings = ClusterHealth.of(state);
        List<ClusterNode> nodes = ClusterNode.all(state);
        return new ClusterStatus(
                Finding.health(findings),
                state.current(),
                cluster,
                ClusterNode.daybookVersions(nodes),
                nodes,
                findings);
    }
}
