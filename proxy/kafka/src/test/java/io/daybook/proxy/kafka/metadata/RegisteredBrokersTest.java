package io.daybook.proxy.kafka.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.seam.HostPort;
import io.daybook.namespace.ProcessRegistry.Registration;
import io.daybook.proxy.owned.ProxyRanking;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Node;
import org.junit.jupiter.api.Test;

final class RegisteredBrokersTest {
    private static final String STREAM = "orders";
    private static final List<String> RANKED =
            ProxyRanking.sorted(STREAM, List.of("http://a:1", "http://b:1", "http://c:1"));
    private static final String FIRST = RANKED.get(0);
    private static final String SECOND = RANKED.get(1);
    private static final String SELF = RANKED.get(2);

    private boolean selfDraining;
    private final RegisteredBrokers brokers =
            new RegisteredBrokers("cluster", SELF, "instance", new HostPort("self", 9092), () -> selfDraining);

    private Optional<String> leader(String owner) {
        return brokers.leader(STREAM, owner).map(Node::host);
    }

    private void register(boolean firstDraining, boolean secondDraining) {
        brokers.update(List.of(
                new Registration(FIRST, "first:9092", firstDraining, 1),
                new Registration(SECOND, "second:9092", secondDraining, 1)));
    }

    @Test
    void namesTheOwnerEvenWhileItDrains() {
        register(false, true);

        assertThat(leader(SECOND)).contains("second");
        assertThat(leader(SELF)).contains("self");
    }

    @Test
    void namesTheFirstChoiceIfNoLiveProxyOwnsTheStream() {
        register(false, false);

        assertThat(leader("")).contains("first");
        assertThat(leader("http://dead:1")).contains("first");
        assertThat(leader("an application")).contains("first");
    }

    @Test
    void skipsDrainingProxiesUnlessAllAreDraining() {
        register(true, false);
        assertThat(leader("")).contains("second");
        register(true, true);
        assertThat(leader("")).contains("self");
        selfDraining = true;
        assertThat(leader("")).contains("first");
    }

    @Test
    void namesNoLeaderIfTheOwnerHasNoKafkaPort() {
        brokers.update(List.of(new Registration(FIRST, "", false, 1)));

        assertThat(leader(FIRST)).isEmpty();
        assertThat(leader("")).contains("self");
        assertThat(brokers.all()).containsExactly(brokers.self());
    }

    @Test
    void usesTheNewerRegistrationOfARestartedProxy() {
        brokers.update(
                List.of(new Registration(FIRST, "new:9092", false, 2), new Registration(FIRST, "old:9092", true, 1)));

        assertThat(leader("")).contains("new");
        assertThat(brokers.all()).extracting(Node::host).containsExactlyInAnyOrder("new", "self");
    }
}
