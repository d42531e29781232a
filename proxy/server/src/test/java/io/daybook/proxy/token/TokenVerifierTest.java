package io.daybook.proxy.token;

import static io.daybook.proxy.token.TestSigner.hmac;
import static io.daybook.proxy.token.TestSigner.part;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.Secret;
import io.daybook.stream.StreamException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TokenVerifierTest {
    static final long NOW = 1_800_000_000_000L;
    static final Token ALICE = new Token("t1", "alice", "daybook", NOW, NOW + 3_600_000);
    static final String CLAIMS = "{'jti':'t1','sub':'alice','aud':'daybook','iat':1800000000,'exp':1800003600}";

    private static final byte[] BYTES = "0123456789abcdef0123456789abcdef".getBytes(StandardCharsets.US_ASCII);
    private static final List<TokenKey> SECRET = List.of(TokenKey.secret(BYTES));
    private static final String HS256 = "{'alg':'HS256'}";

    static Token verify(String text, List<TokenKey> keys) {
        return verify(text, keys, "");
    }

    private static Token verify(String text, List<TokenKey> keys, String issuer) {
        return new TokenVerifier("daybook", issuer, Duration.ofDays(1))
                .verify(SignedToken.parse(Secret.of(text)), keys, NOW + 1_000)
                .token();
    }

    static void assertRejected(String text, List<TokenKey> keys, String reason) {
        assertThatThrownBy(() -> verify(text, keys))
                .isInstanceOf(StreamException.Unauthenticated.class)
                .hasMessageContaining(reason)
                .hasNoCause()
                .message()
                .doesNotContain("eyJ");
    }

    private static List<TokenKey> keys(String... members) {
        return JsonWebKeys.parse(TestSigner.jwkSet(members)).keys();
    }

    @ParameterizedTest
    @CsvFileSource(resources = "issued-by-40eb53c3.txt", delimiter = ' ')
    void acceptsTokensAndKeyFilesOfEarlierReleases(String kind, String key, String token, @TempDir Path directory)
            throws Exception {
        String content =
                kind.equals("SECRET") ? key : "-----BEGIN PUBLIC KEY-----\n" + key + "\n-----END PUBLIC KEY-----\n";

        assertThat(verify(token, KeyFiles.verificationKeys(TestSigner.write(directory, content))))
                .isEqualTo(ALICE);
    }

    @ParameterizedTest
    @CsvSource({
        "RSA,RS256",
        "RSA,RS384",
        "RSA,RS512",
        "RSA,PS256",
        "RSA,PS384",
        "RSA,PS512",
        "secp256r1,ES256",
        "secp384r1,ES384",
        "secp521r1,ES512",
        "Ed25519,EdDSA",
        "Ed25519,Ed25519"
    })
    void verifiesEachAlgorithm(String kind, String algorithm) {
        TestSigner signer = kind.equals("RSA") ? TestSigner.RSA : TestSigner.generate(kind);
        List<TokenKey> keys = keys(signer.jwk(""));
        String token = signer.sign(algorithm, "", CLAIMS);
        String[] parts = token.split("\\.", -1);

        assertThat(verify(token, keys)).isEqualTo(ALICE);
        assertRejected(parts[0] + "." + part(CLAIMS.replace("alice", "root")) + "." + parts[2], keys, "signature");
        assertRejected(parts[0] + "." + parts[1] + "." + "A".repeat(parts[2].length()), keys, "signature");
        assertRejected(token + "AAAA", keys, "signature");
    }

    @Test
    void acceptsOnlyAlgorithmsThatSuitTheKey() {
        TestSigner rsa = TestSigner.RSA;
        List<TokenKey> keys = keys(rsa.jwk(",'alg':'RS256'"));

        assertRejected(hmac(rsa.der(), HS256, CLAIMS), keys, "algorithm (alg) does not suit");
        assertRejected(hmac(rsa.der(), "{'alg':'RS256'}", CLAIMS), keys, "signature does not match");
        assertRejected(rsa.sign("PS256", "", CLAIMS), keys, "algorithm (alg) does not suit");
        assertRejected(part("{'alg':'none'}") + "." + part(CLAIMS) + ".", SECRET, "not a signed JWT");
        assertRejected(hmac(BYTES, "{'alg':'none'}", CLAIMS), SECRET, "not a signed JWT");
        assertRejected(hmac(BYTES, "{'alg':'nOnE'}", CLAIMS), SECRET, "algorithm (alg) does not suit");
        assertRejected(hmac(BYTES, "{'alg':'HS512'}", CLAIMS), SECRET, "algorithm (alg) does not suit");
    }

    @Test
    void selectsKeyByKeyId() {
        TestSigner other = TestSigner.generate("secp256r1");
        List<TokenKey> keys = keys(other.jwk(",'kid':'a'"), TestSigner.RSA.jwk(",'kid':'b'"));

        assertThat(verify(TestSigner.RSA.sign("RS256", ",'kid':'b'", CLAIMS), keys))
                .isEqualTo(ALICE);
        assertThat(verify(TestSigner.RSA.sign("RS256", "", CLAIMS), keys)).isEqualTo(ALICE);
        assertThat(verify(other.sign("ES256", ",'kid':'any'", CLAIMS), keys(other.jwk(""))))
                .isEqualTo(ALICE);
        assertRejected(TestSigner.RSA.sign("RS256", ",'kid':'a'", CLAIMS), keys, "does not suit");
        assertRejected(TestSigner.RSA.sign("RS256", ",'kid':'c'", CLAIMS), keys, "key id (kid) is unknown");
    }

    @Test
    void ignoresKeysEmbeddedInToken() throws Exception {
        TestSigner stranger = TestSigner.generate("secp256r1");
        List<TokenKey> keys = keys(TestSigner.generate("secp256r1").jwk(""));
        try (TestIssuer site = new TestIssuer()) {
            site.publish(stranger.jwk(""));
            String header = ",'jwk':%s,'jku':'%s/keys'".formatted(stranger.jwk(""), site.url());

            assertRejected(stranger.sign("ES256", header, CLAIMS), keys, "signature does not match");
            assertThat(site.downloads()).isZero();
        }
    }

    @Test
    void checksTheTypeAndCriticalExtensions() {
        for (String type : List.of("JWT", "jwt", "at+jwt", "application/at+JWT")) {
            assertThat(verify(hmac(BYTES, "{'alg':'HS256','typ':'%s'}".formatted(type), CLAIMS), SECRET))
                    .isEqualTo(ALICE);
        }
        assertRejected(hmac(BYTES, "{'alg':'HS256','typ':'logout+jwt'}", CLAIMS), SECRET, "type (typ)");
        assertRejected(hmac(BYTES, "{'alg':'HS256','crit':['x'],'x':1}", CLAIMS), SECRET, "(crit)");
        assertRejected(hmac(BYTES, "{'alg':'HS256','crit':[]}", CLAIMS), SECRET, "(crit)");
        assertRejected(hmac(BYTES, "{'alg':'HS256','b64':false}", CLAIMS), SECRET, "(crit)");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            {'sub':'a','aud':'other','iat':1800000000,'exp':1800003600}                     | audience (aud)
            {'sub':'a','aud':['other'],'iat':1800000000,'exp':1800003600}                   | audience (aud)
            {'sub':'a','iat':1800000000,'exp':1800003600}                                   | audience (aud)
            {'sub':'a','aud':'daybook','iat':1799990000,'exp':1800000001}                   | has expired
            {'sub':'a','aud':'daybook','iat':1799990000,'exp':1800000000.5}                 | has expired
            {'sub':'a','aud':'daybook','iat':1800000500,'exp':1800003600}                   | not valid yet
            {'sub':'a','aud':'daybook','iat':1800000000,'nbf':1800000900,'exp':1800003600}  | not valid yet
            {'sub':'a','aud':'daybook','iat':1800000000,'nbf':1800000900.5,'exp':1800003600}| not valid yet
            {'sub':'a','aud':'daybook','iat':1800000000,'nbf':'1800000900','exp':1800003600}| nbf claim is not a time
            {'sub':'a','aud':'daybook','iat':1800000000,'nbf':1e30,'exp':1800003600}        | nbf claim is not a time
            {'sub':'a','aud':'daybook','iat':1800000030,'exp':1800000020}                   | before it becomes valid
            {'sub':'a','aud':'daybook','iat':1800000000,'exp':1800100000}                   | life-max
            {'sub':'a','aud':'daybook','iat':-9223372036854775807,'exp':1800003600}         | iat claim is not a time
            {'sub':'a','aud':'daybook','iat':1800000000}                                    | no exp claim
            {'sub':'a','aud':'daybook','exp':1800003600}                                    | no iat claim
            {'sub':'a','aud':'daybook','iat':1800000000,'exp':99999999999999999999}         | exp claim is not a time
            {'sub':'','aud':'daybook','iat':1800000000,'exp':1800003600}                    | subject (sub)
            {'sub':7,'aud':'daybook','iat':1800000000,'exp':1800003600}                     | subject (sub)
            {'aud':'daybook','iat':1800000000,'exp':1800003600}                             | subject (sub)
            {'sub':'a','sub':'root','aud':'daybook','iat':1800000000,'exp':1800003600}      | not a signed JWT
            {'sub':'a'                                                                      | not a signed JWT
            []                                                                              | not a signed JWT
            {}{}                                                                            | not a signed JWT
            """)
    void rejectsUnacceptableClaims(String claims, String reason) {
        assertRejected(hmac(BYTES, HS256, claims), SECRET, reason);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "'aud':['x','daybook'],'iat':1800000000,'exp':1800003600,'more':{'a':[1]}",
                "'aud':'daybook','iat':1799999999.25,'nbf':1799999999.5,'exp':1800000001.5",
                "'aud':'daybook','iat':1.8e9,'exp':1.8000036E9",
                "'aud':'daybook','iat':1800000060,'nbf':1800000060,'exp':1800003600",
                "'aud':'daybook','iat':1800000000.1,'exp':1800086400.2"
            })
    void acceptsAudienceListsFractionsAndClockSkew(String claims) {
        assertThat(verify(hmac(BYTES, HS256, "{'sub':'auth0|123'," + claims + "}"), SECRET)
                        .principal())
                .isEqualTo("auth0|123");
    }

    @Test
    void requiresExactMatchOfConfiguredIssuer() {
        String issuer = "https://id.example";
        String issued = ALICE.signed(SECRET.get(0), Map.of("iss", issuer)).reveal();

        assertThat(verify(issued, SECRET, issuer)).isEqualTo(ALICE);
        assertThat(verify(issued, SECRET, "")).isEqualTo(ALICE);
        assertThatThrownBy(() -> verify(issued, SECRET, issuer + "/")).hasMessageContaining("issuer (iss)");
        assertThatThrownBy(() -> verify(hmac(BYTES, HS256, CLAIMS), SECRET, issuer))
                .hasMessageContaining("issuer (iss)");
    }

    @Test
    void takesTheClientOfACognitoAccessTokenAsItsAudience() {
        String issuer = "https://id.example";
        String claims = CLAIMS.replace(
                "'aud':'daybook'", "'iss':'https://id.example','token_use':'access','client_id':'daybook'");

        assertThat(verify(hmac(BYTES, HS256, claims), SECRET, issuer)).isEqualTo(ALICE);
        assertRejected(hmac(BYTES, HS256, claims), SECRET, "audience");
        for (String other : List.of(
                claims.replace("'daybook'", "'other'"),
                claims.replace("'access'", "'id'"),
                claims.replace("'iss'", "'aud':'other','iss'"))) {
            assertThatThrownBy(() -> verify(hmac(BYTES, HS256, other), SECRET, issuer))
                    .hasMessageContaining("audience");
        }
    }

    @Test
    void rejectsMalformedCompactTokens() {
        String valid = hmac(BYTES, HS256, CLAIMS);
        String nested = hmac(BYTES, "{'alg':'HS256','x':" + "[".repeat(7_000) + "]".repeat(7_000) + "}", CLAIMS);
        for (String text : List.of(
                "",
                ".",
                "..",
                "a.b",
                "a.b.c",
                "a.b.c.d.e",
                "x".repeat(5_000),
                "é.é.é",
                valid + "!",
                nested,
                hmac(BYTES, "null", CLAIMS),
                hmac(BYTES, "{'alg':null}", CLAIMS))) {
            assertRejected(text, SECRET, "not a signed JWT");
        }
        assertRejected("x".repeat(50_000), SECRET, "longer than 48 KiB");
    }
}
