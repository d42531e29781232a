package io.daybook.sim.cluster;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaStore;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.namespace.retention.Janitor;
import io.daybook.namespace.retention.JanitorConfig;
import io.daybook.namespace.retention.RewriteLimits;
import io.daybook.namespace.summary.GroupSource;
import io.daybook.proxy.follow.SharedTails;
import io.daybook.proxy.memory.ProxyMemory;
import io.daybook.proxy.owned.Limits;
import io.daybook.proxy.owned.OtherProxies;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.service.StreamService;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import io.daybook.sim.stream.EndProbe;
import io.daybook.sim.stream.SimForwarder;
import io.daybook.sim.stream.SimProxyLinks;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A proxy with its janitor on a simulated node. It starts again whenever its node restarts. */
final class ClusterProxy {
    private static final Duration FORWARD_TIMEOUT = Duration.ofSeconds(30);

    /** Limits the key map of a compaction pass to 15 keys, so that the small streams of a run can fill it. */
    private static final RewriteLimits REWRITE_LIMITS =
            new RewriteLimits(RewriteLimits.DEFAULT.rate(), DataSize.bytes(480));

    private final SimCluster cluster;
    private final SimNode node;
    private final SimRandom random;
    private final boolean keepsStreams;
    private @Nullable OwnedStreams streams;
    private @Nullable StreamService service;
    private @Nullable EndProbe probe;
    private int generation;
    private @Nullable Duration failureTimeout;

    ClusterProxy(SimCluster cluster, SimNode node, boolean keepsStreams) {
        this.keepsStreams = keepsStreams;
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

    /** Returns the streams that the proxy owns, or null while the proxy is down or starting. */
    @Nullable
    OwnedStreams streams() {
        return node.alive() ? streams : null;
    }

    /** Returns the service behind all protocols, or null while the proxy is down or starting. */
    @Nullable
    StreamService service() {
        return node.alive() ? service : null;
    }

    /** Returns the probe of the ends of streams, or null while the proxy is down or starting. */
    @Nullable
    EndProbe endProbe() {
        StreamService running = service();
        if (running != null && probe == null) {
            probe = new EndProbe(node.world(), running);
        }
        return running == null ? null : probe;
    }

    /** Forwards a request, with delays and a timeout. {@code sender} is this proxy's generation when it sends. */
    private <T> CompletableFuture<T> forward(
            String to, Function<StreamService, CompletableFuture<T>> request, int sender) {
        SimWorld world = node.world();
        CompletableFuture<T> response = new CompletableFuture<>();
        BiConsumer<@Nullable T, @Nullable Throwable> respond =
                (result, failure) -> world.later(random.magnitude(100_000, 10_000_000), () -> {
                    if (!node.alive() || generation != sender) {
                        return;
                    }
                    if (failure == null) {
                        response.complete(result);
                    } else {
                        response.completeExceptionally(Futures.cause(failure));
                    }
                });
        world.later(random.magnitude(100_000, 10_000_000), () -> {
            StreamService other = cluster.proxy(to).service();
            if (other == null) {
                respond.accept(null, new StreamException.Unavailable(Outcome.NOT_APPLIED, to + " is down", null));
            } else {
                request.apply(other).whenComplete(world.checked(respond));
            }
        });
        world.later(
                FORWARD_TIMEOUT.toNanos(),
                () -> respond.accept(
                        null, new StreamException.Unavailable(Outcome.UNKNOWN, to + " does not respond", null)));
        return response;
    }

    /** Deletes the registration of this proxy, as a failure detector that wrongly presumes it dead would. */
    void evict() {
        OwnedStreams owned = streams();
        NamespaceConfig config = cluster.namespaceConfig();
        if (owned != null) {
            SimProxyLinks.evict(node.world(), NamespaceLayout.of(config.streamRoot(), config.namespace()), owned);
        }
    }

    void restartWithFailureTimeout(Duration timeout) {
        failureTimeout = timeout;
        node.kill();
        node.restart();
    }

    void start() {
        streams = null;
        service = null;
        probe = null;
        int thisGeneration = ++generation;
        cluster.connect(node).thenAccept(client -> {
            Duration idleRelease = random.below(4) == 0 && !keepsStreams ? Duration.ofSeconds(1) : Duration.ofDays(1);
            OtherProxies links = new SimProxyLinks(
                    node.world(),
                    random,
                    address(),
                    address -> cluster.proxy(address).streams(),
                    () -> node.alive() && generation == thisGeneration);
            ProxyMemory memory = ProxyMemory.of(DataSize.mebibytes(64), node.clock());
            OwnedStreams owned = new OwnedStreams(
                    client.namespace(), Limits.idle(idleRelease), address(), links, memory.streams(), client.loops());
            SharedTails tails = new SharedTails(client.namespace(), client.loops(), memory);
            // The timeout is usually long, because with a short one most events of a run would be pings.
            owned.detectFailures(
                    failureTimeout != null
                            ? failureTimeout
                            : Duration.ofSeconds(!keepsStreams && random.below(8) == 0 ? 2 : 60));
            streams = owned;
            service = new StreamService(
                    new ProxyComponents(client.namespace(), owned, tails, client.loops()),
                    new SimForwarder(new SimForwarder.Link() {
                        @Override
                        public <T> CompletableFuture<T> send(
                                String to, Function<StreamService, CompletableFuture<T>> request) {
                            return forward(to, request, thisGeneration);
                        }
                    }));
            startJanitor(client);
        });
    }

    private void startJanitor(SimCluster.Client client) {
        NamespaceConfig config = cluster.namespaceConfig();
        NamespaceLayout layout = NamespaceLayout.of(config.streamRoot(), config.namespace());
        MetaStore store = client.store();
        Loop loop = client.loop();
        StreamNodes streamNodes = new StreamNodes(store, layout, config.recordSegmentsMax());
        Janitor janitor = new Janitor(
                store,
                layout,
                streamNodes,
                client.ledgers(),
                JanitorConfig.of(config.writer()),
                config.archive(),
                address(),
                node.entropy(),
                loop);
        janitor.start(REWRITE_LIMITS);
        janitor.archiveNamespace(GroupSource.NONE, client.namespace());
    }
}
