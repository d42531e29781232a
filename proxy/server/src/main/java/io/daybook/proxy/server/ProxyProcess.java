package io.daybook.proxy.server;

import io.daybook.admin.cluster.ClusterApi;
import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Closing;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.HostPort;
import io.daybook.base.time.SystemClock;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.Cluster;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.ledger.metadata.SessionGauge;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.access.AccessStore;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.namespace.client.Namespaces;
import io.daybook.namespace.metadata.ClusterBinding;
import io.daybook.namespace.retention.Janitor;
import io.daybook.namespace.retention.RewriteLimits;
import io.daybook.namespace.summary.GroupSource;
import io.daybook.namespace.summary.NamespaceMetrics;
import io.daybook.namespace.summary.ScanConfig;
import io.daybook.proxy.service.StreamService;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * A complete proxy: its connection to the cluster, its namespace and access rules, the client and admin ports, and a
 * janitor that applies retention. Several can run in one JVM.
 *
 * <p>Thread-safe. {@link #start} and {@link #close} block, so do not call them on a loop.
 */
public final class ProxyProcess implements AutoCloseable {
    /** The read-ahead of each reader. It is smaller than in a direct client, because a proxy has many readers. */
    private static final DataSize READ_AHEAD = DataSize.mebibytes(1);

    /**
     * The configuration of a proxy process.
     *
     * @param metadata the metadata URI of the cluster
     * @param client the settings of the proxy's ledger client
     * @param namespace the namespace and the settings of its writers; the proxy sets the addresses and the read-ahead
     * @param proxy the settings of the proxy itself
     * @param scan the settings of the metrics of streams and cursors, which the proxy exports while its janitor is
     *     active
     * @param rewrite the resources for merging and compaction
     */
    public record Config(
            MetadataUri metadata,
            ClientConfig client,
            NamespaceConfig namespace,
            ProxyConfig proxy,
            ScanConfig scan,
            RewriteLimits rewrite) {

        /** Creates a configuration with the default memory for compaction. */
        public Config(
                MetadataUri metadata,
                ClientConfig client,
                NamespaceConfig namespace,
                ProxyConfig proxy,
                ScanConfig scan,
                DataSize rewriteRate) {
            this(
                    metadata,
                    client,
                    namespace,
                    proxy,
                    scan,
                    new RewriteLimits(rewriteRate, RewriteLimits.DEFAULT.compactionMemory()));
        }

        /** Returns how much merging and compaction may read per second. */
        public DataSize rewriteRate() {
            return rewrite.rate();
        }

        /** Creates a configuration with the default limits for merging and compaction. */
        public Config(
                MetadataUri metadata,
                ClientConfig client,
                NamespaceConfig namespace,
                ProxyConfig proxy,
                ScanConfig scan) {
            this(metadata, client, namespace, proxy, scan, RewriteLimits.DEFAULT);
        }

        /** Creates a configuration with the default settings for the metrics of streams and cursors. */
        public Config(MetadataUri metadata, ClientConfig client, NamespaceConfig namespace, ProxyConfig proxy) {
            this(metadata, client, namespace, proxy, ScanConfig.DEFAULT);
        }

        /** Serves the default namespace with default client settings. */
        public static Config of(MetadataUri metadata, ProxyConfig proxy) {
            return new Config(metadata, ClientConfig.DEFAULT, NamespaceConfig.DEFAULT, proxy);
        }
    }

    private final ProxyServer server;
    private final HostPort adminAddress;
    private final @Nullable HostPort kafkaAddress;
    private final AccessStore access;
    private final Closing closing;

    private ProxyProcess(
            ProxyServer server,
            HostPort adminAddress,
            @Nullable HostPort kafkaAddress,
            AccessStore access,
            Closing closing) {
        this.kafkaAddress = kafkaAddress;
        this.server = server;
        this.adminAddress = adminAddress;
        this.access = access;
        this.closing = closing;
    }

    /**
     * Starts a proxy, and returns when it serves requests. After a failure nothing is left running.
     *
     * @throws IllegalArgumentException if a key file cannot be used, or another proxy has the same Kafka node id
     * @throws io.daybook.base.seam.TransportException if a port is in use
     * @throws CompletionException if the cluster is unreachable or not initialized
     */
    public static ProxyProcess start(Config config) {
        Deque<Runnable> closers = new ArrayDeque<>();
        try {
            return start(config, closers);
        } catch (RuntimeException | Error failure) {
            new Closing("a proxy that failed to start", List.copyOf(closers)).close();
            throw failure;
        }
    }

    /** Starts the components in order, and pushes a close action for each, so that they are closed in reverse order. */
    private static ProxyProcess start(Config config, Deque<Runnable> closers) {
        Cluster cluster = Cluster.open(config.metadata(), config.client()).join();
        closers.push(cluster::close);
        Loop loop = cluster.loops().of(0);
        LedgerClient ledgers = cluster.openLedgers().join();
        closers.push(ledgers::close);
        SessionGauge.register(cluster.store(), ledgers.metrics(), loop);
        ClusterLayout layout =
                ClusterLayout.open(cluster.store(), cluster.uri(), loop).join();
        NamespaceConfig namespaceConfig = config.namespace();
        ClusterBinding binding = new ClusterBinding(
                cluster.store(), layout, ledgers, namespaceConfig.streamRoot(), namespaceConfig.namespace(), loop);
        SameClusterStore store = new SameClusterStore(cluster.store(), cluster.uri(), layout, loop);
        // Decoding many ACLs on a loop of the streams would delay appends.
        ThreadLoop rulesLoop = ThreadLoop.start("db-rules", SystemClock.INSTANCE);
        closers.push(rulesLoop::close);
        AccessStore access = new AccessStore(
                SameClusterStore.openForStreams(cluster.store(), cluster.uri(), loop, new Metrics())
                        .join(),
                binding.resolve().join(),
                rulesLoop);

        // Decoding many offsets or scanning many streams on a loop of the streams would delay appends.
        ThreadLoop lagLoop = ThreadLoop.start("db-lag", SystemClock.INSTANCE);
        closers.push(lagLoop::close);

        // The ports are bound first, because the namespace publishes their addresses.
        ProxyServer server = ProxyServer.listen(config.proxy());
        closers.push(server::close);
        HostPort admin = server.openAdmin(
                ledgers.metrics(),
                ClusterApi.open(store, true, config.client().tls(), new NamespaceSurvey(namespaceConfig.streamRoot())));
        HostPort kafka = server.openKafka();
        NamespaceConfig published = namespaceConfig
                .withAddress(server.url())
                .withAdminAddress(admin.toString())
                .withReader(namespaceConfig.reader().withReadAheadSize(READ_AHEAD));
        Namespace namespace = Namespaces.open(published, cluster, ledgers).join();
        GroupSource groups;
        StreamService service;
        try {
            groups = config.proxy().kafka().on() ? openGroups(namespace, lagLoop) : GroupSource.NONE;
            if (kafka != null) {
                joinNodeIdCheck(KafkaNodeIds.awaitFree(
                        namespace.registry(),
                        server.url(),
                        kafka,
                        server.kafkaExternalAddress(),
                        config.client().sessionTimeout(),
                        loop));
            }
            if (!config.client().zone().isEmpty()) {
                namespace.registry().publishZone(config.client().zone()).join();
            }
            service = server.begin(namespace, cluster.loops(), access);
        } catch (RuntimeException failure) {
            // The server takes ownership of the namespace only if begin() succeeds.
            closers.push(namespace::close);
            throw failure;
        }
        // Other proxies send Kafka clients to a published address, so that port serves first. They offer streams
        // through gRPC, which serves last, because a partition has no leader while its owner has no Kafka address.
        if (kafka != null) {
            joinNodeIdCheck(KafkaNodeIds.publish(
                    namespace.registry(), server.url(), kafka, server.kafkaExternalAddress(), loop));
        }
        server.serve(service, groups);

        // The janitor is started last and is therefore closed first. Another proxy's janitor can then take over while
        // this proxy is still handing over its streams.
        Janitor janitor = Namespaces.lookAfter(published, cluster, ledgers).join();
        closers.push(janitor::close);
        janitor.start(config.rewrite());
        janitor.archiveNamespace(groups, namespace);
        NamespaceMetrics namespaceMetrics = new NamespaceMetrics(
                namespace, groups, published.namespace(), config.scan(), janitor::isActive, lagLoop);
        closers.push(namespaceMetrics::close);
        namespaceMetrics.start();
        server.export(namespaceMetrics);
        return new ProxyProcess(server, admin, kafka, access, new Closing("a proxy", List.copyOf(closers)));
    }

    /** The provider is in the artifact of the Kafka port, which is open by now. */
    private static GroupSource openGroups(Namespace namespace, Loop loop) {
        return ServiceLoader.load(GroupSource.Provider.class, ProxyProcess.class.getClassLoader())
                .findFirst()
                .orElseThrow()
                .open(namespace, loop);
    }

    private static void joinNodeIdCheck(CompletableFuture<Void> check) {
        try {
            check.join();
        } catch (CompletionException failure) {
            throw failure.getCause() instanceof IllegalArgumentException collision ? collision : failure;
        }
    }

    /** Returns the address for HTTP and gRPC clients. */
    public HostPort address() {
        return server.address();
    }

    /** Returns the URL under which other proxies know this one. */
    public String url() {
        return server.url();
    }

    /** Returns the address of the console, the health checks and the metrics. */
    public HostPort adminAddress() {
        return adminAddress;
    }

    /** Returns the address for Kafka clients, or nothing if that port is off. */
    public Optional<HostPort> kafkaAddress() {
        return Optional.ofNullable(kafkaAddress);
    }

    /** Returns the address for Kafka clients in another network, or nothing if that listener is off. */
    public Optional<HostPort> kafkaExternalAddress() {
        return Optional.ofNullable(server.kafkaExternalAddress());
    }

    /** Returns the access rules of the namespace, which can be used until the proxy is closed. */
    public AccessStore access() {
        return access;
    }

    /** Returns the metrics of the proxy and of its writers and readers. */
    public Metrics metrics() {
        return server.metrics();
    }

    /** Shuts down gracefully: hands the streams to other proxies, closes the ports, and disconnects. Idempotent. */
    @Override
    public void close() {
        closing.close();
    }
}
