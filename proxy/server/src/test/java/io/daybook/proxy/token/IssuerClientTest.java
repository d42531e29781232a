package io.daybook.proxy.token;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jose.jwk.RSAKey;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.daybook.base.tls.TestAuthority;
import io.daybook.base.tls.TlsCredentials;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.interfaces.RSAPublicKey;
import java.time.Duration;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class IssuerClientTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Test
    void discoversTheKeysAndLeavesOutPublishedSecrets() throws Exception {
        try (TestIssuer issuer = new TestIssuer()) {
            issuer.publish(
                    "{'kty':'oct','k':'%s'}".formatted(TestSigner.base64Url(TokenKey.newSecret())),
                    new RSAKey.Builder((RSAPublicKey) TestSigner.RSA.pair().getPublic())
                            .privateKey(TestSigner.RSA.pair().getPrivate())
                            .build()
                            .toJSONString(),
                    TestSigner.generate("Ed25519").jwk(",'kid':'k1'"));

            assertThat(new IssuerClient(issuer.url(), null, null, TIMEOUT)
                            .fetchKeys()
                            .join())
                    .extracting(TokenKey::id)
                    .containsExactly("k1");
        }
    }

    @Test
    void sendsTheCurrentCredential(@TempDir Path directory) throws Exception {
        Path file = directory.resolve("token");
        try (TestIssuer issuer = new TestIssuer()) {
            issuer.publish(TestSigner.RSA.jwk(""));
            IssuerClient client = new IssuerClient(issuer.url(), null, null, file, TIMEOUT);
            assertThatThrownBy(client.fetchKeys()::join).hasMessageContaining("cannot read a token from " + file);

            for (String token : List.of("first", "rotated")) {
                Files.writeString(file, token + "\n");
                assertThat(client.fetchKeys().join()).hasSize(1);
                assertThat(issuer.authorization()).isEqualTo("Bearer " + token);
            }
        }
    }

    @Test
    void rejectsBadResponses() throws Exception {
        try (TestIssuer issuer = new TestIssuer()) {
            IssuerClient discovering = new IssuerClient(issuer.url(), null, null, TIMEOUT);
            issuer.publish("'" + "x".repeat(2 << 20) + "'");
            assertThatThrownBy(discovering.fetchKeys()::join).hasMessageContaining("larger than 1 MiB");
            issuer.publish("<html>");
            assertThatThrownBy(discovering.fetchKeys()::join).hasMessageContaining("/keys: it is not a valid JSON");
            issuer.describeAs("{'issuer':'%s/other','jwks_uri':'%s/keys'}".formatted(issuer.url(), issuer.url()));
            assertThatThrownBy(discovering.fetchKeys()::join).hasMessageContaining("its issuer is not exactly");
            issuer.describeAs("{'issuer':'%s','jwks_uri':'/keys'}".formatted(issuer.url()));
            assertThatThrownBy(discovering.fetchKeys()::join).hasMessageContaining("jwks_uri is not an https URL");
            issuer.respondWith(302);
            assertThatThrownBy(discovering.fetchKeys()::join).hasMessageContaining("status 302");
        }
    }

    @Test
    void timesOutOnStalledResponseBody() throws Exception {
        try (TestIssuer issuer = new TestIssuer()) {
            issuer.stall();
            IssuerClient client =
                    new IssuerClient("", URI.create(issuer.url() + "/keys"), null, Duration.ofMillis(200));

            assertThatThrownBy(client.fetchKeys()::join).hasMessageContaining("timed out");
        }
    }

    @Test
    void verifiesTheProvidersCertificate(@TempDir Path directory) throws Exception {
        TestAuthority authority = new TestAuthority(directory, "authority");
        TlsCredentials credentials = TlsCredentials.load(authority.peer("proxy/provider"));
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        store.setKeyEntry(
                "key", credentials.key(), new char[0], credentials.chain().toArray(Certificate[]::new));
        KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
        keys.init(store, new char[0]);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), null, null);
        HttpsServer server = HttpsServer.create();
        server.setHttpsConfigurator(new HttpsConfigurator(context));

        try (TestIssuer issuer = new TestIssuer(server)) {
            issuer.publish(TestSigner.RSA.jwk(""));
            IssuerClient trusting = new IssuerClient(issuer.url(), null, authority.file(), TIMEOUT);

            assertThat(trusting.fetchKeys().join()).hasSize(1);
            assertThatThrownBy(new IssuerClient(issuer.url(), null, null, TIMEOUT).fetchKeys()::join)
                    .hasMessageContaining("SSLHandshakeException");
            issuer.describeAs("{'issuer':'%s','jwks_uri':'%s/keys'}"
                    .formatted(issuer.url(), issuer.url().replace("https", "http")));
            assertThatThrownBy(trusting.fetchKeys()::join).hasMessageContaining("jwks_uri is not an https URL");
        }
    }
}
