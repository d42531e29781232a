package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Loops;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.MetaStore;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.TopicConfig;
import io.daybook.proxy.follow.SharedTails;
import io.daybook.proxy.kafka.api.ApiRegistry;
import io.daybook.proxy.kafka.api.ConnectionState;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.proxy.kafka.metadata.MetadataApis;
import io.daybook.proxy.memory.ProxyMemory;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.peer.ProxyCalls;
import io.daybook.proxy.server.KafkaNodeIds;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.StreamService;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the Metadata API of one proxy while other processes and the metadata store change around it. */
final class KafkaMetadataTest {
    private static final String SELF = "http://self:3180";
    private static final String OTHER = "http://other:3180";
    private static final int SELF_ID = KafkaNodeIds.of("self:9092");
    private static final int OTHER_ID = KafkaNodeIds.of("other:9092");

    private final StreamWorld world = new StreamWorld(1);
    private final Namespace application = world.process("application");
    private final ApiRegistry apis = new ApiRegistry();
    private final ProxyCalls calls = new ProxyCalls();
    private final MetadataApis metadata = startProxy();

    private MetadataApis startProxy() {
        Namespace namespace = world.process(SELF);
        SimNode node = world.sim.node(SELF);
        Loops loops = node.loops("proxy", 1);
        SimProxyLinks links = new SimProxyLinks(world.sim, world.sim.random("links"), SELF, other -> null, () -> true);
        ProxyComponents components = new ProxyComponents(
                namespace,
                new OwnedStreams(namespace, ProxyConfig.DEFAULT.limits(), SELF, links, loops),
                new SharedTails(namespace, loops, ProxyMemory.of(ProxyConfig.DEFAULT.memory(), node.clock())),
                loops);
        return new MetadataApis(
                apis, new HostPort("self", 9092), true, new StreamService(components, calls), components);
    }

    @AfterEach
    void closeMetadata() {
        metadata.close();
    }

    private Namespace startOtherProxy() {
        Namespace other = world.process(OTHER);
        world.sim.await(other.registry().publishKafkaAddress("other:9092"));
        settle();
        return other;
    }

    private void evict(Namespace proxy) {
        SimNode peer = world.sim.node("peer");
        world.sim.await(peer.metaStore()
                .delete(
                        world.layout().instance(proxy.registry().instanceId()),
                        MetaStore.ANY_VERSION,
                        peer.loop("main")));
    }

    private void settle() {
        world.sim.runFor(Duration.ofMillis(200));
    }

    private Uuid create(String name, int partitions) {
        TopicConfig config = new TopicConfig(StreamConfig.DEFAULT, TopicConfig.Cleanup.DELETE);
        return Topic.idOf(world.sim
                .await(application.topics().create(name, partitions, config))
                .id());
    }

    private MetadataResponseData send(MetadataRequestData data, int version) {
        RequestHeader header = new RequestHeader(ApiKeys.METADATA, (short) version, "test", 0);
        RequestContext context = new RequestContext(
                header,
                "test",
                InetAddress.getLoopbackAddress(),
                KafkaPrincipal.ANONYMOUS,
                new ListenerName("kafka"),
                SecurityProtocol.PLAINTEXT,
                ClientInformation.EMPTY,
                false);
        KafkaRequest request = new KafkaRequest(
                context,
                new MetadataRequest(data, (short) version),
                Caller.unrestricted("test"),
                new ConnectionState(ImmediateEventExecutor.INSTANCE));
        MetadataResponse response = (MetadataResponse)
                world.sim.await(Objects.requireNonNull(apis.all().get(ApiKeys.METADATA))
                        .handler()
                        .handle(request));
        // Serialization fails if the response has a field that its version lacks.
        RequestUtils.serialize(header.toResponseHeader().data(), (short) 0, response.data(), (short) version);
        return response.data();
    }

    private MetadataResponseTopic describe(MetadataRequestTopic topic) {
        return send(new MetadataRequestData().setTopics(List.of(topic)).setAllowAutoTopicCreation(false), 12)
                .topics()
                .iterator()
                .next();
    }

    private MetadataResponseTopic describe(String name) {
        return describe(new MetadataRequestTopic().setName(name));
    }

