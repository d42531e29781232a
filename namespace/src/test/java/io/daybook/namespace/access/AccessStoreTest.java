package io.daybook.namespace.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.namespace.access.StreamRules.Revoked;
import io.daybook.namespace.access.StreamRules.Rule;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class AccessStoreTest {
    private final SimWorld world = new SimWorld(5);
    private final AccessStore store = store("a");

    private AccessStore store(String name) {
        SimNode node = world.node(name);
        return new AccessStore(node.metaStore(), NamespaceLayout.of("/daybook", "default"), node.loop("main"));
    }

    private static Rule rule(Permission... permissions) {
        return new Rule("alice", "orders", Set.of(permissions));
    }

    @Test
    void addsAndRemovesPermissionsOfARule() {
        assertThat(world.await(store.read())).isEqualTo(StreamRules.NONE);

        world.await(store.allow(rule(Permission.READ)));
        var both = List.of(store.allow(rule(Permission.APPEND)), store("b").allow(rule(Permission.OWN)));
        both.forEach(world::await);
        assertThat(world.await(store.read()).rules())
                .containsExactly(rule(Permission.READ, Permission.APPEND, Permission.OWN));

        assertThat(world.await(store.deny(rule(Permission.READ, Permission.OWN)))
                        .rules())
                .containsExactly(rule(Permission.APPEND));
        assertThat(world.await(store.deny(rule(Permission.values()))).rules()).isEmpty();
    }

    @Test
    void reportsARevocationImmediatelyAndAfterAnOutage() {
        List<StreamRules> reported = new ArrayList<>();
        world.await(store.follow(reported::add));
        AccessStore other = store("b");

        world.await(other.revoke(new Revoked("t1", "", 7)));
        world.runFor(Duration.ofMillis(100));
        assertThat(reported.get(reported.size() - 1).revoked()).containsExactly(new Revoked("t1", "", 7));

        world.metadata().outage(true);
        world.runFor(Duration.ofSeconds(20));
        assertThat(reported.get(reported.size() - 1).revoked())
                .as("still counts")
                .hasSize(1);
        world.metadata().outage(false);
        world.await(other.revoke(new Revoked("t2", "", 8)));
        world.runFor(Duration.ofSeconds(3));
        assertThat(reported.get(reported.size() - 1).revoked()).hasSize(2);
    }

    @Test
    void givesAllProxiesTheSameKey() {
        byte[] first = world.await(store.proxyKey(new byte[] {1}));
        byte[] second = world.await(store("b").proxyKey(new byte[] {2}));

        assertThat(second).isEqualTo(first).isEqualTo(new byte[] {1});
        world.await(store.allow(rule(Permission.READ)));
        assertThat(world.await(store.proxyKey(new byte[] {3}))).isEqualTo(first);
    }
}
