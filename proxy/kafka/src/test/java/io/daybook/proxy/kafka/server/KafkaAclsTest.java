package io.daybook.proxy.kafka.server;

import static io.daybook.proxy.kafka.server.SecuredPort.HOUR;
import static io.daybook.proxy.kafka.server.SecuredPort.rule;
import static io.daybook.proxy.kafka.server.SecuredPort.token;
import static org.apache.kafka.common.acl.AclOperation.ALL;
import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;
import static org.apache.kafka.common.acl.AclPermissionType.ALLOW;
import static org.apache.kafka.common.acl.AclPermissionType.DENY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Awaiting;
import io.daybook.namespace.access.Permission;
import io.daybook.proxy.kafka.KafkaProxies;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks how ACLs are stored, and how they combine with rules and the other protocols. */
@Timeout(60)
final class KafkaAclsTest {
    private static final ResourcePattern CLUSTER =
            new ResourcePattern(ResourceType.CLUSTER, "kafka-cluster", PatternType.LITERAL);

    @TempDir
    static Path directory;

    private static SecuredPort port;
    private static Admin root;

    @BeforeAll
    static void start() throws Exception {
        port = new SecuredPort(directory);
        root = port.administrator();
        root.createTopics(List.of(new NewTopic("orders", 2, (short) 1), new NewTopic("secret", 2, (short) 1)))
                .all()
                .get();
        for (String stream : List.of("orders%2Fprivate", "orders%2F7")) {
            assertThat(http("root", "PUT", "/" + stream)).isEqualTo(201);
        }
    }

    @AfterAll
    static void stop() {
        root.close();
        port.close();
    }

    private static ResourcePattern topic(String name) {
        return new ResourcePattern(ResourceType.TOPIC, name, PatternType.LITERAL);
    }

    private static AclBinding acl(AclPermissionType type, String user, AclOperation operation, ResourcePattern on) {
        return new AclBinding(on, new AccessControlEntry("User:" + user, "*", operation, type));
    }

    private static void apply(AclBinding... acls) throws Exception {
        root.createAcls(List.of(acls)).all().get();
        port.awaitChanges();
    }

    private static int http(String principal, String method, String path) throws Exception {
        return port.http(token(principal, HOUR), method, path);
    }

    private static Admin client(String principal) {
        return Admin.create(port.plain(token(principal, HOUR)));
    }

    private static AclBindingFilter ofUser(String user) {
        return new AclBindingFilter(
                ResourcePatternFilter.ANY,
                new AccessControlEntryFilter("User:" + user, null, AclOperation.ANY, AclPermissionType.ANY));
    }

    @Test
    void returnsAclsExactlyAsTheyWereWritten() throws Exception {
        List<AclBinding> acls = List.of(
                acl(ALLOW, "exact", ALL, topic("a")),
                acl(ALLOW, "exact", READ, topic("a")),
                acl(DENY, "exact", READ, topic("a")),
                acl(ALLOW, "exact", READ, new ResourcePattern(ResourceType.GROUP, "a", PatternType.PREFIXED)),
                acl(
                        ALLOW,
                        "exact",
                        WRITE,
                        new ResourcePattern(ResourceType.TRANSACTIONAL_ID, "*", PatternType.LITERAL)),
                acl(ALLOW, "exact", AclOperation.IDEMPOTENT_WRITE, CLUSTER));
        root.createAcls(acls).all().get();
        root.createAcls(acls).all().get();

        assertThat(root.describeAcls(ofUser("exact")).values().get()).containsExactlyInAnyOrderElementsOf(acls);
        assertThat(root.deleteAcls(List.of(acls.get(1).toFilter())).all().get()).containsExactly(acls.get(1));
        AclBindingFilter anyPattern = new AclBindingFilter(
                new ResourcePatternFilter(ResourceType.TOPIC, "a", PatternType.ANY),
                acls.get(0).entry().toFilter());
        assertThat(root.deleteAcls(List.of(anyPattern)).all().get()).containsExactly(acls.get(0));
        assertThat(root.deleteAcls(List.of(ofUser("exact"))).all().get()).hasSize(acls.size() - 2);
        assertThat(root.describeAcls(ofUser("exact")).values().get()).isEmpty();
        assertThat(root.describeAcls(ofUser("root")).values().get()).isEmpty();
    }

