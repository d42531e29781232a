package io.daybook.base.tls;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses private keys in PEM files. The JDK reads only PKCS#8, so keys in the PKCS#1 (RSA) and SEC 1 (EC) formats are
 * first wrapped in a PKCS#8 structure. A library such as Bouncy Castle would add several megabytes to every client.
 */
final class PemKeys {
    private static final Pattern KEY = Pattern.compile(
            "-----BEGIN ((?:[A-Z0-9]+ )?)PRIVATE KEY-----(.*?)-----END [A-Z0-9 ]*PRIVATE KEY-----", Pattern.DOTALL);
    private static final List<String> ALGORITHMS = List.of("EC", "RSA", "EdDSA");
    private static final int DER_OCTET_STRING = 0x04;
    private static final int DER_SEQUENCE = 0x30;
    // The flag in the first length byte that announces further length bytes.
    private static final int DER_LONG_LENGTH = 0x80;
    private static final byte[] PKCS8_VERSION = {0x02, 0x01, 0x00};

    private PemKeys() {}

    /**
     * Returns the first private key in {@code text}.
     *
     * @param file the name for error messages
     * @param publicKey returns the public key of the certificate, which has the same algorithm and curve
     * @throws TlsException if there is no key, or it is encrypted or damaged
     */
    static PrivateKey parse(Path file, String text, Supplier<PublicKey> publicKey) {
        Matcher found = KEY.matcher(text);
        if (!found.find()) {
            throw new TlsException("%s holds no private key".formatted(file), null);
        }
        String format = found.group(1).strip();
        String body = found.group(2);
        if (format.equals("ENCRYPTED") || body.contains("Proc-Type:")) {
            throw new TlsException(
                    "the key in %s is encrypted; decrypt it with openssl pkey, or use a PKCS12 file and password-file"
                            .formatted(file),
                    null);
        }
        byte[] pkcs8 = switch (format) {
            case "" -> decode(file, body);
            case "RSA", "EC" -> wrap(file, format, decode(file, body), publicKey.get());
            default ->
                throw new TlsException(
                        "the key in %s has the format '%s PRIVATE KEY'; use PKCS#8, PKCS#1 or SEC 1"
                                .formatted(file, format),
                        null);
        };
        for (String algorithm : ALGORITHMS) {
            try {
                return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
            } catch (GeneralSecurityException wrongAlgorithm) {
                // The key uses another algorithm, or is damaged.
                continue;
            }
        }
        throw new TlsException(
                "the key in %s is damaged, or of another algorithm than %s".formatted(file, ALGORITHMS), null);
    }

    private static byte[] decode(Path file, String base64) {
        try {
            return Base64.getMimeDecoder().decode(base64);
        } catch (IllegalArgumentException malformed) {
            // The cause is omitted, because its message could contain part of the key.
            throw new TlsException("the key in %s is damaged".formatted(file), null);
        }
    }

    /** Returns a PKCS#8 PrivateKeyInfo (RFC 5208) with {@code key} and the algorithm of {@code publicKey}. */
    private static byte[] wrap(Path file, String algorithm, byte[] key, PublicKey publicKey) {
        if (!algorithm.equals(publicKey.getAlgorithm())) {
            throw new TlsException(
                    "%s holds an %s key, but the certificate belongs to another key (%s)"
                            .formatted(file, algorithm, publicKey.getAlgorithm()),
                    null);
        }
        return element(DER_SEQUENCE, PKCS8_VERSION, algorithmIdentifier(publicKey), element(DER_OCTET_STRING, key));
    }

    /** Returns the first element of the key's SubjectPublicKeyInfo (RFC 5280). */
    private static byte[] algorithmIdentifier(PublicKey key) {
        byte[] info = key.getEncoded();
        int start = contentStart(info, 0);
        int content = contentStart(info, start);
        int length = content == start + 2
                ? info[start + 1]
                : new BigInteger(1, Arrays.copyOfRange(info, start + 2, content)).intValueExact();
        return Arrays.copyOfRange(info, start, content + length);
    }

    /** Returns the position after the tag and the length of the DER element at {@code offset}. */
    private static int contentStart(byte[] der, int offset) {
        int firstLengthByte = der[offset + 1] & 0xff;
        return offset + 2 + (firstLengthByte < DER_LONG_LENGTH ? 0 : firstLengthByte - DER_LONG_LENGTH);
    }

    private static byte[] element(int tag, byte[]... parts) {
        int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
        ByteArrayOutputStream der = new ByteArrayOutputStream();
        der.write(tag);
        if (length < DER_LONG_LENGTH) {
            der.write(length);
        } else {
            int lengthBytes = Integer.BYTES - Integer.numberOfLeadingZeros(length) / Byte.SIZE;
            der.write(DER_LONG_LENGTH | lengthBytes);
            for (int i = lengthBytes - 1; i >= 0; i--) {
                der.write(length >>> (i * Byte.SIZE));
            }
        }
        Arrays.stream(parts).forEach(der::writeBytes);
        return der.toByteArray();
    }
}
