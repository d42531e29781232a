package io.daybook.base.tls;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.error.Check;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The files with which a process proves who it is, and by which it knows its peers: the keys {@code certificate} to {@code old-versions} of a section {@code tls}.
 *
 * <p>A file whose name ends in {@code .p12} or {@code .pfx} is PKCS12, any other one PEM.
 *
 * @param certificate own certificate, followed by those that lead to its authority; null: none is shown, which only a client can do
 * @param key private key; null: it is in the file of the certificate
 * @param authorities certificates that those of peers must lead to; null: no peer's certificate is believed
 * @param password file that holds the password of the PKCS12 files; null: they have an empty one
 * @param oldVersions whether TLS 1.2 is spoken too, for peers without 1.3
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

    /** Certificate and key in one file, as {@code daybook tls init} makes it. */
    public static TlsConfig of(Path certificateAndKey, Path authorities) {
        return new TlsConfig(certificateAndKey, null, authorities, null, false);
    }

    /** Reads the section; problems are recorded there. */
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
            section.problem(name, "'%s' is no name of a file".formatted(text));
            return null;
        }
    }

    /** These files, with TLS 1.2 or without. */
    public TlsConfig withOldVersions(boolean spoken) {
        return new TlsConfig(certificate, key, authorities, password, spoken);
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
