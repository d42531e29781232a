package io.daybook.base.tls;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.CertificateBuilder.KeyUsage;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyPair;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.concurrent.Callable;
import java.util.function.UnaryOperator;

/** A certificate authority for tests. It issues certificates like {@code daybook tls init}, and also invalid ones. */
public final class TestAuthority {
    private final Path directory;
    private final X509Bundle authorityBundle;
    private final Path file;

    /** Creates an authority that stores its files in {@code directory}. */
    public TestAuthority(Path directory, String name) {
        this.directory = directory;
        try {
            this.authorityBundle = new CertificateBuilder()
                    .subject("O=daybook, CN=" + name)
                    .setIsCertificateAuthority(true)
                    .setKeyUsage(true, KeyUsage.keyCertSign, KeyUsage.cRLSign)
                    .buildSelfSigned();
            this.file = write(directory, name + ".pem", pem(authorityBundle.getCertificate()));
        } catch (Exception failure) {
            throw new IllegalStateException(failure);
        }
    }

    /** Returns the file with the CA certificate. */
    public Path file() {
        return file;
    }

    X509Bundle bundle() {
        return authorityBundle;
    }

    /** Returns a valid configuration for a peer on this machine, such as {@code bookie/b1}. */
    public TlsConfig peer(String name) {
        return TlsConfig.of(issue(name, builder -> builder), file);
    }

    /**
     * Issues a key and certificate for a peer on this machine, customized by {@code change}. An existing file for the
     * same name is replaced atomically.
     */
    public Path issue(String name, UnaryOperator<CertificateBuilder> change) {
        return writePem(name, () -> pem(change.apply(good(name)).buildIssuedBy(authorityBundle)));
    }

    /** Issues a certificate for the given key pair. */
    public Path issue(String name, KeyPair pair) {
        return writePem(
                name,
                () -> pem("PRIVATE KEY", pair.getPrivate().getEncoded())
                        + pem(good(name)
                                .publicKey(pair.getPublic())
                                .buildIssuedBy(authorityBundle)
                                .getCertificate()));
    }

    /** Creates a self-signed certificate. */
    public Path selfSigned(String name) {
        return writePem(
                name,
                () -> pem(good(name)
                        .setIsCertificateAuthority(true)
                        .setKeyUsage(true, KeyUsage.digitalSignature, KeyUsage.keyCertSign)
                        .buildSelfSigned()));
    }

    /**
     * Issues a certificate through an intermediate authority, whose certificate is included only if {@code includeIntermediate} is
     * set.
     */
    public Path issueByIntermediate(String name, boolean includeIntermediate) {
        return writePem(name, () -> {
            X509Bundle intermediate = new CertificateBuilder()
                    .subject("O=daybook, CN=second")
                    .setIsCertificateAuthority(true)
                    .setKeyUsage(true, KeyUsage.keyCertSign)
                    .buildIssuedBy(authorityBundle);
            return pem(good(name).buildIssuedBy(intermediate))
                    + (includeIntermediate ? pem(intermediate.getCertificate()) : "");
        });
    }

    /**
     * Issues a certificate that is valid only for servers if {@code forServers} is set, and otherwise only for clients.
     */
    public Path issueFor(String name, boolean forServers) {
        return writePem(name, () -> {
            CertificateBuilder some = withoutUsage(name, "daybook://daybook/" + name, "localhost", "127.0.0.1");
            return pem((forServers ? some.addExtendedKeyUsageServerAuth() : some.addExtendedKeyUsageClientAuth())
                    .buildIssuedBy(authorityBundle));
        });
    }

    /**
     * Issues a certificate with only this machine's host name and no Daybook identity, like those of BookKeeper's
     * bookies.
     */
    public Path issueForMachine(String name) {
        return writePem(
                name,
                () -> pem(new CertificateBuilder()
                        .subject("O=daybook, CN=" + name)
                        .addSanIpAddress("127.0.0.1")
                        .buildIssuedBy(authorityBundle)));
    }

    /** Issues a certificate that has only a subject, in the notation of RFC 4514, as a company's authority does. */
    public Path issueForSubject(String name, String subject) {
        return writePem(
                name, () -> pem(new CertificateBuilder().subject(subject).buildIssuedBy(authorityBundle)));
    }

    /** Issues a certificate without a common name, as a service mesh does. */
    public Path issueForUri(String name, String uri) {
        return writePem(
                name,
                () -> pem(new CertificateBuilder()
                        .subject("O=mesh")
                        .addSanUriName(uri)
                        .buildIssuedBy(authorityBundle)));
    }

    /** Issues a certificate for a peer of another cluster. */
    public Path issueOfCluster(String cluster, String name) {
        return writePem(
                cluster + "-" + name,
                () -> pem(peerCertificate(name, "daybook://%s/%s".formatted(cluster, name), "localhost", "127.0.0.1")
                        .buildIssuedBy(authorityBundle)));
    }

    /** Issues a certificate for a peer on another host. */
    public Path issueForHost(String host, String name) {
        return writePem(
                host + "-" + name,
                () -> pem(peerCertificate(name, "daybook://daybook/" + name, host, "10.9.8.7")
                        .buildIssuedBy(authorityBundle)));
    }

    /** Issues a certificate that lists {@code address}, but no name that resolves to it. */
    public Path issueForAddress(String address, String name) {
        return writePem(
                name,
                () -> pem(peerCertificate(name, "daybook://daybook/" + name, "other.invalid", address)
                        .buildIssuedBy(authorityBundle)));
    }

    private Path writePem(String name, Callable<String> text) {
        try {
            return write(directory, name.replace('/', '-') + ".pem", text.call());
        } catch (Exception failure) {
            throw new IllegalStateException(failure);
        }
    }

    static CertificateBuilder good(String name) throws Exception {
        return peerCertificate(name, "daybook://daybook/" + name, "localhost", "127.0.0.1");
    }

    private static CertificateBuilder peerCertificate(String name, String uri, String host, String address)
            throws Exception {
        return withoutUsage(name, uri, host, address)
                .addExtendedKeyUsageServerAuth()
                .addExtendedKeyUsageClientAuth();
    }

    private static CertificateBuilder withoutUsage(String name, String uri, String host, String address)
            throws Exception {
        return new CertificateBuilder()
                .subject("O=daybook, CN=" + name)
                .setKeyUsage(true, KeyUsage.digitalSignature)
                .addSanDnsName(host)
                .addSanIpAddress(address)
                .addSanUriName(uri);
    }

    /** Returns the key and the certificate in PEM format, without the CA certificate. */
    static String pem(X509Bundle bundle) throws CertificateEncodingException {
        return pem("PRIVATE KEY", bundle.getKeyPair().getPrivate().getEncoded()) + pem(bundle.getCertificate());
    }

    static String pem(X509Certificate certificate) throws CertificateEncodingException {
        return pem("CERTIFICATE", certificate.getEncoded());
    }

    static String pem(String label, byte[] encoded) {
        return "-----BEGIN %s-----\n%s\n-----END %s-----\n"
                .formatted(label, Base64.getMimeEncoder().encodeToString(encoded), label);
    }

    /** Atomically writes a file that only its owner can read. */
    static Path write(Path directory, String name, String text) throws IOException {
        Path next = Files.writeString(directory.resolve(name + ".new"), text, StandardCharsets.US_ASCII);
        Files.setPosixFilePermissions(next, PosixFilePermissions.fromString("rw-------"));
        return Files.move(
                next, directory.resolve(name), StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.ATOMIC_MOVE);
    }
}
