package io.daybook.process;

import static io.daybook.process.SecuredProxies.PASSWORD;
import static io.daybook.process.SecuredProxies.allow;
import static org.apache.kafka.common.resource.PatternType.LITERAL;
import static org.apache.kafka.common.resource.PatternType.PREFIXED;
import static org.apache.kafka.common.resource.ResourceType.GROUP;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Awaiting;
import io.daybook.cli.support.ExitCode;
import io.daybook.suite.Programs;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Runs Kafka's own tools against three proxies with TLS, SCRAM and ACLs. */
@Tag("kafka")
@Timeout(400)
final class KafkaSecurityTest {
    private static final String LOGGER = "org.slf4j:slf4j-simple:1.7.36";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    static Path directory;

    private static SecuredProxies cluster;
    private static Admin admin;

    @BeforeAll
    static void start() throws Exception {
        cluster = new SecuredProxies(directory);
        cluster.start();
        admin = Admin.create(cluster.settings("admin"));
    }

    @AfterAll
    static void stop() throws Exception {
        if (admin != null) {
            admin.close();
        }
        cluster.close();
        for (String log : List.of("p1.log", "p2.log", "p3.log")) {
            assertThat(Files.readString(directory.resolve(log))).doesNotContain(PASSWORD, " ERROR ");
        }
    }

    private static String toolsClassPath() throws Exception {
        return Programs.classPath(
                "org.apache.kafka:connect-mirror:4.4.0", "org.apache.kafka:kafka-tools:4.4.0", LOGGER);
    }

    private static String tool(String main, String arguments) throws Exception {
        return new Tool(KafkaSandbox.java(toolsClassPath(), main))
                .with("--bootstrap-server", cluster.brokers())
                .with("--command-config", cluster.save("admin.properties", cluster.settings("admin")))
                .run(arguments.split(" ", -1))
                .succeeded();
    }

    private static String acls(String arguments) throws Exception {
        return tool("org.apache.kafka.tools.AclCommand", arguments);
    }

    private static String users(String arguments) throws Exception {
        return tool("org.apache.kafka.tools.ConfigCommand", "--entity-type users " + arguments);
    }

    private static void produce(String user, String topic, String value) throws Exception {
        try (var producer =
                new KafkaProducer<>(cluster.settings(user), new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>(topic, value, value)).get();
        }
    }

    private static void readUntil(String user, String topic, String last) {
        try (var consumer =
                new KafkaConsumer<>(cluster.settings(user), new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            consumer.seek(new TopicPartition(topic, 0), 0);
            List<String> values = new ArrayList<>();
            while (!values.contains(last)) {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> values.add(record.value()));
            }
        }
    }

    @Test
    void managesAUserAndItsAclsWithKafkasTools() throws Exception {
        users("--entity-name shop --alter --add-config SCRAM-SHA-512=[iterations=5000,password=%s]"
                .formatted(PASSWORD));
        String selection = "--allow-principal User:shop --producer --topic shop- --resource-pattern-type prefixed";
        acls("--add " + selection);
        cluster.awaitChanges();

        produce("shop", "shop-orders", "one");
        assertThatThrownBy(() -> produce("shop", "shops", "two")).hasCauseInstanceOf(TopicAuthorizationException.class);
        assertThat(users("--describe")).contains("'shop'", "SCRAM-SHA-512=iterations=5000");
        assertThat(acls("--list --principal User:shop"))
                .contains("name=shop-, patternType=PREFIXED", "operation=WRITE");
        assertThat(cluster.access("list")).containsPattern("User:shop +topic prefix shop- +allow Write");

        acls("--remove --force " + selection);
        users("--entity-name shop --alter --delete-config SCRAM-SHA-512");

        assertThat(cluster.access("list") + cluster.access("user", "list")).doesNotContain("shop");
    }

