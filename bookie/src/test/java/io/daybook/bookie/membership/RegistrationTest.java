package io.daybook.bookie.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Op;
import io.daybook.bookie.BookieException.Refused;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.BookieServiceInfo;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.Membership;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.sim.SimMetadata;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class RegistrationTest {
    private static final MetadataUri URI = MetadataUri.parse("zk+hierarchical://metadata:2181/ledgers");
    private static final BookieId BOOKIE = new BookieId("b1:3181");
    private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(10);

    private SimWorld world = new SimWorld(1);
    private SimNode node = world.node("b1");
    private ClusterLayout cluster = newCluster();

    @Test
    void registersTheAddressAndProperties() {
        world.await(register(node, 1));

        var found = world.await(registry(node).find(BOOKIE, node.loop("meta")));

        assertThat(found.address()).isEqualTo(new HostPort("b1", 3181));
        assertThat(found.properties()).containsEntry(BookieServiceInfo.BOOT, "1");
        assertThat(found.readOnly()).isFalse();
    }

    @Test
    void registersAgainWhenItsSessionHasExpired() {
        world.await(register(node, 1));
        long before = owner(false);

        world.metadata().expireSession("b1");
        assertThat(world.metadata().node("/ledgers/available/b1:3181")).isNull();
        world.runFor(Duration.ofSeconds(30));

        assertThat(owner(false)).isNotEqualTo(before).isEqualTo(node.metaStore().sessionId());
    }

    @Test
    void removesTheNodeThatARollbackBringsBack() {
        Registration registration = world.await(register(node, 1));
        world.await(registration.readOnly(true));
        SimMetadata.Backup files = world.metadata().backup();
        world.await(registration.readOnly(false));

        world.metadata().outage(true);
        world.metadata().restore(files, name -> true);
        world.metadata().outage(false);
        world.runFor(Duration.ofSeconds(5));

        assertThat(owner(false)).isEqualTo(node.metaStore().sessionId());
        assertThat(owner(true)).isZero();
    }

    @Test
    void recreatesADeletedNode() {
        world.await(register(node, 1));

        world.await(world.node("admin")
                .metaStore()
                .delete("/ledgers/available/b1:3181", -1, world.node("admin").loop("meta")));
        world.runFor(Duration.ofSeconds(5));

        assertThat(owner(false)).isEqualTo(node.metaStore().sessionId());
    }

    @Test
    void replacesTheNodeOfADeadProcessWithoutWaitingForItsSession() {
        for (boolean wasReadOnly : List.of(false, true)) {
            world = new SimWorld(2);
            node = world.node("b1");
            cluster = newCluster();
            Registration first = world.await(register(node, 1));
            world.await(first.readOnly(wasReadOnly));
            node.kill();
            node.restart();

            long startNanos = world.now();
            world.await(register(node, 2));
            assertThat(Duration.ofNanos(world.now() - startNanos)).isLessThan(Duration.ofMillis(1500));
            world.runFor(Duration.ofMinutes(1));

            assertThat(owner(false)).isEqualTo(node.metaStore().sessionId());
            assertThat(owner(true)).as("the dead process's node").isZero();
            assertThat(world.await(registry(node).find(BOOKIE, node.loop("meta")))
                            .properties())
                    .containsEntry(BookieServiceInfo.BOOT, "2");
        }
    }

    @Test
    void registersAfterARestartDespiteRepeatedMetadataOutages() {
        world.await(register(node, 1));
        // ZooKeeper servers restart the timeout of every session when they restart.
        world.metadata().sessionTimeout(Duration.ofMinutes(5));
        node.kill();
        node.restart();

        Promise<Registration> secondRegistration = register(node, 2);
        for (int i = 0; i < 3; i++) {
            world.metadata().outage(true);
            world.runFor(Duration.ofSeconds(1));
            world.metadata().outage(false);
            world.runFor(Duration.ofSeconds(3));
        }

        assertThat(secondRegistration).isCompleted();
    }

    @Test
    void replacesANodeOfItsOwnEarlierSessionWithoutAProbe() {
        world.await(register(node, 1));
        long before = owner(false);
        // ZooKeeper servers restart the timeout of every session when they restart.
        world.metadata().sessionTimeout(Duration.ofMinutes(5));
        SimNode renewed = world.node("the same process, in its next session");

        long startNanos = world.now();
        world.await(register(renewed, 1));

        assertThat(Duration.ofNanos(world.now() - startNanos)).isLessThan(Duration.ofMillis(200));
        assertThat(owner(false)).isNotEqualTo(before);
    }

    @Test
    void refusesToStartWhileAnotherProcessHasTheSameId() {
        world.await(register(node, 1));
        long before = owner(false);

        assertThatThrownBy(() -> world.await(register(world.node("twin"), 2)))
                .isInstanceOf(Refused.class)
                .hasMessageContaining("another process is registered as bookie b1:3181");

        world.runFor(Duration.ofMinutes(1));
        assertThat(owner(false)).isEqualTo(before);
    }

    @Test
    void respondsToAProbeDespiteAPauseOrASlowConnection() {
        Duration slow = Duration.ofMillis(170);
        List<Runnable> faults = List.of(() -> node.pause(Duration.ofSeconds(1)), () -> {
            world.network().latency("b1", SimWorld.METADATA, slow);
            world.network().latency(SimWorld.METADATA, "b1", slow);
        });
        for (Runnable fault : faults) {
            world = new SimWorld(3);
            node = world.node("b1");
            cluster = newCluster();
            world.await(register(node, 1));
            long before = owner(false);
            fault.run();

            assertThatThrownBy(() -> world.await(register(world.node("twin"), 2)))
                    .isInstanceOf(Refused.class)
                    .hasMessageContaining("is still running");

            assertThat(owner(false)).isEqualTo(before);
        }
    }

    @Test
    void doesNotRegisterInADifferentClusterAtTheSameUri() {
        var same = world.await(SameClusterStore.open(node.metaStore(), URI, node.loop("meta")));
        world.await(register(same, node, 1));

        Runnable restore = world.metadata().lose();
        world.runFor(Duration.ofSeconds(20));
        assertThat(world.metadata().children("/")).as("made in an empty tree").isEmpty();

        ClusterLayout other = newCluster();
        assertThat(other.instanceId()).isNotEqualTo(cluster.instanceId());
        world.runFor(Duration.ofSeconds(20));
        world.metadata().expireSession("b1");
        world.runFor(Duration.ofSeconds(20));
        assertThat(world.metadata().children("/ledgers/available")).containsExactly("readonly");

        restore.run();
        world.runFor(Duration.ofSeconds(20));
        assertThat(owner(false)).isEqualTo(node.metaStore().sessionId());
    }

    @Test
    void doesNotRegisterInAClusterRecreatedDuringItsSession() {
        var same = world.await(SameClusterStore.open(node.metaStore(), URI, node.loop("meta")));
        world.await(register(same, node, 1));
        SimNode admin = world.node("admin");

        List<Op> all = Stream.of(
                        "/available/b1:3181", "/available/readonly", "/available", "/INSTANCEID", "/LAYOUT", "")
                .map(path -> (Op) new Op.Delete("/ledgers" + path, MetaStore.ANY_VERSION))
                .toList();
        world.await(admin.metaStore().multi(all, admin.loop("meta")));
        newCluster();
        world.runFor(Duration.ofSeconds(20));

        assertThat(world.metadata().children("/ledgers/available")).containsExactly("readonly");
    }

    @Test
    void staysRegisteredWhileItSwitchesToReadOnlyAndBack() {
        Registration registration = world.await(register(node, 1));
        world.observe(each -> {
            if (world.metadata().node("/ledgers/available/b1:3181") == null
                    && world.metadata().node("/ledgers/available/readonly/b1:3181") == null) {
                world.fail("the bookie is on no list", null);
            }
        });

        world.await(registration.readOnly(true));
        assertThat(registration.readOnly()).isTrue();
        assertThat(world.metadata().node("/ledgers/available/b1:3181")).isNull();
        assertThat(owner(true)).isEqualTo(node.metaStore().sessionId());

        registration.readOnly(false);
        registration.readOnly(true);
        world.await(registration.readOnly(false));
        world.runFor(Duration.ofSeconds(5));
        assertThat(owner(false)).isEqualTo(node.metaStore().sessionId());
        assertThat(world.metadata().node("/ledgers/available/readonly/b1:3181")).isNull();
    }

    @Test
    void unregistersPermanentlyWhenItStops() {
        Registration registration = world.await(register(node, 1));

        world.await(registration.stop());
        world.metadata().expireSession("b1");
        world.runFor(Duration.ofMinutes(1));

        assertThat(world.metadata().node("/ledgers/available/b1:3181")).isNull();
    }

    @Test
    void startWaitsForTheEndOfAMetadataOutage() {
        world.metadata().outage(true);
        Promise<Registration> starting = register(node, 1);
        world.runFor(Duration.ofSeconds(3));
        world.metadata().outage(false);

        world.await(starting);

        assertThat(owner(false)).isEqualTo(node.metaStore().sessionId());
    }

    @Test
    void isRegisteredCorrectlyOnceAllFaultsHaveEnded() {
        for (long seed = 0; seed < 60; seed++) {
            world = new SimWorld(seed);
            node = world.node("b1");
            cluster = newCluster();
            Registration registration = world.await(register(node, 1));
            world.faults().metaLostReply = 200_000;
            world.faults().metaUnavailable = 100_000;
            world.faults().metaExpiry = 50_000;
            world.faults().metaStaleRead = 300_000;
            world.faults().metaLateWatch = 200_000;

            boolean readOnly = false;
            for (int i = 0; i < 5; i++) {
                readOnly = world.random("choice " + i).flip();
                registration.readOnly(readOnly);
                world.runFor(Duration.ofSeconds(world.random("wait " + i).below(20)));
            }
            world.heal();
            world.runFor(Duration.ofSeconds(60));

            assertThat(owner(readOnly))
                    .as("seed %d", seed)
                    .isEqualTo(node.metaStore().sessionId());
            assertThat(world.metadata().node("/ledgers/available/" + (readOnly ? "" : "readonly/") + BOOKIE))
                    .as("the other list, seed %d", seed)
                    .isNull();
        }
    }

    @Test
    void notifiesWatchingClientOfEveryChange() {
        SimNode client = world.node("client");
        BookieRegistry registry = registry(client);
        assertThat(world.await(registry.follow(client.loop("meta"))).writable()).isEmpty();

        Registration registration = world.await(register(node, 1));
        assertThat(world.runUntil(() -> registry.members().writable().containsKey(BOOKIE), Duration.ofSeconds(5)))
                .isTrue();
        world.await(registration.readOnly(true));
        assertThat(world.runUntil(() -> registry.members().readOnly().containsKey(BOOKIE), Duration.ofSeconds(5)))
                .isTrue();
        world.await(registration.stop());
        assertThat(world.runUntil(() -> registry.members().find(BOOKIE) == null, Duration.ofSeconds(5)))
                .isTrue();
        Membership last = registry.members();
        assertThat(last.current()).isTrue();
        registry.close();
    }

    // Test helpers.

    private Promise<Registration> register(SimNode machine, int boot) {
        return register(machine.metaStore(), machine, boot);
    }

    private Promise<Registration> register(MetaStore store, SimNode machine, int boot) {
        TreeMap<String, String> properties = new TreeMap<>(Map.of(BookieServiceInfo.BOOT, Integer.toString(boot)));
        Loop loop = machine.loop("meta");
        return Registration.start(
                BOOKIE,
                BookieServiceInfo.of(new HostPort("b1", 3181), properties),
                false,
                new BookieRegistry(store, cluster),
                store,
                SESSION_TIMEOUT,
                loop);
    }

    private BookieRegistry registry(SimNode machine) {
        return new BookieRegistry(machine.metaStore(), cluster);
    }

    private ClusterLayout newCluster() {
        return world.await(ClusterLayout.init(node.metaStore(), URI, node.entropy(), node.loop("meta")));
    }

    private long owner(boolean readOnly) {
        var found = world.metadata().node("/ledgers/available/" + (readOnly ? "readonly/" : "") + BOOKIE);
        return found == null ? 0 : found.ephemeralOwner();
    }
}
