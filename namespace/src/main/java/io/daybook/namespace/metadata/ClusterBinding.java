package io.daybook.namespace.metadata;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Op;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.metadata.Outages;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Binds a namespace to one cluster, so that clusters that share a metadata store never use each other's streams.
 *
 * <p>The namespace's {@code cluster} node holds the instance id of its cluster. If the namespace is bound to another
 * cluster, this cluster keeps its own namespace of that name below {@code <stream root>/.clusters/<instance id>}.
 *
 * <p>Earlier releases wrote no binding. A cluster adopts an unbound namespace if it holds the ledgers of the
 * namespace's streams. The ledgers are inconclusive if there are none, or if only some are in this cluster. The cluster
 * then adopts the namespace only if no other cluster uses the store; otherwise an operator has to
 * {@linkplain #adopt decide}.
 *
 * <p>Thread safety: the methods may be called from any thread, and complete on the loop.
 */
public final class ClusterBinding {
    private static final int BIND_ATTEMPTS = 5;

    private static final Logger LOG = LoggerFactory.getLogger(ClusterBinding.class);
    private static final int READ_PARALLELISM = 16;
    private static final List<String> CONTENT_NODES = List.of("streams", "access", "config");

    private final MetaStore store;
    private final ClusterLayout cluster;
    private final LedgerClient ledgers;
    private final String streamRoot;
    private final String clusterId;
    private final NamespaceLayout primaryLayout;
    private final NamespaceLayout separateLayout;
    private final Loop loop;

    private enum Verdict {
        OURS,
        FOREIGN,
        UNDECIDED
    }

    public ClusterBinding(
            MetaStore store,
            ClusterLayout cluster,
            LedgerClient ledgers,
            String streamRoot,
            String namespace,
            Loop loop) {
        this.store = store;
        this.cluster = cluster;
        this.ledgers = ledgers;
        this.streamRoot = streamRoot;
        this.clusterId = idOf(cluster);
        this.primaryLayout = NamespaceLayout.of(streamRoot, namespace);
        this.separateLayout = NamespaceLayout.of(separateRoot(streamRoot, clusterId), namespace);
        this.loop = loop;
    }

    /** Returns the cluster id that a binding stores. Very old BookKeeper clusters have no instance id, only a root. */
    public static String idOf(ClusterLayout cluster) {
        return Objects.requireNonNullElse(
                cluster.instanceId(), "root" + cluster.root().replace('/', ':'));
    }

    private static String separateRoot(String streamRoot, String clusterId) {
        return separateRoots(streamRoot) + "/" + clusterId;
    }

    /**
     * Returns the node below which a cluster keeps a namespace whose usual path is bound to another cluster. The node
     * itself is not a namespace.
     */
    public static String separateRoots(String streamRoot) {
        return streamRoot + "/.clusters";
    }

    /** Lists the namespaces below {@code streamRoot} that are not bound to another cluster, by name. Binds nothing. */
    public static Promise<List<NamespaceLayout>> namespaces(
            MetaStore store, ClusterLayout cluster, String streamRoot, Loop loop) {
        String id = idOf(cluster);
        SortedMap<String, NamespaceLayout> found = new TreeMap<>();
        return Async.forEach(
                        loop,
                        List.of(streamRoot, separateRoot(streamRoot, id)),
                        1,
                        root -> store.childrenOrEmpty(root, loop)
                                .thenApply(names -> names.stream()
                                        .filter(name -> !name.startsWith("."))
                                        .map(name -> NamespaceLayout.of(root, name))
                                        .toList())
                                .thenCompose(layouts -> Async.forEach(
                                        loop,
                                        layouts,
                                        READ_PARALLELISM,
                                        layout -> store.get(layout.cluster(), loop)
                                                .thenAccept(owner -> {
                                                    if (owner == null || id.equals(new String(owner.data(), UTF_8))) {
                                                        found.put(layout.name(), layout);
                                                    }
                                                }))))
                .thenApply(done -> List.copyOf(found.values()));
    }

    /**
     * Returns the paths of this cluster's namespace, which is bound on first use. Fails with Invalid if the cluster of
     * an unbound namespace cannot be determined, and with Unavailable if the metadata store does not respond.
     */
    public Promise<NamespaceLayout> resolve() {
        return retrying(() -> owner(primaryLayout)
                .thenCompose(owner -> clusterId.equals(owner)
                        ? loop.completed(primaryLayout)
                        : owner(separateLayout).thenCompose(separateOwner -> {
                            if (separateOwner != null) {
                                return loop.completed(separateLayout);
                            }
                            return owner == null ? determineOwner().thenCompose(this::apply) : useSeparatePath();
                        })));
    }

    /**
     * Binds an unbound namespace to this cluster on an operator's decision. Fails with Invalid if the namespace is
     * bound to another cluster, or if all its ledgers are elsewhere.
     */
    public Promise<NamespaceLayout> adopt() {
        return retrying(() -> owner(primaryLayout)
                        .thenCompose(owner -> owner != null
                                ? loop.completed(owner.equals(clusterId))
                                : determineOwner()
                                        .thenCompose(verdict -> verdict == Verdict.FOREIGN
                                                ? loop.completed(false)
                                                : bind(primaryLayout))))
                .thenApply(bound -> {
                    if (!bound) {
                        throw new StreamException.Invalid(
                                "cannot bind %s to the cluster at %s: its streams belong to another cluster; this cluster uses %s instead"
                                        .formatted(primaryLayout.root(), cluster.root(), separateLayout.root()));
                    }
                    return primaryLayout;
                });
    }

    private Promise<NamespaceLayout> apply(Verdict verdict) {
        if (verdict == Verdict.OURS) {
            return bind(primaryLayout).thenCompose(bound -> bound ? loop.completed(primaryLayout) : useSeparatePath());
        }
        // Another process may have bound the namespace, and started to use it, while the ledgers were examined.
        return owner(primaryLayout).thenCompose(owner -> {
            if (owner == null && verdict == Verdict.UNDECIDED) {
                throw new StreamException.Invalid(
                        "cannot determine whether the namespace at %s belongs to the cluster at %s, because several clusters share this ZooKeeper; run 'daybook cluster bind' with the cluster that it belongs to, or choose another --stream-root"
                                .formatted(primaryLayout.root(), cluster.root()));
            }
            return clusterId.equals(owner) ? loop.completed(primaryLayout) : useSeparatePath();
        });
    }

    private Promise<Verdict> determineOwner() {
        return store.childrenOrEmpty(primaryLayout.root(), loop).thenCompose(children -> {
            if (children.stream().noneMatch(CONTENT_NODES::contains)) {
                return loop.completed(Verdict.OURS);
            }
            return OtherClusters.findAny(store, cluster, streamRoot, loop)
                    .thenCompose(other -> LedgerCensus.take(store, primaryLayout, ledgers, other == null, loop)
                            .thenApply(census -> verdict(census, other == null)));
        });
    }

    private static Verdict verdict(LedgerCensus.Result census, boolean onlyCluster) {
        if (census.held() == 0 && census.missing() > 0) {
            return Verdict.FOREIGN;
        }
        return onlyCluster || (census.held() > 0 && census.missing() == 0) ? Verdict.OURS : Verdict.UNDECIDED;
    }

    private Promise<NamespaceLayout> useSeparatePath() {
        LOG.warn(
                "the namespace at {} belongs to another cluster, so the cluster at {} keeps its streams at {}",
                primaryLayout.root(),
                cluster.root(),
                separateLayout.root());
        return bind(separateLayout).thenApply(bound -> separateLayout);
    }

    /** Binds a namespace unless it is bound already, and completes with whether it is bound to this cluster. */
    private Promise<Boolean> bind(NamespaceLayout layout) {
        return bind(layout, BIND_ATTEMPTS);
    }

    /**
     * For an empty namespace, the transaction also creates the {@code config} node. If another process has just created
     * that node, the attempt fails with NODE_EXISTS although there is no binding, and is retried.
     */
    private Promise<Boolean> bind(NamespaceLayout layout, int attemptsLeft) {
        return store.ensure(layout.root(), loop)
                .thenCompose(created -> store.childrenOrEmpty(layout.root(), loop))
                .thenCompose(children -> {
                    List<Op> creations = new ArrayList<>(List.of(
                            new Op.Create(layout.cluster(), clusterId.getBytes(UTF_8), MetaStore.Mode.PERSISTENT)));
                    if (children.isEmpty()) {
                        creations.add(new Op.Create(
                                layout.config(), NamespaceFeatures.policyOfNewNamespace(), MetaStore.Mode.PERSISTENT));
                    }
                    return store.multi(creations, loop);
                })
                .thenApply(created -> true)
                .recoverIf(
                        MetaException.Kind.NODE_EXISTS::matches,
                        failure -> owner(layout)
                                .thenCompose(owner -> owner == null && attemptsLeft > 1
                                        ? bind(layout, attemptsLeft - 1)
                                        : loop.completed(clusterId.equals(owner))));
    }

    private Promise<@Nullable String> owner(NamespaceLayout layout) {
        return store.getLinearizable(layout.cluster(), loop)
                .thenApply(node -> node == null ? null : new String(node.data(), UTF_8));
    }

    private <T> Promise<T> retrying(Supplier<Promise<T>> attempt) {
        String action = "open the namespace at " + primaryLayout.root();
        return MetadataRetry.read(loop, action, attempt)
                .recover(LedgerException.class, Outages.unavailable(Outcome.NOT_APPLIED, "cannot " + action));
    }
}
