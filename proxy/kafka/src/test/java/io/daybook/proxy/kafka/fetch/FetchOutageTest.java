package io.daybook.proxy.kafka.fetch;

import static io.daybook.proxy.kafka.fetch.WireClient.fetchOf;
import static io.daybook.proxy.kafka.fetch.WireClient.offsets;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.zookeeper.SilentRelay;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.SharedCluster;
import io.daybook.namespace.client.Namespaces;
import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.proxy.peer.ProxyCalls;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Fetches from a proxy that loses ZooKeeper, or a partition. */
@Tag("kafka")
class FetchOutageTest {
    private final MetadataUri uri = SharedCluster.uri();
    private final SilentRelay relay = SilentRelay.to(uri.servers().get(0));
    private final MetadataUri relayed = new MetadataUri(List.of(relay.address()), uri.tree(), uri.root());
    private final SilentRelay peerRelay = SilentRelay.to(uri.servers().get(0));
    private final KafkaProxies proxies = new KafkaProxies();
    private final ProxyProcess proxy = proxies.start(KafkaProxies.CONFIG, relayed);
    private final WireClient consumer = new WireClient(proxy);
    private final WireClient producer = new WireClient(proxy);
    private final Namespace direct =
            Namespaces.connect(uri.toString(), proxies.namespace()).join();

    FetchOutageTest() throws IOException {}

    @BeforeEach
    void createTopics() throws IOException {
        direct.create("idle").join();
        direct.create("busy").join();
        producer.produce("busy", 1);
        assertThat(offsets(consumer.fetch("busy", 0))).containsExactly(0L);
    }

    @AfterEach
    void close() throws IOException {
        try (relay;
                peerRelay;
                proxies;
                direct;
                consumer;
                producer) {
            endOutage();
        }
    }

    private void endOutage() throws IOException {
        peerRelay.dropResponses(false);
        peerRelay.disconnect();
        relay.dropResponses(false);
        relay.disconnect();
    }

    /** Leaves the topic "idle" with one record in a closed segment. */
    private void writeDirectly() {
        StreamWriter writer = direct.openWriter("idle").join();
        writer.append(LogRecord.of("value")).join();
        writer.close().join();
    }

    @Test
    void waitsForASlowFirstRead() throws IOException {
        writeDirectly();
        assertThat(consumer.listOffset("idle", ListOffsetsRequest.LATEST_TIMESTAMP)
                        .offset())
                .isOne();
        relay.dropResponses(true);
        consumer.send(fetchOf("idle", 0), 12);
        assertThat(producer.fetch(fetchOf("busy", 1).setMaxWaitMs(5_200))).hasSize(1);
        endOutage();

        assertThat(offsets(consumer.receiveFetch().get(0))).containsExactly(0L);
    }

    /** Starts a proxy and waits until the first one knows it. */
    private ProxyProcess startPeer(MetadataUri metadata) {
        ProxyProcess peer = proxies.start(KafkaProxies.CONFIG, metadata);
        Awaiting.until("the peer is known", () -> {
            producer.send(new MetadataRequestData(), 9);
            return ((MetadataResponse) producer.receive()).brokers().size() == 2;
        });
        return peer;
    }

    @Test
    void sendsAConsumerToTheNewOwnerOnce() throws IOException {
        ProxyProcess peer = startPeer(uri);
        Awaiting.real(new ProxyCalls().give(proxy.url(), "busy", peer.url()));

        Awaiting.until(
                "the consumer is redirected",
                () -> consumer.fetch("busy", 1).errorCode() == Errors.NOT_LEADER_OR_FOLLOWER.code());
        assertThat(offsets(consumer.fetch("busy", 0))).containsExactly(0L);
        assertThat(offsets(producer.fetch("busy", 0))).containsExactly(0L);
    }

    /** New consumers go to the leader, which can serve them during an outage only if it knows the partition. */
    @Test
    void sendsAConsumerToTheNewLeaderOfAPartitionWithoutAnOwner() throws IOException {
        List<String> topics = fetchTopicsWithoutAnOwner();

        startPeer(uri);

        Awaiting.until(
                "the consumer is redirected",
                () -> consumer.fetch(fetchOf(topics)).stream()
                        .anyMatch(result -> result.errorCode() == Errors.NOT_LEADER_OR_FOLLOWER.code()));
    }

