package io.daybook.proxy.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.seam.HostPort;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.ownership.Instances;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class KafkaNodeIdsTest {
    private static final NamespaceLayout LAYOUT = NamespaceLayout.of("/daybook", "default");
    private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(10);

    private final SimWorld world = new SimWorld(1);

    private CompletableFuture<Void> start(String process, String url, String kafkaAddress) {
        return start(process, url, kafkaAddress, null);
    }

    private CompletableFuture<Void> start(
            String process, String url, String kafkaAddress, @Nullable HostPort external) {
        SimNode node = world.node(process);
        Instances registry = new Instances(node.metaStore(), LAYOUT, node.entropy(), node.loop("main"), url, "");
        return registry.register(SESSION_TIMEOUT)
                .thenCompose(registered -> KafkaNodeIds.awaitFree(
                        registry, url, HostPort.parse(kafkaAddress), external, SESSION_TIMEOUT, node.loop("main")))
                .thenCompose(free ->
                        KafkaNodeIds.publish(registry, url, HostPort.parse(kafkaAddress), external, node.loop("main")));
    }

    @Test
    void refusesAnotherAddressWithTheSameId() {
        world.tolerate(IllegalArgumentException.class::isInstance);
        Map<Integer, String> seen = new HashMap<>();
        String first = null;
        String second = "";
        for (int i = 0; first == null; i++) {
            second = "host" + i + ":9092";
            first = seen.put(KafkaNodeIds.of(second), second);
        }
        assertThat(seen.keySet()).allMatch(id -> id >= 0 && id < 1 << 30);
        world.await(start("a", "http://a", first));

        CompletableFuture<Void> refused = start("b", "http://b", second);

        assertThatThrownBy(() -> world.await(refused))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll(first, second, "http://a", "proxy.kafka.advertised");
    }

    @Test
    void neverAdmitsTwoProxiesThatStartTogetherWithOneAddress() {
        world.tolerate(IllegalArgumentException.class::isInstance);
        var both = List.of(start("a", "http://a", "kafka:9092"), start("b", "http://b", "kafka:9092"));
        world.runFor(SESSION_TIMEOUT.multipliedBy(3));

        assertThat(both).anyMatch(CompletableFuture::isCompletedExceptionally);
    }

    @Test
    void givesAnExternalAddressToAnotherProxyOnlyAfterItsOwnerHasEnded() {
        world.tolerate(IllegalArgumentException.class::isInstance);
        HostPort external = new HostPort("kafka.example", 9094);
        world.await(start("a", "http://a", "a:9092", external));

        assertThatThrownBy(() -> world.await(start("b", "http://b", "b:9092", external)))
                .hasMessageContainingAll("http://a", "proxy.kafka.external.advertised");

        world.node("a").kill();
        world.await(start("c", "http://c", "c:9092", external));
    }

    @Test
    void ignoresTheRegistrationFromBeforeARestart() {
        world.await(start("a", "http://a", "kafka:9092"));

        world.await(start("restarted", "http://a", "kafka:9092"));
    }

    @Test
    void waitsForTheSessionOfAKilledPredecessorWithAnotherUrl() {
        world.tolerate(IllegalArgumentException.class::isInstance);
        world.await(start("a", "http://a", "kafka:9092"));
        world.node("a").kill();

        world.await(start("b", "http://b", "kafka:9092"));
    }
}
