package io.daybook.ledger.metadata.zookeeper;

import static io.daybook.base.exec.Awaiting.real;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.base.seam.MetaStore.Watch;
import io.daybook.base.time.SystemClock;
import io.daybook.base.tls.TestAuthority;
import io.daybook.base.tls.TlsConfig;
import io.daybook.base.tls.TlsSettings;
import io.daybook.ledger.metadata.MetadataSecurity;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.SaslSettings;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLException;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests TLS and SASL against an unmodified ZooKeeper server. */
@Tag("interop")
class ExternalZooKeeperTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(3);

    @TempDir
    static Path directory;

    private static TestAuthority authority;
    private static TestAuthority stranger;
    private static TlsConfig client;
    private static ExternalZooKeeper server;
    private static ThreadLoop loop;

    @BeforeAll
    static void start() throws IOException {
        loop = ThreadLoop.start("db-test", SystemClock.INSTANCE);
        authority = new TestAuthority(directory, "ours");
        stranger = new TestAuthority(directory, "theirs");
        client = authority.peer("client/app");
        server = new ExternalZooKeeper(directory, authority);
        server.awaitServing();
    }

    @AfterAll
    static void stop() {
        server.close();
        loop.close();
    }

    @Test
    void servesClientsWithDifferentSettingsInOneJvm() {
        try (ZooKeeperMetaStore encrypted = open(tls(server.encrypted, client), TIMEOUT);
                ZooKeeperMetaStore plaintext = open(ExternalZooKeeper.uri(server.plaintext), TIMEOUT)) {
            real(encrypted.create("/large", new byte[900_000], Mode.PERSISTENT, loop));

            assertThat(real(plaintext.getLinearizable("/large", loop)).data()).hasSize(900_000);
            assertThat(real(encrypted.get("/large", loop)).data()).hasSize(900_000);
        }
    }

    @Test
    void reportsAServerOfAnotherAuthority() {
        TlsConfig files = client.toBuilder().authorities(stranger.file()).build();

        assertThatThrownBy(() -> open(tls(server.encrypted, files), TIMEOUT))
                .hasMessageContaining("not signed by a CA in " + stranger.file());
    }

    @Test
    void verifiesTheHostNameWithoutReverseLookup() {
        HostPort byName = new HostPort("localhost", server.encrypted.port());

        assertThatThrownBy(() -> open(tls(byName, client), TIMEOUT)).hasMessageContaining("not valid for this host");
    }

    @Test
    void reportsAMissingOrUntrustedClientCertificate() {
        TlsConfig none = TlsConfig.builder().authorities(authority.file()).build();
        TlsConfig foreign = TlsConfig.of(stranger.peer("client/foreign").certificate(), authority.file());

        assertThatThrownBy(() -> open(tls(server.encrypted, none), SHORT_TIMEOUT))
                .hasMessageContaining("set metadata.tls.certificate");
        assertThatThrownBy(() -> open(tls(server.encrypted, foreign), SHORT_TIMEOUT))
                .hasMessageContaining("trusts the client certificate in " + foreign.certificate());
    }

    @Test
    void reportsTheWrongKindOfPort() {
        assertThatThrownBy(() -> open(ExternalZooKeeper.uri(server.encrypted), SHORT_TIMEOUT))
                .hasMessageContaining("requires TLS");
        assertThatThrownBy(() -> open(tls(server.plaintext, client), SHORT_TIMEOUT))
                .hasMessageContaining("does not use TLS");
    }

    @Test
    void reconnectsInTheSameSessionWithARenewedCertificate() throws IOException {
        TlsConfig files = authority.peer("client/before");
        try (ZooKeeperMetaStore store = open(tls(server.encrypted, files), TIMEOUT)) {
            long session = store.sessionId();
            ZooKeeper handle = store.connection();

            Files.move(
                    authority.peer("client/after").certificate(), files.certificate(), StandardCopyOption.ATOMIC_MOVE);

            Awaiting.until("the server sees the new certificate", () -> {
                handle.getTestable().closeSocket();
                real(store.get("/", loop));
                return String.valueOf(handle.whoAmI()).contains("client/after");
            });
            assertThat(store.sessionId()).isEqualTo(session);
        }
    }

    @Test
    void opensVerifiedSocketsForFourLetterCommands() throws IOException {
        try (ZooKeeperConnector connector = ZooKeeperConnector.open(MetadataSecurity.of(client));
                Socket socket = connector.openSocket(server.encrypted, TIMEOUT)) {
            socket.getOutputStream().write("srvr".getBytes(StandardCharsets.US_ASCII));

            assertThat(socket.getInputStream().readAllBytes()).asString().contains("Mode: standalone");
            assertThatThrownBy(() -> connector.openSocket(new HostPort("localhost", server.encrypted.port()), TIMEOUT))
                    .isInstanceOf(SSLException.class);
        }
    }

    @Test
    void removesAClosedWatchFromTheServer() throws Exception {
        try (ZooKeeperMetaStore store = open(tls(server.encrypted, client), TIMEOUT)) {
            real(store.ensure("/watched", loop));
            CompletableFuture<Void> armed = new CompletableFuture<>();
            Watch watch = store.watch("/watched", () -> armed.complete(null), loop);
            real(armed);
            assertThat(server.watches()).isEqualTo(2);

            watch.close();
            real(store.get("/watched", loop));

            assertThat(server.watches()).isZero();
        }
    }

    @Test
    void reportsAWrongSaslPassword() throws IOException {
        MetadataUri uri = sasl(ExternalZooKeeper.uri(server.plaintext), "alice", "canary");

        assertThatThrownBy(() -> open(uri, SHORT_TIMEOUT))
                .hasMessageContaining("metadata.sasl.password-file")
                .hasMessageNotContaining("canary");
    }

    @Test
    void reportsAMissingJaasSection() {
        MetadataUri uri = ExternalZooKeeper.uri(server.plaintext)
                .withSecurity(new MetadataSecurity(TlsSettings.OFF, new SaslSettings(null, null, "Absent", null)));

        assertThatThrownBy(() -> open(uri, TIMEOUT)).hasMessageContaining("'Absent'");
    }

    @Test
    void restrictsTheMetadataToASaslUserButNotToItsCertificate() throws IOException {
        MetadataUri encrypted = tls(server.encrypted, client);
        MetadataUri plaintext = ExternalZooKeeper.uri(server.plaintext);
        try (ZooKeeperMetaStore alice = open(sasl(encrypted, "alice", "alice-password"), TIMEOUT)) {
            real(alice.ensure("/ledgers/before", loop));
            real(alice.protect("/ledgers", loop));
        }

        try (ZooKeeperMetaStore alice = open(sasl(plaintext, "alice", "alice-password"), TIMEOUT);
                ZooKeeperMetaStore bob = open(sasl(encrypted, "bob", "bob-password"), TIMEOUT);
                ZooKeeperMetaStore anonymous = open(encrypted, TIMEOUT)) {
            real(alice.ensure("/ledgers/after", loop));
            for (String path : List.of("/ledgers", "/ledgers/before", "/ledgers/after")) {
                assertThat(real(alice.get(path, loop))).isNotNull();
                assertThatThrownBy(() -> real(bob.get(path, loop))).hasMessageContaining("ACL");
                assertThatThrownBy(() -> real(anonymous.get(path, loop))).hasMessageContaining("ACL");
            }
        }
    }

    private static MetadataUri tls(HostPort address, TlsConfig files) {
        return ExternalZooKeeper.uri(address).withSecurity(MetadataSecurity.of(files));
    }

    private static MetadataUri sasl(MetadataUri uri, String user, String password) throws IOException {
        Path file = Files.writeString(Files.createTempFile(directory, user, ""), password + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        return uri.withSecurity(new MetadataSecurity(uri.security().tls(), new SaslSettings(user, file, null, null)));
    }

    private static ZooKeeperMetaStore open(MetadataUri uri, Duration connectTimeout) {
        return real(ZooKeeperMetaStore.open(uri, TIMEOUT, connectTimeout, loop));
    }
}
