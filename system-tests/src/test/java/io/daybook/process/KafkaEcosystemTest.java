package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.suite.Programs;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Runs unmodified releases of Kafka's tools, clients in other languages, and frameworks against the Kafka port. */
@Tag("kafka")
@Timeout(value = 8, unit = TimeUnit.MINUTES)
class KafkaEcosystemTest {
    static final String LOGGER = "org.slf4j:slf4j-simple:1.7.36";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private KafkaSandbox sandbox;

    @BeforeEach
    void startDaybook() throws IOException {
        sandbox = new KafkaSandbox(directory);
    }

    @AfterEach
    void stopAllProcesses() throws InterruptedException {
        sandbox.close();
    }

    /** In the tutorial, a line that starts with a prompt is a command, and the lines after it are its output. */
    @Test
    void followsTheTutorialWithKcat() throws Exception {
        Programs.require(Programs.installed("kcat") != null, "kcat is not installed");
        List<MatchResult> steps = Pattern.compile("(?m)^ {4}\\$ (.*)\n((?: {4}[^$].*\n)*)")
                .matcher(Files.readString(Path.of("../docs/learn/tutorials/10-kafka-clients.md")))
                .results()
                .toList();

        assertThat(steps).isNotEmpty();
        for (MatchResult step : steps) {
            String output = sandbox.run("", sandbox.shell(step.group(1)));
            assertThat(output).as(step.group(1)).isEqualTo(step.group(2).replaceAll("(?m)^ {4}", ""));
        }
    }

    @Test
    void producesAndConsumesWithKafkaJs() throws Exception {
        Programs.require(Programs.installed("npm") != null, "npm is not installed");
        sandbox.run("", List.of("npm", "install", "--prefix", ".", "--ignore-scripts", "--no-audit", "kafkajs@2.2.4"));

        String output =
                sandbox.run("", List.of("node", sandbox.resource("roundtrip.js").toString(), sandbox.broker()));

        assertThat(output.lines())
                .containsExactly("0 0 k0 v0 0", "0 1 k2 v2 2", "1 0 k1 v1 1", "1 1 k3 v3 3", "committed 2,2");
    }

    @Test
    void clientsWithoutExtraCodecsReadTheBatchesOfEveryCodec() throws Exception {
        Programs.require(Programs.installed("npm") != null, "npm is not installed");
        Programs.require(
                Files.exists(Path.of("/usr/lib/python3/dist-packages/kafka")), "python3-kafka is not installed");
        sandbox.run("", List.of("npm", "install", "--prefix", ".", "--ignore-scripts", "--no-audit", "kafkajs@2.2.4"));
        String broker = sandbox.broker();
        String value = "compressible".repeat(10);
        List<String> expected = new ArrayList<>();
        for (String codec : List.of("gzip", "snappy", "lz4", "zstd")) {
            Map<String, Object> settings =
                    Map.of("bootstrap.servers", broker, "compression.type", codec, "linger.ms", 10_000);
            try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
                for (int i = 0; i < 50; i++) {
                    producer.send(new ProducerRecord<>("mixed", 0, 1_000L, codec, value));
                    expected.add("%d 1000 %s %s".formatted(expected.size(), codec, value));
                }
            }
        }
        // Python finds these empty modules before any codecs that the machine has.
        for (String module : List.of("snappy", "lz4", "lz4f", "lz4framed", "zstandard")) {
            Files.writeString(directory.resolve(module + ".py"), "raise ImportError()");
        }

