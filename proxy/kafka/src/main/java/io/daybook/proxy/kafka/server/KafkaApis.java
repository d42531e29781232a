package io.daybook.proxy.kafka.server;

import io.daybook.base.seam.HostPort;
import io.daybook.proxy.kafka.admin.TopicAdminApis;
import io.daybook.proxy.kafka.api.ApiRegistry;
import io.daybook.proxy.kafka.fetch.ReadApis;
import io.daybook.proxy.kafka.group.GroupApis;
import io.daybook.proxy.kafka.metadata.MetadataApis;
import io.daybook.proxy.kafka.produce.ProduceApis;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.service.StreamService;
import java.util.ArrayDeque;

/** Creates the handlers of all APIs, and the components that they share. */
final class KafkaApis implements AutoCloseable {
    private final ArrayDeque<Runnable> closers = new ArrayDeque<>();

    KafkaApis(
            ApiRegistry apis, ProxyConfig config, HostPort address, StreamService service, ProxyComponents components) {
        MetadataApis metadata = new MetadataApis(apis, address, config.kafka().autoCreate(), service, components);
        closers.push(metadata::close);
        TopicAdminApis.register(apis, service.topics(), metadata.catalog());
        ProduceApis.register(apis, service, metadata.catalog());
        ReadApis.register(apis, metadata.catalog(), service, components);
        closers.push(new GroupApis(apis, metadata.catalog(), metadata.brokers(), service, components)::close);
    }

    /** Closes the components in the reverse order of their creation. */
    @Override
    public void close() {
        closers.forEach(Runnable::run);
    }
}
