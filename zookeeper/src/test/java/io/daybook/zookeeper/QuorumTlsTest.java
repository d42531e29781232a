package io.daybook.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.daybook.base.tls.TestAuthority;
import io.daybook.base.tls.TlsConfig;
import io.daybook.base.tls.TlsContexts;
import io.daybook.base.tls.TlsCredentials;
import io.netty.handler.ssl.JdkSslContext;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** TLS on the ports of an ensemble. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class QuorumTlsTest {
    private TestEnsemble ensemble;
    private TestAuthority authority;

    @BeforeEach
    void prepare(@TempDir Path directory) {
        ensemble = new TestEnsemble(directory);
        authority = new TestAuthority(directory, "authority");
    }

    @AfterEach
    void stop() {
        ensemble.close();
    }

    private Map<String, String> tls(Path certificate) {
        return new HashMap<>(Map.of(
                "tls.certificate", certificate.toString(),
                "tls.authorities", authority.file().toString()));
    }

    private Path certificate(String name) {
        return authority.issue(name, builder -> builder);
    }

    /** Sends {@code srvr} to a client port with the given certificate, or with none. */
    private String serverReport(int id, Path certificate) throws IOException {
        try (TlsContexts contexts =
                        TlsContexts.open(new TlsConfig(certificate, null, authority.file(), null, false), "db-test");
                Socket socket = connect(contexts, ensemble.member(id).address().port())) {
            return send(socket, "srvr");
        }
    }

    private static SSLSocket connect(TlsContexts contexts, int port) throws IOException {
        return (SSLSocket)
                ((JdkSslContext) contexts.client()).context().getSocketFactory().createSocket("127.0.0.1", port);
    }

    private static String send(Socket socket, String command) throws IOException {
        socket.getOutputStream().write(command.getBytes(StandardCharsets.US_ASCII));
        return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
    }

    /** Returns the certificate that a port presents. */
    private X509Certificate presented(TlsContexts contexts, int port) throws IOException {
        try (SSLSocket socket = connect(contexts, port)) {
            X509Certificate certificate = (X509Certificate) socket.getSession().getPeerCertificates()[0];
            socket.getSession().invalidate();
            return certificate;
        }
    }

    @Test
    void servesOnlyClientsWithACertificate() throws IOException {
        for (int id = 1; id <= 3; id++) {
            ensemble.start(id, 3, tls(certificate("zookeeper/z" + id)));
        }
        ensemble.awaitServing();

        assertThat(serverReport(ensemble.leader(), certificate("client/app"))).contains("Mode: leader");
        assertThatThrownBy(() -> serverReport(1, null)).isInstanceOf(IOException.class);
        try (Socket plaintext =
                new Socket("127.0.0.1", ensemble.member(1).address().port())) {
            assertThat(send(plaintext, "srvr\n")).doesNotContain("Mode");
        }
    }

    @Test
    void acceptsOnlyTheCertificatesOfMembers() throws CertificateException {
        try (TlsContexts own = TlsContexts.open(authority.peer("zookeeper/z1"), "db-test")) {
            MemberTrust trust = new MemberTrust(own, List.of(MemberAddress.parse("1=127.0.0.1")));
            MemberTrust elsewhere = new MemberTrust(own, List.of(MemberAddress.parse("1=zk1.example")));

            trust.checkClientTrusted(chain(certificate("zookeeper/z2")), "EC");
            trust.checkClientTrusted(chain(authority.issueForMachine("no-identity")), "EC");
            assertThatThrownBy(() -> elsewhere.checkClientTrusted(chain(authority.issueForMachine("other")), "EC"))
                    .hasMessageContaining("not valid for any host");
            for (Path file : List.of(
                    certificate("client/app"),
                    certificate("bookie/b1"),
                    authority.issueFor("zookeeper/client-only", false),
                    authority.issueOfCluster("other", "zookeeper/z2"),
                    authority.selfSigned("zookeeper/z3"))) {
                assertThatThrownBy(() -> trust.checkClientTrusted(chain(file), "EC"), "%s", file)
                        .isInstanceOf(CertificateException.class);
            }
        }
    }

    @Test
    void verifiesTheHostOfAnOutgoingConnection() throws IOException, CertificateException {
        try (TlsContexts own = TlsContexts.open(authority.peer("zookeeper/z1"), "db-test");
                ServerSocket listener = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));
                Socket socket = new Socket("127.0.0.1", listener.getLocalPort())) {
            MemberTrust trust = new MemberTrust(own, List.of());
            X509Certificate[] elsewhere = chain(authority.issueForHost("elsewhere", "zookeeper/z2"));

            trust.checkServerTrusted(chain(certificate("zookeeper/z2")), "UNKNOWN", socket);
            assertThatThrownBy(() -> trust.checkServerTrusted(elsewhere, "UNKNOWN", socket))
                    .hasMessageContaining("not valid for the host 127.0.0.1");
        }
    }

    private X509Certificate[] chain(Path file) {
        return TlsCredentials.load(TlsConfig.of(file, authority.file())).chain().toArray(X509Certificate[]::new);
    }

    @Test
    void closesTheElectionPortToAClientCertificate() throws IOException {
        ensemble.start(1, 3, tls(certificate("zookeeper/z1")));
        try (TlsContexts client = TlsContexts.open(authority.peer("client/app"), "db-test")) {
            await().untilAsserted(() -> assertThatThrownBy(() -> {
                        try (Socket socket = connect(client, ensemble.address(1).electionPort())) {
                            socket.getInputStream().read();
                        }
                    })
                    .hasMessageContaining("certificate_unknown"));
        }
    }

    @Test
    void matchesHostNamesWildcardsAndAddresses() {
        List<List<?>> names = List.of(List.of(2, "*.zk.svc"), List.of(2, "ZK1"), List.of(7, "0:0:0:0:0:0:0:1"));

        assertThat(List.of("zk-0.zk.svc", "zk-0.zk.svc.", "zk1", "::1"))
                .allMatch(host -> MemberTrust.includes(names, host));
        assertThat(List.of("zk.svc", "a.b.zk.svc", "zk2", "127.0.0.1"))
                .noneMatch(host -> MemberTrust.includes(names, host));
    }

    @Test
    void refusesToStartWithAnUnsuitableCertificate() {
        assertThatThrownBy(() -> ensemble.start(1, 3, tls(certificate("bookie/b1"))))
                .hasMessageContaining("belongs to bookie/b1");
        assertThatThrownBy(() -> ensemble.start(1, 3, tls(authority.issueForHost("elsewhere", "zookeeper/z1"))))
                .hasMessageContaining("not valid for the host localhost");
    }

    @Test
    @Tag("process")
    void presentsARenewedCertificateWithoutARestart() {
        ZooKeeperNode member = ensemble.start(1, 3, tls(certificate("zookeeper/z1")));
        for (int port : List.of(member.address().port(), ensemble.address(1).electionPort())) {
            X509Certificate renewed = chain(certificate("zookeeper/z1"))[0];

            await().atMost(Duration.ofMinutes(1)).ignoreExceptions().until(() -> {
                try (TlsContexts peer = TlsContexts.open(authority.peer("zookeeper/z2"), "db-test")) {
                    return presented(peer, port).equals(renewed);
                }
            });
        }
    }

    @Test
    @Tag("process")
    void changesFromPlaintextToTlsByRollingRestarts() throws IOException {
        for (int id = 1; id <= 3; id++) {
            ensemble.start(id, 3);
        }
        ensemble.awaitServing();

        for (TlsMigration step : List.of(TlsMigration.ACCEPT, TlsMigration.CONNECT, TlsMigration.OFF)) {
            for (int id = 1; id <= 3; id++) {
                Map<String, String> settings = tls(certificate("zookeeper/z" + id));
                settings.put("tls.migration", step.toString());
                ensemble.start(id, 3, settings);
                ensemble.awaitServing();
                if (step != TlsMigration.OFF) {
                    ensemble.create(id, "/plaintext-%s-%d".formatted(step, id));
                }
                assertThat(serverReport(id, certificate("client/app"))).contains("Mode: ");
            }
        }
    }

    @Test
    void acceptsTlsAndPlaintextDuringAMigration() throws IOException {
        Map<String, String> settings = tls(certificate("zookeeper/z1"));
        settings.put("tls.migration", "accept");
        int port = ensemble.start(1, 1, settings).address().port();

        assertThat(serverReport(1, certificate("client/app"))).contains("Mode: standalone");
        assertThatThrownBy(() -> serverReport(1, null)).isInstanceOf(IOException.class);
        try (Socket report = new Socket("127.0.0.1", port);
                Socket dump = new Socket("127.0.0.1", port)) {
            assertThat(send(report, "srvr")).contains("Mode: standalone");
            assertThat(send(dump, "dump")).contains("not in the whitelist");
        }
    }

    @Test
    @Tag("process")
    void growsAPlaintextServerIntoAnEnsembleWithTls() {
        ensemble.start(1, 1);
        ensemble.create(1, "/old");

        for (int id = 3; id >= 1; id--) {
            Map<String, String> settings = tls(certificate("zookeeper/z" + id));
            settings.put("tls.migration", "connect");
            ensemble.start(id, 3, settings);
        }

        ensemble.awaitServing();
        ensemble.awaitNode(3, "/old");
    }
}
