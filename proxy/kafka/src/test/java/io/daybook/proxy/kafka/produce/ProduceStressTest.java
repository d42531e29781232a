package io.daybook.proxy.kafka.produce;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Awaiting;
import io.daybook.base.metrics.Metrics;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.namespace.SharedCluster;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.proxy.owned.Limits;
import io.daybook.proxy.peer.ProxyCalls;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.suite.NumberProperty;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Every Produce request ends in a response or a closed connection, while requests wait for memory, rate limits and
 * queues, topics are replaced, and the proxy drains or restarts. The seed determines the requests and the disturbances,
 * but not their interleaving. The requests have no timeout, which would hide an append that never ends.
 */
@Tag("kafka")
final class ProduceStressTest {
    private static final long SEED = NumberProperty.asSeed("daybook.seed", 1);
    private static final int CLIENTS = 5;
    private static final int ROUNDS = 3;
    private static final int BURSTS = 8;
    private static final int PARTITIONS = 12;
    private static final List<String> TOPICS = List.of("a", "b");
    private static final ProxyConfig CONFIG = KafkaProxies.CONFIG.toBuilder()
            .memory(DataSize.mebibytes(24))
            .limits(new Limits(Duration.ofSeconds(1), 4 << 20, 0))
            .build();

    private final NamespaceConfig namespace = SharedCluster.newNamespace();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final AtomicInteger stored = new AtomicInteger();
    private final List<MemoryRecords> batches = List.of(
            batch(Compression.NONE, 1, 900_000),
            batch(Compression.NONE, 1, 10),
            batch(Compression.NONE, 10, 5_000),
            batch(Compression.gzip().build(), 10, 100),
            batch(Compression.snappy().build(), 3, 300_000),
            batch(Compression.zstd().build(), 10, 900_000),
            MemoryRecords.EMPTY);
    private volatile boolean stopping;

    @AfterEach
    void stopThreads() {
        threads.shutdownNow();
    }

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void endsEveryRequestAndReleasesItsMemory() throws Exception {
        Random random = new Random(SEED);
        NamespaceConfig small = namespace.withWriter(namespace.writer().withQueueSizeMax(DataSize.mebibytes(5)));
        for (int round = 0; round < ROUNDS; round++) {
            stopping = false;
            List<Future<?>> clients = new ArrayList<>();
            try (ProxyProcess proxy = ProxyProcess.start(
                            new ProxyProcess.Config(SharedCluster.uri(), ClientConfig.DEFAULT, small, CONFIG));
                    Admin admin = Admin.create(Map.of(
                            "bootstrap.servers",
                            proxy.kafkaAddress().orElseThrow().toString()))) {
                for (String topic : round == 0 ? TOPICS : List.<String>of()) {
                    create(admin, topic);
                }
                Semaphore progress = start(proxy, random, clients);
                for (int step = 1; step < BURSTS / 2; step++) {
                    progress.acquire(2 * CLIENTS);
                    disturb(proxy, admin, random);
                }
                // A stop would hide a stuck request, so only a second set of clients meets it.
                join(clients);
                Awaiting.until("the release of all request memory", () -> requestMemory(proxy) == 0);
                start(proxy, random, clients).acquire(CLIENTS);
                stopping = true;
            }
            join(clients);
        }
        assertThat(stored).hasValueGreaterThan(ROUNDS * CLIENTS);
    }

    private static void disturb(ProxyProcess proxy, Admin admin, Random random) throws Exception {
        if (random.nextInt(4) == 0) {
            ProxyCalls calls = new ProxyCalls();
            calls.drain(proxy.url(), false).get();
            calls.drain(proxy.url(), true).get();
        } else {
            String topic = TOPICS.get(random.nextInt(TOPICS.size()));
            admin.deleteTopics(List.of(topic)).all().get();
            create(admin, topic);
        }
    }

    private static void create(Admin admin, String topic) throws Exception {
        admin.createTopics(List.of(new NewTopic(topic, PARTITIONS, (short) 1)))
                .all()
                .get();
    }

    private static void join(List<Future<?>> clients) {
        for (Future<?> client : clients) {
            assertThat(client).as("a client with the seed %d", SEED).succeedsWithin(Duration.ofMinutes(3));
        }
    }

    /** Starts the clients, and returns a semaphore that counts their bursts. */
    private Semaphore start(ProxyProcess proxy, Random seeds, List<Future<?>> clients) {
        Semaphore progress = new Semaphore(0);
        for (int i = 0; i < CLIENTS; i++) {
            Random random = new Random(seeds.nextLong());
            clients.add(threads.submit(() -> {
                int left = BURSTS;
                try {
                    for (; left > 0 && !stopping; left--) {
                        sendBurst(proxy, new Random(random.nextLong()));
                        progress.release();
                    }
                } finally {
                    progress.release(left);
                }
                return null;
            }));
        }
        return progress;
    }

    private void sendBurst(ProxyProcess proxy, Random random) throws IOException {
        int count = 1 + random.nextInt(4);
        int withoutAcks = random.nextInt(4) == 0 ? count - 1 : 0;
        boolean leavesEarly = random.nextInt(8) == 0;
        try (ProduceClient client = new ProduceClient(proxy)) {
            for (int i = 0; i < count; i++) {
                client.send(request(random).setAcks((short) (i < withoutAcks ? 0 : -1)), (short) random.nextInt(7, 10));
            }
            for (int i = withoutAcks; i < count && !leavesEarly; i++) {
                Map<Errors, Integer> results = client.receiveResponse().errorCounts();
                assertThat(results).doesNotContainKey(Errors.UNKNOWN_SERVER_ERROR);
                stored.addAndGet(results.getOrDefault(Errors.NONE, 0));
            }
        } catch (EOFException | SocketException closed) {
            if (withoutAcks == 0 && !stopping) {
                throw closed;
            }
        }
    }

    private ProduceRequestData request(Random random) {
        // A large request either retries for its memory, or is split.
        boolean large = random.nextInt(10) == 0;
        int count = large ? (random.nextBoolean() ? 3 : 10) : random.nextInt(1, 3);
        List<PartitionProduceData> partitions = new ArrayList<>();
        for (int index = 0; index < count; index++) {
            MemoryRecords batch = batches.get(large ? 0 : random.nextInt(batches.size()));
            partitions.add(new PartitionProduceData()
                    .setIndex(index)
                    .setRecords(MemoryRecords.readableRecords(batch.buffer())));
        }
        ProduceRequestData request =
                ProduceClient.request(TOPICS.get(random.nextInt(TOPICS.size())), 0, MemoryRecords.EMPTY);
        request.topicData().iterator().next().setPartitionData(partitions);
        return request.setTimeoutMs(0);
    }

    private static MemoryRecords batch(Compression compression, int count, int recordBytes) {
        SimpleRecord[] records = new SimpleRecord[count];
        for (int i = 0; i < count; i++) {
            records[i] = new SimpleRecord(i, new byte[recordBytes]);
        }
        return MemoryRecords.withRecords(compression, records);
    }

    private static long requestMemory(ProxyProcess proxy) {
        return proxy.metrics().series().stream()
                .filter(series -> series.name().equals("daybook.proxy.memory.used.bytes")
                        && series.tags().contains("requests"))
                .mapToLong(Metrics.Series::value)
                .findAny()
                .orElseThrow();
    }
}
