package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.suite.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs an application each of Spring Kafka, librdkafka, kafkajs and sarama against three proxies with TLS, SCRAM and ACLs.
 * The clients keep their default timeouts, retries and size limits.
 */
@Tag("kafka")
final class KafkaApplicationsTest {
    private static final String SOURCES = "src/test/resources/io/daybook/process/kafka/";
    private static final String SPRING = "spring";
    private static final int PARTITIONS = 9;

    // The backlog of a partition exceeds the 1 MiB that the clients fetch at a time.
    private static final int BACKLOG = 600 * PARTITIONS;

    private interface ApplicationCondition {
        boolean holds(KafkaApplication application) throws Exception;
    }

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @RegisterExtension
    private final TestResources resources = new TestResources();

    private final List<KafkaProxyProcess> proxies = new ArrayList<>();
    private final List<KafkaApplication> applications = new ArrayList<>();
    private int produced;

    @Test
    @Timeout(value = 12, unit = TimeUnit.MINUTES)
    void administerProduceAndConsumeSlowlyAcrossTheKillOfAProxy() throws Exception {
        Map<String, Tool> programs = new TreeMap<>(
                Map.of(SPRING, spring(), "librdkafka", librdkafka(), "kafkajs", kafkaJs(), "sarama", sarama()));
        SecuredProxies cluster = resources.own(new SecuredProxies(directory));
        Map<String, String> connection = startCluster(cluster, programs.keySet());
        Admin admin = resources.own(Admin.create(cluster.settings("admin")));
        for (Map.Entry<String, Tool> program : programs.entrySet()) {
            applications.add(
                    resources.own(new KafkaApplication(program.getKey(), program.getValue(), connection, directory)));
        }

        declare("create", 6, "max.message.bytes=10485760,min.insync.replicas=2,retention.ms=3600000");
        declare(
                "change",
                PARTITIONS,
                "compression.type=zstd,max.message.bytes=8388608,min.insync.replicas=2,retention.ms=7200000");
        produce(1, BACKLOG);
        await("has produced the backlog", KafkaApplication::isIdle);
        send("consume");
        await("has committed some records", application -> readCommits(admin, application) > 0);

        KafkaProxyProcess victim = chooseVictim(admin);
        produce(10, 10 * PARTITIONS);
        victim.process().kill();
        // Many small appends expose a Fetch that returns only one of them at a time.
        produce(200, PARTITIONS);

        await("has produced all records", KafkaApplication::isIdle);
        await("has received all records", application -> application.deliveries.hasReceivedAll());
        await(
                "has committed all records",
                application -> readCommits(admin, application) == application.deliveries.receivedOffsets());
        for (KafkaApplication application : applications) {
            application.deliveries.checkComplete(produced);
            // Only the Java client is idempotent by default.
            if (application.name.equals(SPRING)) {
                application.deliveries.checkIdempotence();
            }
        }
    }

    private static Tool spring() throws Exception {
        // Spring's own choice, client 3.8, cannot use SASL on Java 25.
        String classPath = Programs.classPath(
                "org.springframework.kafka:spring-kafka:3.3.10",
                "org.apache.kafka:kafka-clients:3.9.2",
                "org.slf4j:slf4j-simple:1.7.36");
        return new Tool(KafkaSandbox.java(classPath, SOURCES + "SpringApplication.java"));
    }

    private static Tool librdkafka() {
        Programs.require(
                Files.exists(Path.of("/usr/lib/python3/dist-packages/confluent_kafka")),
                "python3-confluent-kafka is not installed");
        // Another Python on the PATH would not find Debian's packages.
        return Tool.of("/usr/bin/python3", SOURCES + "application.py");
    }

    private Tool kafkaJs() throws Exception {
        Programs.require(Programs.installed("npm") != null, "npm is not installed");
        Tool.of("npm", "install", "--prefix", directory.toString(), "--ignore-scripts", "--no-audit")
                .run("kafkajs@2.2.4")
                .succeeded();
        return Tool.of("env", "NODE_PATH=" + path("node_modules"), "node", SOURCES + "application.js");
    }