    @Test
    void refusesWhatItWouldNotEnforce() throws Exception {
        AclBinding valid = acl(ALLOW, "partly", READ, topic("a"));
        Map<AclBinding, String> refused = Map.of(
                new AclBinding(topic("a"), new AccessControlEntry("User:partly", "10.0.0.1", READ, ALLOW)),
                "for the host '10.0.0.1'",
                new AclBinding(topic("a"), new AccessControlEntry("Group:staff", "*", READ, ALLOW)),
                "use User:NAME",
                acl(ALLOW, "CN=dana, O=corp", READ, topic("a")),
                "write User:CN=dana,O=corp",
                acl(
                        ALLOW,
                        "partly",
                        DESCRIBE,
                        new ResourcePattern(ResourceType.DELEGATION_TOKEN, "t", PatternType.LITERAL)),
                "DELEGATION_TOKEN");

        var results = root.createAcls(Stream.concat(refused.keySet().stream(), Stream.of(valid))
                        .toList())
                .values();

        refused.forEach((acl, reason) -> assertThatThrownBy(results.get(acl)::get)
                .hasCauseInstanceOf(InvalidRequestException.class)
                .hasMessageContaining(reason));
        results.get(valid).get();
        assertThat(root.describeAcls(ofUser("partly")).values().get()).containsExactly(valid);
    }

    @Test
    void refusesTheGrantsOfARequestWhoseDenialItRefuses() throws Exception {
        AclBinding grant = acl(ALLOW, "limited", READ, topic("a"));
        AclBinding denial = new AclBinding(topic("a"), new AccessControlEntry("User:limited", "10.0.0.1", READ, DENY));

        assertThatThrownBy(root.createAcls(List.of(grant, denial)).values().get(grant)::get)
                .hasMessageContaining("a denial in the same request");
        assertThat(root.describeAcls(ofUser("limited")).values().get()).isEmpty();
    }

    @Test
    void needsThePermissionSecurityOrAnAclForTheCluster() throws Exception {
        Awaiting.real(port.proxy.access().allow(rule("owner", "", Permission.values())));
        Awaiting.real(port.proxy.access().setSecurity("barred", true));
        apply(acl(ALLOW, "delegate", ALTER, CLUSTER), acl(DENY, "barred", ALL, CLUSTER));
        List<AclBinding> any = List.of(acl(ALLOW, "nobody", READ, topic("a")));

        for (String principal : List.of("owner", "barred")) {
            try (Admin denied = client(principal)) {
                assertThat(List.of(
                                denied.createAcls(any).all(),
                                denied.describeAcls(AclBindingFilter.ANY).values(),
                                denied.deleteAcls(List.of(AclBindingFilter.ANY)).all(),
                                denied.describeUserScramCredentials().all()))
                        .allSatisfy(call ->
                                assertThatThrownBy(call::get).hasCauseInstanceOf(ClusterAuthorizationException.class));
            }
        }
        try (Admin delegate = client("delegate")) {
            delegate.createAcls(any).all().get();
        }
    }

    @Test
    void deletesATopicByIdWithoutThePermissionToDescribeIt() throws Exception {
        Uuid id = root.createTopics(List.of(new NewTopic("unseen", 1, (short) 1)))
                .topicId("unseen")
                .get();
        apply(acl(ALLOW, "blind", ALL, topic("unseen")), acl(DENY, "blind", DESCRIBE, topic("unseen")));

        try (Admin blind = client("blind")) {
            assertThatThrownBy(blind.deleteTopics(List.of("unseen")).all()::get)
                    .hasCauseInstanceOf(TopicAuthorizationException.class);
            blind.deleteTopics(TopicCollection.ofTopicIds(List.of(id))).all().get();
        }
    }

    @Test
    void refusesAclsWhileAuthenticationIsOff() {
        try (Admin admin = KafkaProxies.shared().admin()) {
            assertThatThrownBy(admin.createAcls(List.of(acl(ALLOW, "a", READ, topic("a"))))
                            .all()::get)
                    .hasCauseInstanceOf(SecurityDisabledException.class);
        }
    }

