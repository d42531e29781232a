package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Loops;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.namespace.client.Namespaces;
import io.daybook.namespace.metadata.ClusterBinding;
import io.daybook.sim.SimNode;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import org.junit.jupiter.api.Test;

/** Tests two clusters that have separate ledgers, but share a metadata store and the default stream root. */
class ClusterBindingTest {
    private final StreamWorld world = new StreamWorld(3);
    private final TestedCluster production = new TestedCluster("production", world.ledgers);

    @Test
    void separatesStreamsOfTwoClusters() {
        TestedCluster staging = staging();
        write(production.open(), "orders");

        Namespace second = staging.open();
        assertThat(world.await(second.list(""))).isEmpty();
        write(second, "orders");
        world.await(staging.open().delete("orders"));

        assertThat(world.readAll(production.open(), "orders")).hasSize(1);
        assertThat(world.sim.metadata().children("/daybook/default/names")).isNotEmpty();
    }

    @Test
    void bindsNamespaceToClusterThatHoldsItsLedgers() {
        TestedCluster staging = staging();
        write(world.process("earlier release"), "orders");

        Namespace second = staging.open();
        assertThat(world.await(second.list(""))).isEmpty();
        assertThatThrownBy(() -> world.await(staging.binding().adopt())).hasMessageContaining("another cluster");
        assertThat(world.readAll(production.open(), "orders")).hasSize(1);
    }

    @Test
    void ignoresUnrelatedLedgerWithSameId() {
        TestedCluster staging = staging();
        write(world.process("earlier release"), "orders");
        write(staging.open(), "tests");
        world.await(production.store.delete(
                "/daybook/.clusters/%s/default/cluster"
                        .formatted(staging.store.cluster().instanceId()),
                MetaStore.ANY_VERSION,
                production.loops.of(0)));

        assertThat(world.await(staging.open().list(""))).containsExactly("tests");
    }

    @Test
    void bindsStreamsWithoutLedgersToOnlyCluster() {
        world.await(world.process("earlier release").create("empty"));

        assertThat(world.await(production.open().list(""))).containsExactly("empty");
    }

    @Test
    void requiresOperatorToBindStreamsWithoutLedgersIfTwoClustersExist() {
        TestedCluster staging = staging();
        world.await(world.process("earlier release").create("empty"));

        assertThatThrownBy(staging::open)
                .isInstanceOf(StreamException.Invalid.class)
                .hasMessageContaining("daybook cluster bind");
        world.await(production.binding().adopt());

        assertThat(world.await(production.open().list(""))).containsExactly("empty");
        assertThat(world.await(staging.open().list(""))).isEmpty();
    }

    private TestedCluster staging() {
        return new TestedCluster("staging", new SimLedgers(world.sim));
    }

    private void write(Namespace namespace, String name) {
        StreamWriter writer = world.await(world.await(namespace.create(name)).openWriter(WriterOptions.DEFAULT));
        world.await(writer.append(LogRecord.of("x")));
        world.await(writer.close());
    }

    private final class TestedCluster {
        private final SimNode node;
        private final Loops loops;
        private final LedgerClient ledgers;
        private final SameClusterStore store;

        TestedCluster(String name, SimLedgers service) {
            node = world.sim.node(name);
            loops = node.loops("stream", 1);
            ledgers = service.client(loops);
            MetadataUri uri = MetadataUri.parse("zk://zookeeper/clusters/" + name);
            world.await(ClusterLayout.init(node.metaStore(), uri, node.entropy(), loops.of(0)));
            store = world.await(SameClusterStore.open(node.metaStore(), uri, loops.of(0)));
        }

        Namespace open() {
            return world.await(
                    Namespaces.open(NamespaceConfig.DEFAULT, store, ledgers, loops, node.entropy(), node.clock()));
        }

        ClusterBinding binding() {
            return new ClusterBinding(store, store.cluster(), ledgers, "/daybook", "default", loops.of(0));
        }
    }
}
