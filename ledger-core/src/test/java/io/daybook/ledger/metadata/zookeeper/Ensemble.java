package io.daybook.ledger.metadata.zookeeper;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.seam.HostPort;
import io.daybook.ledger.metadata.MetadataUri;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.curator.test.InstanceSpec;
import org.apache.curator.test.TestingCluster;
import org.apache.curator.test.TestingZooKeeperServer;
import org.apache.zookeeper.client.FourLetterWordMain;
import org.apache.zookeeper.common.X509Exception.SSLContextException;
import org.apache.zookeeper.server.command.FourLetterCommands;

/** Three ZooKeeper servers in this process, whose leader can be killed and restarted. */
final class Ensemble implements AutoCloseable {
    private static final String HOST = "127.0.0.1";

    private final TestingCluster cluster;
    private TestingZooKeeperServer killed;

    Ensemble(Path directory) throws Exception {
        List<InstanceSpec> specs = new ArrayList<>();
        for (int id = 1; id <= 3; id++) {
            Map<String, Object> settings = Map.of("clientPortAddress", HOST, "maxClientCnxns", "0");
            // A port or tick time of -1 selects a free port or the default.
            specs.add(new InstanceSpec(
                    directory.resolve("server-" + id).toFile(), -1, -1, -1, false, id, -1, -1, settings, HOST));
            specs.get(id - 1).getDataDirectory().mkdirs();
        }
        cluster = new TestingCluster(specs);
        cluster.start();
        awaitAllServing();
    }

    MetadataUri uri() {
        return new MetadataUri(
                cluster.getServers().stream().map(Ensemble::address).toList(), null, "/ledgers");
    }

    HostPort follower() {
        return address(inMode("follower"));
    }

    /** Stops the leader without a graceful shutdown. The followers then disconnect their clients and hold an election. */
    void killLeader() {
        killed = inMode("leader");
        killed.kill();
    }

    /** Restarts the killed server, and waits until it has rejoined the ensemble. */
    void restartKilled() throws Exception {
        killed.restart();
        awaitAllServing();
    }

    @Override
    public void close() throws IOException {
        cluster.close();
        // Curator allows all four-letter commands, and ZooKeeper keeps that list for the whole JVM.
        System.clearProperty("zookeeper.4lw.commands.whitelist");
        FourLetterCommands.resetWhiteList();
    }

    private void awaitAllServing() {
        Awaiting.until(
                "all servers are serving",
                () -> cluster.getServers().stream()
                        .allMatch(server -> status(server).contains("Mode: ")));
    }

    private TestingZooKeeperServer inMode(String mode) {
        return cluster.getServers().stream()
                .filter(server -> status(server).contains("Mode: " + mode))
                .findFirst()
                .orElseThrow();
    }

    /** Returns the response to the {@code srvr} command, which names a mode only while the server is serving. */
    private static String status(TestingZooKeeperServer server) {
        try {
            return FourLetterWordMain.send4LetterWord(
                    HOST, server.getInstanceSpec().getPort(), "srvr");
        } catch (IOException | SSLContextException notListening) {
            return notListening.toString();
        }
    }

    private static HostPort address(TestingZooKeeperServer server) {
        return new HostPort(HOST, server.getInstanceSpec().getPort());
    }
}
