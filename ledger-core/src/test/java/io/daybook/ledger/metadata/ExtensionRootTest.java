package io.daybook.ledger.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.identity.BookieIdentity;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests where Daybook's own nodes are stored, including after a cluster has been initialized again. */
final class ExtensionRootTest {
    private static final MetadataUri URI = MetadataUri.parse("zk+hierarchical://metadata:2181/ledgers");
    private static final String LEGACY_PATH = "/ledgers/daybook";

    private final SimWorld world = new SimWorld(1);
    private final SimNode node = world.node("a");
    private final Loop loop = node.loop("meta");
    private final MetaStore store = node.metaStore();

    @Test
    void usesPathWithInstanceIdForNewCluster() {
        ClusterLayout created = world.await(ClusterLayout.init(store, URI, node.entropy(), loop));

        assertThat(created.ownRoot()).isEqualTo("/ledgers-daybook/" + created.instanceId());
        assertThat(open()).isEqualTo(created);
        assertThat(world.await(store.children("/ledgers", loop))).doesNotContain("daybook");
    }

    @Test
    void keepsExistingLegacyPath() {
        createLegacyCluster("first");
        assertThat(open().ownRoot()).as("with tombstones and notes alone").isEqualTo(LEGACY_PATH);

        addBookie("b1", "first");

        assertThat(open().ownRoot()).isEqualTo(LEGACY_PATH);
    }

    @Test
    void ignoresLegacyPathOfEarlierCluster() {
        createLegacyCluster("first");
        addBookie("b1", "first");
        world.await(store.cas("/ledgers/INSTANCEID", bytes("second"), 0, loop));

        assertThat(open().ownRoot()).isEqualTo("/ledgers-daybook/second");

        addBookie("b2", "second");
        assertThat(open().ownRoot()).as("chosen once").isEqualTo("/ledgers-daybook/second");
    }

    @Test
    void keepsLegacyPathIfIdentityIsMalformed() {
        createLegacyCluster("first");
        world.await(store.create(LEGACY_PATH + "/bookies/b1", bytes("?"), Mode.PERSISTENT, loop));

        assertThat(open().ownRoot()).isEqualTo(LEGACY_PATH);
    }

    private ClusterLayout open() {
        return world.await(ClusterLayout.open(store, URI, loop));
    }

    /** Creates a cluster as BookKeeper's tools and earlier releases leave it, with only the legacy path. */
    private void createLegacyCluster(String instance) {
        world.await(store.ensure("/ledgers/available/readonly", loop));
        world.await(store.create("/ledgers/INSTANCEID", bytes(instance), Mode.PERSISTENT, loop));
        world.await(store.ensure(LEGACY_PATH + "/bookies", loop));
        world.await(store.ensure(LEGACY_PATH + "/tombstones/07/7", loop));
    }

    private void addBookie(String name, String instance) {
        byte[] identity =
                new BookieIdentity(new BookieId(name), instance, 1, 1, new TreeMap<>(Map.of("/d", "1")), true).encode();
        world.await(store.create(LEGACY_PATH + "/bookies/" + name, identity, Mode.PERSISTENT, loop));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
