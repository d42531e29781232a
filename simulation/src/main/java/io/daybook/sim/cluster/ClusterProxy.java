package io.daybook.sim.cluster;

import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaStore;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.namespace.retention.Janitor;
import io.daybook.namespace.retention.JanitorConfig;
import io.daybook.proxy.owned.Limits;
import io.daybook.proxy.owned.OtherProxies;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimRandom;
import io.daybook.sim.stream.SimProxyLinks;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** A proxy with its janitor on a simulated node. It starts again whenever its node restarts. */
final class ClusterProxy {
    private final SimCluster cluster;
    private final SimNode node;
    private final SimRandom random;
    private @Nullable OwnedStreams streams;
    private int generation;

    ClusterProxy(SimCluster cluster, SimNode node) {
        this.cluster = cluster;
        this.node = node;
        this.random = node.world().random("proxy " + node.name());
        node.program(restarted -> start());
    }

    SimNode node() {
        return node;
    }

    String address() {
        return node.name();
    }

    /** Returns the service that appends, or null while the proxy is down or starting. */
    @Nullable
    OwnedStreams streams() {
        return node.alive() ? streams : null;
    }

    void start() {
        streams = null;
        int thisGeneration = ++generation;
        cluster.connect(node).thenAccept(client -> {
            Duration idleRelease = random.below(4) == 0 ? Duration.ofSeconds(1) : Duration.ofDays(1);
            OtherProxies links = new SimProxyLinks(
                    node.world(),
                    random,
                    address(),
                    address -> cluster.proxy(address).streams(),
                    () -> node.alive() && generation == thisGeneration);
            streams = new OwnedStreams(client.namespace(), Limits.idle(idleRelease), address(), links, client.loops());
            startJanitor(client);
        });
    }

    private void startJanitor(SimCluster.Client client) {
        NamespaceConfig config = cluster.namespaceConfig();
        NamespaceLayout layout = NamespaceLayout.of(config.streamRoot(), config.namespace());
        MetaStore store = client.store();
        Loop loop = client.loop();
        StreamNodes streamNodes = new StreamNodes(store, layout, config.recordSegmentsMax());
        new Janitor(store, layout, streamNodes, client.ledgers(), JanitorConfig.of(config.writer()), address(), loop)
                .start();
    }
}
