package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.cli.connection.Connection;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.CompactionState;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.suite.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Runs stock clients, Streams and Connect on topics that a proxy process compacts. */
@Tag("kafka")
@Timeout(value = 8, unit = TimeUnit.MINUTES)
final class KafkaCompactionTest {
    private static final int KILLS = 2;
    // At the proxy's rate, a rewrite needs four seconds for this.
    private static final int PADDING_BYTES = 256 << 10;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private EmbeddedBookies bookies;
    private KafkaProxyProcess proxy;
    private KafkaSandbox sandbox;

    @BeforeEach
    void startCluster() throws IOException {
        bookies = EmbeddedBookies.start(3);
        proxy = new KafkaProxyProcess(
                directory.resolve("proxy.log"), bookies.uri().toString(), "janitor.rewrite.rate=64KiB");
        sandbox = new KafkaSandbox(directory, proxy);
    }

    @AfterEach
    void stopAllProcesses() throws InterruptedException {
        sandbox.close();
        proxy.close();
        bookies.close();
    }

    @Test
    void fourClientsReadTheSameRecordsToTheEnd() throws Exception {
        for (String program : List.of("kcat", "npm")) {
            Programs.require(Programs.installed(program) != null, program + " is not installed");
        }
        sandbox.run("", List.of("npm", "install", "--prefix", ".", "--ignore-scripts", "--no-audit", "kafkajs@2.2.4"));
        Programs.require(
                Files.exists(Path.of("/usr/lib/python3/dist-packages/kafka")), "python3-kafka is not installed");
        String broker = sandbox.broker();
        for (String name : List.of("CreateTime", "LogAppendTime")) {
            CompactedTopic topic = CompactedTopic.write(broker, name);
            topic.requestCompaction(proxy.metadata());
            topic.awaitCompaction();
            List<String> expected = topic.read(0);

            for (List<String> client : List.of(
                    List.of("kcat", "-CeqZ", "-b", broker, "-t", name, "-f", "%o %T %k %s\\n"),
                    List.of("node", sandbox.resource("compacted.js").toString(), broker, name),
                    List.of("/usr/bin/python3", sandbox.resource("compacted.py").toString(), broker, name))) {
                assertThat(sandbox.run("", client).lines()).as("%s", client).containsExactlyElementsOf(expected);
            }
        }
    }

    @Test
    void streamsRestoresEveryCountAfterKillsDuringCompaction() throws Exception {
        String classPath = sandbox.compile(
                "WordCount.java",
                Programs.classPath("org.apache.kafka:kafka-streams:4.4.0", KafkaEcosystemTest.LOGGER));
        Path log = directory.resolve("streams.log");
        sandbox.createTopic("lines", 1);
        sandbox.createTopic("counts", 1);
        List<String> words = IntStream.range(0, 500).mapToObj(i -> "w" + i).toList();
        Process first = sandbox.start(log, KafkaSandbox.java(classPath, "WordCount", sandbox.broker(), "first-state"));
        for (int round = 0; round < 5; round++) {
            sandbox.produce("lines", List.of(String.join(" ", words.subList(100 * round, 500))));
            sandbox.readUntil("counts", "w499=" + (round + 1));
        }
        first.destroy();
        first.waitFor();

        compactWithKills(List.of("word-count-KSTREAM-AGGREGATE-STATE-STORE-0000000003-changelog"));
        sandbox.produce("lines", List.of(String.join(" ", words), "end"));
        sandbox.start(log, KafkaSandbox.java(classPath, "WordCount", sandbox.broker(), "empty-state"));

        assertThat(sandbox.readUntil("counts", "end=1"))
                .containsAll(IntStream.range(0, 500)
                        .mapToObj(i -> "w" + i + "=" + (i / 100 + 2))
                        .toList())
                .doesNotHaveDuplicates();
    }

