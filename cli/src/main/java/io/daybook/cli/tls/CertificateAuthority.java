package io.daybook.cli.tls;

import io.daybook.base.error.FileReason;
import io.daybook.base.file.Directories;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.base.time.SystemClock;
import io.daybook.base.tls.PeerName;
import io.daybook.base.tls.TlsConfig;
import io.daybook.base.tls.TlsCredentials;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x500.style.IETFUtils;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * A private certificate authority (CA) for one cluster.
 *
 * <p>Its directory holds the CA's certificate and key, and one PEM file with key and certificate for each peer.
 * Existing files are never overwritten, and all files are readable only by their owner.
 */
public final class CertificateAuthority {
    private static final Duration CA_VALIDITY = Duration.ofDays(3650);
    // Certificates are backdated by this much, because the clocks of other machines may be behind.
    private static final Duration CLOCK_SKEW = Duration.ofHours(1);
    private static final String CURVE = "secp256r1";
    private static final String SIGNATURE = "SHA256withECDSA";
    private static final Set<String> SERVER_KINDS = Set.of(PeerName.BOOKIE, PeerName.PROXY, PeerName.ZOOKEEPER);

    private final Path directory;
    private final String cluster;
    private final PrivateKey key;
    private final X509Certificate certificate;

    private CertificateAuthority(Path directory, String cluster, PrivateKey key, X509Certificate certificate) {
        this.directory = directory;
        this.cluster = cluster;
        this.key = key;
        this.certificate = certificate;
    }

    /** A certificate that was issued to a peer. */
    record Issued(PeerName peer, Path file, Instant until) {}

    /** Opens the CA in {@code directory}, or creates one if there is none. */
    public static CertificateAuthority openOrCreate(Path directory, String cluster) {
        return openOrCreate(directory, cluster, "Daybook authority");
    }

    /** Opens the CA in {@code directory}, or creates one with this common name if there is none. */
    public static CertificateAuthority openOrCreate(Path directory, String cluster, String commonName) {
        try {
            Directories.create(
                    directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
            return Files.exists(keyOf(directory)) || Files.exists(certificateOf(directory))
                    ? open(directory, cluster)
                    : create(directory, cluster, commonName);
        } catch (IOException unusable) {
            throw failed(directory, unusable);
        }
    }

    private static CertificateAuthority open(Path directory, String cluster) {
        TlsCredentials credentials = TlsCredentials.load(
                new TlsConfig(certificateOf(directory), keyOf(directory), certificateOf(directory), null, false));
        X509Certificate certificate = credentials.chain().get(0);
        String existingCluster = organisation(certificate);
        if (!existingCluster.equals(cluster)) {
            throw new CommandFailure(
                    ExitCode.CONFLICT,
                    "the certificate authority in %s belongs to cluster '%s'; pass --cluster %s, or use another directory"
                            .formatted(directory, existingCluster, existingCluster));
        }
        return new CertificateAuthority(directory, cluster, Objects.requireNonNull(credentials.key()), certificate);
    }

    private static String organisation(X509Certificate certificate) {
        try {
            X500Name subject = new JcaX509CertificateHolder(certificate).getSubject();
            return subject.getRDNs(BCStyle.O).length == 0
                    ? ""
                    : IETFUtils.valueToString(
                            subject.getRDNs(BCStyle.O)[0].getFirst().getValue());
        } catch (GeneralSecurityException unreadable) {
            // Cannot happen: the certificate has already been parsed.
            throw new IllegalStateException(unreadable);
        }
    }

    private static CertificateAuthority create(Path directory, String cluster, String commonName) throws IOException {
        KeyPair pair = newPair();
        X500Name name = new X500NameBuilder()
                .addRDN(BCStyle.O, cluster)
                .addRDN(BCStyle.CN, commonName)
                .build();
        Instant now = now();
        try {
            var builder = new JcaX509v3CertificateBuilder(
                    name,
                    serial(),
                    Date.from(now.minus(CLOCK_SKEW)),
                    Date.from(now.plus(CA_VALIDITY)),
                    name,
                    pair.getPublic());
            builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(0));
            builder.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
            builder.addExtension(
                    Extension.subjectKeyIdentifier,
                    false,
                    new JcaX509ExtensionUtils().createSubjectKeyIdentifier(pair.getPublic()));
            X509Certificate certificate = sign(builder, pair.getPrivate());
            write(keyOf(directory), pem("PRIVATE KEY", pair.getPrivate().getEncoded()));
            write(certificateOf(directory), pem("CERTIFICATE", certificate.getEncoded()));
            return new CertificateAuthority(directory, cluster, pair.getPrivate(), certificate);
        } catch (GeneralSecurityException failure) {
            throw new IllegalStateException("this JVM cannot create certificates", failure);
        }
    }

    /** Returns the path of the CA certificate, which peers must trust. */
    public static Path certificateOf(Path directory) {
        return directory.resolve("authority.pem");
    }

    /** Returns the path of the file with the key and certificate of {@code peer}. The file may not exist yet. */
    static Path fileOf(Path directory, PeerName peer) {
        // A bookie id may be an address with a ':', which some file systems do not allow in names.
        return directory.resolve("%s-%s.pem".formatted(peer.kind(), peer.name().replace(':', '_')));
    }

    /**
     * Creates the key and certificate of one peer.
     *
     * @param kind the kind of peer, such as {@link PeerName#BOOKIE}
     * @param hosts the host names and IP addresses at which the peer is reached
     */
    Issued issue(String kind, String name, List<String> hosts, Duration validity) {
        PeerName peer = new PeerName(cluster, kind, name);
        Path file = fileOf(directory, peer);
        if (Files.exists(file)) {
            throw exists(file);
        }
        Instant now = now();
        Instant until = expiry(now, validity);
        try {
            write(file, keyAndCertificate(peer, hosts, now, until));
        } catch (IOException unwritable) {
            throw failed(file, unwritable);
        }
        return new Issued(peer, file, until);
    }

