package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.cli.CommandOutcome;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.Gap;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.suite.Programs;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Destroys a cluster under load, and restores it from a bucket behind HTTPS with a private CA. The new cluster then
 * moves to a third one. Kafka Streams, a consumer group and a cursor continue in each. All servers have their defaults.
 */
@Tag("kafka")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
final class DisasterProcessTest {
    private static final Duration WAIT_MAX = Duration.ofMinutes(3);
    private static final TopicPartition EVENTS = new TopicPartition("events", 0);

    @TempDir
    private Path directory;

    private final List<DaybookProcess> servers = new ArrayList<>();

    /** The acknowledged values of the topic {@code events} by offset. */
    private final NavigableMap<Long, String> acknowledged = new ConcurrentSkipListMap<>();

    private final NavigableMap<Long, Instant> acknowledgedAt = new ConcurrentSkipListMap<>();

    private SeaweedFs store;
    private KafkaSandbox sandbox;
    private String metadata;
    private String streamsClassPath;

    @AfterEach
    void stop() throws Exception {
        destroyCluster();
        if (store != null) {
            store.close();
        }
    }

    @Test
    void applicationsContinueAfterADisasterAndAfterAMove() throws Exception {
        store = SeaweedFs.startWithTls(directory.resolve("store"));
        String location = store.location("daybook");
        startCluster("first");
        streamsClassPath = sandbox.compile(
                "WordCount.java",
                Programs.classPath("org.apache.kafka:kafka-streams:4.4.0", KafkaEcosystemTest.LOGGER));
        daybook("archive", "init", location);
        daybook("stream", "defaults", "--archive=on", "--keep-local=0s", "--exposure-max=10s");
        sandbox.createTopic("lines", 2);
        sandbox.createTopic("counts", 1);
        sandbox.createTopic(EVENTS.topic(), 1);
        startStreams("first-state");
        sandbox.produce("lines", List.of("to be", "or not", "to be"));
        sandbox.readUntil("counts", "be=2");

        AtomicBoolean loaded = new AtomicBoolean(true);
        KafkaProducer<String, String> producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", sandbox.broker()), new StringSerializer(), new StringSerializer());
        CompletableFuture<Void> load = CompletableFuture.runAsync(() -> produceWhile(loaded, producer));
        await(() -> acknowledged.size() > 100);
        long groupOffset = consumeInGroup(50).lastKey() + 1;
        assertThat(consumeWithCursor(30, ReaderOptions.DEFAULT).lastKey()).isEqualTo(29);
        daybook("archive", "run");
        // From here on, only the maximum exposure closes segments.
        long requested = copiedOffset();
        await(() -> copiedOffset() > requested);
        Instant asked = Instant.now();
        String status = status();
        long reported = figure(status, "copiedOffset");
        // The exposure is rounded down.
        Instant exposedSince = asked.minusSeconds(figure(status, "exposureSeconds") + 1);
        await(() -> acknowledged.lastKey() > reported);
        destroyCluster();
        loaded.set(false);
        producer.close(Duration.ZERO);
        load.join();

        startCluster("second");
        System.out.println(daybook("archive", "restore", location, "--yes").text());
        daybook("cluster", "resume-gc", "--yes");
        long archivedEnd = endOffset() - (1L << 40);
        assertThat(archivedEnd).isGreaterThanOrEqualTo(reported);
        assertThat(acknowledgedAt.tailMap(archivedEnd).values()).allMatch(exposedSince::isBefore);
        long afterGap = append("after the disaster");
        assertThat(afterGap).isGreaterThan(acknowledged.lastKey());
        assertContinue(consumeInGroup(archivedEnd - groupOffset + 1), groupOffset, archivedEnd, afterGap);
        assertContinue(
                consumeWithCursor(archivedEnd - 30 + 1, ReaderOptions.skipping(Gap.Reason.REMOVED)),
                30,
                archivedEnd,
                afterGap);
        Process streams = startStreams("second-state");
        sandbox.produce("lines", List.of("be be be again"));
        assertThat(sandbox.readUntil("counts", "again=1")).contains("to=2").doesNotContain("to=3", "to=4");
        sandbox.readUntil("counts", "be=5");

        long unread = append("before the move");
        streams.destroy();
        streams.waitFor();
        daybook("archive", "run", "--final");
        destroyCluster();

        startCluster("third");
        daybook("archive", "restore", location, "--no-gap", "--yes");
        assertThat(append("after the move")).isEqualTo(unread + 1);
        Map<Long, String> rest = Map.of(unread, "before the move", unread + 1, "after the move");
        assertThat(consumeInGroup(2)).isEqualTo(rest);
        assertThat(consumeWithCursor(2, ReaderOptions.DEFAULT)).isEqualTo(rest);
        startStreams("second-state");
        sandbox.produce("lines", List.of("be moved"));
        assertThat(sandbox.readUntil("counts", values -> values.containsAll(Set.of("be=6", "moved=1"))))
                .doesNotContain("be=7", "again=2");
    }