    private Tool sarama() throws Exception {
        Programs.require(Programs.installed("go") != null, "Go is not installed");
        Programs.require(
                Files.exists(Path.of("/usr/share/gocode/src/github.com/Shopify/sarama")),
                "golang-github-shopify-sarama-dev is not installed");
        Programs.require(
                Files.exists(Path.of("/usr/share/gocode/src/github.com/xdg-go/scram")),
                "golang-github-xdg-go-scram-dev is not installed");
        Tool.of("env", "GO111MODULE=off", "GOPATH=/usr/share/gocode", "CGO_ENABLED=0", "go")
                .run("build", "-o", path("sarama"), SOURCES + "application.go")
                .succeeded();
        return Tool.of(path("sarama"));
    }

    /**
     * Starts the bookies and the proxies, and returns the environment with which an application connects. Each
     * application has a user, with ACLs for only its topic and its group.
     */
    private Map<String, String> startCluster(SecuredProxies cluster, Set<String> names) throws Exception {
        cluster.start();
        proxies.addAll(cluster.proxies);
        List<AclBinding> acls = new ArrayList<>();
        for (String name : names) {
            cluster.addUser(name);
            acls.add(SecuredProxies.allow(name, AclOperation.ALL, ResourceType.TOPIC, PatternType.LITERAL, name));
            acls.add(SecuredProxies.allow(name, AclOperation.READ, ResourceType.GROUP, PatternType.LITERAL, name));
        }
        cluster.createAcls(acls);
        return Map.of(
                "BROKERS", cluster.brokers(), "AUTHORITY", cluster.authority(), "PASSWORD", SecuredProxies.PASSWORD);
    }

    private String path(String name) {
        return directory.resolve(name).toString();
    }

    /** Creates or changes the topics and reads them back. As in Kafka, other brokers learn of a change a little later. */
    private void declare(String command, int partitions, String configs) throws IOException {
        String topic = partitions + " " + configs;
        send(command + " " + topic);
        send("describe");
        await("reads back " + topic, application -> {
            if (application.isIdle() && !application.description().equals(topic)) {
                application.send("describe");
            }
            return application.isIdle();
        });
    }

    /** Queues rounds of records. An application sends a round when the previous one is acknowledged. */
    private void produce(int rounds, int records) throws IOException {
        for (int round = 0; round < rounds; round++) {
            send("produce " + produced + " " + (produced + records));
            produced += records;
        }
    }

    private void send(String command) throws IOException {
        for (KafkaApplication application : applications) {
            application.send(command);
        }
    }

    /** Among the proxies that lead a partition of every topic, chooses the one that coordinates the most groups. */
    private KafkaProxyProcess chooseVictim(Admin admin) throws Exception {
        List<String> names =
                applications.stream().map(application -> application.name).toList();
        List<KafkaProxyProcess> candidates = new ArrayList<>(proxies);
        for (TopicDescription topic :
                admin.describeTopics(names).allTopicNames().get().values()) {
            candidates.removeIf(proxy -> topic.partitions().stream()
                    .noneMatch(partition -> address(partition.leader()).equals(proxy.kafkaAddress())));
        }
        assertThat(candidates)
                .as("the proxies that lead a partition of every topic")
                .isNotEmpty();
        List<String> coordinators = admin.describeConsumerGroups(names).all().get().values().stream()
                .map(group -> address(group.coordinator()))
                .toList();
        return Collections.max(
                candidates,
                Comparator.comparingInt(proxy -> Collections.frequency(coordinators, proxy.kafkaAddress())));
    }

    private static String address(Node broker) {
        return broker.host() + ":" + broker.port();
    }

    /** Reads the offsets of an application's group, and returns their sum. */
    private static long readCommits(Admin admin, KafkaApplication application) throws Exception {
        Map<TopicPartition, OffsetAndMetadata> offsets = admin.listConsumerGroupOffsets(application.name)
                .partitionsToOffsetAndMetadata()
                .get();
        // Earlier rebalances must be processed before these commits.
        application.readOutput();
        offsets.forEach((partition, commit) ->
                application.deliveries.committed(partition.partition(), Math.toIntExact(commit.offset())));
        return offsets.values().stream().mapToLong(OffsetAndMetadata::offset).sum();
    }

    /** Waits until a condition has held for each application, and fails as soon as any application does. */
    private void await(String description, ApplicationCondition condition) {
        for (KafkaApplication application : applications) {
            Awaitility.await(application + " " + description)
                    .pollInSameThread()
                    .atMost(Duration.ofMinutes(3))
                    .until(() -> {
                        for (KafkaApplication each : applications) {
                            each.readOutput();
                        }
                        return condition.holds(application);
                    });
        }
    }
}
