package io.daybook.proxy.kafka.fetch;

import static io.daybook.proxy.kafka.fetch.WireClient.fetchOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.zookeeper.SilentRelay;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.client.Namespaces;
import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What a proxy without ZooKeeper learns from the bookies about the rest of the cluster. */
@Tag("kafka")
@Timeout(120)
class BookieReportsTest {
    private @Nullable SilentRelay bookieRelay;
    private final EmbeddedBookies cluster =
            EmbeddedBookies.start(EmbeddedBookies.Options.of(3).tuned(this::relayed));
    private final SilentRelay relay = SilentRelay.to(cluster.uri().servers().get(0));
    private final KafkaProxies proxies = new KafkaProxies();
    private final WireClient consumer =
            new WireClient(proxies.start(KafkaProxies.CONFIG, through(relay, cluster.uri())));
    private final Namespace direct =
            Namespaces.connect(cluster.uri().toString(), proxies.namespace()).join();

    BookieReportsTest() throws IOException {}

    private synchronized BookieConfig relayed(BookieConfig config) {
        try {
            if (bookieRelay == null) {
                bookieRelay = SilentRelay.to(config.metadata().servers().get(0));
            }
            return config.toBuilder()
                    .metadata(through(bookieRelay, config.metadata()))
                    .build();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private static MetadataUri through(SilentRelay relay, MetadataUri uri) {
        return new MetadataUri(List.of(relay.address()), uri.tree(), uri.root());
    }

    private static void setOutage(SilentRelay relay, boolean outage) throws IOException {
        relay.dropResponses(outage);
        relay.disconnect();
    }

    @AfterEach
    void close() throws IOException {
        try (SilentRelay ofBookies = bookieRelay;
                cluster;
                relay;
                proxies;
                direct;
                consumer) {
            setOutage(ofBookies, false);
            setOutage(relay, false);
        }
    }

    @Test
    void reportsNoOldEndAfterAnAppendToBookiesThatHaveRegisteredDuringTheOutage() throws IOException {
        // Placement is random, so some of these streams use only new bookies.
        StreamConfig oneCopy = StreamConfig.DEFAULT.withReplication(new Replication(1, 1, 1));
        List<String> topics = IntStream.range(0, 30)
                .mapToObj(i -> direct.create("written-" + i, oneCopy).join().name())
                .toList();
        direct.create("idle").join();
        awaitEmpty(topics);
        awaitEmpty(List.of("idle"));
        setOutage(relay, true);

        cluster.add();
        for (String topic : topics) {
            StreamWriter writer = direct.openWriter(topic).join();
            writer.append(LogRecord.of("value")).join();
            writer.close().join();
        }

        assertThat(consumer.fetch(fetchOf(topics)))
                .map(PartitionData::highWatermark)
                .containsOnly(-1L);
        // One new bookie cannot hide a writer whose ack quorum is two.
        awaitEmpty(List.of("idle"));
    }

    private void awaitEmpty(List<String> topics) {
        Awaiting.until(
                "the ends are known",
                () -> consumer.fetch(fetchOf(topics)).stream().allMatch(result -> result.highWatermark() == 0));
    }

    @Test
    void sendsOlderClientsTowardsASilentPeerOnlyWhileTheBookiesHaveZooKeeper() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 0, InetAddress.getByName("127.0.0.1"));
                Namespace hung = Namespaces.connect(
                                cluster.uri().toString(),
                                proxies.namespace().withAddress("http://127.0.0.1:" + silent.getLocalPort()))
                        .join()) {
            // Owning a stream registers the address.
            hung.openWriter(hung.create("other").join().name()).join();
            direct.create("idle").join();
            awaitEmpty(List.of("idle"));
            // The wait lets the proxy notice its peer.
            assertThat(consumer.fetch(fetchOf("idle", 0).setMaxWaitMs(500))).hasSize(1);
            setOutage(relay, true);
            direct.create("unknown").join();
            Awaiting.until("the consumer is redirected", () -> fetchUnknown() == Errors.NOT_LEADER_OR_FOLLOWER);

            setOutage(bookieRelay, true);

            long start = System.nanoTime();
            while (System.nanoTime() - start < 2 * UnavailablePartitions.ERROR_INTERVAL_NANOS) {
                assertThat(fetchUnknown()).isEqualTo(Errors.NONE);
            }
        }
    }

    private Errors fetchUnknown() throws IOException {
        consumer.send(fetchOf("unknown", 0).setMaxWaitMs(500), 11);
        return Errors.forCode(consumer.receiveFetch().get(0).errorCode());
    }
}
