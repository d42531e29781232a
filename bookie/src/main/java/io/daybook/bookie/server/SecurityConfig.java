package io.daybook.bookie.server;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.tls.TlsMode;
import io.daybook.base.tls.TlsSettings;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The security settings of a bookie: the keys {@code tls.*}, {@code access.*} and {@code unsafe-plaintext} of the
 * section {@code bookie}. See docs/operate/security.md.
 *
 * @param tls the encryption of incoming connections, and of the bookie's own connections to other bookies
 * @param accessRules the file with the access rules; if null, the default rules apply when clients must authenticate
 * @param accessProvider the name of an {@link io.daybook.bookie.access.AuthProvider}; if null, clients can authenticate
 *     only with certificates
 * @param unsafePlaintext whether the bookie may serve other machines without authentication
 */
public record SecurityConfig(
        TlsSettings tls,
        @Nullable Path accessRules,
        @Nullable String accessProvider,
        boolean unsafePlaintext) {
    /** Plaintext without authentication: every client that reaches the bookie may do everything. */
    public static final SecurityConfig OPEN = new SecurityConfig(TlsSettings.OFF, null, null, false);

    static SecurityConfig from(ConfigSection bookie) {
        TlsSettings tls = TlsSettings.from(bookie.section("tls"), true);
        ConfigSection access = bookie.section("access");
        String rules = access.text("rules", "");
        String provider = access.text("provider", "");
        if (!rules.isEmpty() && provider.isEmpty() && !tls.on()) {
            access.problem("rules", "is set, but clients have no way to authenticate; also set bookie.tls.mode");
        }
        return new SecurityConfig(
                tls, path(access, rules), provider.isEmpty() ? null : provider, bookie.bool("unsafe-plaintext", false));
    }

    private static @Nullable Path path(ConfigSection access, String rules) {
        try {
            return rules.isEmpty() ? null : Path.of(rules);
        } catch (InvalidPathException noPath) {
            access.problem("rules", "'%s' is not a file name".formatted(rules));
            return null;
        }
    }

    /** Returns whether clients must authenticate before the bookie serves their requests. */
    public boolean provesClients() {
        return tls.mode() == TlsMode.REQUIRED || accessRules != null || accessProvider != null;
    }

    /** Returns a builder that starts from {@link #OPEN}. */
    public static Builder builder() {
        return OPEN.toBuilder();
    }

    /** Returns a builder that starts from this configuration. */
    public Builder toBuilder() {
        return new Builder(this);
    }

    /** Builds a {@link SecurityConfig}. Values are validated by {@link #build}. Not thread-safe. */
    public static final class Builder {
        private TlsSettings tls;
        private @Nullable Path accessRules;
        private @Nullable String accessProvider;
        private boolean unsafePlaintext;

        private Builder(SecurityConfig from) {
            tls = from.tls;
            accessRules = from.accessRules;
            accessProvider = from.accessProvider;
            unsafePlaintext = from.unsafePlaintext;
        }

        /** Sets the encryption of incoming and outgoing connections. */
        public Builder tls(TlsSettings tls) {
            this.tls = tls;
            return this;
        }

        /** Sets the file of access rules, or null for the default rules. */
        public Builder accessRules(@Nullable Path accessRules) {
            this.accessRules = accessRules;
            return this;
        }

        /** Sets the name of the authentication provider, or null to accept certificates only. */
        public Builder accessProvider(@Nullable String accessProvider) {
            this.accessProvider = accessProvider;
            return this;
        }

        /** Sets whether other machines may connect without authentication. */
        public Builder unsafePlaintext(boolean unsafePlaintext) {
            this.unsafePlaintext = unsafePlaintext;
            return this;
        }

        /** Returns the configuration. The builder can be used again. */
        public SecurityConfig build() {
            return new SecurityConfig(tls, accessRules, accessProvider, unsafePlaintext);
        }
    }
}
