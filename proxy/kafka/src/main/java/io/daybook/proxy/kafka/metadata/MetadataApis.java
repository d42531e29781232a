package io.daybook.proxy.kafka.metadata;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.HostPort;
import io.daybook.namespace.MetadataCache;
import io.daybook.namespace.ProcessRegistry;
import io.daybook.proxy.kafka.api.ApiHandler;
import io.daybook.proxy.kafka.api.ApiRegistry;
import io.daybook.proxy.kafka.api.Brokers;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.owned.StreamTransfers;
import io.daybook.proxy.service.Action;
import io.daybook.proxy.service.StreamService;
import io.daybook.proxy.wire.Redirects;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * One proxy's view of the brokers and topics, and the APIs that report it.
 *
 * <p>Thread safety: thread-safe.
 */
public final class MetadataApis implements AutoCloseable {
    /** The name of the only log directory of each broker. */
    public static final String LOG_DIRECTORY = "/daybook";

    private final CachingTopicCatalog catalog;
    private final RegisteredBrokers brokers;
    private final Loop loop;
    private final ProcessRegistry.Subscription proxiesWatch;
    private final ProcessRegistry.Subscription changes;
    private final TopicPrefetcher prefetcher;
    private final ProcessRegistry.Subscription prefetcherChanges;
    private final Runnable stopConnectionWatch;

    /** Creates the APIs of a port whose automatically created topics have one partition. */
    public MetadataApis(
            ApiRegistry apis, HostPort address, boolean autoCreate, StreamService service, ProxyComponents components) {
        this(apis, address, autoCreate, 1, service, components);
    }

    /**
     * Starts to watch the proxies and topics, and adds the handlers of Metadata, DescribeCluster and DescribeLogDirs.
     *
     * @param apis the registry to add the handlers to
     * @param address the advertised address of this proxy's Kafka port
     * @param autoCreate whether a Metadata request may create a missing topic
     * @param partitions the number of partitions of such a topic
     * @param service the service that creates topics
     * @param components the components of this proxy
     */
    public MetadataApis(
            ApiRegistry apis,
            HostPort address,
            boolean autoCreate,
            int partitions,
            StreamService service,
            ProxyComponents components) {
        MetadataCache cache = components.namespace().cache();
        this.catalog = new CachingTopicCatalog(components.namespace().topics(), cache, components.loop());
        this.loop = components.loop();
        ProcessRegistry registry = components.namespace().registry();
        StreamTransfers transfers = components.owned().transfers();
        this.brokers = new RegisteredBrokers(
                registry.namespaceId(),
                transfers.url(),
                registry.instanceId(),
                address,
                registry.zone(),
                transfers::isDraining);
        this.proxiesWatch = registry.subscribe(Redirects::isProxy, proxies -> {
            // A new leader would otherwise first offer its streams to their dead owner, and wait for a timeout.
            transfers.refreshProxies();
            if (!catalog.reportsAllChanges()) {
                // Streams change their owners when a proxy joins, drains or dies.
                catalog.invalidateAll();
            }
            brokers.update(proxies);
        });
        Supplier<Promise<Void>> publishDraining = () -> {
            registry.publishDraining(transfers.isDraining());
            return loop.completed(null);
        };
        loop.run(() -> transfers.addDrainParticipant(publishDraining));
        this.changes = cache.subscribe(catalog);
        this.stopConnectionWatch = components.namespace().systemStreams().watchConnection(catalog::onConnectionChanged);
        this.prefetcher = new TopicPrefetcher(catalog, loop);
        this.prefetcherChanges = cache.subscribe(prefetcher);
        prefetcher.start();
        AutoCreation creation = autoCreate ? new AutoCreation(service, catalog, partitions) : null;
        apis.add(ApiKeys.METADATA, 0, 12, withBrokers(new MetadataHandler(catalog, brokers, creation, loop)));
        apis.add(ApiKeys.DESCRIBE_CLUSTER, 0, 1, withBrokers(new DescribeClusterHandler(brokers)));
        apis.add(
                ApiKeys.DESCRIBE_LOG_DIRS,
                1,
                5,
                ApiHandler.requiring(
                        Action.DESCRIBE_CLUSTER,
                        withBrokers(new DescribeLogDirsHandler(catalog, brokers, service.streams(), loop))));
    }

    /** Delays requests until the brokers are known. A proxy that has just started would name only itself. */
    private ApiHandler withBrokers(ApiHandler handler) {
        return request -> brokers.loaded().isDone()
                ? handler.handle(request)
                : Async.withTimeout(loop, RefreshingValue.READ_TIMEOUT, "reading the list of proxies", brokers.loaded())
                        .thenCompose(loaded -> handler.handle(request));
    }

    /** Returns the topics. */
    public TopicCatalog catalog() {
        return catalog;
    }

    /** Returns the brokers. */
    public Brokers brokers() {
        return brokers;
    }

    @Override
    public void close() {
        prefetcher.close();
        prefetcherChanges.close();
        stopConnectionWatch.run();
        changes.close();
        proxiesWatch.close();
    }
}
