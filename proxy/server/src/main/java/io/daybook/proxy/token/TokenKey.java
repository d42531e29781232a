package io.daybook.proxy.token;

import io.daybook.base.config.Secret;
import io.daybook.base.error.Check;
import io.daybook.base.error.FileReason;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.interfaces.ECKey;
import java.security.interfaces.RSAKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * A key for tokens: a private one signs them, the public one of that pair checks them, and a secret that both sides have does both. Safe from any thread.
 *
 * <p>In a file a pair stands as PEM, a secret as base64.
 */
public final class TokenKey {
    private static final int SECRET_BYTES = 32;
    private static final int RSA_BITS_MIN = 2_048;
    private static final Pattern PEM =
            Pattern.compile("-----BEGIN (PUBLIC|PRIVATE) KEY-----([A-Za-z0-9+/=\\s]+)-----END \\1 KEY-----");

    private final Key key;
    private final String algorithm; // as tokens name it
    private final String signature; // as the JDK names it

    private TokenKey(Key key) {
        this.key = key;
        if (key instanceof SecretKeySpec) {
            this.algorithm = "HS256";
            this.signature = "HmacSHA256";
        } else if (key instanceof ECKey curve) {
            Check.argument(
                    curve.getParams().getCurve().getField().getFieldSize() == 256,
                    "an elliptic key for tokens is of the curve P-256");
            this.algorithm = "ES256";
            this.signature = "SHA256withECDSAinP1363Format";
        } else if (key instanceof RSAKey rsa) {
            BigInteger modulus = rsa.getModulus();
            Check.argument(
                    modulus.bitLength() >= RSA_BITS_MIN,
                    "an RSA key for tokens has %s bits or more, not %s",
                    RSA_BITS_MIN,
                    modulus.bitLength());
            this.algorithm = "RS256";
            this.signature = "SHA256withRSA";
        } else {
            this.algorithm = "EdDSA";
            this.signature = "Ed25519";
        }
    }

    /** A secret of 32 bytes or more. */
    public static TokenKey secret(byte[] bytes) {
        Check.argument(bytes.length >= SECRET_BYTES, "a secret for tokens has %s bytes or more", SECRET_BYTES);
        return new TokenKey(new SecretKeySpec(bytes, "HmacSHA256"));
    }

    /** Reads a key file. Fails with a sentence that names the file and shows nothing of it. */
    public static TokenKey read(Path file) {
        try {
            String text = Files.readString(file, StandardCharsets.ISO_8859_1).strip();
            Matcher pem = PEM.matcher(text);
            if (pem.matches()) {
                byte[] bytes = Base64.getMimeDecoder().decode(pem.group(2));
                boolean hidden = pem.group(1).equals("PRIVATE");
                if (hidden) {
                    Secret.checkPrivate(file);
                }
                return new TokenKey(hidden ? privateKey(bytes) : publicKey(bytes));
            }
            Secret.checkPrivate(file);
            return secret(Base64.getDecoder().decode(text));
        } catch (IOException e) {
            throw new IllegalArgumentException(
                    "the key for tokens cannot be read from %s: %s".formatted(file, FileReason.of(e)), e);
        } catch (GeneralSecurityException | IllegalArgumentException malformed) {
            // the cause may quote the key
            throw new IllegalArgumentException(
                    "%s holds no key for tokens that can be used%s; make one with 'daybook access key'"
                            .formatted(
                                    file,
                                    malformed.getMessage() != null
                                                    && malformed.getMessage().contains("key for tokens")
                                            ? ": " + malformed.getMessage()
                                            : ""));
        }
    }

    private static PublicKey publicKey(byte[] bytes) throws GeneralSecurityException {
        for (String kind : List.of("Ed25519", "EC", "RSA")) {
            try {
                return KeyFactory.getInstance(kind).generatePublic(new X509EncodedKeySpec(bytes));
            } catch (GeneralSecurityException another) {
                continue; // a key says of which kind it is, but the JDK asks for it
            }
        }
        throw new GeneralSecurityException("unknown kind");
    }

    private static PrivateKey privateKey(byte[] bytes) throws GeneralSecurityException {
        for (String kind : List.of("Ed25519", "EC", "RSA")) {
            try {
                return KeyFactory.getInstance(kind).generatePrivate(new PKCS8EncodedKeySpec(bytes));
            } catch (GeneralSecurityException another) {
                continue; // as above
            }
        }
        throw new GeneralSecurityException("unknown kind");
    }

    /**
     * A new pair of keys, as text for two files.
     *
     * @param hidden signs tokens
     * @param shown checks them
     */
    public record Pair(Secret hidden, String shown) {}

    public static Pair newPair() {
        try {
            KeyPair pair = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
            return new Pair(
                    Secret.of(pem("PRIVATE", pair.getPrivate().getEncoded())),
                    pem("PUBLIC", pair.getPublic().getEncoded()));
        } catch (GeneralSecurityException impossible) { // every JDK has it
            throw new IllegalStateException(impossible);
        }
    }

    private static String pem(String kind, byte[] bytes) {
        return "-----BEGIN %s KEY-----%n%s%n-----END %s KEY-----%n"
                .formatted(kind, Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(bytes), kind);
    }

    /** A new secret. */
    public static byte[] newSecret() {
        byte[] bytes = new byte[SECRET_BYTES];
        new SecureRandom().nextBytes(bytes);
        return bytes;
    }

    /** What stands as {@code alg} in tokens of this key. */
    String algorithm() {
        return algorithm;
    }

    /** Whether it makes tokens. */
    public boolean signs() {
        return !(key instanceof PublicKey);
    }

    /** Whether it tells genuine tokens from others. */
    public boolean checks() {
        return !(key instanceof PrivateKey);
    }

    byte[] sign(byte[] data) {
        Check.argument(signs(), "a public key for tokens signs none; use the private one");
        try {
            if (key instanceof PrivateKey hidden) {
                Signature signing = Signature.getInstance(signature);
                signing.initSign(hidden);
                signing.update(data);
                return signing.sign();
            }
            return mac(data);
        } catch (GeneralSecurityException impossible) { // the key fits
            throw new IllegalStateException(impossible);
        }
    }

    boolean verifies(byte[] data, byte[] signed) {
        try {
            if (key instanceof PublicKey shown) {
                Signature checking = Signature.getInstance(signature);
                checking.initVerify(shown);
                checking.update(data);
                return checking.verify(signed);
            }
            return MessageDigest.isEqual(mac(data), signed);
        } catch (GeneralSecurityException malformed) { // a signature of another length, say
            return false;
        }
    }

    private byte[] mac(byte[] data) throws GeneralSecurityException {
        Mac mac = Mac.getInstance(signature);
        mac.init(key);
        return mac.doFinal(data);
    }

    @Override
    public String toString() {
        return algorithm + " ***";
    }
}
