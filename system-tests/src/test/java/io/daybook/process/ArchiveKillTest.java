package io.daybook.process;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.cli.connection.Connection;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.LedgerClients;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.ArchiveStatus;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.TxidMode;
import io.daybook.stream.WriterOptions;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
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
import java.util.zip.GZIPInputStream;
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
    private static final TopicPartition PARTITION = new TopicPartition(STREAM, 0);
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
    private Connection connection;
    private StreamId id;
    private String metadata;
    private Future<?> appends;
    private long ticks;

    /** Beyond this offset the load slows down, so that the workers catch up even on a busy machine. */
    private volatile long fastUntil;

    private volatile long sealedOffset = Long.MAX_VALUE;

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
        id = daybook.describe(STREAM).id();
        LogWriter writer = daybook.openWriter(STREAM, WriterOptions.ORDERED);
        appends = load.scheduleWithFixedDelay(() -> append(writer), 0, 50, TimeUnit.MILLISECONDS);
        awaitEviction();

        store.kill();
        HttpFollower follower = new HttpFollower(STREAM, List.of(proxy.httpAddress()), 0);
        follower.follow();
        ExecutorService readers = Executors.newCachedThreadPool();
        long peakBytes;
        try {
            List<Future<?>> following =
                    List.of(readers.submit(this::readWithJava), readers.submit(this::readWithKafka));
            awaitAppends();
            await(() -> status().failure() != null);
            assertThat(follower.count()).isZero();
            store.restart();
            awaitEviction();
            peakBytes = killWorkersAndBookies();
            load.shutdown();
            assertThat(load.awaitTermination(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                    .isTrue();
            writer.seal();
            sealedOffset = acknowledged.get();
            for (Future<?> reader : following) {
                reader.get();
            }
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
        await(() -> entryLogBytes() < Math.min(peakBytes / 2, tail * VALUE_BYTES / 10));
        checkSeeks(readWithJava());
        readWithKafka();
        Path backup = directory.resolve("metadata.backup");
        run("cluster", "backup", backup.toString(), "--metadata", metadata);

        destroyCluster();
        settings.keySet().removeIf(key -> !key.startsWith("client.archive."));
        assertThat(run("stream", "read", STREAM, "--archive", store.location("cluster"))
                        .lines()
                        .map(String::hashCode)
                        .toList())
                .isEqualTo(LongStream.range(0, tail)
                        .mapToObj(offset -> value(offset).hashCode())
                        .toList());
        checkNoSecret(backup);
    }

    /** Searches the logs, ZooKeeper's files and a backup. */
    private void checkNoSecret(Path backup) throws IOException {
        try (Stream<Path> files = Stream.concat(Files.list(directory), Files.walk(directory.resolve("zookeeper")))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                byte[] content = file.equals(backup) ? decompress(backup) : Files.readAllBytes(file);
                assertThat(new String(content, ISO_8859_1).contains(SeaweedFs.SECRET_KEY))
                        .as("%s has the secret key", file)
                        .isFalse();
            }
        }
    }

    private static byte[] decompress(Path backup) throws IOException {
        try (InputStream file = Files.newInputStream(backup)) {
            file.skipNBytes("DYBACKUP".length() + 1);
            return new GZIPInputStream(file).readAllBytes();
        }
    }

    /** Returns the size of the entry logs while no worker runs. */
    private long killWorkersAndBookies() throws Exception {
        fastUntil = Long.MAX_VALUE;
        Awaitility.await().pollInterval(Duration.ofMillis(5)).atMost(TIMEOUT).until(this::isCopying);
        servers.get("janitor").kill();
        proxy.process().kill();
        awaitAppends();
        // Without workers, a restart leaves the new segments in entry logs.
        servers.get("bookie-0").kill();
        startBookie(0).awaitReady();
        await(() -> entryLogBytes() > 500L * VALUE_BYTES);
        long peakBytes = entryLogBytes();
        proxy.restart();
        startJanitor();
        awaitEviction();
        for (int bookie = 1; bookie < 3; bookie++) {
            servers.get("bookie-" + bookie).kill();
            awaitEviction();
            startBookie(bookie).awaitReady();
        }
        awaitEviction();
        return peakBytes;
    }

    private boolean isCopying() {
        StreamNodes nodes = new StreamNodes(connection.store(), NamespaceLayout.of("/daybook", "default"));
        return !nodes.readLinearizable(id, connection.loop())
                .join()
                .value()
                .stored()
                .getArchive()
                .getPendingCopy()
                .isEmpty();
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
    private List<Long> readWithJava() {
        List<Long> timestamps = new ArrayList<>();
        try (LogReader reader = daybook.openReader(STREAM)) {
            while (timestamps.size() < sealedOffset) {
                try {
                    ReadRecord record = reader.next();
                    if (record == null) {
                        break;
                    }
                    assertThat(new String(record.value(), UTF_8)).isEqualTo(value(timestamps.size()));
                    timestamps.add(record.timestamp());
                } catch (StreamException.ReadStalled stalled) {
                    assertThat(reader.offset()).isEqualTo(timestamps.size());
                }
            }
        }
        assertThat(timestamps).hasSize((int) acknowledged.get());
        return timestamps;
    }

    private void readWithKafka() {
        try (var consumer = newConsumer()) {
            consumer.assign(List.of(PARTITION));
            consumer.seek(PARTITION, 0);
            long next = 0;
            while (next < sealedOffset) {
                for (var record : consumer.poll(Duration.ofSeconds(1))) {
                    assertThat(record.value()).isEqualTo(value(next++));
                }
            }
        }
    }

    private KafkaConsumer<String, String> newConsumer() {
        return new KafkaConsumer<>(
                Map.<String, Object>of("bootstrap.servers", proxy.kafkaAddress()),
                new StringDeserializer(),
                new StringDeserializer());
    }

    private String readWithHttp(String start) throws IOException {
        URI uri =
                URI.create("http://%s/v1/streams/%s/records?limit=1&%s".formatted(proxy.httpAddress(), STREAM, start));
        try (InputStream body = uri.toURL().openStream()) {
            return new String(body.readAllBytes(), UTF_8);
        }
    }

    private void checkSeeks(List<Long> timestamps) throws IOException {
        try (Daybook proxied = Daybook.connect("daybook://" + proxy.httpAddress());
                var consumer = newConsumer()) {
            for (int offset = 3; offset < timestamps.size(); offset += timestamps.size() / 7) {
                long time = timestamps.get(offset);
                int firstAtTime = timestamps.indexOf(time);
                assertThat(consumer.offsetsForTimes(Map.of(PARTITION, time))
                                .get(PARTITION)
                                .offset())
                        .isEqualTo(firstAtTime);
                assertThat(readWithHttp("fromTxid=" + (10L * offset + 5))).contains("\"offset\":" + offset + ",");
                assertThat(readWithHttp("since=" + time)).contains("\"offset\":" + firstAtTime + ",");
                for (Daybook client : List.of(daybook, proxied)) {
                    try (LogReader byTxid = client.openReader(STREAM, StartPosition.txid(10L * offset + 5));
                            LogReader byTime =
                                    client.openReader(STREAM, StartPosition.time(Instant.ofEpochMilli(time)))) {
                        assertThat(byTxid.next().offset()).isEqualTo(offset);
                        assertThat(byTime.next().offset()).isEqualTo(firstAtTime);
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
        connection = Connection.open(metadata, ClientConfig.DEFAULT);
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
        try (KafkaProxyProcess killed = proxy;
                Connection closed = connection) {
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
