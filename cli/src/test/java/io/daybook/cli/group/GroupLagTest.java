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
import org.apache.kafka.clients.admin.NewTopic;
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
                new ScanConfig(Duration.ofMillis(200), 10, 10)));
        admin = Admin.create(settings(Map.of()));
        createTopic("orders", 2);
        try (var producer = new KafkaProducer<>(settings(Map.of()), new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < 10; i++) {
                producer.send(new ProducerRecord<>("orders", i % 2, "key", "value"));
            }
        }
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
                {"group":"billing","protocol":"classic","members":0,"topics":1,"partitions":2,"lag":4}""");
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
    void omitsTheOffsetsOfARecreatedTopic() throws Exception {
        createTopic("events", 1);
        commit("audit", "events", 0, 0);
        commit("audit", "orders", 0, 5);
        eventually(() -> assertThat(rows("describe", "audit")).hasSize(2));

        admin.deleteTopics(List.of("events")).all().get();
        createTopic("events", 1);

        assertThat(rows("describe", "audit")).singleElement().asString().contains("orders");
    }

    @Test
    void countsTheMembersOfBothProtocols() {
        try (var classic = member("classic");
                var consumer = member("consumer")) {
            eventually(() -> {
                classic.poll(Duration.ofMillis(10));
                consumer.poll(Duration.ofMillis(10));
                assertThat(classic.assignment()).isNotEmpty();
                assertThat(consumer.assignment()).isNotEmpty();
            });
            eventually(() -> assertThat(rows("list")).contains("""
                            {"group":"classic","protocol":"classic","members":1,"topics":0,"partitions":0,"lag":0}""", """
                            {"group":"consumer","protocol":"consumer","members":1,"topics":0,"partitions":0,"lag":0}"""));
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
        consumer.subscribe(List.of("orders"));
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
