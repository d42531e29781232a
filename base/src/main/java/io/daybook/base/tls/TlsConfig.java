package io.daybook.base.tls;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.error.Check;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The TLS files of a process: its own certificate and key, and the certificate authorities that it trusts. They
 * correspond to the keys {@code certificate}, {@code key}, {@code authorities}, {@code password-file} and
 * {@code old-versions} in a {@code tls} section of the configuration.
 *
 * <p>A file whose name ends in {@code .p12} or {@code .pfx} is read as PKCS12, and any other file as PEM.
 *
 * @param certificate this process's certificate, followed by any intermediate certificates; null to present none, which
 *     only a client may do
 * @param key the private key, or null if the certificate file contains it
 * @param authorities the CA certificates used to verify peers, or null to trust no peer
 * @param password the file with the password of the PKCS12 files, or null for an empty password
 * @param oldVersions whether TLS 1.2 is accepted as well as TLS 1.3
 */
public record TlsConfig(
        @Nullable Path certificate,
        @Nullable Path key,
        @Nullable Path authorities,
        @Nullable Path password,
        boolean oldVersions) {

    public TlsConfig {
        Check.argument(certificate != null || key == null, "a key needs the certificate that belongs to it");
    }

    /**
     * Returns a configuration with certificate and key in one file, as created by {@code daybook tls init}.
     *
     * @param certificateAndKey the file with the certificate chain and the private key
     * @param authorities the file with the trusted CA certificates
     */
    public static TlsConfig of(Path certificateAndKey, Path authorities) {
        return new TlsConfig(certificateAndKey, null, authorities, null, false);
    }

    /** Reads the configuration from {@code section}, to which invalid values are reported. */
    public static TlsConfig from(ConfigSection section) {
        Path certificate = path(section, "certificate");
        Path key = path(section, "key");
        if (key != null && certificate == null) {
            section.problem("key", "is set without the certificate that it belongs to; set certificate, too");
            key = null;
        }
        return new TlsConfig(
                certificate,
                key,
                path(section, "authorities"),
                path(section, "password-file"),
                section.bool("old-versions", false));
    }

    private static @Nullable Path path(ConfigSection section, String name) {
        String text = section.text(name, "");
        try {
            return text.isEmpty() ? null : Path.of(text);
        } catch (InvalidPathException noPath) {
            section.problem(name, "'%s' is not a valid file name".formatted(text));
            return null;
        }
    }

    /** Returns a copy that accepts TLS 1.2 as well as TLS 1.3 if {@code enabled} is true. */
    public TlsConfig withOldVersions(boolean enabled) {
        return new TlsConfig(certificate, key, authorities, password, enabled);
    }

    /** Returns a builder that starts without any file and accepts TLS 1.3 only. */
    public static Builder builder() {
        return new TlsConfig(null, null, null, null, false).toBuilder();
    }

    /** Returns a builder that starts from this configuration. */
    public Builder toBuilder() {
        return new Builder(this);
    }

    /** Builds a {@link TlsConfig}. Values are validated by {@link #build}. Not thread-safe. */
    public static final class Builder {
        private @Nullable Path certificate;
        private @Nullable Path key;
        private @Nullable Path authorities;
        private @Nullable Path password;
        private boolean oldVersions;

        private Builder(TlsConfig from) {
            certificate = from.certificate;
            key = from.key;
            authorities = from.authorities;
            password = from.password;
            oldVersions = from.oldVersions;
        }

        /** Sets the file with this process's certificate chain, or null to present none. */
        public Builder certificate(@Nullable Path certificate) {
            this.certificate = certificate;
            return this;
        }

        /** Sets the file with the private key, or null if the certificate file contains it. */
        public Builder key(@Nullable Path key) {
            this.key = key;
            return this;
        }

        /** Sets the file with the trusted certificate authorities, or null to trust no peer. */
        public Builder authorities(@Nullable Path authorities) {
            this.authorities = authorities;
            return this;
        }

        /** Sets the file with the password of the PKCS12 files, or null for an empty password. */
        public Builder password(@Nullable Path password) {
            this.password = password;
            return this;
        }

        /** Sets whether TLS 1.2 is accepted as well as TLS 1.3. */
        public Builder oldVersions(boolean oldVersions) {
            this.oldVersions = oldVersions;
            return this;
        }

        /**
         * Returns the configuration. The builder can be used again.
         *
         * @throws IllegalArgumentException if there is a key but no certificate
         */
        public TlsConfig build() {
            return new TlsConfig(certificate, key, authorities, password, oldVersions);
        }
    }
}
