package io.daybook.proxy.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.seam.HostPort;
import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.proxy.server.KafkaPortConfig;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.suite.TestPorts;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class ExternalListenerTest {

    private static ProxyConfig withExternal(int port, @Nullable HostPort advertised) {
        return ProxyConfig.builder()
                .kafka(KafkaPortConfig.at(0).withExternal(new KafkaPortConfig.Listener(port, advertised)))
                .build();
    }

    private static Map<Integer, Integer> portsById(Admin admin) {
        Collection<Node> nodes = Awaiting.value(
                "both brokers are known", () -> admin.describeCluster().nodes().get(), found -> found.size() == 2);
        return nodes.stream().collect(Collectors.toMap(Node::id, Node::port));
    }

    @Test
    void givesEachClientTheAddressesOfItsListener() throws Exception {
        try (KafkaProxies proxies = new KafkaProxies()) {
            List<ProxyProcess> both =
                    List.of(proxies.start(withExternal(0, null)), proxies.start(withExternal(0, null)));
            List<Integer> ports = both.stream()
                    .map(proxy -> proxy.kafkaExternalAddress().orElseThrow().port())
                    .toList();
            Map<String, Object> outside = Map.of("bootstrap.servers", "127.0.0.1:" + ports.getFirst());
            try (Admin internal = proxies.admin();
                    Admin external = Admin.create(outside);
                    var producer = proxies.producer(outside)) {
                assertThat(portsById(external).values()).containsExactlyInAnyOrderElementsOf(ports);
                assertThat(portsById(internal).values()).doesNotContainAnyElementsOf(ports);
                assertThat(portsById(internal).keySet())
                        .isEqualTo(portsById(external).keySet());

                producer.send(new ProducerRecord<>("orders", "value")).get();

                assertThat(producer.partitionsFor("orders").getFirst().leader().port())
                        .isIn(ports);
                assertThat(external.describeConsumerGroups(List.of("billing"))
                                .all()
                                .get()
                                .get("billing")
                                .coordinator()
                                .port())
                        .isIn(ports);
            }
        }
    }

    @Test
    void advertisesItsOwnHost() throws Exception {
        int port = TestPorts.reserve();
        HostPort advertised = new HostPort("localhost", port);
        try (KafkaProxies proxies = new KafkaProxies()) {
            proxies.start(withExternal(port, advertised));
            try (Admin external = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + port))) {
                assertThat(external.describeCluster().nodes().get())
                        .extracting(Node::host)
                        .containsExactly("localhost");
            }
        }
    }
}
