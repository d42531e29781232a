package io.daybook.proxy.kafka.server;

import io.daybook.base.seam.HostPort;
import io.daybook.proxy.kafka.admin.ConsoleAdministration;
import io.daybook.proxy.kafka.admin.GroupAdminClient;
import io.daybook.proxy.kafka.admin.TopicAdminApis;
import io.daybook.proxy.kafka.api.ApiRegistry;
import io.daybook.proxy.kafka.fetch.ReadApis;
import io.daybook.proxy.kafka.group.GroupApis;
import io.daybook.proxy.kafka.metadata.MetadataApis;
import io.daybook.proxy.kafka.produce.ProduceApis;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.service.KafkaAdministration;
import io.daybook.proxy.service.StreamService;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

/** Creates the handlers of all APIs, and the components that they share. */
final class KafkaApis implements AutoCloseable {
    private final ArrayDeque<Runnable> closers = new ArrayDeque<>();
    private final KafkaAdministration administration;

    KafkaApis(
            ApiRegistry apis,
            ProxyConfig config,
            HostPort address,
            StreamService service,
            ProxyComponents components,
            Supplier<GroupAdminClient> groupClients) {
        MetadataApis metadata = new MetadataApis(
                apis, address, config.kafka().autoCreate(), config.kafka().defaultPartitions(), service, components);
        closers.push(metadata::close);
        TopicAdminApis.register(
                apis,
                service.topics(),
                metadata.catalog(),
                metadata.brokers().self(),
                metadata.brokers()::all,
                config.kafka(),
                brokerConfigs());
        ProduceApis.register(apis, service, metadata.catalog(), components.loop());
        closers.push(ReadApis.register(apis, metadata.catalog(), metadata.brokers(), service, components));
        closers.push(new GroupApis(apis, metadata.catalog(), metadata.brokers(), service, components)::close);
        administration = new ConsoleAdministration(
                service.topics(), metadata.catalog(), config.kafka().defaultPartitions(), groupClients);
    }

    KafkaAdministration administration() {
        return administration;
    }

    private static Map<String, Object> brokerConfigs() {
        Map<String, Object> configs = new HashMap<>(GroupApis.brokerConfigs());
        configs.put("log.dirs", MetadataApis.LOG_DIRECTORY);
        configs.put("connections.max.idle.ms", KafkaConnection.IDLE_TIMEOUT.toMillis());
        configs.put("socket.request.max.bytes", ProduceSplitter.REQUEST_BYTES_MAX);
        return configs;
    }

    /** Closes the components in the reverse order of their creation. */
    @Override
    public void close() {
        closers.forEach(Runnable::run);
    }
}
