package io.daybook.base.tls;

import io.daybook.base.config.Secret;
import io.daybook.base.config.TextEncodings;
import io.daybook.base.error.FileReason;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the contents of all files of a {@link TlsConfig}. Validation and use work on the same bytes, even if
 * the files change in between.
 *
 * <p>Reading blocks. A file with a key or password is rejected if all users have access to it.
 */
final class TlsFiles {
    private static final long FILE_BYTES_MAX = 1 << 20;

    private static final Pattern CERTIFICATE =
            Pattern.compile("-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----");

    private final TlsConfig config;
    private final Map<Path, byte[]> contents;

    private TlsFiles(TlsConfig config, Map<Path, byte[]> contents) {
        this.config = config;
        this.contents = contents;
    }

    private static boolean isPkcs12(Path file) {
        String name = file.toString();
        return name.endsWith(".p12") || name.endsWith(".pfx");
    }

    /** Returns the configured files without duplicates. */
    private static List<Path> paths(TlsConfig config) {
        return Stream.of(config.certificate(), config.key(), config.authorities(), config.password())
                .filter(Objects::nonNull)
                .distinct()
                .toList();
    }

    private static boolean isSecret(TlsConfig config, Path file) {
        return file.equals(config.password())
                || file.equals(config.key())
                || (file.equals(config.certificate()) && (config.key() == null || isPkcs12(file)));
    }

    static TlsFiles read(TlsConfig config) {
        Map<Path, byte[]> contents = new LinkedHashMap<>();
        for (Path file : paths(config)) {
            try {
                if (isSecret(config, file)) {
                    Secret.checkPrivate(file);
                }
                if (Files.size(file) > FILE_BYTES_MAX) {
                    throw new TlsException(
                            "%s is larger than 1 MiB, which is too large for a certificate or key".formatted(file),
                            null);
                }
                contents.put(file, Files.readAllBytes(file));
            } catch (IOException unreadable) {
                throw new TlsException("cannot read %s".formatted(FileReason.of(unreadable)), unreadable);
            }
        }
        return new TlsFiles(config, contents);
    }

    boolean sameAs(TlsFiles other) {
        return contents.keySet().equals(other.contents.keySet())
                && contents.keySet().stream().allMatch(file -> Arrays.equals(bytes(file), other.bytes(file)));
    }

    private byte[] bytes(Path file) {
        return contents.getOrDefault(file, new byte[0]);
    }

    /** Parses and validates the files. */
    TlsCredentials credentials() {
        Path certificateFile = config.certificate();
        Path authoritiesFile = config.authorities();
        List<X509Certificate> authorities = authoritiesFile == null ? List.of() : certificates(authoritiesFile);
        if (certificateFile == null) {
            return new TlsCredentials(null, List.of(), authorities);
        }
        Path keyFile = config.key() == null ? certificateFile : config.key();
        PrivateKey key = isPkcs12(keyFile)
                ? fromStore(keyFile).key
                : PemKeys.parse(
                        keyFile,
                        text(keyFile),
                        () -> certificates(certificateFile).get(0).getPublicKey());
        if (key == null) {
            throw new TlsException("%s holds no private key".formatted(keyFile), null);
        }
        return TlsCredentials.checked(certificateFile, key, certificates(certificateFile), authorities);
    }

    private List<X509Certificate> certificates(Path file) {
        List<X509Certificate> found = isPkcs12(file) ? fromStore(file).certificates : pemCertificates(file);
        if (found.isEmpty()) {
            throw new TlsException("%s holds no certificate".formatted(file), null);
        }
        return found;
    }

    private List<X509Certificate> pemCertificates(Path file) {
        List<X509Certificate> found = new ArrayList<>();
        Matcher next = CERTIFICATE.matcher(text(file));
        try {
            CertificateFactory factory = CertificateFactory.getInstance("X.509");
            while (next.find()) {
                byte[] pem = next.group().getBytes(StandardCharsets.US_ASCII);
                found.add((X509Certificate) factory.generateCertificate(new ByteArrayInputStream(pem)));
            }
        } catch (CertificateException malformed) {
            throw new TlsException(
                    "certificate %d of %s cannot be read: %s".formatted(found.size() + 1, file, malformed.getMessage()),
                    malformed);
        }
        return found;
    }

    private String text(Path file) {
        return new String(TextEncodings.toUtf8(bytes(file)), StandardCharsets.UTF_8);
    }

    private record Store(@Nullable PrivateKey key, List<X509Certificate> certificates) {}

    /** Returns the key and its chain from a PKCS12 file, or all certificates if the file has no key. */
    private Store fromStore(Path file) {
        Path passwordFile = config.password();
        char[] password =
                passwordFile == null ? new char[0] : text(passwordFile).strip().toCharArray();
        try {
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(new ByteArrayInputStream(bytes(file)), password);
            List<X509Certificate> standaloneCertificates = new ArrayList<>();
            for (String alias : Collections.list(store.aliases())) {
                if (store.isKeyEntry(alias)) {
                    List<X509Certificate> chain = new ArrayList<>();
                    for (Certificate each : store.getCertificateChain(alias)) {
                        chain.add((X509Certificate) each);
                    }
                    return new Store((PrivateKey) store.getKey(alias, password), chain);
                }
                standaloneCertificates.add((X509Certificate) store.getCertificate(alias));
            }
            return new Store(null, standaloneCertificates);
        } catch (IOException | GeneralSecurityException failure) {
            throw new TlsException(
                    "%s cannot be opened as PKCS12; is the password in the file that password-file names?"
                            .formatted(file),
                    failure);
        } finally {
            Arrays.fill(password, ' ');
        }
    }
}