    /** Creates the key and certificate of one peer, as {@link #issue} does, but returns the content of its file. */
    public String issuePem(String kind, String name, List<String> hosts, Duration validity) {
        Instant now = now();
        return keyAndCertificate(new PeerName(cluster, kind, name), hosts, now, expiry(now, validity));
    }

    /** Returns the validity that the option {@code --days} specifies, or fails with a usage error. */
    public static Duration validity(int days) {
        if (days < 1 || days > CA_VALIDITY.toDays()) {
            throw new CommandFailure(
                    ExitCode.USAGE, "--days is %d but must be between 1 and %d".formatted(days, CA_VALIDITY.toDays()));
        }
        return Duration.ofDays(days);
    }

    private Instant expiry(Instant now, Duration validity) {
        return earlier(now.plus(validity), certificate.getNotAfter().toInstant());
    }

    private String keyAndCertificate(PeerName peer, List<String> hosts, Instant now, Instant until) {
        try {
            KeyPair pair = newPair();
            X509Certificate issued = certify(peer, hosts, pair, now, until);
            return pem("PRIVATE KEY", pair.getPrivate().getEncoded()) + pem("CERTIFICATE", issued.getEncoded());
        } catch (IOException | GeneralSecurityException failure) {
            throw new IllegalStateException("this JVM cannot create certificates", failure);
        }
    }

    private X509Certificate certify(PeerName peer, List<String> hosts, KeyPair pair, Instant now, Instant until)
            throws IOException, GeneralSecurityException {
        X500Name subject = new X500NameBuilder()
                .addRDN(BCStyle.O, cluster)
                .addRDN(BCStyle.CN, peer.toString())
                .build();
        var builder = new JcaX509v3CertificateBuilder(
                new JcaX509CertificateHolder(certificate).getSubject(),
                serial(),
                Date.from(now.minus(CLOCK_SKEW)),
                Date.from(until),
                subject,
                pair.getPublic());
        List<GeneralName> names = new ArrayList<>();
        names.add(new GeneralName(GeneralName.uniformResourceIdentifier, peer.uri()));
        for (String host : hosts) {
            boolean address = NetUtil.isValidIpV4Address(host) || NetUtil.isValidIpV6Address(host);
            names.add(new GeneralName(address ? GeneralName.iPAddress : GeneralName.dNSName, host));
        }
        KeyPurposeId[] purposes = SERVER_KINDS.contains(peer.kind())
                ? new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth}
                : new KeyPurposeId[] {KeyPurposeId.id_kp_clientAuth};
        JcaX509ExtensionUtils keys = new JcaX509ExtensionUtils();
        builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(false));
        builder.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature));
        builder.addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes));
        builder.addExtension(
                Extension.subjectAlternativeName, false, new GeneralNames(names.toArray(GeneralName[]::new)));
        builder.addExtension(Extension.subjectKeyIdentifier, false, keys.createSubjectKeyIdentifier(pair.getPublic()));
        builder.addExtension(Extension.authorityKeyIdentifier, false, keys.createAuthorityKeyIdentifier(certificate));
        return sign(builder, key);
    }

    private static X509Certificate sign(JcaX509v3CertificateBuilder builder, PrivateKey signingKey)
            throws GeneralSecurityException {
        try {
            return new JcaX509CertificateConverter()
                    .getCertificate(builder.build(new JcaContentSignerBuilder(SIGNATURE).build(signingKey)));
        } catch (OperatorCreationException failure) {
            throw new GeneralSecurityException(failure);
        }
    }

    private static KeyPair newPair() {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec(CURVE));
            return generator.generateKeyPair();
        } catch (GeneralSecurityException missing) {
            throw new IllegalStateException("this JVM does not support elliptic-curve keys", missing);
        }
    }

    /** Returns a random positive serial number. */
    private static BigInteger serial() {
        SecureEntropy entropy = new SecureEntropy();
        return BigInteger.valueOf(entropy.nextLong() >>> 1)
                .shiftLeft(63)
                .add(BigInteger.valueOf(entropy.nextLong() >>> 1))
                .add(BigInteger.ONE);
    }

    private static Instant now() {
        return Instant.ofEpochMilli(SystemClock.INSTANCE.millis());
    }

    private static Instant earlier(Instant one, Instant other) {
        return one.isBefore(other) ? one : other;
    }

    /** Returns the path of the private key of the CA. */
    public static Path keyOf(Path directory) {
        return directory.resolve("authority-key.pem");
    }

    private static String pem(String label, byte[] encoded) {
        String text = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(encoded);
        return "-----BEGIN %s-----\n%s\n-----END %s-----\n".formatted(label, text, label);
    }

    private static void write(Path file, String text) throws IOException {
        var ownerOnly = PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
        try (var out = Files.newByteChannel(
                file, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE), ownerOnly)) {
            var bytes = ByteBuffer.wrap(text.getBytes(StandardCharsets.US_ASCII));
            while (bytes.hasRemaining()) {
                out.write(bytes);
            }
        } catch (FileAlreadyExistsException existing) {
            throw exists(file);
        }
    }

    private static CommandFailure exists(Path file) {
        return new CommandFailure(
                ExitCode.CONFLICT,
                "%s already exists and is not overwritten; move it away to create a new one".formatted(file));
    }

    private static CommandFailure failed(Path path, IOException problem) {
        return new CommandFailure(
                ExitCode.FAILED,
                "cannot write certificates at %s: %s".formatted(path, FileReason.of(problem)),
                problem);
    }
}
