package io.daybook.s3;

import io.daybook.base.error.FileReason;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Trusts the authorities of the JVM, of {@code AWS_CA_BUNDLE} and of the credentials file's {@code ca_bundle}.
 *
 * <p>Unlike in the AWS CLI, the bundles add to the default authorities. A bundle that is meant for another program must
 * not make a store unreachable that the JVM trusts.
 *
 * <p>Thread safety: {@link #refresh} blocks, and must precede the first handshake. Handshakes take no lock.
 */
final class S3Trust extends X509ExtendedTrustManager {
    private static final Logger LOG = LoggerFactory.getLogger(S3Trust.class);

    private final @Nullable Path environmentBundle;
    // Guarded by this.
    private List<FileVersion> loaded = List.of();
    private volatile @Nullable X509ExtendedTrustManager current;

    S3Trust(@Nullable Path environmentBundle) {
        this.environmentBundle = environmentBundle;
    }

    /**
     * Reads the bundles if they have changed. An unusable one is only worth a warning, because the variable and the
     * credentials file may be shared with other programs and hosts.
     */
    synchronized void refresh(@Nullable Path bundle) throws IOException {
        List<FileVersion> versions = Stream.of(environmentBundle, bundle)
                .filter(Objects::nonNull)
                .map(FileVersion::of)
                .toList();
        if (current != null && versions.equals(loaded)) {
            return;
        }
        List<Certificate> authorities = new ArrayList<>();
        for (FileVersion version : versions) {
            try {
                authorities.addAll(read(version.file()));
            } catch (IOException unusable) {
                LOG.warn("ignoring a CA bundle of the archive: {}", FileReason.of(unusable));
            }
        }
        try {
            current = withDefaults(authorities);
        } catch (GeneralSecurityException unusable) {
            throw new IllegalStateException("the trust store of the JVM is unusable", unusable);
        }
        loaded = versions;
    }

    private static Collection<? extends Certificate> read(Path bundle) throws IOException {
        String problem = "it must contain CA certificates in PEM format, and nothing else";
        try (InputStream content = Files.newInputStream(bundle)) {
            Collection<? extends Certificate> authorities =
                    CertificateFactory.getInstance("X.509").generateCertificates(content);
            if (authorities.isEmpty()) {
                throw new FileSystemException(bundle.toString(), null, problem);
            }
            return authorities;
        } catch (CertificateException malformed) {
            // The cause is omitted, because it may quote a private key.
            throw new FileSystemException(bundle.toString(), null, problem);
        }
    }

    private static X509ExtendedTrustManager withDefaults(List<Certificate> authorities)
            throws GeneralSecurityException, IOException {
        X509ExtendedTrustManager defaults = trustManager(null);
        if (authorities.isEmpty()) {
            return defaults;
        }
        List<Certificate> all = new ArrayList<>(authorities);
        all.addAll(List.of(defaults.getAcceptedIssuers()));
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        for (int i = 0; i < all.size(); i++) {
            store.setCertificateEntry(Integer.toString(i), all.get(i));
        }
        return trustManager(store);
    }

    private static X509ExtendedTrustManager trustManager(@Nullable KeyStore store) throws GeneralSecurityException {
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
    }

    private X509ExtendedTrustManager current() {
        return Objects.requireNonNull(current);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        current().checkServerTrusted(chain, type, engine);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        current().checkServerTrusted(chain, type, socket);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        current().checkServerTrusted(chain, type);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        checkClientTrusted(chain, type);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        checkClientTrusted(chain, type);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        throw new CertificateException("the archive's client accepts no connections");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return current().getAcceptedIssuers();
    }

    /** @param state changes with the file's content, or says why that cannot be read */
    private record FileVersion(Path file, String state) {
        static FileVersion of(Path file) {
            try {
                BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
                return new FileVersion(
                        file,
                        "%s %s %d %b"
                                .formatted(
                                        attributes.fileKey(),
                                        attributes.lastModifiedTime(),
                                        attributes.size(),
                                        Files.isReadable(file)));
            } catch (IOException unusable) {
                return new FileVersion(file, FileReason.of(unusable));
            }
        }
    }
}
