package io.daybook.proxy.kafka.metadata;

import io.daybook.base.seam.HostPort;
import io.daybook.proxy.kafka.api.ApiRegistry;
import io.daybook.proxy.kafka.api.Brokers;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.StreamService;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * One proxy's view of the brokers and topics, and the APIs that report it.
 *
 * <p>Thread safety: thread-safe.
 */
public final class ClusterMetadata implements AutoCloseable {
    private final CachingTopicCatalog catalog;
    private final RegisteredBrokers brokers;
    private final CompletableFuture<Void> namesWatch;

    /**
     * Starts to watch the topics, and adds the handlers of Metadata and DescribeCluster.
     *
     * @param apis the registry to add the handlers to
     * @param address the advertised address of this proxy's Kafka port
     * @param autoCreate whether a Metadata request may create a missing topic
     * @param service the service that creates topics
     * @param components the components of this proxy
     */
    public ClusterMetadata(
            ApiRegistry apis, HostPort address, boolean autoCreate, StreamService service, ProxyComponents components) {
        this.catalog = new CachingTopicCatalog(new TopicReader(components.namespace()), components.loop());
        this.brokers = new RegisteredBrokers(address);
        this.namesWatch = service.streams().watch(Caller.unrestricted(""), catalog::onNamesChanged);
        AutoCreation creation = autoCreate ? new AutoCreation(service, catalog) : null;
        apis.add(ApiKeys.METADATA, 0, 12, new MetadataHandler(catalog, brokers, creation, components.loop()));
        apis.add(ApiKeys.DESCRIBE_CLUSTER, 0, 1, new DescribeClusterHandler(brokers));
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
        namesWatch.cancel(false);
    }
}