    @Test
    void grantsNoMoreOverHttpThanOnKafka() throws Exception {
        apply(acl(ALLOW, "app", ALL, topic("*")), acl(ALLOW, "reader", READ, topic("orders")));

        assertThat(http("reader", "GET", "/orders/records")).isEqualTo(200);
        assertThat(http("reader", "GET", "/orders")).as("the settings").isEqualTo(403);
        assertThat(http("reader", "POST", "/orders/records")).isEqualTo(403);
        assertThat(http("app", "GET", "/orders")).isEqualTo(200);
        assertThat(http("app", "POST", "/orders/records")).isBetween(200, 201);
        for (String path : List.of("/orders%2Fprivate/records", "/orders%2F7/records", "/orders/cursors", "")) {
            assertThat(http("app", "GET", path)).as(path).isEqualTo(403);
        }
        for (String path : List.of(
                "/orders:seal",
                "/orders:rename",
                "/orders:compact",
                "/orders/records?fence=9",
                "/orders/records?txid=9")) {
            assertThat(http("app", "POST", path)).as(path).isEqualTo(403);
        }
        assertThat(http("app", "DELETE", "/orders")).isEqualTo(403);
        try (var producer = port.proxies.producer(port.plain(token("app", HOUR)))) {
            producer.send(new ProducerRecord<>("orders", 1, "key", "value")).get();
        }
    }

    @Test
    void aDenialOverridesARuleOnEveryProtocol() throws Exception {
        Awaiting.real(port.proxy.access().allow(rule("most", "", Permission.values())));
        apply(acl(DENY, "most", ALL, topic("secret")));

        assertThat(http("most", "GET", "/orders%2F1/records")).isEqualTo(200);
        for (String path : List.of("/secret/records", "/secret%2F1/records", "/secret", "")) {
            assertThat(http("most", "GET", path)).as(path).isEqualTo(403);
        }
        assertThat(http("most", "POST", "/secret%2F1:rename")).isEqualTo(403);
        try (Admin admin = client("most")) {
            assertThat(admin.listTopics().names().get()).containsExactly("orders");
        }
    }

    @Test
    void acceptsEverySubjectInTheFormThatKafkaGivesIt() throws Exception {
        for (String subject : List.of("CN=Doe\\, Jo+UID=7, O=corp", "EMAILADDRESS=jo@corp.example, CN=Zo\u00eb")) {
            apply(acl(ALLOW, new X500Principal(subject).getName(), READ, topic("a")));
        }

        assertThat(root.describeAcls(AclBindingFilter.ANY).values().get().toString())
                .contains("UID=7", "1.2.840.113549.1.9.1=#16");
    }

    @Test
    void identifiesACertificateByItsSubjectOrItsUri() throws Exception {
        String uri = "spiffe://corp.example/ns/billing/sa/app";
        apply(acl(ALLOW, "CN=dana,OU=billing,O=corp", READ, topic("orders")), acl(ALLOW, uri, READ, topic("orders")));

        describeOrders(port.authority.issueForSubject("dana", "CN=dana,OU=billing,O=corp"));
        describeOrders(port.authority.issueForUri("mesh", uri));
        for (Path other : List.of(
                port.authority.issueForSubject("namesake", "CN=dana,OU=sales,O=corp"),
                port.authority.issueForUri("neighbor", uri + "2"))) {
            assertThatThrownBy(() -> describeOrders(other)).hasCauseInstanceOf(TopicAuthorizationException.class);
        }
        assertThat(http("CN=dana,OU=billing,O=corp", "GET", "/orders/records")).isEqualTo(403);
    }

    private static void describeOrders(Path certificate) throws Exception {
        Map<String, Object> settings = port.tls("SSL");
        settings.put("ssl.keystore.type", "PEM");
        settings.put("ssl.keystore.location", certificate.toString());
        try (Admin admin = Admin.create(settings)) {
            admin.describeTopics(List.of("orders")).allTopicNames().get();
        }
    }
}