    @Test
    void connectRestoresItsConfigAndOffsetAfterKillsDuringCompaction() throws Exception {
        List<String> worker = KafkaEcosystemTest.connectWorker(sandbox, directory);
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", sandbox.broker()))) {
            admin.createTopics(List.of(
                            new NewTopic("connect-offsets", 1, (short) 1).configs(Map.of("cleanup.policy", "compact"))))
                    .all()
                    .get();
        }
        Path log = directory.resolve("connect.log");
        Path source = Files.createFile(directory.resolve("source.txt"));
        Process first = sandbox.start(log, worker);
        for (String topic : List.of("outdated", "copied")) {
            KafkaEcosystemTest.putConnector(KafkaEcosystemTest.connectUrl(log), "source", """
                    {"connector.class": "FileStreamSource", "file": "%s", "topic": "%s"}""".formatted(source, topic));
        }
        // Lines go to the outdated topic until the task has been restarted.
        try (Daybook daybook = Daybook.connect(proxy.metadata())) {
            Awaiting.until("the task has the second config", () -> {
                Files.writeString(source, "probe\n", StandardOpenOption.APPEND);
                return !daybook.namespace().list("copied").join().isEmpty();
            });
        }
        for (String line : List.of("one", "two", "three")) {
            Files.writeString(source, line + "\n", StandardOpenOption.APPEND);
            sandbox.readUntil("connect-offsets", "{\"position\":%d}".formatted(Files.size(source)));
        }
        first.destroy();
        first.waitFor();

        compactWithKills(List.of("connect-offsets", "connect-configs"));
        Files.writeString(source, "four\n", StandardOpenOption.APPEND);
        sandbox.start(log, worker);

        assertThat(sandbox.readUntil("copied", "four"))
                .filteredOn(line -> !line.equals("probe"))
                .containsExactly("one", "two", "three", "four");
    }

    /** Kills the proxy during successive rewrites of the first topic, and waits until all topics are compacted. */
    private void compactWithKills(List<String> topics) throws Exception {
        try (Daybook daybook = Daybook.connect(proxy.metadata());
                Connection connection = Connection.open(proxy.metadata(), ClientConfig.DEFAULT)) {
            StreamNodes nodes = new StreamNodes(
                    connection.store(),
                    connection.binding("/daybook", "default").resolve().join());
            StreamId watched = daybook.open(topics.get(0)).id();
            Callable<StreamMetadata> metadata = () -> Objects.requireNonNull(
                            nodes.readLinearizable(watched, connection.loop()).join())
                    .value();
            long padding = pad(topics.get(0));
            topics.forEach(topic -> daybook.open(topic).requestCompaction().join());
            Set<String> killedWorkers = new HashSet<>();
            while (killedWorkers.size() < KILLS) {
                StreamMetadata running = Awaitility.await("a live worker has registered a rewrite")
                        .pollInterval(Duration.ofMillis(50))
                        .atMost(Duration.ofMinutes(2))
                        .until(
                                metadata,
                                stream -> stream.rewriteWorker() != null
                                        && !killedWorkers.contains(stream.rewriteWorker()));
                proxy.process().kill();

                StreamMetadata interrupted = metadata.call();
                assertThat(interrupted.rewriteWorker())
                        .as("the worker of the unfinished rewrite")
                        .isEqualTo(running.rewriteWorker());
                assertThat(CompactionState.cleanOffset(interrupted)).isLessThanOrEqualTo(padding);
                killedWorkers.add(Objects.requireNonNull(running.rewriteWorker()));
                proxy.restart();
            }

            for (String topic : topics) {
                long tail = daybook.describe(topic).tail();
                Awaitility.await(topic + " is compacted")
                        .atMost(Duration.ofMinutes(3))
                        .until(() ->
                                Objects.requireNonNull(daybook.describe(topic).compaction())
                                                .cleanOffset()
                                        == tail);
            }
        }
    }

    /** Repeats the last record with a large header, which leaves the state unchanged. Returns the new offset. */
    private long pad(String topic) throws Exception {
        Map<String, Object> settings = Map.of("bootstrap.servers", sandbox.broker());
        TopicPartition partition = new TopicPartition(topic, 0);
        byte[] incompressible = new byte[PADDING_BYTES];
        new Random(1).nextBytes(incompressible);
        try (var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
                var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            consumer.assign(List.of(partition));
            consumer.seekToEnd(List.of(partition));
            consumer.seek(partition, consumer.position(partition) - 1);
            var last = consumer.poll(Duration.ofMinutes(1)).iterator().next();
            var copy = new ProducerRecord<>(topic, 0, last.timestamp(), last.key(), last.value());
            copy.headers().add("padding", incompressible);
            return producer.send(copy).get().offset();
        }
    }
}
