package io.daybook.namespace.client;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.config.ConfigTree;
import io.daybook.base.exec.Closing;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.Probe;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.base.time.Clock;
import io.daybook.base.time.SystemClock;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.Cluster;
import io.daybook.ledger.metadata.ClusterClock;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.ledger.transport.Buffers;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.metadata.ClusterBinding;
import io.daybook.namespace.metadata.CursorNodes;
import io.daybook.namespace.metadata.NameListing;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.StreamDirectory;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.namespace.ownership.Instances;
import io.daybook.namespace.retention.Janitor;
import io.daybook.namespace.retention.JanitorConfig;
import io.daybook.namespace.retention.RecordDeletion;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.reader.StreamReaders;
import io.daybook.stream.writer.StreamWriters;
import io.daybook.stream.writer.WriterConfig;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/** Opens namespaces. */
public final class Namespaces {
    private Namespaces() {}

    /** As {@link #connect(String, NamespaceConfig)}: the namespace {@code /daybook/default}, this process shown by its number. */
    public static CompletableFuture<Namespace> connect(String uri) {
        return connect(uri, ownDefault());
    }

    /**
     * As {@link #connect(String)}, with settings as text of how streams and ledgers are written, placed and read, such as {@code Map.of("client.placement.policy",
     * "rack-aware")} or {@link java.util.Properties}.
     *
     * @param settings as {@link ClientConfig#of} takes them, and those of {@code client.stream}; ConfigProblems names what is wrong with them
     */
    public static CompletableFuture<Namespace> connect(String uri, Map<?, ?> settings) {
        ConfigTree tree = ConfigTree.of("client settings", settings);
        ConfigSection section = tree.section("client");
        ClientConfig client = ClientConfig.from(section);
        WriterConfig writer = WriterConfig.from(section.section("stream"));
        tree.check();
        return connect(uri, ownDefault().withWriter(writer), client);
    }

    /** As {@link #connect(String, NamespaceConfig, ClientConfig)}, with ledgers as {@link ClientConfig#DEFAULT} has them. */
    public static CompletableFuture<Namespace> connect(String uri, NamespaceConfig config) {
        return connect(uri, config, ClientConfig.DEFAULT);
    }

    /**
     * Connects to a cluster with a thread and sockets of the namespace's own, which {@link Namespace#close} ends too; for the rest as {@link
     * #open(NamespaceConfig, Cluster, LedgerClient)}. Who has a ledger client already uses that one.
     *
     * @param uri such as {@code zk+hierarchical://127.0.0.1:2181/ledgers}; IllegalArgumentException if it is malformed
     * @param client how the ledgers of streams are written, placed and read
     * @return completes on that thread; fails with StreamException.Unavailable, leaving nothing behind, if no cluster answers there
     */
    public static CompletableFuture<Namespace> connect(String uri, NamespaceConfig config, ClientConfig client) {
        Objects.requireNonNull(config, "a namespace needs a configuration, such as NamespaceConfig.DEFAULT");
        MetadataUri place = MetadataUri.parse(uri);
        Promise<Cluster> opened = Cluster.open(place, client);
        Loop loop = opened.loop();
        Promise<Namespace> connected = loop.promise();
        // what is open so far, in the order of closing; on the loop only
        List<Runnable> parts = new ArrayList<>();
        opened.thenCompose(cluster -> {
                    parts.add(cluster::close);
                    return cluster.openLedgers().thenCompose(ledgers -> {
                        parts.add(0, ledgers::close);
                        return open(config, cluster, ledgers, parts);
                    });
                })
                .onComplete(
                        namespace -> {
                            if (!connected.complete(namespace)) {
                                namespace.close(); // the caller gave up waiting
                            }
                        },
                        failure -> {
                            connected.completeExceptionally(unreachable(place, failure));
                            new Closing("a namespace that did not open", parts).close();
                        });
        return connected;
    }

    private static NamespaceConfig ownDefault() {
        return NamespaceConfig.DEFAULT.withAddress(
                "process " + ProcessHandle.current().pid());
    }

    private static StreamException unreachable(MetadataUri cluster, Throwable failure) {
        return failure instanceof StreamException known
                ? known
                : new StreamException.Unavailable(
                        Outcome.NOT_APPLIED,
                        "the cluster at %s cannot be used: %s".formatted(cluster, failure.getMessage()),
                        failure);
    }

    /**
     * Shows this process in the namespace and opens it, made on first use.
     *
     * @param ledgers a client of {@code cluster}; both stay the caller's, to be closed after the namespace
     * @return completes on a loop; fails with StreamException.Unavailable when the metadata store does not answer
     */
    public static CompletableFuture<Namespace> open(NamespaceConfig config, Cluster cluster, LedgerClient ledgers) {
        Objects.requireNonNull(cluster, "which cluster? It is null");
        return open(config, cluster, ledgers, List.of());
    }

    /**
     * A janitor for the streams of a namespace, to be started, and closed before {@code ledgers} and {@code cluster}. It has no part in owning streams, and several may look
     * after the same ones.
     */
    public static CompletableFuture<Janitor> lookAfter(NamespaceConfig config, Cluster cluster, LedgerClient ledgers) {
        // Rejects an invalid path before anything is read.
        NamespaceLayout.of(config.streamRoot(), config.namespace());
        Loop loop = cluster.loops().of(0);
        return SameClusterStore.open(cluster.store(), cluster.uri(), loop, ledgers.metrics())
                .thenCompose(store -> layout(config, store, ledgers, loop)
                        .thenApply(layout -> janitor(config, layout, store, ledgers, loop)));
    }