    private MetadataResponseTopic describe(Uuid id) {
        return describe(new MetadataRequestTopic().setName(null).setTopicId(id));
    }

    private List<Integer> leaders(String topic) {
        return describe(topic).partitions().stream()
                .map(partition -> partition.leaderId())
                .toList();
    }

    private List<String> allNames() {
        return send(new MetadataRequestData().setTopics(null), 12).topics().stream()
                .map(MetadataResponseTopic::name)
                .toList();
    }

    @Test
    void servesEveryAnnouncedVersion() {
        create("orders", 2);
        for (int version = 0; version <= 12; version++) {
            MetadataRequestData request = new MetadataRequestData()
                    .setTopics(MetadataRequest.convertToMetadataRequestTopic(List.of("orders", "a/b")))
                    .setIncludeTopicAuthorizedOperations(version >= 8)
                    .setIncludeClusterAuthorizedOperations(version >= 8 && version <= 10);

            assertThat(send(request, version).topics())
                    .extracting(topic -> Errors.forCode(topic.errorCode()))
                    .containsExactly(Errors.NONE, Errors.INVALID_TOPIC_EXCEPTION);
            assertThat(send(new MetadataRequestData(), version).topics()).hasSize(version == 0 ? 1 : 0);
        }
    }

    @Test
    void listsOnlyStreamsWithTopicNamesAndNoticesChanges() {
        create("orders", 3);
        world.sim.await(application.create("tenant/orders"));
        assertThat(allNames()).containsExactly("orders");

        world.sim.await(application.create("native"));
        settle();
        assertThat(allNames()).containsExactly("native", "orders");
    }

    @Test
    void followsAnIdThroughARenameButNotToANewTopicOfTheSameName() {
        Uuid id = create("orders", 1);
        assertThat(describe(id).name()).isEqualTo("orders");

        world.sim.await(application.rename("orders", "sales"));
        settle();
        assertThat(describe(id).name()).isEqualTo("sales");

        world.sim.await(application.delete("sales"));
        Uuid next = create("sales", 1);
        settle();
        assertThat(describe("sales").topicId()).isEqualTo(next);
        assertThat(describe(id).errorCode()).isEqualTo(Errors.UNKNOWN_TOPIC_ID.code());
    }

    @Test
    void spreadsLeadersOverTheProxiesThatAreNotDraining() {
        create("orders", 16);
        Namespace other = startOtherProxy();
        assertThat(leaders("orders")).containsOnly(SELF_ID, OTHER_ID);

        other.registry().publishDraining(true);
        settle();
        assertThat(leaders("orders")).containsOnly(SELF_ID);

        other.registry().publishDraining(false);
        settle();
        assertThat(leaders("orders")).containsOnly(SELF_ID, OTHER_ID);
        assertThat(world.sim.await(application.describe("orders")).epoch())
                .as("no writer was opened")
                .isZero();
    }

    @Test
    void replacesAKilledOwnerWhenItsSessionEnds() {
        create("orders", 1);
        world.sim.await(startOtherProxy().openWriter("orders"));
        assertThat(leaders("orders")).containsExactly(OTHER_ID);

        world.sim.node(OTHER).kill();
        world.sim.runFor(Duration.ofSeconds(15));

        assertThat(leaders("orders")).containsExactly(SELF_ID);
        assertThat(metadata.brokers().all()).hasSize(1);
    }

    @Test
    void omitsAnEvictedProxyUntilItReturns() {
        create("orders", 1);
        Namespace other = startOtherProxy();
        other.registry().allowEviction(Duration.ofSeconds(1), () -> CompletableFuture.completedFuture(null), () -> {});
        world.sim.await(other.openWriter("orders"));
        assertThat(leaders("orders")).containsExactly(OTHER_ID);

        world.sim.node(OTHER).pause(Duration.ofSeconds(3));
        evict(other);
        settle();
        assertThat(leaders("orders")).containsExactly(SELF_ID);
        assertThat(metadata.brokers().at(OTHER)).isEmpty();

        world.sim.runFor(Duration.ofSeconds(4));
        assertThat(leaders("orders")).containsExactly(OTHER_ID);
    }

