package io.daybook.cli.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.cli.CommandOutcome;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.namespace.summary.ScanConfig;
import io.daybook.proxy.server.KafkaPortConfig;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyProcess;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Commits offsets with the stock Kafka client, and reads the lag from the commands, the console and the metrics. */
@Tag("kafka")
@Timeout(value = 2, unit = TimeUnit.MINUTES)
@SuppressWarnings("NullAway.Init") // JUnit sets the fields
final class GroupLagTest {
    private static final ObjectMapper JSON = new ObjectMapper();

    private static EmbeddedBookies cluster;
    private static ProxyProcess proxy;
    private static Admin admin;

    @BeforeAll
    static void start() throws Exception {
        cluster = EmbeddedBookies.start(3);
        proxy = ProxyProcess.start(new ProxyProcess.Config(
                cluster.uri(),
                ClientConfig.DEFAULT,
                NamespaceConfig.DEFAULT,
                ProxyConfig.builder().kafka(KafkaPortConfig.at(0)).build(),
                new ScanConfig(Duration.ofMillis(200), 100, 100)));
        admin = Admin.create(settings(Map.of()));
        createTopic("orders", 2);
        produce("orders", 5, 5);
        createTopic("jobs", 2);
        produce("jobs", 5, 5);
        commit("billing", "orders", 0, 4);
        commit("billing", "orders", 1, 2);
    }

    @AfterAll
    static void stop() {
        admin.close();
        proxy.close();
        cluster.close();
    }

    @Test
    void describesEachPartitionAndListsTheTotal() {
        eventually(() -> assertThat(rows("describe", "billing"))
                .map(row -> row.replaceAll("\\d{4}-[^\"]*Z", "TIME"))
                .containsExactly("""
                        {"topic":"orders","partition":0,"offset":4,"end":5,"lag":1,"committed":"TIME"}""", """
                        {"topic":"orders","partition":1,"offset":2,"end":5,"lag":3,"committed":"TIME"}"""));
        assertThat(rows("list")).contains("""
                {"group":"billing","protocol":"classic","members":0,"topics":1,"partitions":2,"lag":4,"uncommitted":0}""");
        run("describe", "unknown").assertFailed(ExitCode.NOT_FOUND, "no consumer group");
    }

    @Test
    void showsTheTotalLagWithTheTopic() {
        String uri = cluster.uri().toString();
        eventually(() -> assertThat(CommandOutcome.daybook("topic", "describe", "orders", "--metadata", uri)
                        .text())
                .containsPattern("billing +0 +2 +4"));
        assertThat(CommandOutcome.daybook("topic", "list", "--prefix", "orders", "-o", "json", "--metadata", uri)
                        .text())
                .contains("\"records\":10,", "\"lag\":4,");
    }

    @Test
    void includesThePartitionsWithoutACommitEverywhere() throws Exception {
        createTopic("clicks", 4);
        produce("clicks", 60, 50, 50, 40);
        commit("reports", "clicks", 0, 60);
        String uri = cluster.uri().toString();

        eventually(() -> assertThat(rows("list")).contains("""
                {"group":"reports","protocol":"classic","members":0,"topics":1,"partitions":1,"lag":140,"uncommitted":3}"""));
        assertThat(rows("describe", "reports")).hasSize(4).contains("""
                {"topic":"clicks","partition":3,"end":40,"lag":40}""");
        assertThat(CommandOutcome.daybook("group", "describe", "reports", "--metadata", uri)
                        .text())
                .containsPattern("clicks +3 +- +40 +40 +-");
        assertThat(CommandOutcome.daybook("topic", "describe", "clicks", "--metadata", uri)
                        .text())
                .containsPattern("reports +0 +1 +140 +3");
        assertThat(CommandOutcome.daybook("topic", "list", "--prefix", "clicks", "-o", "json", "--metadata", uri)
                        .text())
                .contains("\"lag\":140,");
        eventually(() -> assertThat(series("daybook_group_lag_records", "reports"))
                .containsExactlyInAnyOrder(0.0, 50.0, 50.0, 40.0));
        eventually(
                () -> assertThat(series("daybook_group_lag_seconds", "reports")).hasSize(4));
        assertThat(series("daybook_group_offset", "reports")).containsExactly(60.0);
        eventually(() -> {
            JsonNode topic = JSON.readTree(get("/api/v2/topics/clicks?group=reports"));
            assertThat(List.of(
                            "/topic/status/lag",
                            "/consumers/0/lag",
                            "/consumers/0/uncommitted",
                            "/partitions/3/group/lag"))
                    .map(field -> topic.at(field).asInt())
                    .containsExactly(140, 140, 3, 40);
            assertThat(topic.at("/partitions/3/group").has("offset")).isFalse();
        });

        // The proxy has looked the topic up before it grew, and deleted records cannot be read any more.
        admin.createPartitions(Map.of("clicks", NewPartitions.increaseTo(5)))
                .all()
                .get();
        produce("clicks", 0, 0, 0, 0, 7);
        admin.deleteRecords(Map.of(new TopicPartition("clicks", 3), RecordsToDelete.beforeOffset(30)))
                .all()
                .get();
        eventually(() -> assertThat(series("daybook_group_lag_records", "reports"))
                .containsExactlyInAnyOrder(0.0, 50.0, 50.0, 10.0, 7.0));
        assertThat(series("daybook_group_truncated_records", "reports")).containsOnly(0.0);
    }

