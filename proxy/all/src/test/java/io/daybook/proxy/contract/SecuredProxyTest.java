package io.daybook.proxy.contract;

import static io.daybook.proxy.contract.ClientContract.assertThatFailureOf;
import static io.daybook.proxy.contract.ClientContract.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.tls.TestAuthority;
import io.daybook.base.tls.TlsConfig;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.namespace.access.Permission;
import io.daybook.namespace.access.StreamRules.Rule;
import io.daybook.proxy.RunningProxies;
import io.daybook.proxy.access.AccessConfig;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ServerTls;
import io.daybook.proxy.token.Token;
import io.daybook.proxy.token.TokenKey;
import io.daybook.replica.Replica;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.netty.handler.ssl.ClientAuth;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The contract holds with tokens and TLS, also while they are renewed. */
@Timeout(60)
class SecuredProxyTest {
    private static final byte[] SECRET = TokenKey.newSecret();
    private static final Duration HOUR = Duration.ofHours(1);

    @TempDir
    static Path directory;

    private static TestAuthority authority;
    private static RunningProxies proxies;
    private static String url;

    private final String name = ClientContract.newName();
    private final Path tokenFile = directory.resolve(name + ".token");

    @BeforeAll
    static void start() throws IOException {
        Path key = Files.createFile(
                directory.resolve("key"),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        Files.writeString(key, Base64.getEncoder().encodeToString(SECRET));
        authority = new TestAuthority(directory, "authority");
        proxies = new RunningProxies();
        url = proxies.start(ProxyConfig.DEFAULT
                .withAccess(new AccessConfig(List.of(key), "daybook", Duration.ofDays(1)))
                .withTls(new ServerTls(authority.peer("proxy/p1"), ClientAuth.REQUIRE)));
        await(proxies.access().allow(new Rule("alice", "", EnumSet.allOf(Permission.class))));
    }

    @AfterAll
    static void stop() throws Exception {
        proxies.close();
    }

    private void writeToken(String principal, Instant expiry) throws IOException {
        Token token = new Token(
                name + expiry,
                principal,
                "daybook",
                Instant.now().minusSeconds(60).toEpochMilli(),
                expiry.toEpochMilli());
        Path next = Files.writeString(
                directory.resolve("next"), token.signed(TokenKey.secret(SECRET)).reveal());
        Files.move(next, tokenFile, StandardCopyOption.ATOMIC_MOVE);
    }

    /** Keeps replacing the token with one that expires in a few seconds, until it is stopped. */
    private final class ShortTokens implements AutoCloseable {
        private final ScheduledExecutorService renewer = Executors.newSingleThreadScheduledExecutor();
        private final Future<?> renewals;

        ShortTokens() {
            renew();
            renewals = renewer.scheduleWithFixedDelay(this::renew, 1, 1, TimeUnit.SECONDS);
        }

        private void renew() {
            try {
                writeToken("alice", Instant.now().plusSeconds(10));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        void stop() throws InterruptedException, ExecutionException {
            renewer.shutdown();
            assertThat(renewer.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
            if (!renewals.isCancelled()) {
                renewals.get();
            }
        }

        @Override
        public void close() {
            renewer.shutdown();
        }
    }

    private Map<String, String> settings() {
        return new HashMap<>(Map.of(
                "client.proxy.token-file", tokenFile.toString(),
                "client.proxy.tls.authorities", authority.file().toString(),
                "client.proxy.tls.certificate",
                        authority.issue("client/" + name, builder -> builder).toString()));
    }

    private Daybook connectAsAlice(String uri) throws IOException {
        writeToken("alice", Instant.now().plus(HOUR));
        Daybook daybook = Daybook.connect(uri, settings());
        Awaiting.until(
                "the proxy has read the rule",
                () -> daybook.async()
                        .create(name)
                        .handle((stream, failure) -> failure == null)
                        .get());
        return daybook;
    }

    private static String holder(Daybook daybook, String stream) {
        return await(daybook.async().cursors(stream)).get(0).holder();
    }

    @Test
    void runsAReplicaWithoutThePermissionToCreate() throws IOException {
        try (Daybook admin = connectAsAlice(ClientKind.uriOf(url))) {
            admin.create(name + "/snapshots");
        }
        await(proxies.access()
                .allow(new Rule(name, "", EnumSet.of(Permission.READ, Permission.APPEND, Permission.TRUNCATE))));
        writeToken(name, Instant.now().plus(HOUR));

        try (Daybook daybook = Daybook.connect(ClientKind.uriOf(url), settings())) {
            Awaiting.until(
                    "the proxy has read the rule",
                    () -> daybook.async()
                            .describe(name)
                            .handle((info, failure) -> failure == null)
                            .get());
            try (Replica<String> replica = Replica.start(daybook, name, new ReplicaContractTest.Text())) {
                await(replica.whenLeader());
                assertThat(await(replica.submit(LogRecord.of("a")))).isEqualTo("a");
                await(replica.snapshot());
            }
            assertThat(daybook.describe(name).head()).isEqualTo(1);
        }
    }

    @Test
    void movesCursorToNewSessionWhenTokenIsRenewed() throws IOException {
        try (Daybook daybook = connectAsAlice(ClientKind.uriOf(url))) {
            StreamCursor cursor = await(daybook.async().openCursor(name, "c", CursorOptions.DEFAULT));
            String first = holder(daybook, name);
            CompletableFuture<StreamCursor> standby = daybook.async().openCursor(name, "c", CursorOptions.DEFAULT);

            writeToken("alice", Instant.now().plus(HOUR.multipliedBy(2)));
            Awaiting.until(
                    "another session holds the cursor",
                    () -> !holder(daybook, name).equals(first));

            await(cursor.commit(0));
            assertThat(standby).isNotDone();
        }
    }

    @Test
    @Tag("process")
    void keepsWritersReadersAndCursorsOpenAcrossLateTokenRenewal() throws Exception {
        connectAsAlice(ClientKind.uriOf(url)).close();
        try (Daybook observer = new SecuredProxyTest().connectAsAlice(ClientKind.uriOf(url));
                ShortTokens tokens = new ShortTokens();
                Daybook daybook = Daybook.connect(ClientKind.uriOf(url), settings());
                LogWriter writer = daybook.openWriter(name);
                LogReader reader = daybook.openReader(name, "c")) {
            writer.append("before");
            tokens.stop();
            Awaiting.until(
                    "the sessions end with the token",
                    () -> holder(observer, name).isEmpty());
            writeToken("alice", Instant.now().plus(HOUR));

            writer.append("after");
            assertThat(List.of(reader.next().text(), reader.next().text())).containsExactly("before", "after");
            reader.commit();
        }
    }

    @Test
    void reportsAccessFailuresByTypeWithoutRevealingToken() throws IOException {
        String uri = ClientKind.uriOf(url);
        assertThatThrownBy(() -> Daybook.connect(uri, settings()))
                .isInstanceOf(StreamException.Unauthenticated.class)
                .hasMessageContaining(tokenFile.toString());

        Files.writeString(tokenFile, "secret\nlines");
        assertThatThrownBy(() -> Daybook.connect(uri, settings()))
                .isInstanceOf(StreamException.Unauthenticated.class)
                .hasMessageNotContaining("secret");

        writeToken("alice", Instant.now().minusSeconds(30));
        assertThatThrownBy(() -> Daybook.connect(uri, settings())).isInstanceOf(StreamException.Unauthenticated.class);

        writeToken("mallory", Instant.now().plus(HOUR));
        try (Daybook daybook = Daybook.connect(uri, settings())) {
            assertThatFailureOf(daybook.async().create(name)).isInstanceOf(StreamException.Denied.class);
        }
    }

    @Test
    void namesTheSettingForAMissingClientCertificate() {
        Map<String, String> anonymous =
                Map.of("client.proxy.tls.authorities", authority.file().toString());

        assertThatThrownBy(() -> Daybook.connect(ClientKind.uriOf(url), anonymous))
                .isInstanceOf(StreamException.Unavailable.class)
                .hasMessageContaining("client.proxy.tls.certificate")
                .hasMessageNotContaining("running");
    }

    @Test
    void reportsThatTheAdminPortIsNotTheClientPort() {
        assertThatThrownBy(() -> Daybook.connect(ClientKind.uriOf(proxies.admin(url))))
                .isInstanceOf(StreamException.Unavailable.class)
                .hasMessageContaining("is not a proxy's client port")
                .hasMessageNotContaining("content-type");
    }

    @Test
    void neverConnectsInPlaintextWhenTlsIsRequired() {
        Map<String, String> required = Map.of(
                "client.tls.mode",
                "required",
                "client.tls.authorities",
                authority.file().toString());

        assertThatThrownBy(() -> Daybook.connect(ClientKind.uriOf(ClientKind.proxyUrl()), required))
                .isInstanceOf(StreamException.Unavailable.class)
                .extracting("outcome")
                .isEqualTo(StreamException.Outcome.NOT_APPLIED);
    }

    @Test
    void rejectsProxyWithUntrustedAuthorityOrWrongHostName() throws IOException {
        Map<String, String> foreign = Map.of(
                "client.proxy.tls.authorities",
                new TestAuthority(Files.createDirectory(directory.resolve("foreign")), "foreign")
                        .file()
                        .toString());
        assertThatThrownBy(() -> Daybook.connect(ClientKind.uriOf(url), foreign))
                .isInstanceOf(StreamException.Unavailable.class)
                .hasStackTraceContaining("SSLHandshakeException");

        String misnamed = proxies.start(ProxyConfig.DEFAULT.withTls(new ServerTls(
                TlsConfig.of(authority.issueForHost("p2.example", "proxy/p2"), authority.file()), ClientAuth.NONE)));
        Map<String, String> trusting =
                Map.of("client.proxy.tls.authorities", authority.file().toString());
        assertThatThrownBy(() -> Daybook.connect(ClientKind.uriOf(misnamed), trusting))
                .isInstanceOf(StreamException.Unavailable.class)
                .hasMessageContaining("subject alternative names");
        proxies.stop(misnamed);
    }

    @Test
    @Tag("process")
    void usesRenewedCertificateForNewConnection() throws IOException {
        Path certificate = authority.issue("client/guest", builder -> builder);
        await(proxies.access().allow(new Rule("client/member", "", EnumSet.allOf(Permission.class))));
        try (TcpRelay relay = new TcpRelay(url);
                Daybook daybook = Daybook.connect(
                        ClientKind.uriOf(relay.address()),
                        Map.of(
                                "client.proxy.tls.authorities", authority.file().toString(),
                                "client.proxy.tls.certificate", certificate.toString()))) {
            assertThatFailureOf(daybook.async().create(name)).isInstanceOf(StreamException.Denied.class);

            Files.move(
                    authority.issue("client/member", builder -> builder), certificate, StandardCopyOption.ATOMIC_MOVE);

            Awaiting.until("the proxy sees the new certificate", () -> {
                relay.cut();
                relay.restore();
                return daybook.async()
                        .create(name)
                        .handle((stream, failure) -> failure == null)
                        .get();
            });
        }
    }
}
