package io.daybook.proxy.token;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.JWSVerifier;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.ECDSAVerifier;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.crypto.MACVerifier;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.crypto.RSASSAVerifier;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.util.Base64URL;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.daybook.base.config.Secret;
import io.daybook.base.error.Check;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.interfaces.ECKey;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.EdECKey;
import java.security.interfaces.RSAKey;
import java.security.interfaces.RSAPublicKey;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import javax.crypto.Mac;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * A key for tokens, with the algorithms that it may be used for. A private key signs, a public key verifies, and an
 * HMAC secret does both. Immutable.
 */
public final class TokenKey {
    private static final int SECRET_BYTES_MIN = 32;
    private static final int RSA_BITS_MIN = 2_048;
    private static final List<JWSAlgorithm> HMAC = List.of(JWSAlgorithm.HS256, JWSAlgorithm.HS384, JWSAlgorithm.HS512);
    private static final List<JWSAlgorithm> RSA = List.of(
            JWSAlgorithm.RS256,
            JWSAlgorithm.RS384,
            JWSAlgorithm.RS512,
            JWSAlgorithm.PS256,
            JWSAlgorithm.PS384,
            JWSAlgorithm.PS512);

    private final Key key;
    private final @Nullable String id;

    /** The allowed algorithms. The first one is used for signing. */
    private final List<JWSAlgorithm> algorithms;

    private final @Nullable JWSVerifier verifier;
    private final String fingerprint;

    /**
     * Creates a key.
     *
     * @param id the {@code kid} of a JWK, or null
     * @param algorithm the {@code alg} of a JWK, or null to allow all algorithms that suit the key
     * @throws UnusableKeyException if the key is too weak, of an unsupported type, or does not suit {@code algorithm}
     */
    TokenKey(Key key, @Nullable String id, @Nullable String algorithm) {
        List<JWSAlgorithm> suitable = suitableAlgorithms(key);
        if (algorithm != null && !suitable.contains(JWSAlgorithm.parse(algorithm))) {
            throw new UnusableKeyException("its alg is not one of " + suitable);
        }
        this.key = key;
        this.id = id;
        this.algorithms =
                algorithm == null || key instanceof EdECKey ? suitable : List.of(JWSAlgorithm.parse(algorithm));
        this.verifier = key instanceof PrivateKey ? null : verifier(key);
        this.fingerprint = fingerprint(key);
    }

    /** Returns an HMAC key. The secret must have at least 32 bytes. */
    public static TokenKey secret(byte[] bytes) {
        return new TokenKey(hmacKey(bytes), null, null);
    }

    static SecretKey hmacKey(byte[] bytes) {
        if (bytes.length < SECRET_BYTES_MIN) {
            throw new UnusableKeyException("a secret must have at least %d bytes".formatted(SECRET_BYTES_MIN));
        }
        return new SecretKeySpec(bytes, "HmacSHA256");
    }

    /** Returns an HMAC key derived from {@code secret}. Keys for different purposes reject each other's tokens. */
    public static TokenKey derive(byte[] secret, String purpose) {
        return secret(hmac(secret, purpose));
    }

    /** Derives a secret as {@link #derive} does, and returns it in base64. */
    public static Secret deriveSecret(byte[] secret, String purpose) {
        return Secret.of(Base64.getEncoder().encodeToString(hmac(secret, purpose)));
    }

    private static byte[] hmac(byte[] secret, String purpose) {
        try {
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(hmacKey(secret));
            return mac.doFinal(purpose.getBytes(StandardCharsets.UTF_8));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK has no HmacSHA256", e);
        }
    }

    /** Generates a random HMAC secret. */
    public static byte[] newSecret() {
        byte[] bytes = new byte[SECRET_BYTES_MIN];
        new SecureRandom().nextBytes(bytes);
        return bytes;
    }

    /** A key pair in PEM format. */
    public record Pair(Secret privateKey, String publicKey) {}

    /** Generates an Ed25519 key pair. */
    public static Pair newPair() {
        try {
            KeyPair pair = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
            return new Pair(Secret.of(pem("PRIVATE", pair.getPrivate())), pem("PUBLIC", pair.getPublic()));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK has no Ed25519", e);
        }
    }