    private void assertContinue(NavigableMap<Long, String> received, long from, long archivedEnd, long afterGap) {
        assertThat(received.keySet())
                .containsExactlyElementsOf(
                        LongStream.concat(LongStream.range(from, archivedEnd), LongStream.of(afterGap))
                                .boxed()
                                .toList());
        assertThat(received).containsAllEntriesOf(acknowledged.subMap(from, archivedEnd));
    }

    private void produceWhile(AtomicBoolean loaded, KafkaProducer<String, String> producer) {
        for (int number = 0; loaded.get(); number++) {
            String value = "event " + number;
            CompletableFuture<Void> answered = new CompletableFuture<>();
            producer.send(new ProducerRecord<>(EVENTS.topic(), value), (stored, failure) -> {
                if (failure == null) {
                    acknowledgedAt.put(stored.offset(), Instant.now());
                    acknowledged.put(stored.offset(), value);
                }
                answered.complete(null);
            });
            answered.join();
        }
    }

    /** Consumes and commits exactly {@code count} records. */
    private NavigableMap<Long, String> consumeInGroup(long count) {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers",
                sandbox.broker(),
                "group.id",
                "billing",
                "auto.offset.reset",
                "earliest",
                "enable.auto.commit",
                false);
        NavigableMap<Long, String> received = new ConcurrentSkipListMap<>();
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(EVENTS.topic()));
            while (received.size() < count) {
                for (var record : consumer.poll(Duration.ofSeconds(1))) {
                    if (received.size() < count) {
                        received.put(record.offset(), record.value());
                    }
                }
            }
            consumer.seek(EVENTS, received.lastKey() + 1);
            consumer.commitSync();
        }
        return received;
    }

    private NavigableMap<Long, String> consumeWithCursor(long count, ReaderOptions options) {
        NavigableMap<Long, String> received = new ConcurrentSkipListMap<>();
        try (Daybook daybook = connect();
                LogReader reader = daybook.openReader(EVENTS.topic(), "audit", options)) {
            for (ReadRecord record : reader) {
                received.put(record.offset(), record.text());
                if (received.size() == count) {
                    reader.commit();
                    break;
                }
            }
        }
        return received;
    }

    private long append(String value) {
        try (Daybook daybook = connect();
                LogWriter writer = daybook.openWriter(EVENTS.topic())) {
            return writer.append(value).firstOffset();
        }
    }

    private long endOffset() {
        try (Daybook daybook = connect()) {
            return daybook.describe(EVENTS.topic()).tail();
        }
    }

    private long copiedOffset() {
        return figure(status(), "copiedOffset");
    }

    private String status() {
        return daybook("archive", "status", EVENTS.topic(), "-o", "json").text();
    }

    private static long figure(String json, String name) {
        return Long.parseLong(json.replaceAll("(?s).*\"" + name + "\":(\\d+).*", "$1"));
    }

    private Daybook connect() {
        return Daybook.connect(
                metadata,
                Map.of(
                        "client.archive.credentials-file",
                        store.credentialsFile().toString()));
    }

    private Process startStreams(String state) throws Exception {
        return sandbox.start(
                directory.resolve("streams.log"),
                KafkaSandbox.java(streamsClassPath, "WordCount", sandbox.broker(), state));
    }

    private void startCluster(String name) throws Exception {
        Path home = Files.createDirectory(directory.resolve(name));
        DaybookProcess zooKeeper = DaybookProcess.start(
                home.resolve("zookeeper.log"),
                List.of("zookeeper", "--data", home.resolve("zookeeper").toString(), "--port", "0"));
        servers.add(zooKeeper);
        metadata = zooKeeper.awaitReady().split("metadata=", -1)[1].split(" ", -1)[0];
        daybook("cluster", "init");
        for (int i = 0; i < 3; i++) {
            servers.add(DaybookProcess.bookie(home.resolve("bookie-" + i), metadata));
        }
        for (DaybookProcess bookie : servers.subList(1, 4)) {
            bookie.awaitReady();
        }
        KafkaProxyProcess proxy = new KafkaProxyProcess(home.resolve("proxy.log"), metadata, credentials());
        servers.add(proxy.process());
        sandbox = new KafkaSandbox(directory, proxy);
    }

    private void destroyCluster() throws InterruptedException {
        for (DaybookProcess server : servers.reversed()) {
            server.kill();
        }
        servers.clear();
        if (sandbox != null) {
            sandbox.close();
        }
    }

    private String credentials() {
        return "client.archive.credentials-file=" + store.credentialsFile();
    }

    private CommandOutcome daybook(String... words) {
        CommandOutcome outcome = CommandOutcome.daybook(
                Stream.concat(Stream.of(words), Stream.of("--metadata=" + metadata, "--set=" + credentials()))
                        .toArray(String[]::new));
        assertThat(outcome.code()).as(outcome.text() + outcome.err()).isZero();
        return outcome;
    }

    private static void await(Callable<Boolean> condition) {
        Awaitility.await()
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(500))
                .atMost(WAIT_MAX)
                .until(condition);
    }
}