    @Test
    void doesNotTakeARestartedProxyForItsPredecessor() {
        create("orders", 1);
        Namespace other = startOtherProxy();
        world.sim.await(other.openWriter("orders"));
        world.sim.node(OTHER).kill();
        evict(other);

        // The new process has not opened its Kafka port yet.
        world.process(OTHER);
        settle();
        assertThat(leaders("orders")).containsExactly(SELF_ID);
    }

    @Test
    void keepsTheKafkaAddressOfAProxyThatRegistersAgain() {
        startOtherProxy();

        world.sim.metadata().expireSession(OTHER);
        world.sim.runFor(Duration.ofSeconds(3));

        assertThat(metadata.brokers().all()).hasSize(2);
    }

    @Test
    void servesFromMemoryWhileTheStoreIsSilentAndNeverCallsATopicUnknown() {
        Uuid id = create("orders", 4);
        startOtherProxy();
        List<Integer> before = leaders("orders");
        allNames();
        world.sim.metadata().outage(true);

        for (int i = 0; i < 10; i++) {
            world.sim.runFor(Duration.ofSeconds(5));
            assertThat(leaders("orders")).isEqualTo(before);
            assertThat(describe(id).name()).isEqualTo("orders");
            assertThat(allNames()).containsExactly("orders");
            assertThat(describe("missing").errorCode()).isEqualTo(Errors.LEADER_NOT_AVAILABLE.code());
        }

        world.sim.metadata().outage(false);
        world.sim.runFor(Duration.ofSeconds(5));
        assertThat(describe("missing").errorCode()).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
    }

    @Test
    void knowsTopicsAndOwnersDuringAnOutageThatNoClientHasRequested() {
        List<String> names = IntStream.range(0, 8).mapToObj(i -> "t" + i).toList();
        create("deleted", 1);
        create(names.get(0), 1);
        Namespace other = startOtherProxy();
        world.sim.runFor(Duration.ofSeconds(2));
        world.sim.await(application.delete("deleted"));
        names.stream().skip(1).forEach(name -> create(name, 1));
        world.sim.runFor(Duration.ofSeconds(2));
        names.forEach(name -> world.sim.await(other.openWriter(name)));
        world.sim.runFor(Duration.ofMinutes(61));

        world.sim.metadata().outage(true);
        for (int i = 0; i < 5; i++) {
            long start = world.sim.now();
            names.forEach(name -> assertThat(leaders(name)).containsExactly(OTHER_ID));
            assertThat(Duration.ofNanos(world.sim.now() - start)).isLessThan(Duration.ofMillis(100));
            assertThat(allNames()).isEqualTo(names);
            world.sim.runFor(Duration.ofSeconds(9));
            metadata.catalog().invalidate(names.get(0));
        }
    }

    @Test
    void readsUnchangedTopicsOnlyOnce() {
        IntStream.range(0, 50).forEach(i -> create("t" + i, 1));
        world.sim.runFor(Duration.ofSeconds(3));
        int reads = world.metadataReads;

        world.sim.runFor(Duration.ofMinutes(2));

        assertThat(world.metadataReads - reads).isLessThan(50);
    }

    @Test
    void rereadsTopicsLateAndSlowlyAfterAReconnection() {
        checkRereading(100, 1);
    }

    @Tag("soak")
    @ParameterizedTest
    @CsvSource({"100000, 1", "100, 50"})
    void rereadsALargeNamespaceWithinTheSameLimits(int topics, int partitions) {
        checkRereading(topics, partitions);
    }

    private void checkRereading(int topics, int partitions) {
        int seconds = 3 + topics * partitions / 100;
        IntStream.range(0, topics).forEach(i -> create("t" + i, partitions));
        // The coordinator lists the topics at its start, and after unknown changes.
        world.await(metadata.catalog().all());
        metadata.catalog().onChange(metadata.catalog()::all);
        world.sim.runFor(Duration.ofSeconds(seconds));
        world.sim.metadata().outage(true);
        world.sim.runFor(Duration.ofSeconds(8));
        world.sim.metadata().outage(false);
        int readsBefore = world.metadataReads;

        assertThat(requestsDuring(Duration.ofMillis(4_900))).isLessThan(30);

        world.concurrentReadsMax = 0;
        for (int second = 0; second < seconds; second++) {
            // A listing of the names takes up to 514 requests.
            assertThat(requestsDuring(Duration.ofSeconds(1))).isLessThan(1_600);
        }
        assertThat(world.concurrentReadsMax).isLessThanOrEqualTo(8);
        assertThat(world.metadataReads - readsBefore).isBetween(2 * topics, 2 * topics + 30);
    }

