package io.daybook.namespace.client;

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
import io.daybook.namespace.Daybook;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.metadata.ClusterBinding;
import io.daybook.namespace.metadata.CursorNodes;
import io.daybook.namespace.metadata.NameListing;
import io.daybook.namespace.metadata.NamespaceEvents;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.StreamDirectory;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.namespace.metadata.SystemDirectory;
import io.daybook.namespace.metadata.TopicDirectory;
import io.daybook.namespace.metadata.TopicLookups;
import io.daybook.namespace.metadata.UnplaceableStreams;
import io.daybook.namespace.ownership.Instances;
import io.daybook.namespace.retention.Janitor;
import io.daybook.namespace.retention.JanitorConfig;
import io.daybook.namespace.retention.RecordDeletion;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.archive.Archive;
import io.daybook.stream.reader.StreamReaders;
import io.daybook.stream.writer.StreamWriters;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Assembles the direct client. Applications use {@link Daybook#connect} or {@link Daybook#connectAsync} instead. In a
 * namespace that this class returns, {@code openWriter(name)} does not wait for another owner, and writers do not
 * continue after an outage.
 */
public final class Namespaces {
    private Namespaces() {}

    /**
     * Connects to the namespace {@code default} with the default settings.
     *
     * @param uri the URI of the cluster, such as {@code zk+hierarchical://127.0.0.1:2181/ledgers}
     * @return a future with the namespace; it fails with {@code Unavailable} if the cluster cannot be reached
     * @throws IllegalArgumentException if {@code uri} is malformed
     * @deprecated use {@link Daybook#connectAsync(String)}
     */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester")
    public static CompletableFuture<Namespace> connect(String uri) {
        return connect(uri, Map.of());
    }

    /**
     * Connects with settings.
     *
     * @param uri the URI of the cluster, such as {@code zk+hierarchical://127.0.0.1:2181/ledgers}
     * @param settings client settings, with the keys of the configuration file
     * @return a future with the namespace; it fails with {@code Unavailable} if the cluster cannot be reached
     * @throws IllegalArgumentException if {@code uri} is malformed
     * @deprecated use {@link Daybook#connectAsync(String, Map)}
     */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester")
    public static CompletableFuture<Namespace> connect(String uri, Map<?, ?> settings) {
        return new ZooKeeperProvider().connect(uri, settings);
    }

    /**
     * Connects to a namespace, with the default configuration of the ledger client.
     *
     * @param uri the URI of the cluster, such as {@code zk+hierarchical://127.0.0.1:2181/ledgers}
     * @param config the namespace, and the settings of its writers and readers
     * @return a future with the namespace; it fails with {@code Unavailable} if the cluster cannot be reached
     * @throws IllegalArgumentException if {@code uri} is malformed
     * @deprecated use {@link Daybook#connectAsync(String, Map)}
     */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester")
    public static CompletableFuture<Namespace> connect(String uri, NamespaceConfig config) {
        return connect(uri, config, ClientConfig.DEFAULT);
    }

    /**
     * Connects to a namespace. The namespace gets its own I/O threads and connections, which {@link Namespace#close}
     * closes.
     *
     * @param uri the URI of the cluster, such as {@code zk+hierarchical://127.0.0.1:2181/ledgers}
     * @param config the namespace, and the settings of its writers and readers
     * @param client the configuration of the ledger client
     * @return a future with the namespace; it fails with {@code Unavailable} if the cluster cannot be reached
     * @throws IllegalArgumentException if {@code uri} is malformed
     * @deprecated use {@link Daybook#connectAsync(String, Map)}
     */
    @Deprecated
    public static CompletableFuture<Namespace> connect(String uri, NamespaceConfig config, ClientConfig client) {
        Objects.requireNonNull(config, "a namespace needs a configuration, such as NamespaceConfig.DEFAULT");
        MetadataUri metadataUri = MetadataUri.parse(uri);
        return Cluster.open(metadataUri, client, opened -> openOwning(metadataUri, config, opened));
    }

    /** Opens a namespace that owns the cluster connection, and closes that connection when it is closed. */
    private static Promise<Namespace> openOwning(
            MetadataUri metadataUri, NamespaceConfig config, Promise<Cluster> opened) {
        Loop loop = opened.loop();
        Promise<Namespace> connected = loop.promise();
        // The resources that have been opened so far, in the order of closing. Confined to the loop.
        List<Runnable> closeActions = new ArrayList<>();
        opened.thenCompose(cluster -> {
                    closeActions.add(cluster::close);
                    return cluster.openLedgers().thenCompose(ledgers -> {
                        closeActions.add(0, ledgers::close);
                        return open(config, cluster, ledgers, closeActions);
                    });
                })
                .onComplete(
                        namespace -> {
                            if (!connected.complete(namespace)) {
                                // The caller has cancelled.
                                namespace.close();
                            }
                        },
                        failure -> {
                            connected.completeExceptionally(unreachable(metadataUri, failure));
                            new Closing("a namespace that did not open", closeActions).close();
                        });
        return connected;
    }

    private static StreamException unreachable(MetadataUri cluster, Throwable failure) {
        if (failure instanceof StreamException known) {
            return known;
        }
        String reason = String.valueOf(failure.getMessage());
        return new StreamException.Unavailable(
                Outcome.NOT_APPLIED,
                reason.contains(cluster.toString())
                        ? reason
                        : "the cluster at %s cannot be used: %s".formatted(cluster, reason),
                failure);
    }

    /**
     * Opens a namespace on an existing ledger client, and registers this process in it. The namespace is created on
     * first use.
     *
     * @param config the namespace, and the settings of its writers and readers
     * @param cluster the connection to the cluster, which the caller closes after the namespace
     * @param ledgers a client of {@code cluster}, which the caller closes after the namespace
     * @return a future with the namespace; it fails with {@code Unavailable} if ZooKeeper does not respond
     * @deprecated for applications; use {@link Daybook#connectAsync(String, Map)}
     */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester")
    public static CompletableFuture<Namespace> open(NamespaceConfig config, Cluster cluster, LedgerClient ledgers) {
        Objects.requireNonNull(cluster, "cluster must not be null");
        return open(config, cluster, ledgers, List.of());
    }

    /**
     * Creates a janitor, which applies retention and frees the space of deleted records in one namespace. A janitor
     * owns no streams, and several janitors may serve the same namespace.
     *
     * @param config the namespace
     * @param cluster the connection to the cluster
     * @param ledgers a client of {@code cluster}
     * @return a future with the janitor, which the caller starts, and closes before {@code ledgers} and {@code cluster}
     */
    public static CompletableFuture<Janitor> lookAfter(NamespaceConfig config, Cluster cluster, LedgerClient ledgers) {
        // Rejects an invalid path before anything is read.
        NamespaceLayout.of(config.streamRoot(), config.namespace());
        Loop loop = cluster.loops().of(0);
        return SameClusterStore.openForStreams(cluster.store(), cluster.uri(), loop, ledgers.metrics())
                .thenCompose(store -> layout(config, store, ledgers, loop)
                        .thenApply(layout -> new Janitor(
                                store,
                                layout,
                                new StreamNodes(store, layout, config.recordSegmentsMax()),
                                ledgers,
                                JanitorConfig.of(config.writer()),
                                config.archive(),
                                config.address(),
                                new SecureEntropy(),
                                loop)));
    }

    /**
     * Finds the paths of the namespace. The namespace is bound to a cluster only if {@code store} is a
     * {@link SameClusterStore}, because other stores do not identify their cluster.
     */
    private static CompletableFuture<NamespaceLayout> layout(
            NamespaceConfig config, MetaStore store, LedgerClient ledgers, Loop loop) {
        return store instanceof SameClusterStore clusterStore
                ? new ClusterBinding(
                                store, clusterStore.cluster(), ledgers, config.streamRoot(), config.namespace(), loop)
                        .resolve()
                : CompletableFuture.completedFuture(NamespaceLayout.of(config.streamRoot(), config.namespace()));
    }

    private static CompletableFuture<Namespace> open(
            NamespaceConfig config, Cluster cluster, LedgerClient ledgers, List<Runnable> closeAfter) {
        return SameClusterStore.openForStreams(
                        cluster.store(), cluster.uri(), cluster.loops().of(0), ledgers.metrics())
                .thenCompose(store -> open(
                                config,
                                store,
                                ledgers,
                                cluster.loops(),
                                new SecureEntropy(),
                                SystemClock.INSTANCE,
                                Buffers.POOL,
                                Stream.concat(Stream.<Runnable>of(store::close), closeAfter.stream())
                                        .toList())
                        .whenComplete((namespace, failure) -> {
                            if (failure != null) {
                                store.close();
                            }
                        }));
    }

    /**
     * Opens a namespace on components that the caller provides. The caller closes them after the namespace.
     *
     * @param config the namespace, and the settings of its writers and readers
     * @param store a {@link SameClusterStore}; with any other store the namespace is not bound to its cluster, so the
     *     caller must ensure that no other cluster uses the same stream root
     * @param ledgers the ledger client
     * @param loops the loops of {@code ledgers}, so that a stream and its ledgers share one
     * @param entropy the source of random ids
     * @param clock the clock for timestamps
     * @return a future with the namespace
     * @deprecated for applications; use {@link Daybook#connectAsync(String, Map)}
     */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester")
    public static CompletableFuture<Namespace> open(
            NamespaceConfig config, MetaStore store, LedgerClient ledgers, Loops loops, Entropy entropy, Clock clock) {
        return open(config, store, ledgers, loops, entropy, clock, Buffers.POOL, List.of());
    }

    /**
     * Opens a namespace on components that the caller provides, including a buffer allocator.
     *
     * @param probe not used
     * @param allocator allocates the buffers of batches
     * @return a future with the namespace
     * @deprecated for applications; use {@link Daybook#connectAsync(String, Map)}
     */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester")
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

    /** Opens a namespace that runs the {@code closeAfter} actions, in order, after it has closed itself. */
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
        StreamNodes streamNodes = new StreamNodes(store, layout, config.recordSegmentsMax())
                .withArchive(config.archive(), ledgers.metrics(), loop);
        Archive archive = Objects.requireNonNull(streamNodes.archive());
        Instances instances = new Instances(store, layout, entropy, loop, config.address(), config.adminAddress());
        List<StreamDirectory> directories = loops.all().stream()
                .map(each -> new StreamDirectory(store, layout, streamNodes, ledgers, entropy, each))
                .toList();
        TopicLookups topicLookups = new TopicLookups(streamNodes, directories.get(0), loop);
        ClusterClock clusterClock = ClusterClock.create(store, layout.root(), "writer", clock, loop, ledgers.metrics());
        StreamWriters writers = new StreamWriters(
                streamNodes, ledgers, instances, config.writer(), loops, entropy, clusterClock, allocator);
        StreamReaders readers = new StreamReaders(streamNodes, ledgers, config.reader(), loops, writers::committedTail);
        NamespaceComponents components = new NamespaceComponents(
                instances,
                streamNodes,
                () -> new NamespaceEvents(store, layout, true, loop),
                directories,
                topicLookups,
                new TopicDirectory(store, layout, streamNodes, topicLookups, ledgers, entropy, loop),
                new NameListing(store, layout, loop),
                new SystemDirectory(store, layout, entropy, loop),
                new CursorNodes(store, layout),
                new ObservedLeases(),
                CursorNodes.ofLeases(store, layout),
                new ObservedLeases(),
                new UnplaceableStreams(store, layout),
                new RecordDeletion(
                        store, layout, streamNodes, ledgers, config.writer().upkeep(), clusterClock, loop),
                clusterClock,
                writers,
                readers,
                ledgers,
                loops);
        StoredNamespace namespace = new StoredNamespace(
                components,
                Stream.concat(Stream.<Runnable>of(archive::close), closeAfter.stream())
                        .toList());
        return instances.register(config.openTimeout()).thenApply(registered -> namespace);
    }
}
