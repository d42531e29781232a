package io.daybook.namespace.access;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.namespace.access.StreamRules.Revoked;
import io.daybook.namespace.access.StreamRules.Rule;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.daybook.stream.metadata.proto.AccessRecord;
import io.daybook.stream.metadata.proto.AccessRule;
import io.daybook.stream.metadata.proto.InstanceRecord;
import java.io.IOException;
import java.math.BigInteger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AccessStoreTest {
    private static final NamespaceLayout LAYOUT = NamespaceLayout.of("/daybook", "default");

    private final SimWorld world = new SimWorld(5);
    private final AccessStore store = store("a");
    private final SimNode inspector = world.node("inspector");
    private final Loop inspectorLoop = inspector.loop("main");

    private AccessStore store(String name) {
        SimNode node = world.node(name);
        return new AccessStore(node.metaStore(), LAYOUT, node.loop("main"));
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
        world.await(store.follow(reported::add, reported::clear));
        AccessStore other = store("b");

        world.await(other.revoke(new Revoked("t1", "", 7)));
        world.runFor(Duration.ofMillis(100));
        assertThat(reported.getLast().revoked()).containsExactly(new Revoked("t1", "", 7));

        world.metadata().outage(true);
        world.runFor(Duration.ofSeconds(20));
        assertThat(reported.getLast().revoked()).as("still counts").hasSize(1);
        world.metadata().outage(false);
        world.await(other.revoke(new Revoked("t2", "", 8)));
        world.runFor(Duration.ofSeconds(3));
        assertThat(reported.getLast().revoked()).hasSize(2);
    }

    @Test
    void hidesARuleThatAnEarlierReleaseHasAddedBesideADenial() throws IOException {
        Acl denial = AclsTest.deny("*", "orders", Acl.Operation.READ);
        world.await(store.addAcls(List.of(denial)));
        List<StreamRules> reported = new ArrayList<>();
        world.await(store.follow(reported::add, reported::clear));

        writeNode(readNode().toBuilder()
                .addRules(AccessRule.newBuilder()
                        .setPrincipal("alice")
                        .setPrefix("orders")
                        .addPermissions("read"))
                .build());

        assertThat(readNode().getRulesList()).isEmpty();
        assertThat(reported.getLast().rules()).containsExactly(rule(Permission.READ));
        assertThat(reported.getLast().acls().all()).containsExactly(denial);
    }

    @Test
    void withdrawsTheRulesWhileTheyCannotBeDecoded() throws IOException {
        world.await(store.allow(rule(Permission.READ)));
        List<StreamRules> reported = new ArrayList<>();
        world.await(store.follow(reported::add, reported::clear));
        AccessRecord intact = readNode();

        writeNode(intact.toBuilder()
                .setExtendedRules(ByteString.copyFromUtf8("damaged"))
                .build());
        assertThat(reported).isEmpty();

        writeNode(intact);
        assertThat(reported.getLast().rules()).containsExactly(rule(Permission.READ));
    }

    @Test
    void refusesAclsBeyondItsSpaceButStillAcceptsARevocation() {
        Random random = new Random(1);
        Supplier<List<Acl>> incompressible = () -> Stream.generate(() -> AclsTest.allow(
                        "alice", new BigInteger(4_000, random).toString(Character.MAX_RADIX), Acl.Operation.READ))
                .limit(1_000)
                .toList();
        world.await(store.addAcls(incompressible.get()));

        assertThatThrownBy(() -> world.await(store.addAcls(incompressible.get())))
                .hasMessageContaining("no space");
        assertThat(world.await(store.revoke(new Revoked("t1", "", 7))).acls().all())
                .hasSize(1_000);
    }

    private AccessRecord readNode() throws IOException {
        SimNode node = world.node("earlier");
        return AccessRecord.parseFrom(world.await(node.metaStore().getLinearizable(LAYOUT.access(), node.loop("main")))
                .data());
    }

    private void writeNode(AccessRecord record) {
        SimNode node = world.node("earlier");
        world.await(
                node.metaStore().cas(LAYOUT.access(), record.toByteArray(), MetaStore.ANY_VERSION, node.loop("main")));
        world.runFor(Duration.ofSeconds(1));
    }

    @Test
    void givesAllProxiesTheSameKey() {
        byte[] first = world.await(store.proxyKey(new byte[] {1}));
        byte[] second = world.await(store("b").proxyKey(new byte[] {2}));

        assertThat(second).isEqualTo(first).isEqualTo(new byte[] {1});
        world.await(store.allow(rule(Permission.READ)));
        assertThat(world.await(store.proxyKey(new byte[] {3}))).isEqualTo(first);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void hidesTheKeyFromEarlierProxiesWhileAnAclDenies(boolean keyFirst) throws IOException {
        byte[] key = new byte[32];
        if (keyFirst) {
            world.await(store.proxyKey(key));
        }
        world.await(store.addAcls(List.of(AclsTest.deny("alice", "secret", Acl.Operation.READ))));

        assertThat(world.await(store("b").proxyKey(keyFirst ? new byte[] {1} : key)))
                .isEqualTo(key);
        assertThat(storedRecord().getProxyKey().toStringUtf8()).isEqualTo("hidden");

        world.await(store.removeAcls(Acl::deny));
        assertThat(storedRecord().getProxyKey().toByteArray()).isEqualTo(key);
        assertThat(storedRecord().getHiddenProxyKey()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"*", "CN=alice,O=corp", "subject/alice"})
    void refusesADenialThatARunningEarlierProxyCouldOverlook(String principal) {
        List<Acl> denial = List.of(AclsTest.deny(principal, "secret", Acl.Operation.READ));
        register(
                "current",
                InstanceRecord.newBuilder().setAddress("http://current").setAppliesAcls(true));
        register("client", InstanceRecord.newBuilder().setAddress("billing"));
        world.await(store.addAcls(denial));
        world.await(store.removeAcls(Acl::deny));

        register("earlier", InstanceRecord.newBuilder().setAddress("http://earlier"));

        assertThatThrownBy(() -> world.await(store.addAcls(denial)))
                .hasMessageContaining("earlier release run: http://earlier; upgrade");
        assertThat(world.await(store.read()).acls().all()).isEmpty();
    }

    @Test
    void ordersPasswordsAndRevocationsWhateverTheClocksShow() {
        setPassword(ScramKeys.Hash.SHA_256, 9_000);
        world.await(store.revoke(new Revoked("", "alice", 5_000)));
        assertThat(acceptsPassword(ScramKeys.Hash.SHA_256)).isFalse();

        world.await(store.revoke(new Revoked("", "alice", 20_000)));
        setPassword(ScramKeys.Hash.SHA_512, 1_000);
        assertThat(acceptsPassword(ScramKeys.Hash.SHA_512)).isTrue();
        assertThat(acceptsPassword(ScramKeys.Hash.SHA_256)).isFalse();
    }

    private void setPassword(ScramKeys.Hash hash, long millis) {
        ByteString bytes = ByteString.copyFromUtf8("bytes");
        ScramKeys keys = new ScramKeys(hash, bytes, 4096, bytes, bytes, millis);
        world.await(store.changeUsers(Map.of("alice", user -> user.with(keys))));
    }

    private boolean acceptsPassword(ScramKeys.Hash hash) {
        StreamRules rules = world.await(store.read());
        User user = requireNonNull(rules.users().get("alice"));
        return rules.knows(user.identity(requireNonNull(user.keys(hash))));
    }

    private void register(String id, InstanceRecord.Builder record) {
        SimNode node = world.node(id);
        Loop loop = node.loop("main");
        world.await(node.metaStore().ensure(LAYOUT.instance(id), loop));
        world.await(
                node.metaStore().cas(LAYOUT.instance(id), record.build().toByteArray(), MetaStore.ANY_VERSION, loop));
    }

    private AccessRecord storedRecord() throws IOException {
        return AccessRecord.parseFrom(
                requireNonNull(world.await(inspector.metaStore().get(LAYOUT.access(), inspectorLoop)))
                        .data());
    }

    @Test
    void reportsMissingMetadataUntilTheRestoreIsComplete() {
        SimNode node = world.node("proxy");
        Loop loop = node.loop("main");
        MetadataUri uri = MetadataUri.parse("zk://localhost:2181/ledgers");
        world.await(ClusterLayout.init(node.metaStore(), uri, node.entropy(), loop));
        AccessStore checked =
                new AccessStore(world.await(SameClusterStore.open(node.metaStore(), uri, loop)), LAYOUT, loop);
        StreamRules rules = world.await(checked.allow(rule(Permission.READ)));
        List<Object> reported = new ArrayList<>();
        world.await(checked.follow(reported::add, () -> reported.add("missing")));

        Runnable restore = world.metadata().lose();
        world.runFor(Duration.ofSeconds(20));
        assertThat(reported).endsWith("missing").doesNotContain(StreamRules.NONE);

        // A restore creates the namespace before the instance id.
        world.await(node.metaStore().ensure(LAYOUT.cluster(), loop));
        world.runFor(Duration.ofSeconds(5));
        assertThat(reported).endsWith("missing").doesNotContain(StreamRules.NONE);

        restore.run();
        world.runFor(Duration.ofSeconds(20));
        assertThat(reported).endsWith(rules);
    }

    @Test
    void distinguishesANamespaceWithoutRulesFromADeletedOne() {
        SimNode node = world.node("operator");
        Loop loop = node.loop("main");
        world.await(node.metaStore().ensure(LAYOUT.cluster(), loop));
        List<Object> reported = new ArrayList<>();
        world.await(store.follow(reported::add, () -> reported.add("missing")));
        world.runFor(Duration.ofSeconds(5));
        assertThat(reported).containsOnly(StreamRules.NONE);

        world.await(node.metaStore().delete(LAYOUT.cluster(), MetaStore.ANY_VERSION, loop));
        world.runFor(Duration.ofSeconds(5));
        assertThat(reported).endsWith("missing");
    }
}