        for (List<String> client : List.of(
                List.of("node", sandbox.resource("compacted.js").toString(), broker, "mixed"),
                List.of("/usr/bin/python3", sandbox.resource("compacted.py").toString(), broker, "mixed"))) {
            assertThat(sandbox.run("", client).lines()).as("%s", client).containsExactlyElementsOf(expected);
        }
        Map<String, Object> settings = Map.of("bootstrap.servers", broker, "auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            TopicPartition partition = new TopicPartition("mixed", 0);
            consumer.assign(List.of(partition));
            Awaiting.until("the Java client has read all", () -> {
                consumer.poll(Duration.ofMillis(100));
                return consumer.position(partition) == expected.size();
            });
            assertThat(consumer.metrics().values())
                    .filteredOn(metric -> metric.metricName().name().equals("incoming-byte-total"))
                    .isNotEmpty()
                    .allSatisfy(metric -> assertThat((Double) metric.metricValue())
                            .isLessThan(expected.size() * value.length() / 2.0));
        }
    }

    @Test
    void administersTopicsAndGroupsWithKafkasTools() throws Exception {
        String groups = "consumer.group.ConsumerGroupCommand --group billing";
        tool("", "TopicCommand --create --topic orders --partitions 3 --config retention.ms=3600000");
        assertThat(tool("", "TopicCommand --describe --topic orders"))
                .contains("PartitionCount: 3", "retention.ms=3600000");

        String leader = tool("", "TopicCommand --describe --topic orders").replaceAll("(?s).*Leader: (\\d+).*", "$1");
        String partitions = IntStream.range(0, 3)
                .mapToObj(index -> "{\"topic\":\"orders\",\"partition\":%d,\"replicas\":[%s]}".formatted(index, leader))
                .collect(Collectors.joining(","));
        Files.writeString(directory.resolve("plan.json"), "{\"version\":1,\"partitions\":[%s]}".formatted(partitions));
        String reassign = "reassign.ReassignPartitionsCommand --reassignment-json-file plan.json";
        tool("", reassign + " --execute");
        assertThat(tool("", reassign + " --verify")).contains("is completed", "Clearing broker-level throttles");

        tool("one\ntwo\nthree\n", "ConsoleProducer --topic orders");
        assertThat(tool("", "consumer.ConsoleConsumer --topic orders --group billing --from-beginning --max-messages 3")
                        .lines())
                .contains("one", "two", "three");
        assertThat(lag(tool("", groups + " --describe"))).isZero();

        tool("", groups + " --topic orders --reset-offsets --to-earliest --execute");
        assertThat(lag(tool("", groups + " --describe"))).isEqualTo(3);
        assertThat(tool("", groups + " --delete")).contains("was successful");
        tool("", "TopicCommand --delete --topic orders");
        assertThat(tool("", "TopicCommand --list")).isBlank();
    }

    private String tool(String input, String line) throws Exception {
        String classPath = Programs.classPath("org.apache.kafka:kafka-tools:4.4.0", LOGGER);
        String[] words = ("org.apache.kafka.tools." + line + " --bootstrap-server " + sandbox.broker()).split(" ");
        return sandbox.run(input, KafkaSandbox.java(classPath, words));
    }

    private static long lag(String description) {
        List<String> rows =
                description.lines().filter(line -> line.startsWith("billing")).toList();
        assertThat(rows).as(description).hasSize(3);
        return rows.stream()
                .mapToLong(row -> Long.parseLong(row.split("\\s+", -1)[5]))
                .sum();
    }

    @Test
    void copiesAFileWithDistributedConnect() throws Exception {
        List<String> worker = connectWorker(sandbox, directory);
        Path source = Files.writeString(directory.resolve("source.txt"), "one\ntwo\n");
        Path sink = Files.createFile(directory.resolve("sink.txt"));

        Path log = directory.resolve("connect.log");
        Process first = sandbox.start(log, worker);
        String url = connectUrl(log);
        putConnector(url, "source", """
                {"connector.class": "FileStreamSource", "file": "%s", "topic": "copied"}""".formatted(source));
        putConnector(url, "sink", """
                {"connector.class": "FileStreamSink", "file": "%s", "topics": "copied"}""".formatted(sink));
        Awaiting.until("the lines are copied", () -> Files.readString(sink).contains("two"));

        // The next worker must find the connectors and their offsets in the topics.
        first.destroy();
        first.waitFor();
        Files.writeString(source, "three\n", StandardOpenOption.APPEND);
        sandbox.start(log, worker);

        assertThat(sandbox.readUntil("copied", "three")).containsExactly("one", "two", "three");
        Awaiting.until("the new line is copied", () -> Files.readString(sink).contains("three"));
        assertThat(sink).hasContent("one\ntwo\nthree\n");
    }

    /** Returns the command that runs a distributed worker of Connect. */
    static List<String> connectWorker(KafkaSandbox sandbox, Path directory) throws Exception {
        String classPath = Programs.classPath(
                "org.apache.kafka:connect-runtime:4.4.0", "org.apache.kafka:connect-file:4.4.0", LOGGER);

        Path settings = Files.writeString(directory.resolve("connect.properties"), """
                bootstrap.servers=%s
                listeners=http://127.0.0.1:0
                group.id=connect
                offset.flush.interval.ms=200
                config.storage.topic=connect-configs
                offset.storage.topic=connect-offsets
                status.storage.topic=connect-status
                key.converter=org.apache.kafka.connect.storage.StringConverter
                value.converter=org.apache.kafka.connect.storage.StringConverter
                plugin.discovery=service_load
                """.formatted(sandbox.broker()));
        return KafkaSandbox.java(
                classPath,
                "-Dorg.slf4j.simpleLogger.log.org.apache.kafka.connect.runtime.rest.RestServer=info",
                "org.apache.kafka.connect.cli.ConnectDistributed",
                settings.toString());
    }

    static String connectUrl(Path log) {
        return Awaiting.value(
                        "Connect listens", () -> Files.readString(log), text -> text.contains(", advertising URL"))
                .replaceAll("(?s).*REST server listening at (\\S+), advertising URL.*", "$1");
    }

    static void putConnector(String url, String name, String config) {
        HttpRequest request = HttpRequest.newBuilder(URI.create(url + "connectors/" + name + "/config"))
                .header("Content-Type", "application/json")
                .PUT(BodyPublishers.ofString(config))
                .build();
        HttpClient client = HttpClient.newHttpClient();
        Awaiting.value(
                "Connect accepts the connector " + name,
                () -> client.sendAsync(request, BodyHandlers.ofString())
                        .handle((response, failure) ->
                                failure != null ? failure.toString() : response.statusCode() + " " + response.body())
                        .join(),
                response -> response.startsWith("20"));
    }

    @Test
    void restoresACountOfKafkaStreamsFromItsChangelog() throws Exception {
        String classPath =
                sandbox.compile("WordCount.java", Programs.classPath("org.apache.kafka:kafka-streams:4.4.0", LOGGER));
        Path log = directory.resolve("streams.log");
        sandbox.createTopic("lines", 3);
        sandbox.createTopic("counts", 1);
        sandbox.produce("lines", List.of("to be", "or not", "to be"));

        Process first = sandbox.start(log, KafkaSandbox.java(classPath, "WordCount", sandbox.broker(), "first-state"));
        sandbox.readUntil("counts", "be=2");
        first.destroy();
        first.waitFor();
        sandbox.produce("lines", List.of("be be be"));
        sandbox.start(log, KafkaSandbox.java(classPath, "WordCount", sandbox.broker(), "empty-state"));

        assertThat(sandbox.readUntil("counts", "be=5")).doesNotContain("to=3", "to=4", "or=2");
    }

    @Test
    void restoresAFlinkJobFromACheckpoint() throws Exception {
        String classPath = sandbox.compile(
                "FlinkCount.java",
                Programs.classPath(
                        "org.apache.flink:flink-clients:2.1.2",
                        "org.apache.flink:flink-connector-base:2.1.2",
                        "org.apache.flink:flink-connector-kafka:5.0.0-2.1",
                        LOGGER));
        Path log = directory.resolve("flink.log");
        sandbox.createTopic("flink-in", 3);
        sandbox.createTopic("flink-out", 1);
        List<String> records = IntStream.range(0, 200).mapToObj(i -> "r" + i).toList();
        sandbox.produce("flink-in", records.subList(0, 100));

        sandbox.start(log, KafkaSandbox.java(classPath, "FlinkCount", sandbox.broker()));
        Awaiting.value("the job is restored", () -> Files.readString(log), text -> text.contains("restored 100"));
        sandbox.produce("flink-in", records.subList(100, 200));

        List<String> numbered = sandbox.readUntil("flink-out", values -> values.size() >= records.size());
        assertThat(numbered).extracting(value -> value.split(":", -1)[1]).containsExactlyInAnyOrderElementsOf(records);
        assertThat(numbered.get(199)).startsWith("200:");
    }
}
