package io.daybook.proxy.token;

import com.nimbusds.jose.crypto.utils.ECChecks;
import com.nimbusds.jose.jwk.Curve;
import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.RSAPublicKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the format of a key file and decodes it.
 *
 * <p>A base64 file is treated as an HMAC secret only if it is not an encoding of a public key. Otherwise, anyone who
 * knows the public key could sign tokens (RFC 8725, 2.1). For the same reason, public keys in unsupported formats are
 * detected and rejected.
 */
final class KeyEncodings {
    private static final List<String> KEY_ALGORITHMS = List.of("Ed25519", "EC", "RSA");

    /** The DER object identifiers of RSA, EC and Ed25519 keys, one character per byte. */
    private static final List<String> KEY_ALGORITHM_IDS = Stream.of(
                    "06092a864886f70d0101", "06072a8648ce3d0201", "300506032b6570")
            .map(hex -> new String(HexFormat.of().parseHex(hex), StandardCharsets.ISO_8859_1))
            .toList();

    private static final List<Curve> CURVES = List.of(Curve.P_256, Curve.P_384, Curve.P_521, Curve.SECP256K1);
    private static final Pattern PEM =
            Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----([A-Za-z0-9+/=\\s]+)-----END \\1-----");
    private static final Pattern SSH = Pattern.compile("ssh-(rsa|ed25519|ed448|dss)|ecdsa-sha2-nistp|BEGIN SSH2");
    private static final Pattern OTHER_TEXT_FORMAT =
            Pattern.compile("-----BEGIN |\"kty\"|RSAKeyValue|X509Certificate|Modulus=");
    private static final Pattern WHITESPACE = Pattern.compile("\\s");
    private static final String UTF8_BYTE_ORDER_MARK = "\u00ef\u00bb\u00bf";

    private KeyEncodings() {}

    /**
     * Decodes the content of a key file.
     *
     * @throws EmptyKeySetException if it is a JWK set without a signature key
     * @throws UnusableKeyException if it contains no usable key for another reason
     */
    static List<TokenKey> decode(byte[] content) {
        List<TokenKey> structured = decodeStructured(content);
        if (structured != null) {
            return structured;
        }
        byte[] secret;
        try {
            secret = Base64.getDecoder().decode(text(content));
        } catch (IllegalArgumentException notBase64) {
            throw new UnusableKeyException("it is not PEM, DER, a JWK, a JWK set or one line of base64");
        }
        if (isRsaModulus(secret) || isRsaModulus(fromHex(text(content)))) {
            throw new UnusableKeyException("it looks like the modulus of an RSA public key; use the whole key");
        }
        return List.of(TokenKey.secret(secret));
    }

    /** Returns whether {@code bytes}, which claim to be a secret, are an encoding of a public key. */
    static boolean isPublicKey(byte[] bytes) {
        try {
            return decodeStructured(bytes) != null;
        } catch (UnusableKeyException | EmptyKeySetException recognized) {
            return true;
        }
    }

    /**
     * Decodes any format except a plain secret, even if it is wrapped in layers of base64 or hex. Returns null if no
     * format matches.
     */
    private static @Nullable List<TokenKey> decodeStructured(byte[] content) {
        String text = text(content);
        List<Der.Element> elements = Der.sequence(content);
        if (isPublicDer(elements)) {
            return List.of(new TokenKey(fromDer(content, elements), null, null));
        }
        if (elements.isEmpty() && KEY_ALGORITHM_IDS.stream().anyMatch(text::contains)) {
            throw new UnusableKeyException("it is an incomplete or damaged key");
        }
        if (text.startsWith("{") && (text.contains("\"kty\"") || text.contains("\"keys\""))) {
            return fromJson(new String(text.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8));
        }
        if (PEM.matcher(text).find()) {
            return fromPem(text);
        }
        if (SSH.matcher(text).find()) {
            throw new UnusableKeyException("it is an SSH key; convert it to PEM");
        }
        if (OTHER_TEXT_FORMAT.matcher(text).find() || isCurvePoint(content)) {
            throw new UnusableKeyException("its format is not supported; use a PEM public key, a certificate or a JWK");
        }
        // Each layer is shorter than the one around it, so the recursion ends.
        for (byte[] inner : List.of(fromHex(text), fromBase64(text))) {
            List<TokenKey> keys = inner.length < 32 ? null : decodeStructured(inner);
            if (keys != null) {
                return keys;
            }
        }
        return null;
    }

    private static List<TokenKey> fromJson(String json) {
        JsonWebKeys set = JsonWebKeys.parse(json);
        if (set.keys().isEmpty()) {
            throw new EmptyKeySetException(
                    set.skipped().isEmpty() ? "the set is empty" : String.join("; ", set.skipped()));
        }
        return set.keys();
    }

    private static List<TokenKey> fromPem(String text) {
        List<Key> keys = new ArrayList<>();
        List<X509Certificate> certificates = new ArrayList<>();
        for (Matcher block = PEM.matcher(text); block.find(); ) {
            byte[] der = fromBase64(block.group(2));
            switch (block.group(1)) {
                case "PUBLIC KEY", "RSA PUBLIC KEY" -> keys.add(fromDer(der, Der.sequence(der)));
                case "PRIVATE KEY" -> keys.add(privateKey(der));
                case "CERTIFICATE" -> certificates.add(certificate(der));
                default ->
                    throw new UnusableKeyException("PEM of type %s is not supported; convert it with 'openssl pkey'"
                            .formatted(block.group(1)));
            }
        }
        // In a certificate chain, only the leaf signs tokens. The keys of the certificate authorities must not be
        // trusted for tokens.
        for (X509Certificate certificate : certificates) {
            if (certificates.stream().noneMatch(other -> isIssuer(certificate, other))) {
                keys.add(certificate.getPublicKey());
            }
        }
        if (keys.isEmpty()) {
            throw new UnusableKeyException("it has only certificates of authorities");
        }
        return keys.stream().map(key -> new TokenKey(key, null, null)).toList();
    }