    private long requestsDuring(Duration time) {
        long before = world.sim.node(SELF).metaStore().requests();
        world.sim.runFor(time);
        return world.sim.node(SELF).metaStore().requests() - before;
    }

    private void missChanges(Runnable changes) {
        world.sim.runFor(Duration.ofSeconds(2));
        world.await(metadata.catalog().all());
        world.sim.network().cutBoth(SELF, SimWorld.METADATA);
        world.sim.runFor(Duration.ofSeconds(15));
        changes.run();
        world.sim.network().healAll();
    }

    @Test
    void neitherStallsClientsNorPilesUpReadsWhileTheStoreIsSlowAfterAnOutage() {
        IntStream.range(0, 30).forEach(i -> create("t" + i, 1));
        missChanges(() -> {});
        world.sim.runFor(Duration.ofSeconds(3));
        world.sim.node(SELF).metaStore().stall(Duration.ofSeconds(1));

        CompletableFuture<Topic> lookup = metadata.catalog().topic("t29");
        world.sim.runFor(Duration.ofMillis(300));
        assertThat(lookup).isCompleted();

        world.sim.runFor(Duration.ofSeconds(1));
        int reads = world.metadataReads;
        assertThat(world.sim.runUntil(() -> world.metadataReads > reads + 8, Duration.ofSeconds(10)))
                .isTrue();
        world.sim.node(SELF).metaStore().stall(Duration.ofSeconds(3));
        assertThat(requestsDuring(Duration.ofSeconds(2))).isLessThan(10);
    }

    @Test
    void reportsATopicThatGrewWhileTheProxyWasDisconnected() {
        StreamId id = world.await(application.create("grown")).id();
        create("unchanged", 1);
        missChanges(() -> world.await(application.topics().grow("grown", id, 2)));
        List<String> reported = new ArrayList<>();
        metadata.catalog().onTopicChange(reported::add);

        world.sim.runFor(Duration.ofSeconds(10));

        assertThat(reported).containsExactly("grown");
    }

    @Test
    void listsNoIdTwiceAfterAMissedRename() {
        create("a", 1);
        missChanges(() -> {
            world.await(application.rename("a", "b"));
            create("a", 1);
        });
        CompletableFuture<Void> changed = new CompletableFuture<>();
        metadata.catalog().onChange(() -> changed.complete(null));

        List<Topic> listed =
                world.await(changed.thenCompose(reported -> metadata.catalog().all()));

        assertThat(listed).extracting(Topic::id).hasSize(2).doesNotHaveDuplicates();
    }

    @Test
    void failsTheCheckForARestoreImmediatelyDuringAnOutage() {
        settle();
        world.sim.metadata().outage(true);
        world.sim.runFor(Duration.ofSeconds(8));

        assertThat(metadata.catalog().isRestoring()).isCompletedExceptionally();
    }

    @Test
    void waitsForOneTimeoutHoweverManyTopicsAreNotCached() {
        settle();
        world.sim.metadata().outage(true);
        List<String> names = IntStream.range(0, 200).mapToObj(i -> "t" + i).toList();
        long start = world.sim.now();

        assertThat(send(new MetadataRequestData().setTopics(MetadataRequest.convertToMetadataRequestTopic(names)), 12)
                        .topics())
                .hasSize(200)
                .allMatch(topic -> topic.errorCode() == Errors.LEADER_NOT_AVAILABLE.code());
        assertThat(Duration.ofNanos(world.sim.now() - start)).isLessThan(Duration.ofSeconds(6));
        assertThatThrownBy(this::allNames).isInstanceOf(StreamException.Unavailable.class);
    }
}
