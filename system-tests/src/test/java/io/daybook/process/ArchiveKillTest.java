package io.daybook.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.cli.connection.Connection;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.client.LedgerClients;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.ArchiveStatus;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.TxidMode;
import io.daybook.stream.WriterOptions;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Kills the store, the workers and the bookies under load, and finally reads the bucket without the cluster. */
@Tag("process")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class ArchiveKillTest {
    private static final String STREAM = "events";
    private static final int VALUE_BYTES = 3_000;
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    @TempDir
    Path directory;

    private final Map<String, DaybookProcess> servers = new LinkedHashMap<>();
    private final ScheduledExecutorService load = Executors.newSingleThreadScheduledExecutor();
    private final AtomicLong acknowledged = new AtomicLong();
    private final Map<String, String> settings =
            new TreeMap<>(Map.of("client.stream.read-grace", "2s", "client.stream.fenced-delete-delay", "2min"));
    private SeaweedFs store;
    private KafkaProxyProcess proxy;
    private Daybook daybook;
    private String metadata;
    private Future<?> appends;
    private long ticks;

    /** Beyond this offset the load slows down, so that the workers catch up even on a busy machine. */
    private volatile long fastUntil;

    @AfterEach
    void stop() throws Exception {
        load.shutdownNow();
        try (SeaweedFs bucket = store) {
            destroyCluster();
        }
    }

    @Test
    void everyReaderGetsEveryRecord() throws Exception {
        startCluster();
        daybook.create(
                STREAM,
                StreamConfig.DEFAULT
                        .withTxidMode(TxidMode.APPLICATION)
                        .withSegmentSizeMax(DataSize.kibibytes(512))
                        .withArchive(ArchivePolicy.ON.withKeepLocal(Duration.ZERO)));
        LogWriter writer = daybook.openWriter(STREAM, WriterOptions.ORDERED);
        appends = load.scheduleWithFixedDelay(() -> append(writer), 0, 50, TimeUnit.MILLISECONDS);
        awaitEviction();

        store.kill();
        long end = acknowledged.get();
        HttpFollower follower = new HttpFollower(STREAM, List.of(proxy.httpAddress()), 0);
        follower.follow();
        ExecutorService readers = Executors.newCachedThreadPool();
        try {
            List<Future<?>> stalled =
                    List.of(readers.submit(() -> readWithJava(end)), readers.submit(() -> readWithKafka(end)));
            awaitAppends();
            await(() -> status().failure() != null);
            assertThat(follower.count()).isZero();
            store.restart();
            awaitEviction();
            killWorkersAndBookies();
            for (Future<?> reader : stalled) {
                reader.get();
            }
            load.shutdown();
            assertThat(load.awaitTermination(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                    .isTrue();
            writer.seal();
            await(() -> status().localOffset() == acknowledged.get() && follower.count() == acknowledged.get());
            assertThat(follower.problem()).isEmpty();
        } finally {
            follower.stop();
            readers.shutdownNow();
        }

        long tail = acknowledged.get();
        try (LedgerClient ledgers = LedgerClients.connect(metadata).join()) {
            // The ledger of the system stream with the archive's location stays, and an unused one may.
            await(() -> ledgers.list().join().size() <= 3);
        }
        await(() -> entryLogBytes() < tail * VALUE_BYTES / 10);
        checkSeeks(readWithJava(tail));
        readWithKafka(tail);

        destroyCluster();
        assertThat(run("stream", "read", STREAM, "--archive", store.location("cluster"))
                        .lines()
                        .map(String::hashCode)
                        .toList())
                .isEqualTo(LongStream.range(0, tail)
                        .mapToObj(offset -> value(offset).hashCode())
                        .toList());
        try (Stream<Path> files = Files.list(directory)) {
            for (Path log : files.filter(Files::isRegularFile).toList()) {
                assertThat(Files.readString(log)).doesNotContain(SeaweedFs.SECRET_KEY);
            }
        }
    }

    private void killWorkersAndBookies() throws Exception {
        servers.get("janitor").kill();
        proxy.process().kill();
        awaitAppends();
        // Without workers, a restart leaves the new segments in entry logs.
        servers.get("bookie-0").kill();
        startBookie(0).awaitReady();
        await(() -> entryLogBytes() > 500L * VALUE_BYTES);
        proxy.restart();
        startJanitor();
        awaitEviction();
        for (int bookie = 1; bookie < 3; bookie++) {
            servers.get("bookie-" + bookie).kill();
            awaitEviction();
            startBookie(bookie).awaitReady();
        }
        awaitEviction();
    }

    // ---- records

    private static String value(long offset) {
        byte[] bytes = new byte[VALUE_BYTES / 4 * 3];
        new SplittableRandom(offset).nextBytes(bytes);
        return Base64.getEncoder().encodeToString(bytes);
    }

    private void append(LogWriter writer) {
        long first = acknowledged.get();
        if (first >= fastUntil && ++ticks % 20 != 0) {
            return;
        }
        List<LogRecord> records = LongStream.range(first, first + 10)
                .mapToObj(offset -> LogRecord.of(value(offset)).withTxid(10 * offset + 10))
                .toList();
        assertThat(writer.append(records, AppendOptions.DEFAULT).firstOffset()).isEqualTo(first);
        acknowledged.addAndGet(records.size());
    }

    /** Returns the timestamps. */
    private List<Long> readWithJava(long end) {
        List<Long> timestamps = new ArrayList<>();
        try (LogReader reader = daybook.openReader(STREAM)) {
            while (timestamps.size() < end) {
                try {
                    ReadRecord record = reader.next();
                    assertThat(new String(record.value(), UTF_8)).isEqualTo(value(timestamps.size()));
                    timestamps.add(record.timestamp());
                } catch (StreamException.ReadStalled stalled) {
                    assertThat(reader.offset()).isEqualTo(timestamps.size());
                }
            }
        }
        return timestamps;
    }

    private void readWithKafka(long end) {
        TopicPartition partition = new TopicPartition(STREAM, 0);
        try (var consumer = new KafkaConsumer<>(
                Map.<String, Object>of("bootstrap.servers", proxy.kafkaAddress()),
                new StringDeserializer(),
                new StringDeserializer())) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            long next = 0;
            while (next < end) {
                for (var record : consumer.poll(Duration.ofSeconds(1))) {
                    assertThat(record.value()).isEqualTo(value(next++));
                }
            }
        }
    }

    private void checkSeeks(List<Long> timestamps) {
        try (Daybook proxied = Daybook.connect("daybook://" + proxy.httpAddress())) {
            for (int offset = 3; offset < timestamps.size(); offset += timestamps.size() / 7) {
                for (Daybook client : List.of(daybook, proxied)) {
                    try (LogReader byTxid = client.openReader(STREAM, StartPosition.txid(10L * offset + 5));
                            LogReader byTime = client.openReader(
                                    STREAM, StartPosition.time(Instant.ofEpochMilli(timestamps.get(offset))))) {
                        assertThat(byTxid.next().offset()).isEqualTo(offset);
                        assertThat(byTime.next().offset()).isEqualTo(timestamps.indexOf(timestamps.get(offset)));
                    }
                }
            }
        }
    }

    // ---- progress

    private ArchiveStatus status() {
        return daybook.describe(STREAM).archive();
    }

    private void awaitAppends() {
        fastUntil = acknowledged.get() + 600;
        await(() -> acknowledged.get() >= fastUntil);
    }

    private void awaitEviction() {
        long tail = acknowledged.get();
        awaitAppends();
        await(() -> status().localOffset() > tail);
    }

    private void await(Callable<Boolean> condition) {
        Awaitility.await().pollInterval(Duration.ofMillis(500)).atMost(TIMEOUT).until(() -> {
            if (appends.isDone() && !appends.isCancelled()) {
                appends.get();
            }
            return condition.call();
        });
    }

    private long entryLogBytes() {
        return IntStream.range(0, 3)
                .mapToObj(bookie -> directory
                        .resolve("bookie-" + bookie + "/data/entries")
                        .toFile()
                        .listFiles())
                .flatMap(Arrays::stream)
                .mapToLong(File::length)
                .sum();
    }

    // ---- processes

    private void startCluster() throws Exception {
        servers.put(
                "zookeeper",
                DaybookProcess.start(
                        directory.resolve("zookeeper.log"),
                        List.of(
                                "zookeeper",
                                "--data",
                                directory.resolve("zookeeper").toString(),
                                "--port",
                                "0")));
        store = SeaweedFs.start(directory.resolve("store"));
        settings.put("client.archive.credentials-file", store.credentialsFile().toString());
        metadata = servers.get("zookeeper").awaitReady().replace("ready metadata=", "");
        Connection.init(metadata);
        for (DaybookProcess bookie : List.of(startBookie(0), startBookie(1), startBookie(2))) {
            bookie.awaitReady();
        }
        daybook = Daybook.connect(metadata, settings);
        run("archive", "init", store.location("cluster"), "--metadata", metadata);
        startJanitor();
        proxy = new KafkaProxyProcess(
                directory.resolve("proxy.log"),
                metadata,
                settings.entrySet().stream().map(Object::toString).toArray(String[]::new));
    }

    private DaybookProcess startBookie(int index) throws IOException {
        String name = "bookie-" + index;
        servers.put(name, DaybookProcess.bookie(directory.resolve(name), metadata, "bookie.gc.wait=5s"));
        return servers.get(name);
    }

    private void startJanitor() throws IOException {
        servers.put("janitor", start("cluster", "janitor", "--metadata", metadata, "--set", "janitor.admin.port=0"));
    }

    private DaybookProcess start(String... command) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(command));
        settings.forEach((key, value) -> arguments.addAll(List.of("--set", key + "=" + value)));
        return DaybookProcess.start(directory.resolve(command[1] + ".log"), arguments);
    }

    private String run(String... command) throws Exception {
        try (DaybookProcess process = start(command)) {
            String output = process.output();
            assertThat(process.exitCode()).as(process.errors()).isZero();
            return output;
        }
    }

    private void destroyCluster() throws InterruptedException {
        try (KafkaProxyProcess killed = proxy) {
            if (daybook != null) {
                daybook.close();
            }
        } finally {
            for (DaybookProcess server : servers.values()) {
                server.kill();
            }
        }
    }
}
