package io.daybook.proxy.kafka.produce;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.tls.TestAuthority;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.SharedCluster;
import io.daybook.namespace.client.Namespaces;
import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.proxy.owned.Limits;
import io.daybook.proxy.peer.ProxyCalls;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.proxy.server.ServerTls;
import io.daybook.stream.StreamConfig;
import io.netty.handler.ssl.ClientAuth;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A producer with acks=0 loses and reorders no records when its proxy gives up the partition. */
@Tag("kafka")
final class ProduceHandOverTest {
    private static final String TOPIC = "numbers";
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    // The first record pauses its connection for more than a minute.
    private static final ProxyConfig THROTTLED = KafkaProxies.CONFIG.toBuilder()
            .limits(new Limits(Duration.ofMinutes(10), 100, 0))
            .build();
    private static final int RECORD_BYTES = 10_000;
    private static final int BACKLOG = 20;

    private final KafkaProxies proxies = new KafkaProxies();
    private final Daybook daybook =
            Daybook.of(Namespaces.connect(SharedCluster.uri().toString(), proxies.namespace())
                    .join());
    private long sent;

    @BeforeEach
    void createTopic() {
        daybook.create(TOPIC, StreamConfig.DEFAULT.withEventTimes(true));
    }

    @AfterEach
    void close() {
        proxies.close();
        daybook.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"stop", "drain", "move"})
    void aRunningProducerContinuesAtTheNextOwner(String action) throws Exception {
        ProxyProcess first = proxies.start(THROTTLED);
        ProxyProcess second = proxies.start(KafkaProxies.CONFIG);
        ProxyCalls calls = new ProxyCalls();
        calls.take(first.url(), TOPIC, true).get();
        try (var producer = proxies.producer(Map.of("acks", "0"))) {
            sendBacklog(producer);
            CompletableFuture<?> moved = switch (action) {
                case "stop" -> CompletableFuture.runAsync(() -> proxies.stop(first));
                case "drain" -> calls.drain(first.url(), false);
                default -> calls.give(first.url(), TOPIC, second.url());
            };
            while (!moved.isDone()) {
                send(producer, 1);
            }
            moved.get();
            send(producer, 10);
        }
        assertAllStoredInOrder();
    }

    @ParameterizedTest(name = "the producer has closed: {0}")
    @ValueSource(booleans = {false, true})
    void theOnlyProxyStoresTheBacklogOfATlsConnection(boolean closed, @TempDir Path directory) throws Exception {
        TestAuthority authority = new TestAuthority(directory, "authority");
        ProxyProcess proxy = proxies.start(THROTTLED.toBuilder()
                .tls(new ServerTls(authority.peer("proxy/p1"), ClientAuth.NONE))
                .build());
        try (var producer = proxies.producer(Map.of(
                "acks", "0",
                "security.protocol", "SSL",
                "ssl.truststore.type", "PEM",
                "ssl.truststore.location", authority.file().toString()))) {
            sendBacklog(producer);
            if (closed) {
                producer.close(TIMEOUT);
            }
            proxies.stop(proxy);
        }
        assertAllStoredInOrder();
    }

    @Test
    void aRefusedBatchCostsNoLaterRecords() throws Exception {
        ProxyProcess proxy = proxies.start(THROTTLED);
        try (ProduceClient client = new ProduceClient(proxy)) {
            send(client, TOPIC, sent++);
            assertAllStoredInOrder();
            send(client, "missing", 0);
            while (sent < BACKLOG) {
                send(client, TOPIC, sent++);
            }
            proxies.stop(proxy);
        }
        assertAllStoredInOrder();
    }

    @ParameterizedTest(name = "the former leader drains: {0}")
    @ValueSource(booleans = {false, true})
    void aFormerLeaderForwardsRecordsToAThrottledOwner(boolean drains) throws Exception {
        ProxyProcess former = proxies.start(KafkaProxies.CONFIG);
        ProxyProcess owner = proxies.start(KafkaProxies.CONFIG.toBuilder()
                .limits(new Limits(TIMEOUT, 2 << 20, 0))
                .build());
        ProxyCalls calls = new ProxyCalls();
        calls.take(owner.url(), TOPIC, true).get();
        calls.drain(former.url(), !drains).get();
        try (ProduceClient client = new ProduceClient(former)) {
            // The first batch has two parts.
            for (int count : new int[] {5, 3, 3, 1, 1}) {
                SimpleRecord[] records = new SimpleRecord[count];
                for (int i = 0; i < count; i++) {
                    records[i] = new SimpleRecord(sent++, new byte[900_000]);
                }
                var batch = MemoryRecords.withRecords(Compression.zstd().build(), records);
                client.send(ProduceClient.request(TOPIC, 0, batch).setAcks((short) 0));
            }
        }
        assertAllStoredInOrder();
    }

    @ParameterizedTest(name = "with a producer id: {0}")
    @ValueSource(booleans = {false, true})
    void aFormerLeaderForwardsWhatTheOwnerWouldAccept(boolean numbered) throws Exception {
        ProxyProcess former = proxies.start(KafkaProxies.CONFIG);
        ProxyProcess owner = proxies.start(KafkaProxies.CONFIG);
        new ProxyCalls().take(owner.url(), TOPIC, true).get();
        try (ProduceClient stale = new ProduceClient(former);
                ProduceClient current = new ProduceClient(owner)) {
            // This batch is redirected, which must not affect those behind it.
            stale.send(ProduceClient.request(
                    TOPIC, 0, MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(99, new byte[1]))));
            for (int count : new int[] {1, 5, 1}) {
                sendAboveRecordLimit(stale, count, numbered);
            }
            assertAllStoredInOrder();
            sendAboveRecordLimit(current, 1, numbered);
            assertAllStoredInOrder();
        }
    }

    private void sendAboveRecordLimit(ProduceClient client, int count, boolean numbered) throws Exception {
        // The partition does not know the producer, and the numbers wrap within a batch.
        int sequence = (int) (sent - 3) & Integer.MAX_VALUE;
        SimpleRecord[] records = new SimpleRecord[count];
        for (int i = 0; i < count; i++) {
            records[i] = new SimpleRecord(sent++, new byte[1_500_000]);
        }
        Compression zstd = Compression.zstd().build();
        var batch = numbered
                ? MemoryRecords.withIdempotentRecords(zstd, 7, (short) 0, sequence, records)
                : MemoryRecords.withRecords(zstd, records);
        client.send(ProduceClient.request(TOPIC, 0, batch).setAcks((short) 0));
    }

    private void sendBacklog(KafkaProducer<String, String> producer) throws ExecutionException, InterruptedException {
        send(producer, 1);
        assertAllStoredInOrder();
        send(producer, BACKLOG);
    }

    private void send(KafkaProducer<String, String> producer, int count)
            throws ExecutionException, InterruptedException {
        for (int i = 0; i < count; i++) {
            producer.send(new ProducerRecord<>(TOPIC, 0, sent++, null, "x".repeat(RECORD_BYTES)))
                    .get();
        }
    }

    private static void send(ProduceClient client, String topic, long number) throws Exception {
        var batch = MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(number, new byte[RECORD_BYTES]));
        client.send(ProduceClient.request(topic, 0, batch).setAcks((short) 0));
    }

    private void assertAllStoredInOrder() {
        try (LogReader reader = daybook.openReader(TOPIC)) {
            for (long number = 0; number < sent; number++) {
                assertThat(reader.next(TIMEOUT))
                        .as("record %d of %d", number, sent)
                        .extracting(record -> record.content().eventTime())
                        .isEqualTo(number);
            }
        }
    }
}
