package io.daybook.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.seam.HostPort;
import io.daybook.base.tls.TestAuthority;
import io.daybook.base.tls.TlsConfig;
import io.daybook.base.tls.TlsMode;
import io.daybook.base.tls.TlsSettings;
import java.nio.file.Path;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AdminClientTest {
    @TempDir
    private Path directory;

    private TestAuthority authority;

    @BeforeEach
    void createAuthority() {
        authority = new TestAuthority(directory, "authority");
    }

    @Test
    void readsFromHttpsAndHttpServers() {
        try (AdminServer secure = httpsServer(authority.peer("bookie/b1"));
                AdminServer plaintext = AdminServer.builder().open();
                AdminClient client = trustingClient()) {
            assertThat(liveness(client, secure)).contains("alive");
            assertThat(liveness(client, plaintext)).contains("alive");
            assertThatThrownBy(() -> client.get(secure.address(), "/missing").join())
                    .hasMessageContaining("404");
        }
    }

    @Test
    void getsNoPlaintextResponseFromAnHttpsServer() {
        try (AdminServer server = httpsServer(authority.peer("bookie/b1"));
                AdminClient client = AdminClient.open(TlsSettings.OFF)) {
            assertThatThrownBy(() -> liveness(client, server)).isInstanceOf(CompletionException.class);
        }
    }

    @Test
    void rejectsTheCertificateOfAnotherAuthority() {
        try (AdminServer server = httpsServer(new TestAuthority(directory, "foreign").peer("bookie/b2"));
                AdminClient client = trustingClient()) {
            assertThatThrownBy(() -> liveness(client, server)).hasMessageContaining("PKIX");
        }
    }

    @Test
    void reportsAClosedPortInPlainWords() {
        AdminServer server = AdminServer.builder().open();
        HostPort address = server.address();
        server.close();
        try (AdminClient client = AdminClient.open(TlsSettings.OFF)) {
            assertThatThrownBy(() -> client.get(address, "/livez").join())
                    .cause()
                    .hasMessage("connection refused");
        }
    }

    private static AdminServer httpsServer(TlsConfig files) {
        return AdminServer.builder().tls(files).open();
    }

    private AdminClient trustingClient() {
        return AdminClient.open(new TlsSettings(TlsMode.REQUIRED, authority.peer("client/admin")));
    }

    private static String liveness(AdminClient client, AdminServer server) {
        return new String(client.get(server.address(), "/livez").join(), UTF_8);
    }
}
