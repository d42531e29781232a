package io.daybook.cli.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.common.HttpHeaders;
import io.daybook.base.exec.Awaiting;
import io.daybook.base.tls.TlsConfig;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.cli.CommandOutcome;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.namespace.client.Namespaces;
import io.daybook.namespace.summary.ScanConfig;
import io.daybook.proxy.access.AccessConfig;
import io.daybook.proxy.kafka.admin.GroupAdminClient;
import io.daybook.proxy.server.AdminSettings;
import io.daybook.proxy.server.KafkaPortConfig;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.proxy.server.ServerTls;
import io.daybook.stream.StartPosition;
import io.netty.handler.ssl.ClientAuth;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Resets and deletes consumer groups with the commands, and changes groups and topics as the console does. */
@Tag("kafka")
@Timeout(value = 2, unit = TimeUnit.MINUTES)
final class GroupAdminTest {
    private static EmbeddedBookies cluster;
    private static ProxyProcess proxy;
    private static ConsoleClient console;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        cluster = EmbeddedBookies.start(3);
        proxy = startProxy("default", ProxyConfig.DEFAULT.withAdmin(AdminSettings.DEFAULT.in(directory)));
        console = ConsoleClient.withToken(proxy, directory);
        run("topic create orders --partitions 2").assertSucceeded(0);
        try (var producer = new KafkaProducer<>(settings(Map.of()), new StringSerializer(), new StringSerializer())) {
            for (long second = 0; second < 10; second++) {
                producer.send(new ProducerRecord<>("orders", second < 7 ? 0 : 1, second * 1_000, "key", "value"));
            }
        }
    }

    @AfterAll
    static void stop() {
        proxy.close();
        cluster.close();
    }

    @Test
    void resetsToEachKindOfPositionAndDeletes() {
        run("group reset billing --to head --yes").assertFailed(ExitCode.NOT_FOUND, "no consumer group");
        assertThat(run("group reset billing --topic orders --to tail --yes").err())
                .contains("created group");
        assertThat(committed("billing")).containsExactly(7L, 3L);

        run("group reset billing --to head").assertFailed(ExitCode.USAGE, "--yes");
        assertThat(run("group reset billing --to head --dry-run -o json").lines())
                .contains("{\"topic\":\"orders\",\"partition\":0,\"previous\":7,\"offset\":0}");
        run("group reset billing --to 5 --yes").assertFailed(ExitCode.REFUSED, "partition 1", "0 to 3");
        assertThat(committed("billing")).containsExactly(7L, 3L);

        run("group reset billing --to 1970-01-01T00:00:08Z --yes").assertSucceeded(0);
        assertThat(committed("billing")).containsExactly(7L, 1L);
        run("group reset billing --topic orders --partition 0 --to 5 --yes").assertSucceeded(0);
        assertThat(committed("billing")).containsExactly(5L, 1L);

        run("group delete billing --dry-run").assertSucceeded(1);
        run("group delete billing --yes").assertSucceeded(1);
        assertThat(committed("billing")).isEmpty();
        run("group delete billing --yes").assertFailed(ExitCode.NOT_FOUND, "no consumer group");
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void refusesAGroupWithMembers(String protocol) throws IOException {
        try (var consumer = consumer(Map.of("group.id", protocol, "group.protocol", protocol));
                Namespace namespace =
                        Awaiting.real(Namespaces.connect(cluster.uri().toString()));
                var groups =
                        new GroupAdminClient(Awaiting.real(namespace.registry().registrations()), null, null)) {
            groups.checkStopped(protocol);
            var plannedBeforeTheJoin = groups.planReset(protocol, List.of("orders"), null, StartPosition.head());
            consumer.subscribe(List.of("orders"));
            Awaiting.until("the consumer has joined", () -> {
                consumer.poll(Duration.ofMillis(10));
                return !consumer.assignment().isEmpty();
            });

            run("group reset %s --topic orders --to head --yes".formatted(protocol))
                    .assertFailed(ExitCode.CONFLICT, "stop its consumers");
            run("group delete %s --yes".formatted(protocol)).assertFailed(ExitCode.CONFLICT, "stop its consumers");
            console.assertRefused(
                    409,
                    "POST orders/reset-offsets",
                    "{'group':'%s','to':'head'}".formatted(protocol),
                    "stop its consumers");
            assertThatThrownBy(() -> groups.reset(protocol, plannedBeforeTheJoin))
                    .hasMessageContaining("stop its consumers");
            assertThat(committed(protocol)).doesNotContain(0L);
        }

        run("group reset %s --topic orders --to head --yes".formatted(protocol)).assertSucceeded(0);
        assertThat(committed(protocol)).containsExactly(0L, 0L);
    }

    @Test
    void resetsAGroupInTheConsoleOfAnyProxy(@TempDir Path directory) throws IOException {
        run("group reset audit --topic orders --partition 0 --to tail --yes").assertSucceeded(1);
        String reset = "POST orders/reset-offsets";

        assertThat(console.send(200, reset, "{'group':'audit','to':'head','dryRun':true}")
                        .toString())
                .isEqualTo("""
                        {"group":"audit","topic":"orders","applied":false,"offsets":[\
                        {"partition":0,"previous":"7","offset":"0"},{"partition":1,"offset":"0"}]}""");
        assertThat(committed("audit")).containsExactly(7L);
        console.send(200, reset, "{'group':'audit','to':'1970-01-01T00:00:08Z'}");
        assertThat(committed("audit")).containsExactly(7L, 1L);
        console.assertRefused(400, reset, "{'group':'audit','to':5}", "0 to 3");

        try (ProxyProcess other =
                startProxy("default", ProxyConfig.DEFAULT.withAdmin(AdminSettings.DEFAULT.in(directory)))) {
            ConsoleClient.withToken(other, directory).send(200, reset, "{'group':'audit','to':5,'partition':0}");
            console.send(200, reset, "{'group':'audit','to':2,'partition':1}");
        }
        assertThat(committed("audit")).containsExactly(5L, 2L);
    }

    @Test
    void createsAndConfiguresATopicInTheConsole() throws IOException {
        String id = console.send(201, "PUT sales", "{'partitions':3,'configs':{'retention.ms':'60000'}}")
                .path("id")
                .asText();
        assertThat(run("topic config sales -o json").text()).contains("\"partitions\":3", "\"retention.ms\":\"60000\"");

        console.send(200, "PATCH sales/configs?id=" + id, "{'retention.ms':null,'retention.bytes':1048576}");

        assertThat(run("topic config sales -o json").text())
                .contains("\"differing\":[]", "\"configs\":{\"retention.bytes\":\"1048576\"}");
        assertThat(console.send(200, "GET sales/configs", "").path("configs"))
                .filteredOn(config -> config.path("overridden").asBoolean())
                .map(config -> config.path("name").asText())
                .containsExactly("retention.bytes");

        run("topic delete sales --yes").assertSucceeded(1);
        console.send(201, "PUT sales", "{}");
        console.assertRefused(404, "PATCH sales/configs?id=" + id, "{'retention.ms':1}", "created again");
        console.assertRefused(404, "POST sales/reset-offsets?id=" + id, "{'group':'g','to':0}", "created again");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            409 | PUT orders                    | {}                                     | orders
            400 | PUT a:b                       | {}                                     | is not a topic name
            404 | PUT a/b                       | {}                                     | unknown path
            400 | PUT new                       | {'partitions':501}                     | choose 1 to 500
            400 | PUT new                       | {'partitions':0}                       | choose 1 to 500
            400 | PUT new                       | {'replicas':3}                         | unknown field 'replicas'
            400 | PUT new?dryRun=true           | {}                                     | unknown parameter 'dryRun'
            400 | PUT new                       | {'configs':{'retention':'1'}}          | is not a topic config
            400 | PUT new                       | {'configs':{'retention.ms':null}}      | omit them
            400 | PATCH orders/configs          | {'retention.ms':'7d'}                  | retention.ms
            400 | PATCH orders/configs          | {'retention':null}                     | is not a topic config
            400 | PATCH orders/configs?id=1     | {}                                     | is not a stream id
            404 | PATCH new/configs             | {}                                     | new
            405 | DELETE orders                 | ""                                     | use GET, HEAD, PUT
            400 | POST orders/reset-offsets     | {'to':'head'}                          | field 'group' is missing
            400 | POST orders/reset-offsets     | {'group':'g'}                          | field 'to' is missing
            400 | POST orders/reset-offsets     | {'group':'g','to':'soon'}              | is not a position
            400 | POST orders/reset-offsets     | {'group':'g','to':0,'dry-run':true}    | unknown field 'dry-run'
            404 | POST orders/reset-offsets     | {'group':'g','to':'head'}              | no consumer group 'g'
            """)
    void rejectsInvalidRequestsOfTheConsole(int status, String request, String body, String message)
            throws IOException {
        console.assertRefused(status, request, body, message);
    }

    @Test
    void guardsTheChangesOfTheConsole() throws IOException {
        ConsoleClient anonymous = new ConsoleClient(proxy, HttpHeaders.of());
        ConsoleClient otherSite = new ConsoleClient(
                proxy,
                console.headers().toBuilder()
                        .add("origin", "http://example.com")
                        .build());

        try (ProxyProcess readOnly = startProxy("read-only", ProxyConfig.DEFAULT)) {
            for (String request : List.of("PUT new", "PATCH orders/configs", "POST orders/reset-offsets")) {
                anonymous.assertRefused(401, request, "{}", "admin token");
                otherSite.assertRefused(403, request, "{}", "cross-origin");
                new ConsoleClient(readOnly, console.headers()).assertRefused(403, request, "{}", "read-only");
            }
        }
    }

    @Test
    void rejectsInvalidInput() {
        run("group reset new --to txid:1 --yes").assertFailed(ExitCode.USAGE, "--to");
        run("group reset new --to head --partition 1 --yes").assertFailed(ExitCode.USAGE, "--topic");
        run("group reset new --to head --topic missing --yes").assertFailed(ExitCode.NOT_FOUND, "topic missing");
        run("group reset new --to head --topic orders --partition 2 --yes").assertFailed(ExitCode.NOT_FOUND, "0 to 1");
        run("group delete new --yes --namespace unserved").assertFailed(ExitCode.UNAVAILABLE, "proxy.kafka.port");
    }

    @Test
    void usesTheTlsSettingsAndTheTokenOfTheProxyClient(@TempDir Path directory) throws IOException {
        String key = directory.resolve("key").toString();
        CommandOutcome.daybook("access", "key", key).assertSucceeded(0);
        Path token = Files.writeString(
                directory.resolve("token"),
                CommandOutcome.daybook("access", "token", "alice", "--key", key, "--for", "10min")
                        .text());
        CommandOutcome.daybook("tls", "init", directory.resolve("tls").toString(), "proxy/p1@127.0.0.1")
                .assertSucceeded(5);
        Path authority = directory.resolve("tls/authority.pem");
        String withToken = " --set client.proxy.token-file=" + token;
        String secured = " --namespace secured --set client.proxy.tls.authorities=" + authority + withToken;
        run("topic create orders --namespace secured").assertSucceeded(0);
        run("access allow alice --streams orders --namespace secured").assertSucceeded(0);
        run("access allow alice --streams .groups/billing --to cursor --namespace secured")
                .assertSucceeded(0);
        ProxyConfig config = ProxyConfig.DEFAULT
                .withAdmin(AdminSettings.DEFAULT.in(directory))
                .withAccess(new AccessConfig(List.of(Path.of(key + ".pub")), "daybook", Duration.ofHours(1)))
                .withTls(new ServerTls(
                        TlsConfig.of(directory.resolve("tls/proxy-p1.pem"), authority), ClientAuth.OPTIONAL));

        try (ProxyProcess securedProxy = startProxy("secured", config)) {
            String reset = " --topic orders --to head --yes";
            run("group reset billing --namespace secured" + reset)
                    .assertFailed(ExitCode.REFUSED, "client.proxy.tls.authorities");
            CommandOutcome denied = run("group reset other" + reset + secured);
            assertThat(denied.code()).isEqualTo(ExitCode.REFUSED);
            assertThat(denied.err()).contains("permission cursor");
            run("group reset billing" + reset + secured).assertSucceeded(1);
            ConsoleClient.withToken(securedProxy, directory)
                    .send(200, "POST orders/reset-offsets", "{'group':'billing','to':'tail'}");
            new ConsoleClient(securedProxy, HttpHeaders.of())
                    .assertRefused(401, "GET orders/configs", "", "admin token");
            run("group delete billing --yes" + secured).assertSucceeded(1);
        }
        try (ProxyProcess withoutTokens = startProxy("secured", config.withAccess(AccessConfig.NONE))) {
            ConsoleClient.withToken(withoutTokens, directory)
                    .assertRefused(
                            403, "POST orders/reset-offsets", "{'group':'billing','to':0}", "this proxy's certificate");
        }
        assertThat(run("group reset open --topic orders --to head --yes" + withToken)
                        .code())
                .isZero();
    }

    private static ProxyProcess startProxy(String namespace, ProxyConfig config) {
        return ProxyProcess.start(new ProxyProcess.Config(
                cluster.uri(),
                ClientConfig.DEFAULT,
                NamespaceConfig.DEFAULT.withNamespace(namespace),
                config.toBuilder().kafka(KafkaPortConfig.at(0)).build(),
                ScanConfig.DEFAULT));
    }

    private static List<Long> committed(String group) {
        List<TopicPartition> partitions = List.of(new TopicPartition("orders", 0), new TopicPartition("orders", 1));
        try (var consumer = consumer(Map.of("group.id", group))) {
            var offsets = consumer.committed(Set.copyOf(partitions));
            return partitions.stream()
                    .map(offsets::get)
                    .filter(Objects::nonNull)
                    .map(OffsetAndMetadata::offset)
                    .toList();
        }
    }

    private static KafkaConsumer<String, String> consumer(Map<String, ?> given) {
        return new KafkaConsumer<>(settings(given), new StringDeserializer(), new StringDeserializer());
    }

    private static Map<String, Object> settings(Map<String, ?> given) {
        Map<String, Object> settings = new HashMap<>(given);
        settings.put("bootstrap.servers", proxy.kafkaAddress().orElseThrow().toString());
        return settings;
    }

    private static CommandOutcome run(String command) {
        return CommandOutcome.daybook((command + " --metadata " + cluster.uri()).split(" ", -1));
    }
}
