package io.daybook.base.tls;

import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertPathValidator;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateParsingException;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A validated set of a private key, its certificate chain, and the trusted certificate authorities.
 *
 * @param key the private key, or null if there is no certificate
 * @param chain this process's certificate first, with each certificate signed by the next
 * @param authorities the CA certificates used to verify peers
 */
public record TlsCredentials(@Nullable PrivateKey key, List<X509Certificate> chain, List<X509Certificate> authorities) {
    private static final int RSA_BITS_MIN = 2048;
    private static final int EC_BITS_MIN = 256;
    // The object identifiers of extended key usages (RFC 5280).
    private static final String USAGE_CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";
    private static final String USAGE_ANY = "2.5.29.37.0";

    public TlsCredentials {
        chain = List.copyOf(chain);
        authorities = List.copyOf(authorities);
    }

    /**
     * Reads and validates the files. This method blocks.
     *
     * @throws TlsException if a file is unreadable or invalid
     */
    public static TlsCredentials load(TlsConfig config) {
        return TlsFiles.read(config).credentials();
    }

    static TlsCredentials checked(
            Path file, PrivateKey key, List<X509Certificate> chain, List<X509Certificate> authorities) {
        X509Certificate leafCertificate = chain.get(0);
        if (!isKeyPair(key, leafCertificate.getPublicKey())) {
            throw new TlsException("the first certificate of %s belongs to another key".formatted(file), null);
        }
        if (isWeak(leafCertificate.getPublicKey())) {
            throw new TlsException(
                    "the key of %s is too short: RSA needs %d bits, EC %d".formatted(file, RSA_BITS_MIN, EC_BITS_MIN),
                    null);
        }
        for (int i = 1; i < chain.size(); i++) {
            try {
                chain.get(i - 1).verify(chain.get(i).getPublicKey());
            } catch (GeneralSecurityException notSigned) {
                throw new TlsException(
                        "certificate %d of %s is not signed by the next one; each must be followed by its issuer's"
                                .formatted(i, file),
                        notSigned);
            }
        }
        return new TlsCredentials(key, chain, authorities);
    }

    /** Returns whether the keys form a pair, by signing with one and verifying with the other. */
    private static boolean isKeyPair(PrivateKey key, PublicKey publicKey) {
        String algorithm = switch (key.getAlgorithm()) {
            case "EC" -> "SHA256withECDSA";
            case "RSA" -> "SHA256withRSA";
            default -> key.getAlgorithm();
        };
        byte[] sample = {1, 2, 3};
        try {
            Signature signing = Signature.getInstance(algorithm);
            signing.initSign(key);
            signing.update(sample);
            Signature verifying = Signature.getInstance(algorithm);
            verifying.initVerify(publicKey);
            verifying.update(sample);
            return verifying.verify(signing.sign());
        } catch (GeneralSecurityException differentAlgorithms) {
            return false;
        }
    }

    /** Returns whether a key is too short to be trusted. */
    static boolean isWeak(PublicKey key) {
        return (key instanceof RSAPublicKey rsa && rsa.getModulus().bitLength() < RSA_BITS_MIN)
                || (key instanceof ECPublicKey ec && ec.getParams().getOrder().bitLength() < EC_BITS_MIN);
    }

    /** Returns the earliest expiry time in the chain, or null if there is no certificate. */
    public @Nullable Instant expiry() {
        return chain.stream()
                .map(each -> each.getNotAfter().toInstant())
                .min(Instant::compareTo)
                .orElse(null);
    }

    /** Returns whether there is a certificate, and its extended key usage excludes client authentication. */
    public boolean isServerOnly() {
        if (chain.isEmpty()) {
            return false;
        }
        try {
            List<String> usages = chain.get(0).getExtendedKeyUsage();
            return usages != null && !usages.contains(USAGE_CLIENT_AUTH) && !usages.contains(USAGE_ANY);
        } catch (CertificateParsingException malformed) {
            throw new TlsException("the extended key usage of the %s cannot be read".formatted(this), malformed);
        }
    }

    /** Returns the identity in this process's certificate, or null if it has none. */
    public @Nullable PeerName name() {
        return chain.isEmpty() ? null : PeerName.of(chain.get(0));
    }

    /**
     * Validates the chain against the authorities of this set, as a peer with the same authorities would at
     * {@code now}. Returns the reason for a rejection, or null if the chain is valid.
     */
    @Nullable
    String validateChain(Instant now) {
        if (chain.isEmpty()) {
            return null;
        }
        if (authorities.isEmpty()) {
            return "there are no authorities";
        }
        try {
            PKIXParameters parameters = new PKIXParameters(authorities.stream()
                    .map(authority -> new TrustAnchor(authority, null))
                    .collect(Collectors.toSet()));
            parameters.setRevocationEnabled(false);
            parameters.setDate(Date.from(now));
            List<X509Certificate> path =
                    chain.stream().filter(each -> !authorities.contains(each)).toList();
            if (!path.isEmpty()) {
                CertPathValidator.getInstance("PKIX")
                        .validate(CertificateFactory.getInstance("X.509").generateCertPath(path), parameters);
            }
            return null;
        } catch (GeneralSecurityException failure) {
            return String.valueOf(failure.getMessage());
        }
    }

    /** Describes the certificate. The private key is never included. */
    @Override
    public String toString() {
        return chain.isEmpty()
                ? "no certificate"
                : "certificate of " + chain.get(0).getSubjectX500Principal().getName();
    }
}