    @Test
    void keepsItsConsumersDuringAnOutageInWhichAPeerHangs() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 0, InetAddress.getByName("127.0.0.1"));
                Namespace hung = Namespaces.connect(
                                uri.toString(),
                                proxies.namespace().withAddress("http://127.0.0.1:" + silent.getLocalPort()))
                        .join()) {
            // Owning a stream registers the address.
            hung.openWriter(hung.create("other").join().name()).join();
            List<String> topics = fetchTopicsWithoutAnOwner();
            startPeer(relayed);

            relay.dropResponses(true);
            awaitNoticedOutage();

            // Pings time out while these fetches wait.
            for (int i = 0; i < 5; i++) {
                assertThat(consumer.fetch(fetchOf(topics).setMaxWaitMs(1_000)))
                        .map(PartitionData::errorCode)
                        .containsOnly(Errors.NONE.code());
            }
        }
    }

    /** Creates so many topics that a second proxy would lead some of them. */
    private List<String> fetchTopicsWithoutAnOwner() {
        List<String> topics = IntStream.range(0, 30)
                .mapToObj(i -> direct.create("idle-" + i).join().name())
                .toList();
        Awaiting.until(
                "all are fetched",
                () -> consumer.fetch(fetchOf(topics)).stream().allMatch(result -> result.highWatermark() == 0));
        return topics;
    }

    @Test
    void reportsNoOldEndOfAnIdlePartitionThatAnotherProxyHasAcquired() throws IOException {
        ProxyProcess peer = startPeer(uri);
        assertThat(consumer.fetch("idle", 0).highWatermark()).isZero();
        relay.dropResponses(true);
        Awaiting.real(new ProxyCalls().take(peer.url(), "idle", true));
        assertNoOldEnd(peer, "idle", 0);
    }

    @Test
    void reportsNoOldEndAfterAnUnnoticedTakeover() throws IOException {
        ProxyProcess peer = startPeer(uri);
        assertThat(consumer.fetch("busy", 1).highWatermark()).isOne();
        relay.dropResponses(true);
        direct.openWriter("busy", WriterOptions.takingOver()).join().close().join();
        Awaiting.real(new ProxyCalls().take(peer.url(), "busy", true));
        assertNoOldEnd(peer, "busy", 1);
    }

    private void assertNoOldEnd(ProxyProcess owner, String topic, long end) throws IOException {
        try (WireClient writer = new WireClient(owner)) {
            writer.produce(topic, 1);
        }
        assertThat(consumer.fetch(topic, end).highWatermark()).isEqualTo(-1);
        endOutage();
        Awaiting.value("the record arrives", () -> offsets(consumer.fetch(topic, end)), List.of(end)::equals);
    }

    @Test
    void letsANewConsumerReachTheEndOfPartitionsInUse() throws IOException {
        startPeer(relayed);
        writeDirectly();
        Awaiting.value("the record arrives", () -> offsets(consumer.fetch("idle", 0)), List.of(0L)::equals);
        // The wait lets the notifications reach both proxies.
        assertThat(consumer.fetch(fetchOf("idle", 1).setMaxWaitMs(500))).hasSize(1);
        assertThat(consumer.fetch("idle", 1).highWatermark()).isOne();
        relay.dropResponses(true);

        for (String topic : List.of("busy", "idle")) {
            assertThat(producer.listOffset(topic, ListOffsetsRequest.EARLIEST_TIMESTAMP)
                            .offset())
                    .isZero();
            assertThat(producer.listOffset(topic, ListOffsetsRequest.LATEST_TIMESTAMP)
                            .offset())
                    .isOne();
            assertThat(offsets(producer.fetch(topic, 0))).containsExactly(0L);
            assertThat(producer.fetch(topic, 1).highWatermark()).isOne();
        }
        FetchRequestData beyondEnd = fetchOf(List.of("busy", "idle"));
        WireClient.partition(beyondEnd, 1).setFetchOffset(2);
        assertThat(producer.fetch(beyondEnd).get(1).errorCode()).isEqualTo(Errors.KAFKA_STORAGE_ERROR.code());
    }

    @Test
    void keepsTheEndOfAnIdlePartitionAfterMissingAChangeOfAnotherStream() throws IOException {
        startPeer(uri);
        // The wait lets both proxies notice each other.
        assertThat(consumer.fetch(fetchOf("idle", 0).setMaxWaitMs(500))).hasSize(1);
        assertThat(consumer.fetch("idle", 0).highWatermark()).isZero();
        relay.dropResponses(true);
        direct.create("other").join();

        assertThat(producer.listOffset("idle", ListOffsetsRequest.LATEST_TIMESTAMP)
                        .offset())
                .isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"acquires another stream", "stops"})
    void keepsTheEndOfAnIdlePartitionIfAPeer(String action) throws IOException {
        writeDirectly();
        ProxyProcess peer = startPeer(new MetadataUri(List.of(peerRelay.address()), uri.tree(), uri.root()));
        // The wait lets both proxies notice each other.
        assertThat(consumer.fetch(fetchOf("idle", 1).setMaxWaitMs(500))).hasSize(1);
        assertThat(consumer.fetch("idle", 1).highWatermark()).isOne();
        relay.dropResponses(true);
        if (action.equals("stops")) {
            proxies.stop(peer);
        } else {
            direct.create("other").join();
            Awaiting.real(new ProxyCalls().take(peer.url(), "other", true));
            peerRelay.dropResponses(true);
        }

        assertThat(consumer.fetch("idle", 1).highWatermark()).isOne();
        awaitNoticedOutage();
        assertThat(producer.listOffset("idle", ListOffsetsRequest.LATEST_TIMESTAMP)
                        .offset())
                .isOne();
        assertThat(consumer.fetch("idle", 1).highWatermark()).isOne();
    }

    @ParameterizedTest
    @CsvSource({"direct writer, true", "proxy, true", "direct writer, false", "proxy, false"})
    void reportsNoOldEndAfterTheAppendOfAnUnknown(String writer, boolean outageNoticed) throws IOException {
        assertThat(consumer.fetch("idle", 0).highWatermark()).isZero();
        relay.dropResponses(true);
        if (outageNoticed) {
            awaitNoticedOutage();
        }
        assertThat(consumer.fetch("idle", 0).highWatermark()).isZero();
        if (writer.equals("proxy")) {
            ProxyProcess unknown = proxies.start(KafkaProxies.CONFIG, uri);
            Awaiting.real(new ProxyCalls().take(unknown.url(), "idle", true));
            try (WireClient client = new WireClient(unknown)) {
                client.produce("idle", 1);
            }
        } else {
            writeDirectly();
        }

        assertThat(consumer.fetch("idle", 0).highWatermark()).isEqualTo(-1);
        assertThat(producer.listOffset("idle", ListOffsetsRequest.LATEST_TIMESTAMP)
                        .errorCode())
                .isEqualTo(Errors.KAFKA_STORAGE_ERROR.code());
        endOutage();
        Awaiting.value("the record arrives", () -> offsets(consumer.fetch("idle", 0)), List.of(0L)::equals);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void reportsNoOldEndAfterADirectWriterHasRolled(boolean outageNoticed) throws IOException {
        startPeer(relayed);
        StreamWriter writer = direct.openWriter("idle").join();
        writer.append(LogRecord.of("value")).join();
        Awaiting.value("the record arrives", () -> offsets(consumer.fetch("idle", 0)), List.of(0L)::equals);
        relay.dropResponses(true);
        writer.roll().join();
        writer.append(LogRecord.of("value")).join();
        if (outageNoticed) {
            awaitNoticedOutage();
        }

        assertThat(consumer.fetch("idle", 1).highWatermark()).isEqualTo(-1);
    }

    /** A search in a closed segment needs ZooKeeper, and fails once the proxy has noticed its loss. */
    private void awaitNoticedOutage() throws IOException {
        relay.disconnect();
        assertThat(producer.listOffset("idle", 0).errorCode()).isEqualTo(Errors.KAFKA_STORAGE_ERROR.code());
    }

    /** kafkajs needs the offsets of all its partitions before it continues after a rebalance. */
    @Test
    void knowsTheOffsetsOfAPartitionThatWasJustAdded() throws Exception {
        try (Admin admin = proxies.admin()) {
            admin.createPartitions(Map.of("busy", NewPartitions.increaseTo(2)))
                    .all()
                    .get();
            // The proxy describes the new partition while this fetch waits.
            assertThat(consumer.fetch(fetchOf("busy", 1).setMaxWaitMs(3_000))).hasSize(1);
            relay.dropResponses(true);

            TopicPartition added = new TopicPartition("busy", 1);
            for (OffsetSpec spec : List.of(OffsetSpec.earliest(), OffsetSpec.latest())) {
                assertThat(admin.listOffsets(Map.of(added, spec))
                                .partitionResult(added)
                                .get()
                                .offset())
                        .isZero();
            }
        }
    }

    /** The fetches of a connection wait behind its ListOffsets. */
    @Test
    @Timeout(120)
    void refusesTheOffsetsOfAnUnknownPartitionWithoutWaitingForZooKeeper() throws IOException {
        assertThat(consumer.listOffset("idle", ListOffsetsRequest.LATEST_TIMESTAMP)
                        .offset())
                .isZero();
        relay.dropResponses(true);

        // These requests would exceed the test's timeout if each waited.
        for (int i = 0; i < 200; i++) {
            assertThat(consumer.listOffset("idle", ListOffsetsRequest.EARLIEST_TIMESTAMP)
                            .errorCode())
                    .isEqualTo(Errors.KAFKA_STORAGE_ERROR.code());
        }
        assertThat(offsets(consumer.fetch("busy", 0))).containsExactly(0L);
    }

    @Test
    void letsTheOnlyConsumerOfAnIdlePartitionSeek() throws IOException {
        writeDirectly();
        Awaiting.value("the record arrives", () -> offsets(consumer.fetch("idle", 0)), List.of(0L)::equals);
        // The proxy copies the metadata while this fetch waits.
        assertThat(consumer.fetch(fetchOf("idle", 1).setMaxWaitMs(3_000))).hasSize(1);
        assertThat(consumer.fetch("idle", 1).highWatermark()).isOne();
        relay.dropResponses(true);

        Awaiting.value("the record arrives again", () -> offsets(consumer.fetch("idle", 0)), List.of(0L)::equals);
    }

    @Test
    void letsANewConsumerReadTheSegmentsBehindARunningOne() throws IOException {
        writeDirectly();
        writeDirectly();
        producer.produce("idle", 1);
        // The proxy copies the metadata while this fetch waits.
        assertThat(consumer.fetch(fetchOf("idle", 3).setMaxWaitMs(3_000))).hasSize(1);
        relay.dropResponses(true);

        Awaiting.value("the records arrive", () -> offsets(producer.fetch("idle", 0)), List.of(0L, 1L, 2L)::equals);
    }

    @Test
    void sendsOlderClientsAwayIfOnlyThisProxyHasLostZooKeeper() throws IOException {
        ProxyProcess peer = startPeer(uri);
        assertThat(consumer.fetch("idle", 0).highWatermark()).isZero();
        relay.dropResponses(true);

        relay.disconnect();
        Awaiting.until("the consumer is redirected", () -> {
            String other = direct.create(KafkaProxies.uniqueName()).join().name();
            Awaiting.real(new ProxyCalls().take(peer.url(), other, true));
            consumer.send(fetchOf("idle", 0).setMaxWaitMs(500), 11);
            return consumer.receiveFetch().get(0).errorCode() == Errors.NOT_LEADER_OR_FOLLOWER.code();
        });
    }

    /** kafkajs, which sends version 11, discards a response in which any partition has an error. */
    @Test
    void reportsAnUnavailablePartitionToOlderClientsWithoutAnError() throws IOException {
        relay.dropResponses(true);
        direct.create("unknown").join();
        consumer.send(fetchOf(List.of("busy", "unknown")), 11);
        List<PartitionData> results = consumer.receiveFetch();

        assertThat(results).map(PartitionData::errorCode).containsOnly(Errors.NONE.code());
        assertThat(results).map(PartitionData::highWatermark).containsExactly(1L, -1L);
        assertThat(offsets(results.get(0))).containsExactly(0L);
    }
}
