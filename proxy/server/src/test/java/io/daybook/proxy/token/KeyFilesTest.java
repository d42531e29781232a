package io.daybook.proxy.token;

import static io.daybook.proxy.token.TestSigner.jwkSet;
import static io.daybook.proxy.token.TestSigner.pem;
import static io.daybook.proxy.token.TokenVerifierTest.ALICE;
import static io.daybook.proxy.token.TokenVerifierTest.CLAIMS;
import static io.daybook.proxy.token.TokenVerifierTest.verify;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jose.jwk.RSAKey;
import io.daybook.base.tls.TestAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyPairGenerator;
import java.security.interfaces.RSAPublicKey;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KeyFilesTest {
    private static final TestSigner RSA = TestSigner.RSA;

    @TempDir
    private Path directory;

    private Path file(String content) throws IOException {
        return TestSigner.write(directory, content);
    }

    private static String base64(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }

    private static String base64(String text) {
        return base64(text.getBytes(ISO_8859_1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"Ed25519", "secp256r1", "secp384r1", "RSA"})
    void verifiesPrivateKeySignatureWithPublicKey(String kind) throws Exception {
        TestSigner signer = kind.equals("RSA") ? RSA : TestSigner.generate(kind);
        Path privateKey = file(pem("PRIVATE KEY", signer.pair().getPrivate().getEncoded()));
        Path publicKey = file(pem("PUBLIC KEY", signer.der()));
        Files.setPosixFilePermissions(publicKey, PosixFilePermissions.fromString("rw-r--r--"));

        assertThat(verify(ALICE.signed(KeyFiles.signingKey(privateKey)).reveal(), KeyFiles.verificationKeys(publicKey)))
                .isEqualTo(ALICE);
        assertThatThrownBy(() -> KeyFiles.verificationKeys(privateKey)).hasMessageContaining("the public one");
    }

    @Test
    void loadsEverySupportedPublicKeyFormatAsVerifyOnly() throws Exception {
        TestAuthority authority = new TestAuthority(directory, "authority");
        String issued = Files.readString(authority.issue("client/provider", RSA.pair()));
        String certificate = issued.substring(issued.indexOf("-----BEGIN CERTIFICATE"));
        byte[] certificateDer = Base64.getMimeDecoder().decode(certificate.replaceAll("-----[A-Z ]+-----", ""));
        byte[] pkcs1 = Arrays.copyOfRange(RSA.der(), 24, RSA.der().length);
        String token = RSA.sign("RS256", ",'kid':'k1'", CLAIMS);

        for (String form : List.of(
                certificate,
                "subject=CN = provider\n" + certificate + Files.readString(authority.file()),
                new String(certificateDer, ISO_8859_1),
                base64(certificateDer),
                new String(RSA.der(), ISO_8859_1),
                base64(RSA.der()),
                base64(RSA.der()) + "\r\n",
                base64(new String(RSA.der(), ISO_8859_1) + "\n"),
                Base64.getMimeEncoder().encodeToString(RSA.der()),
                TestSigner.base64Url(RSA.der()),
                HexFormat.of().formatHex(RSA.der()),
                base64(base64(RSA.der())),
                base64(pem("PUBLIC KEY", RSA.der())),
                pem("RSA PUBLIC KEY", pkcs1),
                base64(pkcs1),
                RSA.jwk(""),
                "\u00ef\u00bb\u00bf" + jwkSet(RSA.jwk(",'kid':'k1','use':'sig','key_ops':['verify'],'alg':'RS256'")),
                base64(jwkSet(RSA.jwk(""))))) {
            Path file = file(form);
            List<TokenKey> keys = KeyFiles.verificationKeys(file);

            assertThat(keys).as(form).hasSize(1);
            assertThat(verify(token, keys)).as(form).isEqualTo(ALICE);
            assertThatThrownBy(() -> KeyFiles.signingKey(file), form).hasMessageContaining("use the private one");
        }
    }

    @Test
    void rejectsUnsupportedPublicKeyFormatsInsteadOfUsingThemAsSecrets() throws Exception {
        KeyPairGenerator weak = KeyPairGenerator.getInstance("RSA");
        weak.initialize(512);
        byte[] point = Arrays.copyOfRange(TestSigner.generate("secp256r1").der(), 26, 91);
        String ssh = base64("\0\0\0\13ssh-ed25519\0\0\0 " + "k".repeat(32));
        RSAPublicKey rsa = (RSAPublicKey) RSA.pair().getPublic();

        for (String form : List.of(
                base64(weak.generateKeyPair().getPublic().getEncoded()),
                base64(TestSigner.generate("Ed448").der()),
                pem("PUBLIC KEY", TestSigner.generate("X25519").der()),
                "ssh-ed25519 " + ssh + " alice@example",
                ssh,
                base64("ssh-ed25519 " + ssh),
                base64(RSA.der()).substring(0, 64),
                base64(point),
                HexFormat.of().formatHex(point, 1, 65),
                base64(rsa.getModulus().toByteArray()),
                rsa.getModulus().toString(16),
                base64("<RSAKeyValue><Modulus>AQAB</Modulus></RSAKeyValue>"),
                TestSigner.json("{'kty':'oct','k':'%s'}".formatted(TestSigner.base64Url(RSA.der()))))) {
            Path file = file(form);

            assertThatThrownBy(() -> KeyFiles.verificationKeys(file), form)
                    .hasMessageContaining(file + " holds no key");
            assertThatThrownBy(() -> KeyFiles.signingKey(file), form).hasMessageContaining(file + " holds no key");
        }
    }

    @Test
    void doesNotMistakeRandomSecretsForPublicKeys() {
        Random random = new Random(1);
        for (int i = 0; i < 2_000; i++) {
            byte[] secret = new byte[32 + random.nextInt(100)];
            random.nextBytes(secret);
            secret[0] = (byte) "0{\4x".charAt(i % 4);

            assertThat(KeyEncodings.decode(base64(secret).getBytes(ISO_8859_1)))
                    .containsExactly(TokenKey.secret(secret));
        }
    }

    @Test
    void skipsJwkSetMembersThatCannotVerifySignatures() throws Exception {
        TestSigner other = TestSigner.generate("secp256r1");
        String unusable = String.join(
                ",",
                other.jwk(",'use':'enc'"),
                other.jwk(",'key_ops':['deriveKey']"),
                other.jwk(",'alg':'ECDH-ES'"),
                other.jwk(",'alg':'RS256'"),
                "{'kty':'AKP','pub':'AA'}",
                "{'kty':'RSA'}",
                "{'kty':'OKP','crv':'X25519','x':'%s'}".formatted("A".repeat(43)),
                "null");

        assertThat(KeyFiles.verificationKeys(file(jwkSet(unusable, RSA.jwk("")))))
                .hasSize(1);
        assertThatThrownBy(() -> KeyFiles.verificationKeys(file(jwkSet(unusable))))
                .hasMessageContaining("key 1: its use or key_ops");
    }

    @Test
    void signsWithKeyIdOfPrivateJwk() throws Exception {
        Path file = file(new RSAKey.Builder((RSAPublicKey) RSA.pair().getPublic())
                .privateKey(RSA.pair().getPrivate())
                .keyID("k1")
                .build()
                .toJSONString());
        String token = ALICE.signed(KeyFiles.signingKey(file)).reveal();

        assertThat(verify(token, KeyFiles.verificationKeys(file(RSA.jwk(",'kid':'k1'")))))
                .isEqualTo(ALICE);
        TokenVerifierTest.assertRejected(token, KeyFiles.verificationKeys(file(RSA.jwk(",'kid':'k2'"))), "(kid)");
        assertThatThrownBy(() -> KeyFiles.verificationKeys(file)).hasMessageContaining("the public one");
    }

    @Test
    void requiresPrivateSecretFilesAndNeverShowsSecrets() throws IOException {
        byte[] secret = TokenKey.newSecret();
        String jwk = TestSigner.json("{'kty':'oct','k':'%s'}".formatted(TestSigner.base64Url(secret)));
        for (String content : List.of(base64(secret), jwk)) {
            Path file = file(content);
            assertThat(KeyFiles.verificationKeys(file)).containsExactly(TokenKey.secret(secret));

            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
            assertThatThrownBy(() -> KeyFiles.verificationKeys(file)).hasMessageContaining("chmod 600");
            assertThatThrownBy(() -> KeyFiles.verificationKeys(file(content + "!")))
                    .hasMessageContaining("holds no key")
                    .hasNoCause()
                    .message()
                    .doesNotContain(base64(secret), TestSigner.base64Url(secret));
        }
        assertThat(ALICE.signed(TokenKey.secret(secret)) + " " + TokenKey.secret(secret))
                .isEqualTo("*** HS256 ***");
    }
}
