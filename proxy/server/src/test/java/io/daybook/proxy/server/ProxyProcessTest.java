package io.daybook.proxy.server;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.TransportException;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.Cluster;
import io.daybook.namespace.SharedCluster;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.namespace.metadata.NamespaceLayout;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProxyProcessTest {
    private final NamespaceConfig namespace = SharedCluster.newNamespace();

    private ProxyProcess start(ProxyConfig config) {
        return ProxyProcess.start(
                new ProxyProcess.Config(SharedCluster.uri(), ClientConfig.DEFAULT, namespace, config));
    }

    @Test
    void runsAJanitorUntilItIsClosed() {
        String leader = NamespaceLayout.of(namespace.streamRoot(), namespace.namespace())
                .leader();
        try (Cluster cluster =
                        Cluster.open(SharedCluster.uri(), ClientConfig.DEFAULT).join();
                ProxyProcess proxy = start(ProxyConfig.DEFAULT)) {
            Awaiting.until("a janitor leads", () -> exists(cluster, leader));

            proxy.close();
            Awaiting.until("the janitor has resigned", () -> !exists(cluster, leader));
        }
    }

    private static boolean exists(Cluster cluster, String path) {
        return cluster.store().getLinearizable(path, cluster.loops().of(0)).join() != null;
    }

    @Test
    void stopsAllThreadsAfterFailedStart() throws Exception {
        SharedCluster.uri();
        List<Thread> before = ownThreads();
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            AdminSettings admin = new AdminSettings(new HostPort("127.0.0.1", taken.getLocalPort()), null);

            assertThatThrownBy(() -> start(ProxyConfig.DEFAULT.withAdmin(admin)))
                    .isInstanceOf(TransportException.class);
        }
        Awaiting.until("its threads have ended", () -> before.containsAll(ownThreads()));
    }

    private static List<Thread> ownThreads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().matches("db-(client|console).*"))
                .toList();
    }
}
