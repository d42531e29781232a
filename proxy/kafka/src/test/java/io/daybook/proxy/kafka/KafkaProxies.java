package io.daybook.proxy.kafka;

import io.daybook.base.seam.HostPort;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.namespace.SharedCluster;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.proxy.server.KafkaPortConfig;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyProcess;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;

/** Proxies with a Kafka port that serve a new namespace of the {@link SharedCluster}, and stock clients for them. */
public final class KafkaProxies implements AutoCloseable {
    public static final ProxyConfig CONFIG =
            ProxyConfig.builder().kafka(KafkaPortConfig.at(0)).build();

    private static @Nullable KafkaProxies shared;

    private final NamespaceConfig namespace;
    private final List<ProxyProcess> proxies = new ArrayList<>();

    public KafkaProxies() {
        this(SharedCluster.newNamespace());
    }

    public KafkaProxies(NamespaceConfig namespace) {
        this.namespace = namespace;
    }

    /** Returns one proxy that all tests of this JVM share. It is never closed. */
    public static synchronized KafkaProxies shared() {
        if (shared == null) {
            shared = new KafkaProxies();
            shared.start(CONFIG);
        }
        return shared;
    }

    /** Returns a name for a topic or group that no other test uses. */
    public static String uniqueName() {
        return "t-" + UUID.randomUUID();
    }

    public ProxyProcess start(ProxyConfig config) {
        return start(config, SharedCluster.uri());
    }

    public ProxyProcess start(ProxyConfig config, MetadataUri metadata) {
        return start(config, metadata, ClientConfig.DEFAULT);
    }

    public ProxyProcess start(ProxyConfig config, MetadataUri metadata, ClientConfig client) {
        ProxyProcess proxy = ProxyProcess.start(new ProxyProcess.Config(metadata, client, namespace, config));
        proxies.add(proxy);
        return proxy;
    }

    /** Stops a proxy gracefully. */
    public void stop(ProxyProcess proxy) {
        proxies.remove(proxy);
        proxy.close();
    }

    public ProxyProcess first() {
        return proxies.get(0);
    }

    public NamespaceConfig namespace() {
        return namespace;
    }

    public Admin admin() {
        return Admin.create(settings(Map.of()));
    }

    public KafkaProducer<String, String> producer(Map<String, ?> settings) {
        return new KafkaProducer<>(settings(settings), new StringSerializer(), new StringSerializer());
    }

    public KafkaConsumer<String, String> consumer(Map<String, ?> settings) {
        return new KafkaConsumer<>(settings(settings), new StringDeserializer(), new StringDeserializer());
    }

    /** Returns the given client settings together with the addresses of the proxies. */
    public Map<String, Object> settings(Map<String, ?> given) {
        Map<String, Object> settings = new HashMap<>(given);
        settings.putIfAbsent(
                "bootstrap.servers",
                proxies.stream()
                        .flatMap(proxy -> proxy.kafkaAddress().stream())
                        .map(HostPort::toString)
                        .toList());
        return settings;
    }

    @Override
    public void close() {
        List.copyOf(proxies).forEach(this::stop);
    }
}