    private static String pem(String kind, Key key) {
        String body = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(key.getEncoded());
        return "-----BEGIN %s KEY-----%n%s%n-----END %s KEY-----%n".formatted(kind, body, kind);
    }

    private static List<JWSAlgorithm> suitableAlgorithms(Key key) {
        if (key instanceof SecretKey) {
            // RFC 7518, 3.2: the secret is at least as long as the hash.
            int bytes = key.getEncoded().length;
            return HMAC.subList(0, bytes >= 64 ? 3 : bytes >= 48 ? 2 : 1);
        }
        if (key instanceof RSAKey rsa) {
            int bits = rsa.getModulus().bitLength();
            if (bits < RSA_BITS_MIN) {
                throw new UnusableKeyException(
                        "an RSA key must have at least %d bits, not %d".formatted(RSA_BITS_MIN, bits));
            }
            return RSA;
        }
        if (key instanceof ECKey ec) {
            Curve curve = Curve.forECParameterSpec(ec.getParams());
            if (Curve.P_256.equals(curve)) {
                return List.of(JWSAlgorithm.ES256);
            } else if (Curve.P_384.equals(curve)) {
                return List.of(JWSAlgorithm.ES384);
            } else if (Curve.P_521.equals(curve)) {
                return List.of(JWSAlgorithm.ES512);
            }
        }
        if (key instanceof EdECKey edwards && edwards.getParams().getName().equals("Ed25519")) {
            return Ed25519Signatures.ALGORITHMS;
        }
        throw UnusableKeyException.unsupportedType();
    }

    private static JWSVerifier verifier(Key key) {
        try {
            return switch (key) {
                case SecretKey _ -> new MACVerifier(key.getEncoded());
                case RSAPublicKey rsa -> new RSASSAVerifier(rsa);
                case ECPublicKey ec -> new ECDSAVerifier(ec);
                default -> new Ed25519Signatures(key);
            };
        } catch (JOSEException invalid) {
            throw new UnusableKeyException("its parameters are invalid");
        }
    }

    private JWSSigner signer() throws JOSEException {
        return switch (key) {
            case SecretKey _ -> new MACSigner(key.getEncoded());
            case RSAKey _ -> new RSASSASigner((PrivateKey) key);
            case ECPrivateKey ec -> new ECDSASigner(ec);
            default -> new Ed25519Signatures(key);
        };
    }

    private static String fingerprint(Key key) {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(key.getEncoded());
            return Base64URL.encode(Arrays.copyOf(digest, 16)).toString();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK has no SHA-256", e);
        }
    }

    /** Returns a digest of the key material, which is the same on every proxy and for every file format. */
    public String fingerprint() {
        return fingerprint;
    }

    /** Returns whether the key can sign tokens, and must therefore be kept secret. */
    public boolean signs() {
        return !(key instanceof PublicKey);
    }

    /** Returns whether the key can verify tokens. */
    public boolean verifies() {
        return verifier != null;
    }

    @Nullable
    String id() {
        return id;
    }

    boolean allows(JWSAlgorithm algorithm) {
        return algorithms.contains(algorithm);
    }

    Secret sign(JWTClaimsSet claims) {
        Check.argument(signs(), "a public key cannot sign tokens; use the private one");
        JWSHeader header = new JWSHeader.Builder(algorithms.get(0))
                .type(JOSEObjectType.JWT)
                .keyID(id)
                .build();
        SignedJWT token = new SignedJWT(header, claims);
        try {
            token.sign(signer());
        } catch (JOSEException e) {
            throw new IllegalArgumentException("the key cannot sign with " + header.getAlgorithm(), e);
        }
        return Secret.of(token.serialize());
    }

    /** Returns whether {@code token} has a valid signature of this key, with an algorithm that the key allows. */
    boolean hasSigned(SignedJWT token) {
        try {
            return verifier != null && allows(token.getHeader().getAlgorithm()) && token.verify(verifier);
        } catch (JOSEException malformedSignature) {
            return false;
        }
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof TokenKey that
                && fingerprint.equals(that.fingerprint)
                && Objects.equals(id, that.id)
                && algorithms.equals(that.algorithms);
    }

    @Override
    public int hashCode() {
        return fingerprint.hashCode();
    }

    @Override
    public String toString() {
        return algorithms.get(0) + " ***";
    }
}