    @Test
    void omitsTheOffsetsOfARecreatedTopic() throws Exception {
        createTopic("events", 1);
        commit("audit", "events", 0, 0);
        createTopic("logins", 1);
        commit("audit", "logins", 0, 0);
        eventually(() -> assertThat(rows("describe", "audit")).hasSize(2));

        admin.deleteTopics(List.of("events")).all().get();
        createTopic("events", 1);

        assertThat(rows("describe", "audit")).singleElement().asString().contains("logins");
    }

    @Test
    void countsTheMembersOfBothProtocolsAndTheirLagBeforeTheFirstCommit() {
        try (var classic = member("classic");
                var consumer = member("consumer")) {
            eventually(() -> {
                classic.poll(Duration.ofMillis(10));
                consumer.poll(Duration.ofMillis(10));
                assertThat(classic.assignment()).isNotEmpty();
                assertThat(consumer.assignment()).isNotEmpty();
            });
            eventually(() -> assertThat(rows("list")).contains("""
                            {"group":"classic","protocol":"classic","members":1,"topics":0,"partitions":0,"lag":10,"uncommitted":2}""", """
                            {"group":"consumer","protocol":"consumer","members":1,"topics":0,"partitions":0,"lag":10,"uncommitted":2}"""));
            eventually(() ->
                    assertThat(series("daybook_group_lag_records", "classic")).containsExactly(5.0, 5.0));
            eventually(() ->
                    assertThat(series("daybook_group_lag_records", "consumer")).containsExactly(5.0, 5.0));
        }
    }

    @Test
    void exportsTheLagOfAGroupWithoutMembers() {
        eventually(() -> assertThat(get("/metrics").lines())
                .filteredOn(line -> line.startsWith("daybook_group_lag_records{") && line.contains("orders/1"))
                .singleElement()
                .asString()
                .contains("group=\"billing\"", "topic=\"orders\"", "partition=\"1\"")
                .matches(".* 3(\\.0)?"));
    }

    @Test
    void showsGroupsInTheConsole() throws IOException {
        eventually(() -> assertThat(JSON.readTree(get("/api/v2/streams?filter=orders/1"))
                        .at("/streams/0/status/lag")
                        .asLong())
                .isEqualTo(3));
        JsonNode row = JSON.readTree(get("/api/v2/consumers?filter=orders/1")).at("/consumers/0");
        assertThat(List.of("name", "kind", "state", "members", "offset", "lag"))
                .map(field -> row.path(field).asText())
                .containsExactly("billing", "GROUP", "EMPTY", "0", "2", "3");

        String id = JSON.readTree(get("/api/v2/streams?filter=orders/1"))
                .at("/streams/0/status/id")
                .asText();
        assertThat(JSON.readTree(get("/api/v2/streams/" + id))
                        .at("/consumers/0/oldestUnread")
                        .asLong())
                .isPositive();
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().pollInSameThread()
                .pollDelay(Duration.ZERO)
                .atMost(Duration.ofSeconds(30))
                .untilAsserted(assertion);
    }

    private static Map<String, Object> settings(Map<String, ?> given) {
        Map<String, Object> settings = new HashMap<>(given);
        settings.put("bootstrap.servers", proxy.kafkaAddress().orElseThrow().toString());
        return settings;
    }

    private static void createTopic(String name, int partitions) throws Exception {
        admin.createTopics(List.of(new NewTopic(name, partitions, (short) 1)))
                .all()
                .get();
    }

    /** Sends the given number of records to each partition. */
    private static void produce(String topic, int... counts) {
        try (var producer = new KafkaProducer<>(settings(Map.of()), new StringSerializer(), new StringSerializer())) {
            for (int partition = 0; partition < counts.length; partition++) {
                for (int i = 0; i < counts[partition]; i++) {
                    producer.send(new ProducerRecord<>(topic, partition, "key", "value"));
                }
            }
        }
    }

    /** Returns the values of a metric in the partitions of a group. */
    private static List<Double> series(String metric, String group) throws IOException {
        return get("/metrics")
                .lines()
                .filter(line -> line.startsWith(metric + "{") && line.contains("group=\"" + group + "\""))
                .map(line -> Double.valueOf(line.substring(line.lastIndexOf(' ') + 1)))
                .toList();
    }

    private static void commit(String group, String topic, int partition, long offset) throws Exception {
        admin.alterConsumerGroupOffsets(
                        group, Map.of(new TopicPartition(topic, partition), new OffsetAndMetadata(offset)))
                .all()
                .get();
    }

    /** Subscribes in a group that is named after its protocol. */
    private static KafkaConsumer<String, String> member(String protocol) {
        KafkaConsumer<String, String> consumer = new KafkaConsumer<>(
                settings(Map.of(
                        "group.id",
                        protocol,
                        "group.protocol",
                        protocol,
                        "enable.auto.commit",
                        false,
                        "fetch.max.wait.ms",
                        10)),
                new StringDeserializer(),
                new StringDeserializer());
        consumer.subscribe(List.of("jobs"));
        return consumer;
    }

    private static String get(String path) throws IOException {
        try (InputStream body =
                URI.create("http://" + proxy.adminAddress() + path).toURL().openStream()) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private static List<String> rows(String... words) {
        return run(words).lines();
    }

    private static CommandOutcome run(String... words) {
        List<String> all = new ArrayList<>(List.of("group"));
        all.addAll(List.of(words));
        all.addAll(List.of("-o", "json", "--metadata", cluster.uri().toString()));
        return CommandOutcome.daybook(all.toArray(String[]::new));
    }
}