    @Test
    void runsKafkaStreamsWithTheLeastPrivileges() throws Exception {
        admin.createTopics(List.of(
                        new NewTopic("lines", 3, (short) 1),
                        new NewTopic("counts", 1, (short) 1),
                        new NewTopic("payroll", 1, (short) 1)))
                .all()
                .get();
        produce("admin", "lines", "to be or not to be");
        produce("admin", "payroll", "confidential");
        cluster.addUser("counter");
        cluster.createAcls(List.of(
                allow("counter", AclOperation.READ, TOPIC, LITERAL, "lines"),
                allow("counter", AclOperation.WRITE, TOPIC, LITERAL, "counts"),
                allow("counter", AclOperation.ALL, TOPIC, PREFIXED, "word-count"),
                allow("counter", AclOperation.ALL, GROUP, PREFIXED, "word-count")));
        KafkaProxyProcess proxy = cluster.proxies.getFirst();

        try (KafkaSandbox sandbox = new KafkaSandbox(directory, proxy)) {
            String classPath = sandbox.compile(
                    "WordCount.java", Programs.classPath("org.apache.kafka:kafka-streams:4.4.0", LOGGER));
            String settings = cluster.save("counter.properties", cluster.settings("counter"));
            Path log = directory.resolve("streams.log");
            sandbox.start(log, KafkaSandbox.java(classPath, "WordCount", cluster.brokers(), "state", settings));
            readUntil("admin", "counts", "be=2");
            assertThat(Files.readString(log)).doesNotContainIgnoringCase("authoriz");
        }

        assertThatThrownBy(() -> readUntil("counter", "payroll", "confidential"))
                .isInstanceOf(TopicAuthorizationException.class);
        String token = cluster.token("counter");
        assertThat(cluster.throughGrpc(proxy, token, "read", "payroll").code()).isEqualTo(ExitCode.REFUSED);
        assertThat(List.of(httpStatus(proxy, token, "lines"), httpStatus(proxy, token, "payroll")))
                .containsExactly("200", "403");
    }

    private static String httpStatus(KafkaProxyProcess proxy, String token, String stream) throws Exception {
        Programs.require(Programs.installed("curl") != null, "curl is not installed");
        return Tool.of("curl", "--silent", "--output", "/dev/null", "--write-out", "%{http_code}")
                .with("--cacert", cluster.authority(), "--header", "Authorization: Bearer " + token)
                .run("https://%s/v1/streams/%s/records".formatted(proxy.httpAddress(), stream))
                .succeeded();
    }

    @Test
    void servesAClientThatSendsScramWithoutRequestHeaders() throws Exception {
        Programs.require(
                Files.exists(Path.of("/usr/lib/python3/dist-packages/kafka")), "python3-kafka is not installed");
        String program = """
                import sys, kafka
                producer = kafka.KafkaProducer(
                    bootstrap_servers=sys.argv[1], security_protocol="SASL_SSL", ssl_cafile=sys.argv[2],
                    sasl_mechanism="SCRAM-SHA-256", sasl_plain_username="admin", sasl_plain_password=sys.argv[3])
                print(producer.send("python", b"one").get(60).offset)
                """;

        assertThat(Tool.of("/usr/bin/python3", "-c", program)
                        .run(cluster.brokers(), cluster.authority(), PASSWORD)
                        .succeeded())
                .isEqualToIgnoringNewLines("0");
    }

    @Test
    void receivesTheAclsThatMirrorMakerCopies() throws Exception {
        AclBinding reader = allow("reader", AclOperation.READ, TOPIC, LITERAL, "mirrored");
        AclBinding denial = new AclBinding(
                reader.pattern(), new AccessControlEntry("User:intern", "*", AclOperation.ALL, AclPermissionType.DENY));
        try (AuthorizingKafka kafka = new AuthorizingKafka(directory);
                KafkaSandbox sandbox = new KafkaSandbox(directory, cluster.proxies.getFirst())) {
            kafka.start();
            try (Admin source = Admin.create(kafka.adminSettings())) {
                source.createTopics(List.of(new NewTopic("mirrored", 1, (short) 1)))
                        .all()
                        .get();
                source.createAcls(List.of(reader, denial)).all().get();
                Awaiting.until(
                        "Kafka has the ACLs",
                        () -> source.describeAcls(AclBindingFilter.ANY)
                                        .values()
                                        .get()
                                        .size()
                                == 2);
            }
            Map<String, Object> settings = new HashMap<>(Map.of(
                    "clusters", "kafka,daybook",
                    "kafka->daybook.enabled", "true",
                    "topics", "mirrored",
                    "emit.heartbeats.enabled", "false",
                    "offset-syncs.topic.location", "target",
                    "sync.topic.acls.interval.seconds", "2",
                    "daybook.plugin.discovery", "service_load",
                    "replication.policy.class", "org.apache.kafka.connect.mirror.IdentityReplicationPolicy"));
            kafka.adminSettings().forEach((name, value) -> settings.put("kafka." + name, value));
            cluster.settings("admin").forEach((name, value) -> settings.put("daybook." + name, value));

            sandbox.start(
                    directory.resolve("mirror.log"),
                    KafkaSandbox.java(
                            toolsClassPath(),
                            "org.apache.kafka.connect.mirror.MirrorMaker",
                            cluster.save("mirror.properties", settings)));

            Awaitility.await("the ACLs are copied")
                    .atMost(Duration.ofMinutes(3))
                    .untilAsserted(() -> assertThat(admin.describeAcls(AclBindingFilter.ANY)
                                    .values()
                                    .get())
                            .contains(reader, denial));
        }
    }
}
