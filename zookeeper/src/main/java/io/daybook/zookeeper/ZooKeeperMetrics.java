package io.daybook.zookeeper;

import io.daybook.base.metrics.Metrics;
import java.nio.file.Path;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import org.apache.zookeeper.server.DataTree;
import org.apache.zookeeper.server.ZooKeeperServer;

/** The metrics of a ZooKeeper server. Those of its data and clients are 0 while it does not serve. */
final class ZooKeeperMetrics {
    private static final long MICROS_PER_MILLI = 1000;

    private ZooKeeperMetrics() {}

    static void register(Metrics metrics, MetadataServer server, int members, Path directory) {
        metrics.gauge("daybook.zookeeper.serving", whileServing(server, active -> 1));
        metrics.gauge("daybook.zookeeper.leader", () -> server.status().role().equals(ServerStatus.LEADER) ? 1 : 0);
        metrics.gauge("daybook.zookeeper.members", () -> members);
        metrics.gauge("daybook.zookeeper.quorum.size", () -> members / 2 + 1);
        metrics.gauge(
                "daybook.zookeeper.followers.synced", () -> server.status().syncedFollowers());
        metrics.counter("daybook.zookeeper.elections", () -> server.status().elections());
        metrics.gauge("daybook.zookeeper.connections", whileServing(server, ZooKeeperServer::getNumAliveConnections));
        metrics.gauge(
                "daybook.zookeeper.requests.outstanding",
                whileServing(server, ZooKeeperServer::getOutstandingRequests));
        metrics.gauge(
                "daybook.zookeeper.znodes",
                whileServing(server, active -> tree(active).getNodeCount()));
        metrics.gauge(
                "daybook.zookeeper.watches",
                whileServing(server, active -> tree(active).getWatchCount()));
        metrics.gauge(
                "daybook.zookeeper.data.bytes",
                whileServing(server, active -> tree(active).cachedApproximateDataSize()));
        metrics.gauge(
                "daybook.zookeeper.latency.avg.micros",
                whileServing(server, active -> Math.round(active.serverStats().getAvgLatency() * MICROS_PER_MILLI)));
        metrics.gauge(
                "daybook.zookeeper.latency.max.micros",
                whileServing(server, active -> active.serverStats().getMaxLatency() * MICROS_PER_MILLI));
        metrics.gauge("daybook.zookeeper.disk.free.bytes", directory.toFile()::getUsableSpace);
        metrics.gauge("daybook.zookeeper.disk.total.bytes", directory.toFile()::getTotalSpace);
    }

    private static LongSupplier whileServing(MetadataServer server, ToLongFunction<ZooKeeperServer> value) {
        return () -> {
            ZooKeeperServer active = server.status().active();
            return active == null ? 0 : value.applyAsLong(active);
        };
    }

    private static DataTree tree(ZooKeeperServer active) {
        return active.getZKDatabase().getDataTree();
    }
}
