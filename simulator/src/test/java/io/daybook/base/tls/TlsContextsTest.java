package io.daybook.base.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.handler.ssl.SslContext;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TlsContextsTest {
    @TempDir
    private Path directory;

    private TestAuthority authority;

    @BeforeEach
    void createAuthority() {
        authority = new TestAuthority(directory, "authority");
    }

    @Test
    void extractsTheIdentityFromACertificate() {
        TlsCredentials credentials = TlsCredentials.load(authority.peer("bookie/10.0.0.1:3181"));

        assertThat(credentials.name()).isEqualTo(new PeerName("daybook", "bookie", "10.0.0.1:3181"));
        assertThat(PeerName.identity(credentials.chain().get(0))).isEqualTo("bookie/10.0.0.1:3181");
        assertThat(credentials.expiry()).isAfter(Instant.now());
        assertThat(credentials.toString()).doesNotContain("PRIVATE");
    }

    @Test
    void derivesAValueOncePerLoadedCredentials() {
        CredentialsCache<Object> cache = new CredentialsCache<>(_ -> new Object());
        TlsCredentials loaded = TlsCredentials.load(authority.peer("proxy/p1"));
        Object value = cache.get(loaded);

        assertThat(cache.get(loaded)).isSameAs(value);
        assertThat(cache.get(TlsCredentials.load(authority.peer("proxy/p1")))).isNotSameAs(value);
    }

    @Test
    void readsKeyAndCertificateFromTwoFilesAndFromPkcs12() throws Exception {
        X509Bundle bundle = TestAuthority.good("client/app").buildIssuedBy(authority.bundle());
        Path key = TestAuthority.write(
                directory,
                "k.pem",
                TestAuthority.pem(
                        "PRIVATE KEY", bundle.getKeyPair().getPrivate().getEncoded()));
        Path certificate = TestAuthority.write(directory, "c.pem", TestAuthority.pem(bundle.getCertificate()));
        Path password = TestAuthority.write(directory, "password", "s3cret\n");
        Path store = TestAuthority.write(directory, "app.p12", "");
        KeyStore pkcs12 = KeyStore.getInstance("PKCS12");
        pkcs12.load(null, null);
        pkcs12.setKeyEntry("it", bundle.getKeyPair().getPrivate(), "s3cret".toCharArray(), new Certificate[] {
            bundle.getCertificate()
        });
        try (OutputStream out = Files.newOutputStream(store)) {
            pkcs12.store(out, "s3cret".toCharArray());
        }

        for (TlsConfig config : new TlsConfig[] {
            new TlsConfig(certificate, key, authority.file(), null, false),
            new TlsConfig(store, null, authority.file(), password, false)
        }) {
            TlsCredentials found = TlsCredentials.load(config);
            assertThat(found.key()).isEqualTo(bundle.getKeyPair().getPrivate());
            assertThat(found.chain()).containsExactly(bundle.getCertificate());
        }
    }

    @ParameterizedTest
    @CsvSource({"RSA, 2048", "EC, 256", "EC, 384", "EC, 521"})
    void readsPkcs1AndSec1Keys(String algorithm, int bits) throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
        generator.initialize(bits);
        var pair = generator.generateKeyPair();
        byte[] pkcs8 = pair.getPrivate().getEncoded();
        // The key is the last element of PKCS#8: an octet string, after a version and an algorithm identifier.
        int version = pkcs8[1] >= 0 ? 2 : 2 + (pkcs8[1] & 0x7f);
        int octets = version + 5 + pkcs8[version + 4];
        int start = octets + 2 + (pkcs8[octets + 1] >= 0 ? 0 : pkcs8[octets + 1] & 0x7f);
        String pem = TestAuthority.pem(algorithm + " PRIVATE KEY", Arrays.copyOfRange(pkcs8, start, pkcs8.length));
        Path key = TestAuthority.write(directory, "tls.key", pem);

        TlsCredentials found = TlsCredentials.load(
                new TlsConfig(authority.issue("proxy/p1", pair), key, authority.file(), null, false));

        assertThat(found.key()).isEqualTo(pair.getPrivate());
    }

    @ParameterizedTest
    @ValueSource(strings = {"r--r-----", "rw-rw----"})
    void acceptsTheModesThatKubernetesSets(String mode) throws Exception {
        TlsConfig config = authority.peer("bookie/b1");
        Files.setPosixFilePermissions(config.certificate(), PosixFilePermissions.fromString(mode));

        assertThat(TlsCredentials.load(config).key()).isNotNull();
    }

    @Test
    void recognizesServerOnlyCertificates() {
        TlsConfig serverOnly = TlsConfig.of(authority.issueFor("proxy/p1", true), authority.file());

        assertThat(TlsCredentials.load(serverOnly).isServerOnly()).isTrue();
        assertThat(TlsCredentials.load(authority.peer("proxy/p2")).isServerOnly())
                .isFalse();
    }

    @Test
    void refusesSecretsThatOthersCanRead() throws Exception {
        TlsConfig config = authority.peer("bookie/b1");
        Files.setPosixFilePermissions(config.certificate(), PosixFilePermissions.fromString("rw-r--r--"));

        assertThatThrownBy(() -> TlsCredentials.load(config))
                .isInstanceOf(TlsException.class)
                .hasMessageContaining("chmod 600");
    }

    @Test
    void rejectsMismatchedFilesAndNamesTheProblem() throws Exception {
        X509Bundle one = TestAuthority.good("bookie/b1").buildIssuedBy(authority.bundle());
        X509Bundle other = TestAuthority.good("bookie/b2").buildIssuedBy(authority.bundle());
        String key =
                TestAuthority.pem("PRIVATE KEY", one.getKeyPair().getPrivate().getEncoded());
        String certificate = TestAuthority.pem(one.getCertificate());

        assertRejected(key + TestAuthority.pem(other.getCertificate()), "another key");
        assertRejected(key + certificate + TestAuthority.pem(other.getCertificate()), "not signed by the next");
        assertRejected(certificate, "no private key");
        assertRejected(key, "no certificate");
        assertRejected("", "no private key");
        assertRejected(key.replace("PRIVATE KEY", "EC PRIVATE KEY") + certificate, "damaged");
        assertRejected(key.replace("PRIVATE KEY", "RSA PRIVATE KEY") + certificate, "another key");
        assertRejected(key.replace("PRIVATE KEY", "ENCRYPTED PRIVATE KEY") + certificate, "is encrypted");
        assertRejected(key.replaceFirst("\n", "\nProc-Type: 4,ENCRYPTED\n") + certificate, "is encrypted");
        assertRejected(key.replace("PRIVATE KEY", "OPENSSH PRIVATE KEY") + certificate, "use PKCS#8");
        assertRejected(key.substring(0, 60) + "\n-----END PRIVATE KEY-----\n" + certificate, "damaged");
        assertRejected(key + certificate.substring(0, 200) + "\n-----END CERTIFICATE-----\n", "cannot be read");
        assertRejected(weakKeyPem(), "too short");
    }

    private String weakKeyPem() throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(1024);
        var pair = generator.generateKeyPair();
        X509Certificate certified = TestAuthority.good("bookie/b1")
                .publicKey(pair.getPublic())
                .buildIssuedBy(authority.bundle())
                .getCertificate();
        return TestAuthority.pem("PRIVATE KEY", pair.getPrivate().getEncoded()) + TestAuthority.pem(certified);
    }

    private void assertRejected(String text, String expectedMessage) throws Exception {
        Path file = TestAuthority.write(directory, "wrong.pem", text);
        assertThatThrownBy(() -> TlsCredentials.load(TlsConfig.of(file, authority.file())))
                .isInstanceOf(TlsException.class)
                .hasMessageContaining(expectedMessage)
                .hasMessageContaining("wrong.pem");
    }

    private static void checkForChanges(TlsContexts contexts) {
        CompletableFuture.runAsync(contexts::reload, contexts.executor()).join();
    }

    @Test
    void usesNewFilesOnlyOnceTheyAreValidTogether() throws Exception {
        TlsConfig config = authority.peer("bookie/b1");
        try (TlsContexts contexts = TlsContexts.open(config, "test")) {
            SslContext first = contexts.server();
            X509Certificate old = contexts.credentials().chain().get(0);

            Path file = config.certificate();
            Files.setLastModifiedTime(file, FileTime.from(Instant.EPOCH));
            checkForChanges(contexts);
            assertThat(contexts.server())
                    .as("only the modification time has changed")
                    .isSameAs(first);

            String good = Files.readString(file);
            for (String broken : new String[] {"", good.substring(0, good.length() / 2), "-----BEGIN"}) {
                TestAuthority.write(directory, "bookie-b1.pem", broken);
                checkForChanges(contexts);
                assertThat(contexts.server()).isSameAs(first);
            }
            Files.delete(file);
            checkForChanges(contexts);
            assertThat(contexts.server()).as("without the file").isSameAs(first);
            authority.issue(
                    "bookie/b1", builder -> builder.notAfter(Instant.now().minus(Duration.ofHours(1))));
            checkForChanges(contexts);
            assertThat(contexts.server()).as("expired").isSameAs(first);
            new TestAuthority(Files.createDirectory(directory.resolve("foreign")), "foreign")
                    .issue("bookie/b1", b -> b);
            Files.copy(
                    directory.resolve("foreign/bookie-b1.pem"),
                    file,
                    StandardCopyOption.REPLACE_EXISTING,
                    StandardCopyOption.COPY_ATTRIBUTES);
            checkForChanges(contexts);
            assertThat(contexts.server())
                    .as("a certificate from another CA is not loaded")
                    .isSameAs(first);

            authority.issue("bookie/b1", CertificateBuilder::copy);
            checkForChanges(contexts);
            assertThat(contexts.server()).isNotSameAs(first);
            assertThat(contexts.credentials().chain()).doesNotContain(old);
        }
    }
}
