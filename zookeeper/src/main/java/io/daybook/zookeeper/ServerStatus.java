package io.daybook.zookeeper;

import org.apache.zookeeper.server.ZooKeeperServer;
import org.jspecify.annotations.Nullable;

/**
 * The state of a ZooKeeper server at one moment.
 *
 * @param role {@code standalone}, {@code leader}, {@code follower}, or {@code none} while it does not serve clients
 * @param active ZooKeeper's request processor, or null while the server does not serve clients
 * @param problem why the server does not serve clients, or null if it does
 * @param syncedFollowers the number of voting followers that are up to date, or 0 unless this server is the leader
 * @param elections the number of times that this server has joined a quorum
 */
record ServerStatus(
        String role,
        @Nullable ZooKeeperServer active,
        @Nullable String problem,
        int syncedFollowers,
        long elections) {
    static final String STANDALONE = "standalone";
    static final String LEADER = "leader";
    static final String FOLLOWER = "follower";

    static ServerStatus unavailable(String problem, long elections) {
        return new ServerStatus("none", null, problem, 0, elections);
    }
}