    private static boolean isIssuer(X509Certificate authority, X509Certificate issued) {
        return issued.getIssuerX500Principal().equals(authority.getSubjectX500Principal())
                && !issued.getIssuerX500Principal().equals(issued.getSubjectX500Principal());
    }

    /**
     * Returns whether DER elements look like a public key or certificate. Public keys and certificates start with a
     * sequence, an identifier or a modulus, whereas private keys start with a one-byte version.
     */
    private static boolean isPublicDer(List<Der.Element> elements) {
        if (elements.size() < 2) {
            return false;
        }
        Der.Element first = elements.get(0);
        return first.tag() == Der.SEQUENCE
                || first.tag() == Der.OBJECT_IDENTIFIER
                || (first.tag() == Der.INTEGER && first.end() - first.start() > 1);
    }

    /** Decodes a certificate, a PKCS #1 RSA public key or a SubjectPublicKeyInfo. */
    private static PublicKey fromDer(byte[] der, List<Der.Element> elements) {
        if (elements.size() == 3) {
            return certificate(der).getPublicKey();
        }
        if (elements.size() != 2) {
            throw UnusableKeyException.unsupportedType();
        }
        if (elements.get(0).tag() != Der.INTEGER) {
            return publicKey(Arrays.copyOf(der, elements.get(1).end()));
        }
        BigInteger modulus = new BigInteger(1, elements.get(0).content(der));
        BigInteger exponent = new BigInteger(1, elements.get(1).content(der));
        try {
            return KeyFactory.getInstance("RSA").generatePublic(new RSAPublicKeySpec(modulus, exponent));
        } catch (GeneralSecurityException invalid) {
            throw UnusableKeyException.unsupportedType();
        }
    }

    private static X509Certificate certificate(byte[] der) {
        try {
            return (X509Certificate)
                    CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(der));
        } catch (GeneralSecurityException invalid) {
            throw new UnusableKeyException("it is not a valid X.509 certificate");
        }
    }

    static PublicKey publicKey(byte[] der) {
        return withEachFactory(factory -> factory.generatePublic(new X509EncodedKeySpec(der)));
    }

    private static PrivateKey privateKey(byte[] der) {
        return withEachFactory(factory -> factory.generatePrivate(new PKCS8EncodedKeySpec(der)));
    }

    private interface Decoder<K> {
        K decode(KeyFactory factory) throws GeneralSecurityException;
    }

    /** Tries each supported algorithm, because the JDK needs to know a key's algorithm before decoding it. */
    private static <K> K withEachFactory(Decoder<K> decoder) {
        for (String algorithm : KEY_ALGORITHMS) {
            try {
                return decoder.decode(KeyFactory.getInstance(algorithm));
            } catch (GeneralSecurityException otherAlgorithm) {
                continue;
            }
        }
        throw UnusableKeyException.unsupportedType();
    }

    /** Recognizes the coordinates of an elliptic curve public key, with or without the prefix of SEC 1. */
    private static boolean isCurvePoint(byte[] bytes) {
        int prefix = bytes.length % 2;
        int size = bytes.length / 2;
        for (Curve curve : CURVES) {
            ECParameterSpec spec = curve.toECParameterSpec();
            if (size == (spec.getCurve().getField().getFieldSize() + 7) / 8
                    && ECChecks.isPointOnCurve(
                            new BigInteger(1, bytes, prefix, size),
                            new BigInteger(1, bytes, prefix + size, size),
                            spec)) {
                return true;
            }
        }
        return false;
    }

    /** Recognizes a number that has the length of an RSA modulus and no small factor. */
    private static boolean isRsaModulus(byte[] bytes) {
        BigInteger number = new BigInteger(1, bytes);
        return List.of(2_048, 3_072, 4_096).contains(number.bitLength())
                && IntStream.range(2, 1 << 16)
                        .noneMatch(
                                factor -> number.mod(BigInteger.valueOf(factor)).signum() == 0);
    }

    private static String text(byte[] content) {
        String text = new String(content, StandardCharsets.ISO_8859_1);
        return (text.startsWith(UTF8_BYTE_ORDER_MARK) ? text.substring(UTF8_BYTE_ORDER_MARK.length()) : text).strip();
    }

    /** Decodes base64 or base64url with any line breaks. Returns no bytes if {@code text} is neither. */
    private static byte[] fromBase64(String text) {
        try {
            return Base64.getDecoder()
                    .decode(WHITESPACE
                            .matcher(text)
                            .replaceAll("")
                            .replace('-', '+')
                            .replace('_', '/'));
        } catch (IllegalArgumentException notBase64) {
            return new byte[0];
        }
    }

    /** Decodes hexadecimal digits with any line breaks. Returns no bytes if {@code text} is something else. */
    private static byte[] fromHex(String text) {
        try {
            return HexFormat.of()
                    .parseHex(WHITESPACE.matcher(text).replaceAll("").replaceFirst("^0x", ""));
        } catch (IllegalArgumentException notHex) {
            return new byte[0];
        }
    }
}
