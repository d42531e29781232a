package io.daybook.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.daybook.admin.AdminServer;
import io.daybook.base.exec.Awaiting;
import io.daybook.base.seam.HostPort;
import io.daybook.base.tls.TestAuthority;
import io.daybook.base.tls.TlsConfig;
import io.daybook.base.tls.TlsContexts;
import io.daybook.base.tls.TlsMode;
import io.daybook.base.tls.TlsSettings;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.bookie.server.SecurityConfig;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.LedgerClients;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.access.Permission;
import io.daybook.namespace.access.StreamRules.Rule;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.namespace.client.Namespaces;
import io.daybook.proxy.server.KafkaPortConfig;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.proxy.server.ServerTls;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.reader.ReaderConfig;
import io.daybook.stream.writer.WriterConfig;
import io.daybook.zookeeper.StandaloneServer;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests every port with the clients of a company: certificates without a Daybook URI, and TLS 1.2. */
@Tag("cli")
@Timeout(120)
final class CompanyCertificatesTest {
    private static final String NO_IDENTITY = "no usable identity: its subject 'OU=robots,O=corp' has no common name";
    private static final Queue<String> LOG = new ConcurrentLinkedQueue<>();
    private static final AppenderBase<ILoggingEvent> APPENDER = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            LOG.add(event.getFormattedMessage());
        }
    };

    @TempDir
    static Path directory;

    private static TestAuthority authority;
    private static Path alice;
    private static Path bob;
    private static Path carol;
    private static Path nameless;
    private static EmbeddedBookies cluster;
    private static ProxyProcess proxy;

    @BeforeAll
    static void start() throws Exception {
        APPENDER.start();
        rootLogger().addAppender(APPENDER);
        authority = new TestAuthority(directory, "authority");
        alice = authority.issueForSubject("alice", "CN=alice,CN=Users,DC=corp");
        carol = authority.issueForSubject("carol", "CN=carol,CN=Users,DC=corp");
        bob = authority.issueForSubject("bob", "CN=bob,CN=Users,DC=corp");
        nameless = authority.issueForSubject("nameless", "OU=robots,O=corp");
        Path roles = Files.writeString(
                directory.resolve("roles"), "subject/alice admin\nsubject/Users admin\nsubject/carol read\n");
        SecurityConfig security =
                new SecurityConfig(new TlsSettings(TlsMode.REQUIRED, authority.peer("bookie/b1")), roles, null, false);
        cluster = EmbeddedBookies.start(EmbeddedBookies.Options.of(1)
                .tuned(config -> config.withId(new BookieId("b1")).withSecurity(security)));
        ProxyConfig config = ProxyConfig.builder()
                .kafka(KafkaPortConfig.at(0))
                .build()
                .withTls(new ServerTls(authority.peer("proxy/p1"), ClientAuth.REQUIRE));
        proxy = ProxyProcess.start(ProxyProcess.Config.of(cluster.uri(), config));
        for (String principal : List.of("subject/Users", "subject/alice")) {
            Awaiting.real(proxy.access().allow(new Rule(principal, "orders", Set.of(Permission.READ))));
        }
        Awaiting.until("the rules are in effect", () -> get(alice).statusCode() == 404);
    }

    @AfterAll
    static void stop() {
        proxy.close();
        cluster.close();
        rootLogger().detachAppender(APPENDER);
    }

    @BeforeEach
    void clearLog() {
        LOG.clear();
    }

    private static Logger rootLogger() {
        return (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    }

    private static void awaitLog(String... texts) {
        Awaiting.until(
                "a log line with " + Arrays.toString(texts),
                () -> LOG.stream().anyMatch(line -> Arrays.stream(texts).allMatch(line::contains)));
    }

    private static SSLContext tls(Path certificate) throws IOException {
        return ((JdkSslContext) SslContextBuilder.forClient()
                        .sslProvider(SslProvider.JDK)
                        .trustManager(authority.file().toFile())
                        .keyManager(certificate.toFile(), certificate.toFile())
                        .build())
                .context();
    }

    private static HttpResponse<String> get(Path certificate) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create(proxy.url() + "/v1/streams/orders"))
                .build();
        return HttpClient.newBuilder()
                .sslContext(tls(certificate))
                .build()
                .send(request, HttpResponse.BodyHandlers.ofString());
    }

    @Test
    void httpTellsPeopleApartAndExplainsAMissingIdentity() throws Exception {
        assertThat(get(bob))
                .returns(403, HttpResponse::statusCode)
                .satisfies(response -> assertThat(response.body()).contains("subject/bob"));

        HttpResponse<String> rejected = get(nameless);

        assertThat(rejected.statusCode()).isEqualTo(401);
        assertThat(rejected.body()).contains(NO_IDENTITY);
        awaitLog("denied", NO_IDENTITY);
    }

    @Test
    void grpcTellsPeopleApartAndExplainsAMissingIdentity() {
        assertThatThrownBy(() -> describeOverGrpc(alice)).isInstanceOf(StreamException.NotFound.class);
        assertThatThrownBy(() -> describeOverGrpc(bob)).isInstanceOf(StreamException.Denied.class);
        assertThatThrownBy(() -> describeOverGrpc(nameless))
                .isInstanceOf(StreamException.Unauthenticated.class)
                .hasMessageContaining(NO_IDENTITY);
    }

    private static void describeOverGrpc(Path certificate) {
        Map<String, String> settings = Map.of(
                "client.proxy.tls.authorities", authority.file().toString(),
                "client.proxy.tls.certificate", certificate.toString());
        try (Daybook daybook = Daybook.connect(proxy.url().replace("https://", "daybook://"), settings)) {
            daybook.describe("orders");
        }
    }

    @Test
    void kafkaTellsPeopleApartAndLogsAMissingIdentity() {
        assertThatThrownBy(() -> describeOverKafka(alice)).hasCauseInstanceOf(UnknownTopicOrPartitionException.class);
        assertThatThrownBy(() -> describeOverKafka(bob)).hasCauseInstanceOf(TopicAuthorizationException.class);
        assertThatThrownBy(() -> describeOverKafka(nameless)).hasCauseInstanceOf(SslAuthenticationException.class);
        awaitLog("Kafka client", NO_IDENTITY);
    }

    private static void describeOverKafka(Path certificate) throws Exception {
        try (Admin admin = Admin.create(Map.of(
                "bootstrap.servers",
                proxy.kafkaAddress().orElseThrow().toString(),
                "security.protocol",
                "SSL",
                "ssl.truststore.type",
                "PEM",
                "ssl.truststore.location",
                authority.file().toString(),
                "ssl.keystore.type",
                "PEM",
                "ssl.keystore.location",
                certificate.toString()))) {
            admin.describeTopics(List.of("orders")).allTopicNames().get();
        }
    }

    @Test
    void aBookieTellsPeopleApartAndBothSidesLogAMissingIdentity() {
        appendToLedger(alice);
        assertThatThrownBy(() -> appendToLedger(bob)).hasCauseInstanceOf(LedgerException.Unauthorized.class);
        awaitLog("denied identity=subject/bob");

        assertThatThrownBy(() -> appendToLedger(nameless)).hasCauseInstanceOf(LedgerException.Unauthorized.class);
        awaitLog("denied identity=none", NO_IDENTITY);
        awaitLog(nameless.toString(), NO_IDENTITY);

        // This comes last, because its retries exhaust the rate limit of the audit log.
        assertDeniedStreamIsNotReportedAsLost();
    }

    private static void assertDeniedStreamIsNotReportedAsLost() {
        try (Namespace owner = connectDirectly(alice);
                Namespace stranger = connectDirectly(bob)) {
            owner.create("secret", StreamConfig.DEFAULT.withReplication(new Replication(1, 1, 1)))
                    .join();
            StreamWriter writer = owner.openWriter("secret").join();
            writer.append(LogRecord.of("x")).join();
            writer.close().join();

            assertThatThrownBy(() -> stranger.openWriter("secret").join())
                    .hasMessageContainingAll("denied access", "bookie.access.rules")
                    .hasMessageNotContaining("force-close");
            assertThatThrownBy(() -> stranger.forceClose("secret", 1).join())
                    .hasCauseInstanceOf(StreamException.Denied.class)
                    .hasMessageContainingAll("may be intact", "bookie.access.rules");
            assertThat(owner.describe("secret").join().segments().get(0).state())
                    .isEqualTo("CLOSED");
            StreamWriter live = owner.openWriter("secret").join();
            live.append(LogRecord.of("y")).join();
            assertThatThrownBy(() -> stranger.forceClose("secret", 2).join())
                    .hasCauseInstanceOf(StreamException.Denied.class)
                    .hasMessageContaining("was not abandoned");
            assertThat(live.append(LogRecord.of("z")).join().firstOffset()).isEqualTo(2);
            assertThatThrownBy(() -> stranger.describe("secret").join())
                    .hasRootCauseInstanceOf(LedgerException.Unauthorized.class);
            assertReadIsDenied(stranger, 2);
            try (Namespace reader = connectDirectly(carol)) {
                assertThatThrownBy(() -> reader.forceClose("secret", 2).join())
                        .hasMessageContainingAll("was not abandoned", "'recover'");
            }
            // The next writer recovers the segment whole.
            StreamWriter next = owner.openWriter("secret").join();
            assertThat(next.append(LogRecord.of("w")).join().firstOffset()).isEqualTo(3);
            next.close().join();
            assertReadIsDenied(stranger, 0);
        }
    }

    private static void assertReadIsDenied(Namespace stranger, long offset) {
        LogStream stream = stranger.open("secret").join();
        assertThatThrownBy(() -> {
                    try (StreamReader reader =
                            stream.openReader(StartPosition.offset(offset)).join()) {
                        reader.next(1, 1024, Duration.ofSeconds(50)).join();
                    }
                })
                .hasMessageContainingAll("denied access", "bookie.access.rules");
    }

    private static Namespace connectDirectly(Path certificate) {
        TlsSettings tls = new TlsSettings(TlsMode.REQUIRED, TlsConfig.of(certificate, authority.file()));
        return Namespaces.connect(
                        cluster.uri().toString(),
                        NamespaceConfig.builder()
                                .reader(ReaderConfig.builder()
                                        .stallCheck(Duration.ofSeconds(1))
                                        .build())
                                .writer(WriterConfig.DEFAULT.withRecoveryTimeout(Duration.ofSeconds(3)))
                                .build(),
                        ClientConfig.DEFAULT.withTls(tls))
                .join();
    }

    private static void appendToLedger(Path certificate) {
        TlsSettings tls = new TlsSettings(TlsMode.REQUIRED, TlsConfig.of(certificate, authority.file()));
        try (LedgerClient client = LedgerClients.connect(cluster.uri().toString(), ClientConfig.DEFAULT.withTls(tls))
                .join()) {
            client.create(LedgerOptions.DEFAULT.withReplication(new Replication(1, 1, 1)))
                    .thenCompose(writer -> writer.append(new byte[1]))
                    .join();
        }
    }

    @Test
    void everyPortNamesTheSettingForTls12() throws Exception {
        assertRefusesTls12(URI.create(proxy.url()).getPort(), "proxy.tls.old-versions");
        assertRefusesTls12(proxy.kafkaAddress().orElseThrow().port(), "proxy.tls.old-versions");
        assertRefusesTls12(cluster.address(0).port(), "bookie.tls.old-versions");
        TlsConfig files = authority.peer("zookeeper/z1");
        try (AdminServer admin = AdminServer.builder().tls(files).open();
                TlsContexts contexts = TlsContexts.open(files, "test");
                StandaloneServer zooKeeper = StandaloneServer.start(
                        directory.resolve("zk"), new HostPort("127.0.0.1", 0), contexts, false, 1000)) {
            assertRefusesTls12(admin.address().port(), "tls.old-versions");
            assertRefusesTls12(zooKeeper.port(), "zookeeper.tls.old-versions");
        }
    }

    private static void assertRefusesTls12(int port, String setting) throws IOException {
        LOG.clear();
        try (SSLSocket socket = (SSLSocket) tls(alice).getSocketFactory().createSocket("127.0.0.1", port)) {
            socket.setEnabledProtocols(new String[] {"TLSv1.2"});
            assertThatThrownBy(socket::startHandshake).isInstanceOf(IOException.class);
        }
        awaitLog("does not support TLS 1.3", setting);
    }
}
