package io.daybook.proxy.server;

import io.daybook.admin.cluster.NamespaceSource;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.namespace.metadata.ClusterBinding;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.UnplaceableStreams;
import io.daybook.namespace.ownership.Instances;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the proxies and the janitor of every namespace of a cluster, for the console and {@code cluster status}.
 *
 * @param streamRoot the path below which the namespaces are stored
 */
public record NamespaceSurvey(String streamRoot) implements NamespaceSource {
    private static final int PARALLELISM = 16;

    @Override
    public Promise<List<NamespaceState>> read(MetaStore store, ClusterLayout cluster, Loop loop) {
        return store.children(cluster.root() + "/cookies", loop)
                .thenCompose(bookies -> ClusterBinding.namespaces(store, cluster, streamRoot, loop)
                        .thenCompose(layouts -> Async.map(
                                loop,
                                layouts,
                                PARALLELISM,
                                layout -> unplaceable(store, layout, bookies == null ? 0 : bookies.size(), loop)
                                        .thenCompose(streams -> read(store, layout, streams, loop)))));
    }

    private static Promise<List<UnplaceableStream>> unplaceable(
            MetaStore store, NamespaceLayout layout, int bookies, Loop loop) {
        return new UnplaceableStreams(store, layout)
                .read(bookies, loop)
                .thenApply(streams -> streams.stream()
                        .map(stream -> new UnplaceableStream(
                                stream.name(), stream.config().replication()))
                        .toList());
    }

    private static Promise<NamespaceState> read(
            MetaStore store, NamespaceLayout layout, List<UnplaceableStream> unplaceable, Loop loop) {
        return store.children(layout.streams(), loop)
                .thenCompose(buckets -> store.get(layout.leader(), loop)
                        .thenCompose(leader -> Instances.registered(store, layout, loop)
                                .thenApply(instances -> new NamespaceState(
                                        layout.name(),
                                        buckets != null && !buckets.isEmpty(),
                                        leader == null ? null : new String(leader.data(), StandardCharsets.UTF_8),
                                        proxies(instances),
                                        unplaceable))));
    }

    /** A proxy that has crashed and restarted is registered twice until its old session expires. */
    private static List<RegisteredProxy> proxies(List<Instances.Registered> instances) {
        return instances.stream()
                .filter(instance -> instance.address().matches("https?://.*"))
                .filter(instance -> instances.stream()
                        .noneMatch(other -> other.address().equals(instance.address())
                                && other.startedMillis() > instance.startedMillis()))
                .map(instance -> new RegisteredProxy(
                        instance.address(),
                        adminPort(instance.adminAddress()),
                        instance.version().isEmpty() ? null : instance.version()))
                .sorted(Comparator.comparing(RegisteredProxy::url))
                .toList();
    }

    private static @Nullable HostPort adminPort(String address) {
        try {
            return HostPort.parse(address);
        } catch (IllegalArgumentException absentOrMalformed) {
            return null;
        }
    }
}
