package io.daybook.proxy.kafka.produce;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.base.tls.TestAuthority;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.SharedCluster;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.namespace.client.Namespaces;
import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.proxy.owned.Limits;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.proxy.server.ServerTls;
import io.daybook.stream.StreamConfig;
import io.netty.handler.ssl.ClientAuth;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ProduceResponse;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Rate limits, scarce memory and full queues slow a producer down, and cost it no records. */
final class ProduceBackPressureTest {
    private static final String TOPIC = "numbers";
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final NamespaceConfig namespace = SharedCluster.newNamespace();
    private final Daybook daybook = Daybook.of(
            Namespaces.connect(SharedCluster.uri().toString(), namespace).join());
    private final ArrayDeque<AutoCloseable> resources = new ArrayDeque<>(List.of(daybook));
    private int sent;

    @AfterEach
    void closeInReverseOrder() throws Exception {
        while (!resources.isEmpty()) {
            resources.pop().close();
        }
    }

    private ProduceClient connect(NamespaceConfig served, ProxyConfig.Builder config) throws IOException {
        return new ProduceClient(start(served, config));
    }

    private ProxyProcess start(NamespaceConfig served, ProxyConfig.Builder config) {
        daybook.create(TOPIC, StreamConfig.DEFAULT.withEventTimes(true));
        ProxyProcess proxy = ProxyProcess.start(
                new ProxyProcess.Config(SharedCluster.uri(), ClientConfig.DEFAULT, served, config.build()));
        resources.push(proxy);
        return proxy;
    }

    /** Returns a request with batches of one record, whose timestamps number them. */
    private ProduceRequestData request(int acks, int batches, int recordBytes, Compression compression) {
        List<PartitionProduceData> data = new ArrayList<>();
        for (int i = 0; i < batches; i++) {
            SimpleRecord record = new SimpleRecord(sent++, new byte[recordBytes]);
            data.add(new PartitionProduceData().setRecords(MemoryRecords.withRecords(compression, record)));
        }
        ProduceRequestData request = ProduceClient.request(TOPIC, 0, MemoryRecords.EMPTY);
        request.topicData().iterator().next().setPartitionData(data);
        return request.setAcks((short) acks);
    }

    private void assertAllStoredInOrder() {
        try (LogReader reader = daybook.openReader(TOPIC)) {
            for (int i = 0; i < sent; i++) {
                assertThat(Objects.requireNonNull(reader.next(MINUTE)).content().eventTime())
                        .isEqualTo(i);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"1, 1000, 0, 0", "-1, 0, 1000, 0", "-1, 0, 0, 1000"})
    void storesARequestAboveARateLimitAndReportsTheThrottleTime(int acks, long stream, long total, long caller)
            throws IOException {
        Limits limits = new Limits(MINUTE, stream, total, caller);
        try (ProduceClient client =
                connect(namespace, KafkaProxies.CONFIG.toBuilder().limits(limits))) {
            client.send(request(acks, 3, 50_000, Compression.NONE));

            ProduceResponse response = client.receiveResponse();
            assertThat(response.errorCounts()).containsOnlyKeys(Errors.NONE);
            assertThat(response.throttleTimeMs()).isBetween(1, 150_000);
        }
    }

    @Test
    @Tag("kafka")
    void storesTheRecordsOfAThrottledClientThatHasDisconnected() throws IOException {
        Limits limits = new Limits(MINUTE, 1 << 20, 0);
        try (ProduceClient client =
                connect(namespace, KafkaProxies.CONFIG.toBuilder().limits(limits))) {
            for (int i = 0; i < 16; i++) {
                client.send(request(0, 1, 1_000_000, Compression.NONE));
            }
        }
        assertAllStoredInOrder();
    }

    @Test
    @Tag("kafka")
    void storesTheRecordsOfAThrottledStockProducerThatClosesItsTlsConnection(@TempDir Path directory) {
        TestAuthority authority = new TestAuthority(directory, "authority");
        ProxyProcess proxy = start(
                namespace,
                KafkaProxies.CONFIG.toBuilder()
                        .limits(new Limits(MINUTE, 100_000, 0))
                        .tls(new ServerTls(authority.peer("proxy/p1"), ClientAuth.NONE)));
        Map<String, Object> settings = Map.of(
                "bootstrap.servers", proxy.kafkaAddress().orElseThrow().toString(),
                "acks", "0",
                "security.protocol", "SSL",
                "ssl.truststore.type", "PEM",
                "ssl.truststore.location", authority.file().toString());
        try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            List<Future<?>> results = new ArrayList<>();
            for (; sent < 800; sent++) {
                results.add(producer.send(new ProducerRecord<>(TOPIC, 0, (long) sent, null, new byte[1_000])));
            }
            producer.flush();
            assertThat(results).allMatch(Future::isDone);
        }
        assertAllStoredInOrder();
    }

    @Test
    void storesBatchesThatTogetherExpandBeyondTheMemory() throws IOException {
        try (ProduceClient client =
                connect(namespace, KafkaProxies.CONFIG.toBuilder().memory(DataSize.mebibytes(24)))) {
            client.send(request(0, 8, 900_000, Compression.zstd().build()));
            client.send(request(0, 1, 10, Compression.NONE));
        }
        assertAllStoredInOrder();
    }

    @Test
    @Tag("kafka")
    void servesConnectionsThatHoldAllRequestMemoryAndWaitToDecompress() throws Exception {
        ProxyProcess proxy = start(namespace, KafkaProxies.CONFIG.toBuilder().memory(DataSize.mebibytes(24)));
        // The requests together exceed the 4 MiB of their budget, and so does each batch when it is decompressed.
        byte[] value = new byte[900_000];
        byte[] incompressible = new byte[50_000];
        new Random(1).nextBytes(incompressible);
        System.arraycopy(incompressible, 0, value, 0, incompressible.length);
        SimpleRecord[] records = new SimpleRecord[10];
        Arrays.fill(records, new SimpleRecord(0, value));
        MemoryRecords batch = MemoryRecords.withRecords(Compression.lz4().build(), records);
        Callable<Long> produce = () -> {
            try (ProduceClient client = new ProduceClient(proxy)) {
                return client.call(ProduceClient.request(TOPIC, 0, batch.slice(0, batch.sizeInBytes())))
                        .baseOffset();
            }
        };
        ExecutorService threads = Executors.newCachedThreadPool();
        resources.push(threads::shutdown);

        assertThat(threads.invokeAll(Collections.nCopies(6, produce)))
                .extracting(offset -> offset.get())
                .containsExactlyInAnyOrder(0L, 10L, 20L, 30L, 40L, 50L);
    }

    @Test
    void waitsForSpaceInTheQueueOfTheWriter() throws IOException {
        NamespaceConfig small = namespace.withWriter(namespace.writer().withQueueSizeMax(DataSize.kibibytes(64)));
        try (ProduceClient client = connect(small, KafkaProxies.CONFIG.toBuilder())) {
            for (int i = 0; i < 12; i++) {
                client.send(request(0, 1, i % 3 == 2 ? 10 : 40_000, Compression.NONE));
            }
        }
        assertAllStoredInOrder();
    }

    @Test
    @Tag("kafka")
    void storesALargeRequestWithLittleMemory() throws IOException {
        try (ProduceClient client =
                connect(namespace, KafkaProxies.CONFIG.toBuilder().memory(DataSize.mebibytes(24)))) {
            client.send(request(0, 30, 1_000_000, Compression.NONE));
        }
        assertAllStoredInOrder();
    }
}
