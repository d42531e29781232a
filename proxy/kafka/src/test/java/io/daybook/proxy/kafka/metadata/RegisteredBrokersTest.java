package io.daybook.proxy.kafka.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.seam.HostPort;
import io.daybook.namespace.ProcessRegistry.Registration;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.proxy.owned.ProxyRanking;
import io.daybook.proxy.service.StreamRef;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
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
            new RegisteredBrokers("cluster", SELF, "instance", new HostPort("self", 9092), "", () -> selfDraining);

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

    private static Registration inZone(String host, boolean draining, boolean silent) {
        return new Registration(
                "http://" + host + ":1", host + ":9092", draining, 1, host, true, silent, false, host.substring(0, 1));
    }

    /** Returns the view of proxy a1. The name of each proxy starts with its zone. */
    private static RegisteredBrokers zoned(Registration... others) {
        RegisteredBrokers zoned =
                new RegisteredBrokers("cluster", "http://a1:1", "a1", new HostPort("a1", 9092), "a", () -> false);
        zoned.update(List.of(others));
        return zoned;
    }

    private static Topic.Partition ownedBy(String host, String stream) {
        return new Topic.Partition(0, StreamRef.named(stream), "http://" + host + ":1", host);
    }

    @Test
    void listsAReplicaInEachZoneAndSpreadsConsumersOverTheListedOnes() {
        RegisteredBrokers zoned = zoned(Stream.of("a2", "b1", "b2", "c1", "c2")
                .map(host -> inZone(host, false, false))
                .toArray(Registration[]::new));
        Set<String> chosen = new TreeSet<>();

        for (int i = 0; i < 50; i++) {
            Topic.Partition partition = ownedBy("a1", "stream-" + i);
            Node inB = zoned.readReplica(partition, 3, "b").orElseThrow();
            Node inC = zoned.readReplica(partition, 3, "c").orElseThrow();
            assertThat(zoned.replicas("stream-" + i, zoned.self(), 3))
                    .startsWith(zoned.self().id())
                    .containsExactlyInAnyOrder(zoned.self().id(), inB.id(), inC.id());
            assertThat(zoned.replicas("stream-" + i, zoned.self(), 5))
                    .hasSize(5)
                    .doesNotHaveDuplicates();
            // With factor 2, only one of the other zones has a listed replica.
            assertThat(Stream.of("b", "c").flatMap(rack -> zoned.readReplica(partition, 2, rack).stream()))
                    .extracting(Node::id)
                    .containsExactly(
                            zoned.replicas("stream-" + i, zoned.self(), 2).get(1));
            chosen.add(inB.host());
        }

        assertThat(chosen).containsExactly("b1", "b2");
    }

    @Test
    void redirectsOnlyAsTheLeaderAndOnlyToAnotherZone() {
        RegisteredBrokers zoned =
                zoned(inZone("a2", false, false), inZone("b1", false, false), inZone("c1", false, false));

        assertThat(zoned.readReplica(ownedBy("c1", STREAM), 3, "b")).isEmpty();
        assertThat(zoned.readReplica(ownedBy("a1", STREAM), 3, "a")).isEmpty();
        assertThat(zoned.readReplica(ownedBy("a1", STREAM), 3, "d")).isEmpty();
        assertThat(zoned.readReplica(ownedBy("a1", STREAM), 1, "b")).isEmpty();
    }

    @Test
    void redirectsToNoProxyThatDrainsOrIsSuspected() {
        RegisteredBrokers zoned =
                zoned(inZone("b1", true, false), inZone("c1", false, true), inZone("c2", false, false));

        assertThat(zoned.readReplica(ownedBy("a1", STREAM), 3, "b")).isEmpty();
        assertThat(zoned.readReplica(ownedBy("a1", STREAM), 3, "c").map(Node::host))
                .contains("c2");
        assertThat(zoned.replicas(STREAM, zoned.self(), 3)).hasSize(3);
    }
}