    private static Janitor janitor(
            NamespaceConfig config, NamespaceLayout layout, MetaStore store, LedgerClient ledgers, Loop loop) {
        StreamNodes records = new StreamNodes(store, layout, config.recordSegmentsMax());
        return new Janitor(store, layout, records, ledgers, JanitorConfig.of(config.writer()), config.address(), loop);
    }

    /** Finds the paths of the namespace. Only a {@link SameClusterStore} identifies a cluster to bind it to. */
    private static CompletableFuture<NamespaceLayout> layout(
            NamespaceConfig config, MetaStore store, LedgerClient ledgers, Loop loop) {
        return store instanceof SameClusterStore same
                ? new ClusterBinding(store, same.cluster(), ledgers, config.streamRoot(), config.namespace(), loop)
                        .resolve()
                : CompletableFuture.completedFuture(NamespaceLayout.of(config.streamRoot(), config.namespace()));
    }

    private static CompletableFuture<Namespace> open(
            NamespaceConfig config, Cluster cluster, LedgerClient ledgers, List<Runnable> closeAfter) {
        return SameClusterStore.open(
                        cluster.store(), cluster.uri(), cluster.loops().of(0), ledgers.metrics())
                .thenCompose(store -> open(
                        config,
                        store,
                        ledgers,
                        cluster.loops(),
                        new SecureEntropy(),
                        SystemClock.INSTANCE,
                        Buffers.POOL,
                        closeAfter));
    }

    /**
     * As {@link #open(NamespaceConfig, Cluster, LedgerClient)}, over parts of the caller's making, to be closed after the namespace.
     *
     * @param store a {@link SameClusterStore}; with any other store the namespace is not bound to its cluster, so the
     *     caller must ensure that no other cluster uses the same stream root
     * @param loops those of {@code ledgers}, so that a stream and its ledgers share one
     */
    public static CompletableFuture<Namespace> open(
            NamespaceConfig config, MetaStore store, LedgerClient ledgers, Loops loops, Entropy entropy, Clock clock) {
        return open(config, store, ledgers, loops, entropy, clock, Buffers.POOL, List.of());
    }

    /**
     * As {@link #open(NamespaceConfig, MetaStore, LedgerClient, Loops, Entropy, Clock)}.
     *
     * @param probe means nothing
     * @param allocator where batches are filled
     * @deprecated use the one without {@code probe} and {@code allocator}
     */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester") // the allocator counts
    public static CompletableFuture<Namespace> open(
            NamespaceConfig config,
            MetaStore store,
            LedgerClient ledgers,
            Loops loops,
            Entropy entropy,
            Clock clock,
            Probe probe,
            ByteBufAllocator allocator) {
        return open(config, store, ledgers, loops, entropy, clock, allocator, List.of());
    }

    /** @param closeAfter what is closed after the namespace, in this order */
    private static CompletableFuture<Namespace> open(
            NamespaceConfig config,
            MetaStore store,
            LedgerClient ledgers,
            Loops loops,
            Entropy entropy,
            Clock clock,
            ByteBufAllocator allocator,
            List<Runnable> closeAfter) {
        Objects.requireNonNull(store, "a namespace needs a metadata store");
        Objects.requireNonNull(ledgers, "a namespace needs a ledger client");
        Objects.requireNonNull(entropy, "a namespace needs a source of random numbers, such as SecureEntropy");
        Objects.requireNonNull(clock, "a namespace needs a clock, such as SystemClock.INSTANCE");
        Objects.requireNonNull(allocator, "a namespace needs an allocator of buffers");
        Loop loop = loops.of(0);
        Promise<Namespace> opened = loop.promise();
        opened.follow(layout(config, store, ledgers, loop)
                .thenCompose(layout ->
                        openAt(layout, config, store, ledgers, loops, entropy, clock, allocator, closeAfter)));
        return opened;
    }

    private static Promise<Namespace> openAt(
            NamespaceLayout layout,
            NamespaceConfig config,
            MetaStore store,
            LedgerClient ledgers,
            Loops loops,
            Entropy entropy,
            Clock clock,
            ByteBufAllocator allocator,
            List<Runnable> closeAfter) {
        Loop loop = loops.of(0);
        StreamNodes records = new StreamNodes(store, layout, config.recordSegmentsMax());
        Instances instances = new Instances(store, layout, entropy, loop, config.address(), config.adminAddress());
        StreamDirectory directory = new StreamDirectory(store, layout, records, entropy, loop);
        ClusterClock checked = ClusterClock.create(store, layout.root(), "writer", clock, loop, ledgers.metrics());
        StreamWriters writers =
                new StreamWriters(records, ledgers, instances, config.writer(), loops, entropy, checked, allocator);
        StreamReaders readers = new StreamReaders(records, ledgers, config.reader(), loops, writers::committedTail);
        NamespaceComponents components = new NamespaceComponents(
                instances,
                directory,
                new NameListing(store, layout, loop),
                new CursorNodes(store, layout),
                new RecordDeletion(
                        store, layout, records, ledgers, config.writer().upkeep(), checked, loop),
                checked,
                writers,
                readers,
                ledgers,
                loop);
        StoredNamespace namespace = new StoredNamespace(components, closeAfter);
        return instances.register(config.openTimeout()).thenApply(registered -> namespace);
    }
}
